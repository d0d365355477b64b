using System.Text.Json;

namespace Iridium.Actors;

/// <summary>
/// A change in the health of a deployment or a tenant. To receive it, call <c>AddHealthEventHandler</c>.
/// </summary>
public sealed record HealthEvent
{
    /// <summary>
    /// A deployment has its first version, or is no longer disabled. The data has <c>deployment</c>. To bring it up to
    /// date, publish events that name it in <see cref="IridiumEvent.Deployment"/>.
    /// </summary>
    public const string Enabled = EventNames.Enabled;

    /// <summary>
    /// A group of failures has got its first open one. The data has <c>deployment</c>, <c>group</c>, <c>exception</c>,
    /// <c>file</c> and <c>line</c>.
    /// </summary>
    public const string Failing = EventNames.Failing;

    /// <summary>
    /// A deployment's oldest queued run has waited for 15 minutes, or a schedule has been skipped three times in a row.
    /// The data has <c>deployment</c> and <c>reason</c>.
    /// </summary>
    public const string Stalled = EventNames.Stalled;

    /// <summary>A deployment has no open failure left, and is not stalled. The data has <c>deployment</c>.</summary>
    public const string Recovered = EventNames.Recovered;

    /// <summary>
    /// A tenant uses at least 80% of <see cref="TenantLimits.MaxStoredBytes"/>. It is published at most once a day. The
    /// data has <c>stored_bytes</c> and <c>max_stored_bytes</c>.
    /// </summary>
    public const string NearlyFull = EventNames.NearlyFull;

    /// <summary>Its id in the tenant's log, by which a handler can recognize a repetition.</summary>
    public required string Id { get; init; }

    /// <summary>One of the constants of this type, such as <see cref="Failing"/>.</summary>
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
