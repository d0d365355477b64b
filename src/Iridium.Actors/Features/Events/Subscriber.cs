using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Events;

/// <summary>Decides which handlers of a deployment's version get an event. It is pure.</summary>
internal sealed record Subscriber(string Deployment, int Version, Handler[] Handlers)
{
    /// <summary>Changes whenever an event could get other handlers, but not with a deploy that keeps them.</summary>
    public long Routing { get; } = EventRoute.HashOf(Handlers);

    public Handler[] Schedules => Array.FindAll(Handlers, handler => handler.Times is not null);

    /// <summary>Says from which version a row has its handler. One that must be chosen again names none.</summary>
    public EventMark MarkOf(InboxRow row)
    {
        var mark = new EventMark(row.Position, row.IsSerial)
        {
            PublishedAt = row.PublishedAt,
            IsRedelivered = row.IsRedelivered,
        };
        if (row.Routing != Routing)
            return mark;
        return mark with { Version = row.PinnedVersion ?? Version, Handlers = row.PinnedVersion is null ? Routing : 0 };
    }

    /// <summary>Returns the calls that take an event to its handlers.</summary>
    /// <inheritdoc cref="StoredEvent.Route" path="/param"/>
    public EventRoute[] Route(StoredEvent published, long salt) => [.. published.Route(Deployment, Handlers, salt)];

    /// <summary>Returns the handlers of an event whose instance stays on another version than its deployment.</summary>
    /// <param name="wanted">The handlers of the deployed version. Its plain ones have instances of their own.</param>
    /// <param name="own">Those of the instance's version.</param>
    public static EventRoute[] Pin(EventRoute[] wanted, EventRoute[] own)
    {
        List<EventRoute> chosen = [.. wanted.Where(route => route.IsPlain)];
        Queue<EventRoute> renamed = new(wanted.ExceptBy(own.Select(route => route.Function), route => route.Function));
        foreach (EventRoute route in own)
        {
            EventRoute? deployed = Array.Find(wanted, other => other.Function == route.Function);
            if (deployed is null)
                renamed.TryDequeue(out deployed);
            if (!route.IsPlain)
                chosen.Add(route);
            // A handler that is plain only in the instance's version runs there, with the others.
            else if (deployed is { IsPlain: false })
                chosen.Add(route with { Target = deployed.Target, IsSerial = deployed.IsSerial });
        }
        return [.. chosen.DistinctBy(route => route.Function)];
    }
}
