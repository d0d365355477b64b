using Iridium.Actors.Store;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Events;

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
    public static EventRoute[] Route(StoredEvent published, ILookup<string, Subscriber> deployments, long salt) =>
        [.. deployments.SelectMany(versions => Route(published, versions, salt))];

    /// <summary>Returns the pause after a refusal whose cause may be gone in a moment; otherwise null.</summary>
    /// <remarks>A held event gets a second attempt too, because the first may only activate its instance.</remarks>
    /// <param name="attempts">How often in a row this node has tried it, including this time.</param>
    public static TimeSpan? FindPause(IResponse refusal, DeliveryRow row, int attempts) =>
        refusal is Busy { IsSuspended: false, WakesEvents: false }
        && attempts <= (row.Refusals == 0 ? QuickAttempts : 1)
            ? TimeSpan.FromMilliseconds(2 << (2 * attempts))
            : null;

    /// <summary>Returns what an event waits for in the store, and for how long at most.</summary>
    public static (EventObstacle Obstacle, string Reason, TimeSpan Delay) Hold(IResponse refusal, DeliveryRow row)
    {
        var delay = TimeSpan.FromSeconds(Math.Min(row.Refusals + 1, MaxDelaySeconds));
        return refusal switch
        {
            Busy { WakesEvents: true } held => (EventObstacle.None, held.Reason, UnlessWoken),
            Busy busy => (EventObstacle.Other, busy.Reason, delay),
            Failed { Kind: FailureKind.Quota } full => (EventObstacle.Room, full.Message, delay),
            // The instance is replaced by the next attempt, whose top-level code may fail again.
            Failed { Kind: FailureKind.Raised or FailureKind.Limit, Message: var failure } => (
                EventObstacle.Other,
                $"its top-level code has failed: {failure}",
                delay
            ),
            _ => (EventObstacle.Other, (refusal as Failed)?.Message ?? $"it has replied {refusal}", delay),
        };
    }

    /// <summary>During a canary, an event goes to the handlers of one version, and to instances that get it.</summary>
    /// <remarks>
    /// If a handler of either version is per subject, the subject's instance chooses the side for all of them.
    /// Otherwise a handler whose name or form the canary changes would get some events twice, and some not at all.
    /// </remarks>
    private static IEnumerable<EventRoute> Route(StoredEvent published, IEnumerable<Subscriber> versions, long salt)
    {
        (string deployment, Handler[] handlers, _, int percent) = versions.First();
        if (percent == 0)
            return published.Route(deployment, handlers, salt);
        IEnumerable<EventRoute> all = versions.SelectMany(one => published.Route(deployment, one.Handlers, salt));
        string? shared = all.FirstOrDefault(route => !EventNames.IsOwnName(route.Target))?.Target;
        bool isLatest = Rollout.IsInCanary(shared ?? $"{published.Source}\n{published.Id}", percent);
        handlers = versions.FirstOrDefault(one => one.IsLatest == isLatest)?.Handlers ?? [];
        return published.Route(deployment, handlers, salt).Select(ToSide);

        EventRoute ToSide(EventRoute route)
        {
            string target = route.Target;
            for (int suffix = 1; Rollout.IsInCanary(target, percent) != isLatest; suffix++)
                target = $"{route.Target}-{suffix}";
            return route with { Target = target };
        }
    }
}
