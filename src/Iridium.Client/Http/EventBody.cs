using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Client.Http;

/// <summary>A CloudEvent in its structured JSON form. Only the type is required.</summary>
internal sealed record EventBody
{
    public required string Type { get; init; }

    public string? Id { get; init; }

    public string? Source { get; init; }

    public string? Subject { get; init; }

    /// <inheritdoc cref="IridiumEvent.Deployment"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Deployment { get; init; }

    /// <summary>As in RFC 3339. Without an offset it is in UTC.</summary>
    public string? Time { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Data { get; init; }

    [JsonPropertyName("data_base64")]
    public byte[]? Bytes { get; init; }

    [JsonPropertyName("specversion")]
    public string? SpecVersion { get; init; }

    /// <inheritdoc cref="IridiumEvent.Depth"/>
    [JsonPropertyName("iridiumdepth")]
    public int Depth { get; init; }

    /// <inheritdoc cref="IridiumEvent.Cause"/>
    [JsonPropertyName("iridiumcause")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cause { get; init; }

    /// <inheritdoc cref="IridiumEvent.TraceParent"/>
    [JsonPropertyName("traceparent")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TraceParent { get; init; }

    /// <summary>Other attributes, such as <c>datacontenttype</c> and extensions. They are ignored.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Others { get; init; }

    /// <exception cref="ArgumentException">The event is invalid.</exception>
    public static EventBody Of(IridiumEvent published) =>
        new()
        {
            Data = IridiumEvent.ValidateAndSerialize(published) is { } json ? JsonElement.Parse(json) : null,
            Bytes = published.Data as byte[],
            Type = published.Type,
            Id = published.Id,
            Source = published.Source,
            Subject = published.Subject,
            Deployment = published.Deployment,
            Time = published.Time?.ToString("O", CultureInfo.InvariantCulture),
            Depth = published.Depth,
            Cause = published.Cause,
            TraceParent = IridiumEvent.KeptTraceParent(published.TraceParent),
        };

    /// <exception cref="ArgumentException">It is not a CloudEvent.</exception>
    public IridiumEvent ToEvent()
    {
        if (SpecVersion is not (null or "1.0"))
            throw new ArgumentException("The event's specversion must be \"1.0\".");
        if (Data is not null && Bytes is not null)
            throw new ArgumentException("An event has either data or data_base64.");
        // An extension cannot have such a name or value, so this is data in the wrong place.
        if (Others?.FirstOrDefault(one => !IsExtension(one.Key, one.Value)).Key is { } stray)
            throw new ArgumentException(
                $"The event's property '{string.Concat(stray.EnumerateRunes().Take(80))}' is no attribute of a "
                    + "CloudEvent. Its properties are type, id, source, subject, deployment, time and data. "
                    + "Put everything else into data."
            );
        var published = new IridiumEvent(Type, (object?)Bytes ?? Data)
        {
            Subject = Subject,
            Deployment = Deployment,
            Time = ReadTime(),
            Depth = Depth,
            Cause = Cause,
            TraceParent = TraceParent,
        };
        return published with { Id = Id ?? published.Id, Source = Source ?? published.Source };
    }

    private static bool IsExtension(string name, JsonElement value) =>
        name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter))
        && value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array);

    private DateTimeOffset? ReadTime() =>
        Time is null ? null
        : Time is [_, _, _, _, '-', _, _, '-', _, _, 'T' or 't', ..]
        && DateTimeOffset.TryParse(Time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
        : throw new ArgumentException("The event's time must be like 2030-01-31T10:00:00Z.");
}

/// <summary>The reply to a webhook's sender, who must not learn the names of deployments.</summary>
/// <param name="Id">The event's own id, or the one that it was given.</param>
internal sealed record Published(string Id);

/// <param name="Count">An event counts once for each handler that it has not reached.</param>
internal sealed record Discarded(long Count);
