using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using System.Web;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using Microsoft.Net.Http.Headers;

namespace Iridium.AspNetCore.Routes;

/// <summary>Reads the events of a request, in the three modes of the HTTP binding of CloudEvents 1.0.</summary>
/// <remarks>
/// CloudNative.CloudEvents silently replaces bytes that are not valid in a text's charset, and rejects an event that
/// has only a type. The tests send their events with it.
/// </remarks>
internal sealed class CloudEventReader(ApiRequest request)
{
    public static readonly ApiParameter IdempotencyKey = new(
        "Idempotency-Key",
        "string",
        "The id of an event that has none. In a batch, a slash and the event's index are appended.",
        IsHeader: true
    );

    /// <summary>The events of a batch are committed one after another, within the deadline of one request.</summary>
    private const int MaxBatchEvents = 1000;

    private readonly MediaTypeHeaderValue? _contentType = request.Context.Request.GetTypedHeaders().ContentType;

    public bool IsBatch => HasMediaType("application/cloudevents-batch");

    /// <summary>The content type decides first, because a structured event may repeat attributes in headers.</summary>
    private bool IsBinary =>
        !HasMediaType("application/cloudevents")
        && request.Context.Request.Headers.Keys.Any(name => name.StartsWith("ce-", StringComparison.OrdinalIgnoreCase));

    /// <summary>Adds to a problem which event of a batch has caused it, and what has become of the others.</summary>
    public static ApiProblem InBatch(ApiProblem problem, int index, string outcome) =>
        new(problem.ToBody() with { Detail = $"At index {index} of the batch: {problem.Message} {outcome}" });

    /// <summary>Reads an event in binary or structured mode.</summary>
    public async Task<IridiumEvent> ReadAsync()
    {
        string? key = request.Text(IdempotencyKey);
        if (IsBinary)
            return ReadHeaders(key) with { Data = await ReadDataAsync() };
        using JsonDocument? body = await JsonBody.ReadAsync(request);
        if (body?.RootElement.ValueKind == JsonValueKind.Array)
            throw ApiProblem.BadRequest(
                "An event must be a JSON object with a type. "
                    + "Send an array of events with 'Content-Type: application/cloudevents-batch+json'."
            );
        return ReadEnvelope(body?.RootElement ?? default, key);
    }

    /// <summary>Reads and validates all events of a batch, so that none is published if one is malformed.</summary>
    public async Task<List<IridiumEvent>> ReadBatchAsync()
    {
        string? key = request.Text(IdempotencyKey);
        if (key is "")
            throw ApiProblem.BadRequest($"'{IdempotencyKey.Name}' must not be empty.");
        using JsonDocument? body = await JsonBody.ReadAsync(request);
        if (body?.RootElement is not { ValueKind: JsonValueKind.Array } envelopes)
            throw ApiProblem.BadRequest("A batch must be a JSON array of events.");
        if (envelopes.GetArrayLength() > MaxBatchEvents)
            throw ApiProblem.TooLarge(
                nameof(MaxBatchEvents),
                $"A batch can have {MaxBatchEvents:N0} events. Split it."
            );
        List<IridiumEvent> events = [];
        try
        {
            foreach (JsonElement envelope in envelopes.EnumerateArray())
            {
                IridiumEvent read = ReadEnvelope(envelope, key is null ? null : $"{key}/{events.Count}");
                byte[] data = IridiumEvent.ValidateAndSerialize(read) ?? (byte[])read.Data!;
                request.Client.Context.CheckSize("The event's data is", data.Length);
                events.Add(read);
            }
        }
        catch (Exception failure) when (ApiProblem.From(failure) is { } problem)
        {
            throw InBatch(problem, events.Count, "Nothing was published.");
        }
        return events;
    }

    private static IridiumEvent ReadEnvelope(JsonElement envelope, string? defaultId)
    {
        if (envelope.ValueKind != JsonValueKind.Object)
            throw ApiProblem.BadRequest(
                """An event must be a JSON object with a type, such as {"type": "ticket.created"}."""
            );
        RequireWholeCharacters(envelope, "");
        try
        {
            EventBody body = envelope.Deserialize<EventBody>(ApiJson.Options)!;
            return (body with { Id = body.Id ?? defaultId }).ToEvent();
        }
        catch (JsonException invalid)
        {
            throw ApiProblem.BadRequest(
                invalid.Path switch
                {
                    null or "$" => "The event has no type. Add one, such as \"type\": \"ticket.created\".",
                    "$.data_base64" => "The event's data_base64 must be a string in Base64.",
                    "$.iridiumdepth" => "The event's iridiumdepth must be an integer.",
                    string path => $"The event's {ApiRequest.Shorten(path.TrimStart('$', '.'))} must be a string.",
                }
            );
        }
    }

    /// <param name="field">The name of the value; empty for the whole event.</param>
    private static void RequireWholeCharacters(JsonElement value, string field)
    {
        if (FindHalfCharacter(value) is { } path)
            throw ApiProblem.BadRequest(
                $"The event's {ApiRequest.Shorten(field + path, 200).TrimStart('.')} has half of a surrogate pair, as "
                    + "when a text is cut within an emoji. Cut it between characters."
            );
    }

    /// <summary>Returns the path of a string with an unpaired surrogate, such as <c>.lines[2]</c>, or null.</summary>
    private static string? FindHalfCharacter(JsonElement value)
    {
        // The body is valid UTF-8, so only an escape can be a surrogate.
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(value);
        if (raw.IndexOf(@"\ud"u8) < 0 && raw.IndexOf(@"\uD"u8) < 0)
            return null;
        try
        {
            if (value.ValueKind == JsonValueKind.String)
            {
                _ = value.GetString();
                return null;
            }
            IEnumerable<(string, JsonElement)> children =
                value.ValueKind == JsonValueKind.Object
                    ? value.EnumerateObject().Select(property => ($".{property.Name}", property.Value))
                    : value.EnumerateArray().Select((item, index) => ($"[{index}]", item));
            foreach ((string step, JsonElement child) in children)
            {
                if (FindHalfCharacter(child) is { } rest)
                    return step + rest;
            }
            return null;
        }
        catch (InvalidOperationException)
        {
            return "";
        }
    }

    private bool HasMediaType(string start) =>
        _contentType?.MediaType.StartsWith(start, StringComparison.OrdinalIgnoreCase) == true;

    private IridiumEvent ReadHeaders(string? defaultId)
    {
        const string NoType = "The header ce-type is missing. With any ce- header, the body is only the event's data.";
        if (!int.TryParse(ReadHeader("ce-iridiumdepth") ?? "0", CultureInfo.InvariantCulture, out int depth))
            throw ApiProblem.BadRequest("The header ce-iridiumdepth must be an integer.");
        var attributes = new EventBody
        {
            SpecVersion = ReadHeader("ce-specversion"),
            Type = ReadHeader("ce-type") ?? throw ApiProblem.BadRequest(NoType),
            Id = ReadHeader("ce-id") ?? defaultId,
            Source = ReadHeader("ce-source"),
            Subject = ReadHeader("ce-subject"),
            Deployment = ReadHeader("ce-deployment"),
            Time = ReadHeader("ce-time"),
            Depth = depth,
            Cause = ReadHeader("ce-iridiumcause"),
            TraceParent = ReadHeader("ce-traceparent"),
        };
        return attributes.ToEvent();
    }

    /// <summary>Removes quotes and percent-encoding, as in section 3.1.3.2 of the binding.</summary>
    /// <remarks>The JavaScript SDK encodes nothing, so a percent sign that starts no escape is kept.</remarks>
    private string? ReadHeader(string name)
    {
        if (request.Text(new ApiParameter(name, "string", "", IsHeader: true)) is not { } text)
            return null;
        if (text is ['"', .., not '\\', '"'])
            text = HeaderUtilities.UnescapeAsQuotedString(text).ToString();
        // Unlike in a form, a plus sign is no space. The offset of a time has one.
        byte[] bytes = HttpUtility.UrlDecodeToBytes(text.Replace("+", "%2B"));
        return Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw ApiProblem.BadRequest($"The header {name} must be percent-encoded UTF-8. Write '%' as %25.");
    }

    /// <summary>Returns the body as JSON, a string or bytes, as its content type says. The default is JSON.</summary>
    private async Task<object?> ReadDataAsync()
    {
        HttpRequest http = request.Context.Request;
        if (http.ContentType is null || http.HasJsonContentType())
            return await ReadJsonDataAsync();
        ReadOnlyMemory<byte> body = await request.ReadBytesAsync();
        bool isText = HasMediaType("text/") || HasMediaType("application/xml") || _contentType?.Suffix == "xml";
        return isText ? Decode(body.Span) : body.ToArray();
    }

    private async Task<JsonElement?> ReadJsonDataAsync()
    {
        JsonElement? data;
        try
        {
            using JsonDocument? body = await JsonBody.ReadAsync(request);
            data = body?.RootElement.Clone();
        }
        catch (ApiProblem invalid) when (invalid.Status == StatusCodes.Status400BadRequest)
        {
            throw ApiProblem.BadRequest(
                $"{invalid.Message} If the event's data is text or bytes, set its datacontenttype (Content-Type) to "
                    + "text/plain or application/octet-stream."
            );
        }
        if (data is not null)
            RequireWholeCharacters(data.Value, "data");
        return data;
    }

    private string Decode(ReadOnlySpan<byte> body)
    {
        string charset = HeaderUtilities.RemoveQuotes(_contentType!.Charset).Value ?? "utf-8";
        try
        {
            Encoding known = CodePagesEncodingProvider.Instance.GetEncoding(charset) ?? Encoding.GetEncoding(charset);
            var strict = (Encoding)known.Clone();
            strict.DecoderFallback = DecoderFallback.ExceptionFallback;
            return strict.GetString(body);
        }
        catch (Exception invalid) when (invalid is ArgumentException or NotSupportedException)
        {
            throw ApiProblem.BadRequest(
                $"The event's data cannot be read in the charset '{ApiRequest.Shorten(charset)}'. "
                    + "Name its charset in Content-Type, or send it as application/octet-stream."
            );
        }
    }
}
