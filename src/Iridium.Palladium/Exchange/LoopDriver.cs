namespace Iridium.Palladium.Exchange;

/// <summary>
/// What waits outside a program's event loop. Times are microseconds on the program's monotonic clock.
/// </summary>
internal readonly record struct LoopInputs(long Now)
{
    /// <summary>The number of an async call that is to be cancelled; 0 for none.</summary>
    public long CancelledCall { get; init; }

    /// <summary>Whether the program is ending, and all its tasks are to be cancelled.</summary>
    public bool CancelsAll { get; init; }

    /// <summary>The oldest host call whose result is unclaimed, and when it completed.</summary>
    public (long Number, long At)? Result { get; init; }

    /// <summary>When the next call arrived, if the driver is to decide its turn.</summary>
    public long? CallAt { get; init; }
}

/// <summary>What a host must do about a step that has failed.</summary>
/// <param name="Call">The async call that fails with it; 0 if there is none.</param>
/// <param name="Next">The step that must follow at once, if any.</param>
internal readonly record struct StepFailure(long Call, LoopStep Next = LoopStep.None)
{
    /// <summary>Whether all tasks were dropped, so that all calls fail and all host calls are abandoned.</summary>
    public bool HasDroppedAll { get; init; }

    /// <summary>Whether a later step will fail in its place, so that there is nothing to report yet.</summary>
    public bool IsDeferred => Next == LoopStep.WakeAll;
}

/// <summary>
/// The rules by which every host runs a program's event loop between calls: which step is next, and what follows a step
/// that has failed. <see cref="PythonCalls.Abort"/> decides whether that step is undone.
/// </summary>
/// <remarks>
/// The conditions of <c>until()</c> are checked first. Then ready tasks run, so that a call sees the effects of the one
/// before it. Then the inputs follow one at a time: cancellations, and in the order of their times, results of host
/// calls, timers and calls.
/// </remarks>
internal sealed class LoopDriver
{
    /// <summary>
    /// After this many steps in a row an input gets its turn, so that a task that never waits cannot starve calls and
    /// timers.
    /// </summary>
    public const int MaxStreak = 100;

    /// <summary>The ready tasks that have run since an input had its turn. A durable program stores it.</summary>
    public int Streak { get; set; }

    /// <summary>Whether the loop has something to do that needs no input.</summary>
    public static bool IsBusy(ProgramLoop loop) => loop.HasReady || loop.NeedsCheck;

    /// <summary>Handles a step that has exceeded a limit, or that the event loop itself could not complete.</summary>
    /// <param name="calls">The program, whose latest step has failed.</param>
    /// <param name="argument">The argument of that step.</param>
    /// <param name="isUndone">Whether the program is as it was before the step.</param>
    public static StepFailure Recover(PythonCalls calls, long argument, bool isUndone)
    {
        switch (calls.Step)
        {
            case LoopStep.Adopt:
                return new StepFailure(argument);
            case LoopStep.Run when isUndone:
                return new StepFailure(calls.Loop.FirstReady.Call, LoopStep.Abort);
            // Each task then checks its own condition, and only the one that is at fault exceeds the limit again.
            case LoopStep.Check when isUndone:
                return new StepFailure(0, LoopStep.WakeAll);
            default:
                // The memory is full, or the program has corrupted its loop. The same step would fail for ever.
                calls.DropTasks();
                return new StepFailure(0) { HasDroppedAll = true };
        }
    }

    /// <returns><see cref="LoopStep.None"/> if it is the next call's turn, or there is nothing to do.</returns>
    public (LoopStep Step, long Argument) Choose(ProgramLoop loop, in LoopInputs inputs)
    {
        if (loop.NeedsCheck)
            return (LoopStep.Check, 0);
        if (loop.HasReady && Streak < MaxStreak)
        {
            Streak++;
            return (LoopStep.Run, 0);
        }
        Streak = 0;
        if (inputs.CancelledCall != 0)
            return (LoopStep.Cancel, inputs.CancelledCall);
        if (inputs.CancelsAll)
            return (LoopStep.CancelAll, 0);
        long timer = loop.NextTimer is { } due && due <= inputs.Now ? due : long.MaxValue;
        long call = inputs.CallAt ?? long.MaxValue;
        if (inputs.Result is var (number, at) && at <= timer && at <= call)
            return (LoopStep.Deliver, number);
        if (timer < long.MaxValue && timer <= call)
            return (LoopStep.Fire, inputs.Now);
        return (inputs.CallAt is null && loop.HasReady ? LoopStep.Run : LoopStep.None, 0);
    }
}
