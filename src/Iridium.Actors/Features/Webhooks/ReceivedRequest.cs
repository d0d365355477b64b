using System.Net;
using System.Text;
using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Webhooks;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>What a sender has sent to a webhook. Its properties are the keys of a <c>WebhookRequest</c>.</summary>
/// <param name="Query">As it is in the URL, without the question mark.</param>
/// <param name="Headers">Their names are in lower case, and commas join the values of a repeated one.</param>
internal sealed record ReceivedRequest(
    string Method,
    string Query,
    Dictionary<string, string> Headers,
    ReadOnlyMemory<byte> Body
)
{
    /// <summary>A stranger's form is sorted before it is verified. ASP.NET Core's forms have the same limit.</summary>
    public const int MaxFields = 1024;

    public StoredEvent ToEvent(string webhook, string id, DateTimeOffset now) =>
        new(WebhookEvent.Of(webhook, id, ValueReader.For(PythonJson.Default).Read(HostHeap.Create(), this), now))
        {
            TraceParent = IridiumEvent.CurrentTraceParent ?? "",
        };

    /// <returns>Null if it is missing or empty.</returns>
    public string? Header(string? name) =>
        name is not null && Headers.GetValueOrDefault(name.ToLowerInvariant()) is [_, ..] value ? value : null;

    /// <summary>Svix, from which Standard Webhooks comes, sends its headers under its own name.</summary>
    public string? StandardHeader(string name) => Header($"webhook-{name}") ?? Header($"svix-{name}");

    /// <summary>Returns the first value of a parameter of the query; null if there is none.</summary>
    public string? Parameter(string name) => FieldsOf(Query).FirstOrDefault(field => field.Name == name).Value;

    /// <summary>Reads the body as a URL-encoded form; null if it has more than <see cref="MaxFields"/>.</summary>
    public IEnumerable<(string Name, string Value)>? Form() =>
        Body.Span.Count((byte)'&') < MaxFields ? FieldsOf(Encoding.UTF8.GetString(Body.Span)) : null;

    /// <summary>Returns the string that some keys lead to in a JSON body; null if there is none.</summary>
    /// <remarks>It skips all other values, which takes linear time and no memory.</remarks>
    public string? JsonText(params ReadOnlySpan<string> path)
    {
        var reader = new Utf8JsonReader(Body.Span);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                if (!reader.ValueTextEquals(path[0]))
                    reader.Skip();
                else if (reader.Read() && path.Length > 1 && reader.TokenType == JsonTokenType.StartObject)
                    path = path[1..];
                else
                    return path.Length == 1 ? reader.GetString() : null;
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException) { }
        return null;
    }

    private static IEnumerable<(string Name, string Value)> FieldsOf(string text) =>
        from field in text.Split('&', StringSplitOptions.RemoveEmptyEntries)
        let parts = field.Split('=', 2)
        select (WebUtility.UrlDecode(parts[0]), WebUtility.UrlDecode(parts.ElementAtOrDefault(1) ?? ""));
}
