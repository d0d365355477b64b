using Iridium.Vm.Execution;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// What waits outside a program's event loop. Times are microseconds on the program's monotonic clock.
/// </summary>
internal readonly record struct LoopInputs(long Now)
{
    /// <summary>The number of an async call that is to be cancelled; 0 for none.</summary>
    public long CancelledCall { get; init; }

    /// <summary>The number of an async call whose tasks must not run again; 0 for none.</summary>
    public long DroppedCall { get; init; }

    /// <summary>Whether the program is ending, and all its tasks are to be cancelled.</summary>
    public bool CancelsAll { get; init; }

    /// <summary>The oldest host call whose result is unclaimed, and when it completed.</summary>
    public (long Number, long At)? Result { get; init; }

    /// <summary>When the next call arrived, if the driver is to decide its turn.</summary>
    public long? CallAt { get; init; }
}

/// <summary>How far the running call or step has come.</summary>
internal enum TurnState
{
    /// <summary>It has fuel left. The host replies to the machine's request, or runs the machine.</summary>
    Running,

    /// <summary>The call continues as a task. The host gives it a number, and begins its first step.</summary>
    ReturnedCoroutine,

    Completed,

    Failed,
}

/// <summary>
/// Drives a program's calls and its event loop for every host. It decides which step is next, when a call or step has
/// ended or is out of fuel, what is undone, and who gets a failure. It never waits: a host calls
/// <see cref="Continue"/> after each slice and each reply, so it can block, await or journal in between.
/// </summary>
/// <remarks>
/// The conditions of <c>until()</c> are checked first. Then ready tasks run, so that a call sees the effects of the one
/// before it. Then the inputs follow one at a time: cancellations, and in the order of their times, results of host
/// calls, timers and calls.
/// </remarks>
internal sealed class LoopDriver<TFailure>(ILoopHost<TFailure> host)
{
    /// <summary>
    /// After this many steps in a row an input gets its turn, so that a task that never waits cannot starve calls and
    /// timers.
    /// </summary>
    public const int MaxStreak = 100;

    /// <summary>The ready tasks that have run since an input had its turn. A durable program stores it.</summary>
    public int Streak { get; set; }

    /// <summary>Begins the next step of the event loop.</summary>
    /// <returns>False if it is the next call's turn, or there is nothing to do.</returns>
    public bool TryBeginStep()
    {
        (LoopStep step, long argument) = Choose(host.Program.Loop, host.ReadInputs());
        if (step == LoopStep.None)
            return false;
        host.BeginStep(step, argument);
        return true;
    }

    /// <summary>Returns whether a step would come before a call, and changes nothing.</summary>
    public bool WouldStep(in LoopInputs inputs)
    {
        int streak = Streak;
        LoopStep step = Choose(host.Program.Loop, inputs).Step;
        Streak = streak;
        return step != LoopStep.None;
    }

    /// <summary>Ends the running top-level code, call or step if it has finished, failed or used its fuel.</summary>
    /// <param name="isTopLevel">Whether top-level code runs. It has no result, and may end with an exit.</param>
    /// <param name="failure">For <see cref="TurnState.Failed"/>. A step's goes to <see cref="FailStep"/>.</param>
    public TurnState Continue(long fuelLeft, bool isTopLevel, out PythonException? failure)
    {
        PythonCalls program = host.Program;
        RunResult state = program.State;
        failure = state switch
        {
            { Ended: false } => fuelLeft > 0 ? null : program.Abort(Fault.None),
            { Stop: Stop.Crashed } => program.Abort(state.Fault),
            { Stop: not Stop.Halted } => program.Failure(),
            _ => isTopLevel ? null : program.Exit(),
        };
        if (failure is LimitException)
            FollowAbort();
        if (failure is not null)
            return TurnState.Failed;
        if (!state.Ended)
            return TurnState.Running;
        if (isTopLevel || program.Step != LoopStep.None)
            return TurnState.Completed;
        if (program.HasReturnedCoroutine)
            return TurnState.ReturnedCoroutine;
        bool isCollecting = program.BeginCollecting();
        return isCollecting ? Continue(fuelLeft, isTopLevel, out failure) : TurnState.Completed;
    }

    /// <inheritdoc cref="PythonCalls.AbortIfOutOfMemory"/>
    public LimitException? AbortIfOutOfMemory(HostCallRequest request)
    {
        LimitException? exceeded = host.Program.AbortIfOutOfMemory(request);
        if (exceeded is not null)
            FollowAbort();
        return exceeded;
    }

    /// <inheritdoc cref="PythonCalls.AbortForTime"/>
    public void AbortForTime()
    {
        host.Program.AbortForTime();
        FollowAbort();
    }

    /// <summary>Undoes the latest call or step, although it has exceeded no limit.</summary>
    public void Undo()
    {
        host.Program.RollBack();
        host.UndoRequests();
    }

    /// <summary>Handles a step that has exceeded a limit, or that the event loop itself could not complete.</summary>
    /// <param name="isUndone">Whether the program is as it was before the step.</param>
    /// <returns>Whether another step has begun, which must run before anything else.</returns>
    public bool FailStep(TFailure failure, bool isUndone)
    {
        PythonCalls program = host.Program;
        switch (program.Step)
        {
            case LoopStep.Adopt:
                host.TryFailCall(program.StepArgument, failure);
                return false;
            case LoopStep.Run when isUndone:
                bool hasCaller = host.TryFailCall(program.Loop.FirstReady.Call, failure);
                if (!hasCaller)
                    host.Report(failure, isOfLoop: false);
                host.BeginStep(LoopStep.Abort, 0);
                return true;
            // Each task then checks its own condition, and only the one that is at fault exceeds the limit again.
            case LoopStep.Check when isUndone:
                host.BeginStep(LoopStep.WakeAll, 0);
                return true;
            default:
                // The memory is full, or the program has corrupted its loop. The same step would fail for ever.
                program.DropTasks();
                host.Report(failure, isOfLoop: true);
                host.FailAllCalls(failure);
                return false;
        }
    }

    /// <summary><see cref="PythonCalls.Abort"/> has decided whether to undo, and the host's requests follow.</summary>
    private void FollowAbort()
    {
        if (host.Program.WasUndone)
            host.UndoRequests();
    }

    private (LoopStep Step, long Argument) Choose(ProgramLoop loop, in LoopInputs inputs)
    {
        if (inputs.DroppedCall != 0)
            return (LoopStep.Drop, inputs.DroppedCall);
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
