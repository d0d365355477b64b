using Iridium.Actors.Engine.Activations;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Features.Events;

/// <summary>Reads an instance's inbox before its timers fire, so that none overtakes an earlier event.</summary>
/// <remarks>
/// An event that was acknowledged before a deadline is committed by then, so a read that begins later finds it. While
/// it stays there, the read is repeated, because nothing tells the instance that an event has been discarded.
/// </remarks>
internal sealed class InboxCheck(CatalogRow row, StepInputs inputs, ActivationTimers timers, IActivationHost host)
{
    private const long MinPauseMilliseconds = 25,
        MaxPauseMilliseconds = 1000;

    private bool _isReading;
    private long _pause;
    private DateTimeOffset _foundAt;
    private long _nextReadAt = long.MinValue;

    /// <summary>A timer waits for the answer.</summary>
    public void Request()
    {
        if (_isReading || inputs.NextEvent is not null)
            return;
        _isReading = host.Milliseconds >= _nextReadAt;
        if (_isReading)
            host.ReadNextEvent(row.FirstPosition);
        else
            timers.ContinueAfter(TimeSpan.FromMilliseconds(_nextReadAt - host.Milliseconds));
    }

    /// <summary>Ends the pause if an event is later than the one found last, because it may wait for a timer.</summary>
    /// <remarks>A read can wake the event that it finds, so that one must not cause the next read.</remarks>
    public void NoteEvent(DateTimeOffset publishedAt)
    {
        if (publishedAt > _foundAt)
            _nextReadAt = long.MinValue;
    }

    /// <param name="next">Null if the store could not be read.</param>
    public void Complete(NextEvent? next)
    {
        _isReading = false;
        _pause = next is { Handler: "" } ? 0 : Math.Clamp(2 * _pause, MinPauseMilliseconds, MaxPauseMilliseconds);
        _nextReadAt = host.Milliseconds + _pause;
        _foundAt = next?.PublishedAt ?? _foundAt;
        inputs.NextEvent = next;
        // The deadlines of host calls must pass even while the timers wait.
        inputs.IsAlarmDue = true;
    }
}
