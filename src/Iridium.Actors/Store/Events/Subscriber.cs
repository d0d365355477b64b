using Iridium.Palladium.Code;
using Iridium.Runtime.Programs;

namespace Iridium.Actors.Store;

/// <summary>The handlers of one version of a deployment.</summary>
internal sealed record VersionHandlers(int Version, Handler[] Handlers)
{
    public long Hash { get; } = EventRoute.HashOf(Handlers);
}

/// <summary>Decides which handlers of a deployment get an event. It is pure.</summary>
/// <param name="Stable">The version outside the canary; <paramref name="Latest"/> if there is no canary.</param>
internal sealed record Subscriber(string Deployment, VersionHandlers Latest, VersionHandlers Stable, int CanaryPercent)
{
    /// <summary>Changes whenever an event could get other handlers, but not with a deploy that keeps them.</summary>
    public long Routing =>
        CanaryPercent == 0 ? Latest.Hash : unchecked((Latest.Hash * 31 + Stable.Hash) * 101 + CanaryPercent);

    public VersionHandlers For(string instance) => Rollout.IsInCanary(instance, CanaryPercent) ? Latest : Stable;

    /// <summary>The schedules that run. During a canary, they are those of the instance without a key.</summary>
    public Handler[] Schedules => Array.FindAll(For(Deployment).Handlers, handler => handler.Times is not null);

    /// <summary>Returns the calls that take an event to its handlers, which are all of one version.</summary>
    /// <remarks>
    /// During a canary, if a handler of either version is per subject, the subject's instance chooses the version.
    /// Otherwise a handler whose name or form the canary changes would get some events twice, and some not at all.
    /// </remarks>
    /// <inheritdoc cref="StoredEvent.Route" path="/param"/>
    public EventRoute[] Route(StoredEvent published, long salt)
    {
        if (CanaryPercent == 0)
            return RouteTo(Latest);
        string? shared = RouteTo(Latest).Concat(RouteTo(Stable)).FirstOrDefault(route => !route.IsPlain)?.Target;
        // An occurrence is for the version whose schedules run.
        if (published.IsOccurrence)
            shared = Deployment;
        VersionHandlers chosen = For(shared ?? $"{published.Source}\n{published.Id}");
        return Array.ConvertAll(RouteTo(chosen), ToChosen);

        EventRoute[] RouteTo(VersionHandlers version) => [.. published.Route(Deployment, version.Handlers, salt)];

        EventRoute ToChosen(EventRoute route)
        {
            string target = route.Target;
            for (int suffix = 1; For(target) != chosen; suffix++)
                target = $"{route.Target}-{suffix}";
            return route with { Target = target };
        }
    }

    /// <summary>Returns the handlers that a waiting event gets, after its deployment's handlers have changed.</summary>
    /// <remarks>
    /// No name runs twice. If a handler that has had the event is gone, a new name can be that handler again. It then
    /// gets the event only in place of a waiting handler of its form.
    /// </remarks>
    /// <param name="wanted">The handlers that would get a new event.</param>
    /// <param name="waiting">Those for which the event is in the inbox.</param>
    /// <param name="served">The names of those that have started, or for which it was discarded.</param>
    public static EventRoute[] Reroute(EventRoute[] wanted, EventRoute[] waiting, IReadOnlyCollection<string> served)
    {
        List<EventRoute> gone = [.. waiting.Where(route => !IsWanted(route.Function))];
        bool mayRepeat = !served.All(IsWanted);
        List<EventRoute> chosen = [];
        // Handlers start in the order of the source, so of several new names, the last have not run yet.
        foreach (EventRoute route in Enumerable.Reverse(wanted))
        {
            if (!waiting.Any(other => other.Function == route.Function))
            {
                EventRoute? replaced = gone.Find(other => other.IsPlain == route.IsPlain);
                if (served.Contains(route.Function) || (mayRepeat && replaced is null))
                    continue;
                gone.Remove(replaced!);
            }
            chosen.Insert(0, route);
        }
        return [.. chosen];

        bool IsWanted(string function) => wanted.Any(route => route.Function == function);
    }
}
