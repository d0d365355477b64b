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
        string[] fields = [.. FieldsOf(host.DataTypeOf(type), host).Where(HostFunctions.IsName).Take(MaxFields)];
        if (EventNames.IsAsk(type))
            return ForHook(type[EventNames.HookPrefix.Length..], fields, host.AnswerTypeOf(type), host);
        IEnumerable<string> prints = fields.Select(field => $"print(\"{field}:\", event.data.{field})");
        string whole = type.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal)
            ? "print(event.data.body)"
            : "print(event.data)";
        return $"""
            from iridium import on


            @on({LiteralOf(type)})
            def on_{NameOf(type)}(event):
                # What you print appears under Activity.
                print(event.type, "of", event.subject)
                {string.Join("\n    ", prints.DefaultIfEmpty(whole))}

            """;
    }

    private static string ForHook(string hook, string[] fields, Type? answer, HostFunctions host)
    {
        IEnumerable<string> prints = fields.Select(field => $"print(\"{field}:\", request.{field})");
        string example = FieldsOf(answer, host).Take(MaxFields).ToArray() is [_, ..] names
            ? $", as in {{{string.Join(", ", names.Select(name => $"{LiteralOf(name)}: ..."))}}}"
            : "";
        return $"""
            from iridium import hook


            @hook({LiteralOf(hook)})
            def answer_{NameOf(hook)}(request):
                # What you print appears under Activity.
                {string.Join("\n    ", prints.DefaultIfEmpty("print(request)"))}
                # Return your answer{example}, or None if you have no opinion.
                return None

            """;
    }

    private static string NameOf(string type) =>
        string.Concat(type.Select(one => char.IsAsciiLetterOrDigit(one) ? one : '_'));

    private static string LiteralOf(string text) =>
        text.AsSpan().ContainsAny('"', '\\') ? Literals.Of(text) : $"\"{text}\"";

    private static IEnumerable<string> FieldsOf(Type? data, HostFunctions host)
    {
        if (data is null)
            return [];
        JsonTypeInfo info = host.Json.GetTypeInfo(data);
        return info.Properties.Where(one => one is { Get: not null, IsExtensionData: false }).Select(one => one.Name);
    }
}
