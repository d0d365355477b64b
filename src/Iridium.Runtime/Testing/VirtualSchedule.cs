using Iridium.Palladium.Code;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Testing;

/// <summary>Publishes the occurrences of one function's schedules in a <see cref="VirtualCluster"/>.</summary>
/// <param name="handlers">Occurrences of several that coincide are one event, as they are on a node.</param>
internal sealed class VirtualSchedule(VirtualCluster cluster, string deployment, Handler[] handlers)
{
    private readonly List<EventRoute> _unfinished = [];
    private VirtualState _state = VirtualState.Disabled;
    private DateTimeOffset _start;
    private DateTimeOffset? _next;

    public string Deployment => deployment;

    /// <summary>What a pause has missed occurs once in all. A schedule that was disabled starts anew.</summary>
    public void Follow(VirtualState state)
    {
        bool starts = _state == VirtualState.Disabled;
        _state = state;
        if (starts)
        {
            _start = cluster.Now;
            SetAlarm();
        }
        OccurIfDue();
    }

    private void SetAlarm()
    {
        _next = handlers.Min(handler => handler.Times!.After(_start, cluster.Now));
        if (_next is { } due)
            cluster.SetAlarm(due - cluster.Now, OccurIfDue);
    }

    private void OccurIfDue()
    {
        if (_state != VirtualState.Active || _next is not { } due || due > cluster.Now)
            return;
        foreach (EventRoute ended in _unfinished.FindAll(route => !cluster.IsUnfinished(route)))
        {
            _unfinished.Remove(ended);
            cluster.Forget(ended);
        }
        if (_unfinished.Count < handlers[0].MaxUnfinished)
        {
            var occurrence = StoredEvent.OfOccurrence(deployment, handlers[0].Function, due);
            _unfinished.AddRange(occurrence.Route(deployment, handlers, salt: 0));
            cluster.Publish(occurrence);
        }
        SetAlarm();
    }
}
