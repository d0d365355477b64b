using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>What follows an attempt to deliver the first event of an instance.</summary>
internal abstract record DeliveryOutcome
{
    /// <summary>The instance has the event, and its row is gone.</summary>
    public sealed record Delivered : DeliveryOutcome;

    /// <summary>The obstacle may be gone in a moment, so the store need not know of it.</summary>
    public sealed record Repeat(TimeSpan Pause) : DeliveryOutcome;

    /// <summary>The event waits in the store, and takes no memory until its next attempt.</summary>
    public sealed record Hold(string Reason, TimeSpan Delay) : DeliveryOutcome;
}

/// <summary>Decides which handlers get an event, and what becomes of one that is turned away. It is pure.</summary>
internal static class EventPolicy
{
    /// <summary>An instance that ends, starts again or is upgraded is busy for a commit or two.</summary>
    private const int QuickAttempts = 3;

    /// <summary>How long an event waits at most after its obstacle is gone, if nothing announces that.</summary>
    private const int MaxDelaySeconds = 30;

    /// <summary>An older release does not wake an event when it dismisses a failure.</summary>
    private static readonly TimeSpan UnlessWoken = TimeSpan.FromMinutes(10);

    /// <summary>Returns the calls that take an event to the handlers of a tenant.</summary>
    /// <inheritdoc cref="StoredEvent.Route" path="/param"/>
    public static EventRoute[] Route(StoredEvent published, IEnumerable<Subscriber> subscribers, long salt) =>
        [.. subscribers.SelectMany(version => Route(published, version, salt))];

    /// <param name="attempts">How often in a row this node has tried it, including this time.</param>
    public static DeliveryOutcome Decide(IResponse response, DeliveryRow row, int attempts)
    {
        var delay = TimeSpan.FromSeconds(Math.Min(row.Refusals + 1, MaxDelaySeconds));
        return response switch
        {
            Accepted => new DeliveryOutcome.Delivered(),
            Busy { WakesEvents: true } held => new DeliveryOutcome.Hold(held.Reason, UnlessWoken),
            Busy { IsSuspended: false } when attempts <= QuickAttempts && row.Refusals == 0 =>
                new DeliveryOutcome.Repeat(TimeSpan.FromMilliseconds(2 << (2 * attempts))),
            Busy busy => new DeliveryOutcome.Hold(busy.Reason, delay),
            // The instance is replaced by the next attempt, whose top-level code may fail again.
            Failed { Kind: FailureKind.Raised or FailureKind.Limit } failed => new DeliveryOutcome.Hold(
                $"its top-level code has failed: {failed.Message}",
                delay
            ),
            _ => new DeliveryOutcome.Hold((response as Failed)?.Message ?? $"it has replied {response}", delay),
        };
    }

    /// <summary>During a canary, an event goes to the handlers of the version that its instance gets.</summary>
    /// <remarks>
    /// The name of an instance for one event is chosen to be on the same side as that event. Otherwise a handler that
    /// the canary renames would get some events under both names, and some under neither.
    /// </remarks>
    private static IEnumerable<EventRoute> Route(StoredEvent published, Subscriber version, long salt)
    {
        bool IsOfVersion(string name) =>
            version.CanaryPercent == 0 || Rollout.IsInCanary(name, version.CanaryPercent) == version.IsLatest;

        foreach (EventRoute route in published.Route(version.Deployment, version.Handlers, salt))
        {
            bool isOwn = route.Target.Contains($"/{EventNames.OwnKeyPrefix}", StringComparison.Ordinal);
            if (!IsOfVersion(isOwn ? $"{published.Source}\n{published.Id}" : route.Target))
                continue;
            string target = route.Target;
            for (int suffix = 1; !IsOfVersion(target); suffix++)
                target = $"{route.Target}-{suffix}";
            yield return route with
            {
                Target = target,
            };
        }
    }
}
