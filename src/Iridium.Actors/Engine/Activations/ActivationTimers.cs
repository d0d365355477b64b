namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Remembers which timers of an activation are set, so that a busy program does not set them again and again.
/// </summary>
internal sealed class ActivationTimers(IActivationHost host)
{
    /// <summary>Output holds back no effect, so it is stored in batches.</summary>
    private static readonly TimeSpan OutputDelay = TimeSpan.FromMilliseconds(250);

    private DateTimeOffset? _alarmTime;
    private long _continueAt = long.MaxValue;
    private bool _isOutputTimerSet;

    /// <summary>Whether output has waited long enough to be worth a commit.</summary>
    public bool IsOutputDue { get; private set; }

    /// <summary>
    /// An alarm that is too early only costs a message, so one that is set stays unless it must be sooner.
    /// </summary>
    public void SetAlarm(DateTimeOffset due)
    {
        if (due >= _alarmTime)
            return;
        _alarmTime = due;
        host.SetAlarm(due);
    }

    public void ContinueAfter(TimeSpan delay)
    {
        // A timer that was set under a lower limit may be hours away.
        long due = host.Milliseconds + (long)delay.TotalMilliseconds;
        if (due >= _continueAt)
            return;
        _continueAt = due;
        host.StartTimer(ActivationTimer.Continue, delay);
    }

    public void NoteUnstoredOutput()
    {
        if (IsOutputDue || _isOutputTimerSet)
            return;
        _isOutputTimerSet = true;
        host.StartTimer(ActivationTimer.StoreOutput, OutputDelay);
    }

    public void NoteCommit() => IsOutputDue = false;

    public void NoteFired(ActivationTimer timer)
    {
        switch (timer)
        {
            case ActivationTimer.Alarm:
                _alarmTime = null;
                break;
            case ActivationTimer.Continue:
                _continueAt = long.MaxValue;
                break;
            case ActivationTimer.StoreOutput:
                _isOutputTimerSet = false;
                IsOutputDue = true;
                break;
        }
    }
}
