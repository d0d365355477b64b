using System.Net;
using System.Text.Json;

namespace Iridium.Client.Http;

/// <summary>
/// A response, both as the type that its route returns and as the JSON that arrived, which has more if the server is
/// newer.
/// </summary>
internal sealed class Received<T>(JsonElement json, HttpStatusCode status = HttpStatusCode.OK)
{
    private readonly Lazy<T> _value = new(() => Read(json, status));

    public JsonElement Json => json;

    public HttpStatusCode Status => status;

    /// <exception cref="HttpRequestException">The JSON is not of this type.</exception>
    public T Value => _value.Value;

    /// <param name="property">The name of a property of <typeparamref name="T"/>.</param>
    public Received<TPart> Part<TPart>(string property) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(JsonNamingPolicy.CamelCase.ConvertName(property), out JsonElement part)
            ? new(part, status)
            : new(default, status);

    /// <param name="property">The property that has the list; null if the response is the list.</param>
    public IEnumerable<Received<TItem>> Items<TItem>(string? property = null) =>
        (property is null ? json : Part<JsonElement>(property).Json) is { ValueKind: JsonValueKind.Array } list
            ? list.EnumerateArray().Select(item => new Received<TItem>(item, status))
            : throw ApiClient.NotAnApi(status);

    private static T Read(JsonElement json, HttpStatusCode status)
    {
        try
        {
            return json.ValueKind == JsonValueKind.Undefined ? default! : json.Deserialize<T>(ClientJson.Options)!;
        }
        catch (JsonException mismatch)
        {
            throw ApiClient.NotAnApi(status, mismatch);
        }
    }
}
