using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Decides what a service does next between steps. Ready tasks run first, so that a call sees the effects of the one
/// before it. Then the inputs follow one at a time, in the order of their times: results of host calls, timers and
/// calls.
/// </summary>
/// <remarks>
/// Events change what it sees, so it must choose only at a <see cref="EventLog.TrySynchronize">synchronization
/// point</see>.
/// </remarks>
internal sealed class StepChooser(Inbox inbox, Operations operations, ProgramClock clock, LoopState? restored)
{
    /// <summary>
    /// After this many steps in a row an input gets its turn, so that a task that never waits cannot starve calls and
    /// timers.
    /// </summary>
    private const int MaxStreak = 100;

    private int _streak = restored?.Streak ?? 0;

    /// <summary>
    /// Whether anything but the next call could be chosen. Unlike <see cref="CanStep"/>, it does not depend on events
    /// or time.
    /// </summary>
    public bool HasChoice(ProgramLoop loop) =>
        loop.Exists && (inbox.TaskCount > 0 || operations.Count > 0 || loop.HasReady || loop.NextTimer is not null);

    public bool CanStep(ProgramLoop loop) =>
        loop.Exists
        && (
            loop.HasReady
            || operations.NextResult is not null
            || inbox.NextCancelledTask != 0
            || loop.NextTimer <= clock.Monotonic
        );

    /// <returns><see cref="LoopStep.None"/> to start the next call.</returns>
    public (LoopStep Step, long Argument) Choose(ProgramLoop loop)
    {
        if (loop.HasReady && _streak++ < MaxStreak)
            return (LoopStep.Run, 0);
        _streak = 0;
        if (inbox.NextCancelledTask is not 0 and var cancelled)
        {
            inbox.ClearCancellation(inbox.FindTask(cancelled)!);
            return (LoopStep.Cancel, cancelled);
        }
        long result = operations.NextResult?.At ?? long.MaxValue;
        long timer = loop.NextTimer is { } due && due <= clock.Monotonic ? due : long.MaxValue;
        long call =
            inbox.First is not { } first ? long.MaxValue
            : first.Due > 0 ? first.Due
            : clock.EndOfMillisecond(first.At);
        if (result < long.MaxValue && result <= timer && result <= call)
            return (LoopStep.Deliver, operations.NextResult!.Number);
        if (timer < long.MaxValue && timer <= call)
            return (LoopStep.Fire, clock.Monotonic);
        return (call < long.MaxValue ? LoopStep.None : LoopStep.Run, 0);
    }

    public void Save(ProgramSnapshot snapshot)
    {
        if (_streak > 0)
            (snapshot.Loop ??= new LoopState()).Streak = _streak;
    }
}
