namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Decides when a node looks for orphans: catalog rows that name it as the owner of a program that it does not run.
/// Nobody else would fire their timers. They can arise only when an activation ends with a commit in doubt.
/// </summary>
/// <remarks>
/// A commit that has timed out can still reach the store, as late as the network delivers it. So the audit is repeated
/// at growing intervals. Times are milliseconds on the node's monotonic clock.
/// </remarks>
internal sealed class AuditSchedule
{
    /// <summary>An audit reads a row for each active program, so no rate of failures makes it more frequent.</summary>
    private const long MinInterval = 5000;

    /// <summary>A commit in doubt is assumed not to reach the store later than this, so audits can stop.</summary>
    private const long Horizon = 10 * TimeSpan.MillisecondsPerMinute;

    private long? _dueAt;
    private long _doubtedAt;
    private long _earliest;
    private bool _isRunning;

    public void NoteDoubt(long now)
    {
        _doubtedAt = now;
        _dueAt = now;
    }

    public bool TryStart(long now)
    {
        if (_isRunning || _dueAt is not { } due || now < Math.Max(due, _earliest))
            return false;
        long age = now - _doubtedAt;
        _dueAt = age < Horizon ? now + age : null;
        _isRunning = true;
        return true;
    }

    /// <param name="isSettled">Whether the store was read, and each orphan was activated or ended.</param>
    public void Complete(bool isSettled, long now)
    {
        _isRunning = false;
        _earliest = now + MinInterval;
        if (!isSettled)
            _dueAt = now;
    }
}
