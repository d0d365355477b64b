using Iridium.Palladium.Code;
using Iridium.Runtime.Programs;

namespace Iridium.Runtime.Testing;

/// <summary>Publishes the occurrences of one function's schedules in a <see cref="VirtualCluster"/>.</summary>
/// <param name="handlers">Occurrences of several that coincide are one event, as they are on a node.</param>
internal sealed class VirtualSchedule(VirtualCluster cluster, string deployment, Handler[] handlers)
{
    private readonly DateTimeOffset _start = cluster.Now;
    private readonly List<EventRoute> _unfinished = [];

    public void SetAlarm()
    {
        if (handlers.Min(handler => handler.Times!.After(_start, cluster.Now)) is { } due)
            cluster.SetAlarm(due - cluster.Now, () => Occur(due));
    }

    private void Occur(DateTimeOffset due)
    {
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
