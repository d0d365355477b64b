using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Webhooks;
using Iridium.Runtime.Failures;

namespace Iridium.Actors.Features.Backtests;

/// <summary>Makes up events for a deployment.</summary>
internal sealed class SampleEvents(string tenant, string name, ClientContext context)
{
    /// <summary>The subject and the id of a made-up event.</summary>
    public const string Sample = "sample";

    /// <param name="data">Null to make it from the declared type.</param>
    /// <returns>The event, and its data as JSON.</returns>
    /// <exception cref="ArgumentException">The type is invalid, or it needs its data.</exception>
    public (StoredEvent Event, string Data) Make(string type, JsonElement? data, DateTimeOffset now)
    {
        if (MakeHealthEvent(type) is { } health)
        {
            (health.Id, health.At) = (Sample, now);
            if (data is not null)
                health.Json = JsonSerializer.SerializeToUtf8Bytes(data).ToByteString();
            context.CheckSize("The data is", health.Json.Length);
            return (health, health.Json.ToStringUtf8());
        }
        data ??= context.Host.DataTypeOf(type) is { } declared
            ? SampleData.Of(declared, now)
            : throw new ArgumentException(
                $$"""The data of '{{type}}' is not declared. Enter the event's data, such as {"id": 7}."""
            );
        return (EventOf(type, data.Value, now), $"{data}");
    }

    private StoredEvent? MakeHealthEvent(string type)
    {
        // No deployment gets the events about its own health.
        string other = name == Sample ? "other" : Sample;
        return type switch
        {
            EventNames.Enabled => HealthEvents.Enabled(other),
            EventNames.Failing => HealthEvents.Failing(other, Sample, "ValueError", new($"{other}.py", 1), depth: 0),
            EventNames.Stalled => HealthEvents.Stalled(other, "sync() is still handling the previous event"),
            EventNames.Recovered => HealthEvents.Recovered(other, depth: 0),
            EventNames.NearlyFull => HealthEvents.NearlyFull(storedBytes: 900_000_000, maxStoredBytes: 1_000_000_000),
            _ => null,
        };
    }

    /// <param name="data">For a webhook, the body of its request.</param>
    private StoredEvent EventOf(string type, JsonElement data, DateTimeOffset now)
    {
        if (type.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal))
        {
            byte[] body = JsonSerializer.SerializeToUtf8Bytes(data);
            context.CheckSize("The body is", body.Length);
            Dictionary<string, string> headers = new() { ["content-type"] = "application/json" };
            string webhook = type[EventNames.WebhookPrefix.Length..];
            return new ReceivedRequest("POST", "", headers, body).ToEvent(webhook, Sample, now);
        }
        bool isAsk = EventNames.IsAsk(type);
        var example = new IridiumEvent(isAsk ? type[EventNames.HookPrefix.Length..] : type, data)
        {
            Subject = Sample,
            Id = Sample,
        };
        StoredEvent stored = new IridiumEvents(tenant, context).ToStored(example, out _, isAsk);
        stored.At = now;
        return stored;
    }
}
