using System.Text.Json;

namespace Iridium.Actors;

/// <summary>Receives the health events of all tenants. Register it with <c>AddHealthEventHandler</c>.</summary>
public interface IHealthEventHandler
{
    /// <summary>Handles an event, such as by sending an email to the customer.</summary>
    /// <param name="health">The event.</param>
    /// <param name="cancellationToken">Signals that <see cref="LimitOptions.HostCallTimeout"/> has passed.</param>
    /// <remarks>
    /// Delivery is at least once. After an exception or a crash, the method is called again with the same
    /// <see cref="HealthEvent.Id"/>, and the later events of that deployment wait. Other events arrive concurrently.
    /// If more than 10,000 of one deployment wait, the node drops the oldest, and logs a warning.
    /// </remarks>
    Task HandleAsync(HealthEvent health, CancellationToken cancellationToken);
}

/// <summary>A change in the health of a deployment or a tenant.</summary>
public sealed record HealthEvent
{
    /// <summary>
    /// A group of failures has got its first open one. The data has <c>deployment</c>, <c>group</c>, <c>exception</c>,
    /// <c>file</c> and <c>line</c>.
    /// </summary>
    public const string Failing = EventNames.Failing;

    /// <summary>A deployment has no open failure left. The data has <c>deployment</c>.</summary>
    public const string Recovered = EventNames.Recovered;

    /// <summary>
    /// A tenant uses at least 80% of <see cref="TenantLimits.MaxStoredBytes"/>. It is published at most once a day. The
    /// data has <c>stored_bytes</c> and <c>max_stored_bytes</c>.
    /// </summary>
    public const string NearlyFull = EventNames.NearlyFull;

    /// <summary>Its id in the tenant's log, by which a handler can recognize a repetition.</summary>
    public required string Id { get; init; }

    /// <summary><see cref="Failing"/>, <see cref="Recovered"/> or <see cref="NearlyFull"/>.</summary>
    public required string Type { get; init; }

    /// <summary>The name of the tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>The name of the deployment; <see langword="null"/> if the event is about the whole tenant.</summary>
    public string? Deployment { get; init; }

    /// <summary>When it was published.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The object that a script gets as <c>event.data</c>.</summary>
    public JsonElement Data { get; init; }
}
