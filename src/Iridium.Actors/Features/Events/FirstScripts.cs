using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library;

namespace Iridium.Actors.Features.Events;

/// <summary>Writes the script with which a customer starts to handle a type of events.</summary>
internal static class FirstScripts
{
    /// <summary>The fields of the data that a script prints. Completion offers the others.</summary>
    private const int MaxFields = 4;

    public static EventDeclaration[] Declare(HostFunctions host) =>
        [
            .. from type in host.EventSignatures.Select(one => one.Type).Order(StringComparer.Ordinal)
            select new EventDeclaration
            {
                Type = type,
                Description = XmlDocumentation.SummaryOf(host.DataTypeOf(type)),
                FirstScript = For(type, host),
            },
        ];

    /// <param name="type">A valid type of events, which need not be declared.</param>
    public static string For(string type, HostFunctions host)
    {
        // A field can have a name, such as "from" or "due-at", that cannot follow a dot.
        string[] fields = [.. FieldsOf(type, host).Where(HostFunctions.IsName).Take(MaxFields)];
        IEnumerable<string> prints = fields.Select(field => $"print(\"{field}:\", event.data.{field})");
        string whole = type.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal)
            ? "print(event.data.body)"
            : "print(event.data)";
        string function = string.Concat(type.Select(one => char.IsAsciiLetterOrDigit(one) ? one : '_'));
        string literal = type.AsSpan().ContainsAny('"', '\\') ? Literals.Of(type) : $"\"{type}\"";
        return $"""
            from iridium import on


            @on({literal})
            def on_{function}(event):
                # What you print appears under Activity.
                print(event.type, "of", event.subject)
                {string.Join("\n    ", prints.DefaultIfEmpty(whole))}

            """;
    }

    private static IEnumerable<string> FieldsOf(string type, HostFunctions host)
    {
        if (host.DataTypeOf(type) is not { } data)
            return [];
        JsonTypeInfo info = host.Json.GetTypeInfo(data);
        return info.Properties.Where(one => one is { Get: not null, IsExtensionData: false }).Select(one => one.Name);
    }
}
