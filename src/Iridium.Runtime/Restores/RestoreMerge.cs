using Google.Protobuf.Collections;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;

namespace Iridium.Runtime.Restores;

/// <summary>
/// Combines an earlier state of a program with the parts of its present that the outside has seen, and that must not go
/// back.
/// </summary>
internal static class RestoreMerge
{
    /// <summary>
    /// An activation may have made more host calls than the journal shows, and their numbers must not be used
    /// again.
    /// </summary>
    public const long NumberGap = 1L << 32;

    /// <summary>
    /// The same for the numbers of messages, which must not get far ahead of the clock's microseconds.
    /// </summary>
    private const long MessageGap = 1L << 20;

    /// <summary>
    /// Returns a service to the state before the plain call or step that it is in, and drops that call.
    /// </summary>
    public static void UndoRunningCall(ProgramSnapshot state)
    {
        if (state.Machine is not { IsRunning: true, HasFunction: true } running)
            return;
        long undoneTo = running.HostCallsBefore;
        if (running.Step == 0)
            state.Queue.RemoveAt(0);
        IEnumerable<ScheduledCall> cancelled = state.CancelledTimers.Where(timer => timer.Number != 0);
        IEnumerable<ScheduledCall> earlier = state.Timers.Where(timer => timer.Number <= undoneTo);
        Replace(state.Timers, cancelled.Concat(earlier).DistinctBy(timer => timer.Number));
        Replace(state.Queue, state.Queue.Where(call => call.Timer <= undoneTo));
        state.CancelledTimers.Clear();
        if (state.Ending is { IsUndoable: true })
            state.Ending = null;
        state.Machine = new MachineState
        {
            Machine = running.BeforeCall,
            Fuel = running.Fuel,
            HostCalls = running.HostCalls,
        };
        state.Pending = null;
        if (state.Loop is not { } loop)
            return;
        Replace(loop.Results, loop.Taken.Concat(loop.Results).Where(result => result.Number <= undoneTo));
        Replace(loop.Operations, loop.Operations.Where(operation => operation.Number <= undoneTo));
        loop.Taken.Clear();
    }

    /// <summary>Drops the tasks and timers of a past state whose runs have ended since.</summary>
    /// <param name="ended">Ended in the store. A program that was terminated there does not know of them.</param>
    /// <returns>The keys of the runs that continue.</returns>
    public static HashSet<long> KeepUnfinished(
        ProgramSnapshot past,
        ProgramRuntime present,
        HashSet<long> ended,
        ProgramContext context
    )
    {
        Dictionary<long, Call> open = present
            .Inbox.Tasks.Where(call => call.StoppedBy is "")
            .ExceptBy(ended, ProgramRun.KeyOf)
            .ToDictionary(ProgramRun.KeyOf);
        LoopState loop = past.Loop ?? new LoopState();
        HashSet<long> dropped =
        [
            .. loop.Tasks.Keys.Where(task => !open.ContainsKey(ProgramRun.KeyOf(loop.Tasks[task]))),
        ];
        // A task can outlive the call that has created it, whose run had then ended already.
        ProgramLoop? tasks = CopyRunner.Open(context, past).Current.Calls?.Loop;
        IEnumerable<long> owners = tasks?.UnfinishedTasks.Select(ProgramLoop.CallOf) ?? [];
        dropped.UnionWith(owners.Where(owner => owner != 0).Except(loop.Tasks.Keys));
        // A task continues within its step, because repeating the step would repeat its effects. A blocking call is
        // then made again, so it must not be one that had been cancelled.
        if (past.Machine is { IsRunning: true, Step: (int)LoopStep.Run or (int)LoopStep.Adopt } step)
        {
            long task = step.Step == (int)LoopStep.Adopt ? step.StepArgument : tasks!.CurrentCall;
            if (past.Pending is { IsCancelling: true } && task != 0)
                dropped.Add(task);
            if (dropped.Contains(task) || past.Pending is { IsCancelling: true })
                UndoRunningCall(past);
        }
        else
            UndoRunningCall(past);
        foreach (long task in loop.Tasks.Keys.ToArray())
        {
            if (dropped.Contains(task))
                loop.Tasks.Remove(task);
            else
                loop.Tasks[task] = open[ProgramRun.KeyOf(loop.Tasks[task])];
        }
        Replace(loop.Dropped, loop.Dropped.Union(dropped.Order()));
        Replace(loop.Operations, loop.Operations.Where(operation => !dropped.Contains(operation.Owner)));
        KeepTimers(past, present, ended);
        return [.. loop.Tasks.Values.Concat(past.Timers.Select(timer => timer.Call)).Select(ProgramRun.KeyOf)];
    }

    /// <param name="past">After <see cref="KeepUnfinished"/>. It is changed into the result.</param>
    /// <param name="present">The present state, after its pending calls have failed.</param>
    /// <param name="started">
    /// The host calls that the store marks as started; null if the journal does not lead to the present.
    /// </param>
    public static void Combine(ProgramSnapshot past, ProgramSnapshot present, long[]? started)
    {
        MarkStarted(past, present, started);
        // Queued calls and lines were pending, and have either run or failed since.
        past.Queue.Clear();
        past.Parked.Clear();

        past.Lines.Clear();
        past.LineIds.Clear();

        Replace(past.Outgoing, present.Outgoing);
        KeepPresent(past, present);
        SkipUsedNumbers(past, present);
        past.Causation.Kept.Clear();
        past.DelayedCalls = present.DelayedCalls;
        past.RandomNumbers = present.RandomNumbers + NumberGap;
        past.Run = present.Run;
        // A call that is made again keeps its latest deletion, so it does not bring back a callee that was deleted.
        if (past.Pending is { Message: > 0 })
            (past.Pending.Message, past.Pending.Callee) = (++past.Messages, 0);
        if (past.Loop is not { } loop)
            return;
        loop.Cancellations.Clear();
        // The other calls are made again, but one that had been cancelled must not run.
        foreach (Operation cancelled in loop.Operations.Where(operation => operation.Cancellation != 0))
            loop.Results.Add(
                new HostResult
                {
                    Number = cancelled.Number,
                    Type = HostResultData.Cancelled.Type,
                    Cause = cancelled.Cause,
                }
            );
        Replace(loop.Operations, loop.Operations.Where(operation => operation.Cancellation == 0));
        foreach (Operation call in loop.Operations.Where(operation => operation.Message > 0))
            (call.Message, call.Callee, call.WakesCaller) = (++past.Messages, 0, false);
    }

    /// <summary>Takes over the counts, the time, and what the program knows of its callers.</summary>
    public static void KeepPresent(ProgramSnapshot state, ProgramSnapshot present)
    {
        Replace(state.Senders, present.Senders);
        Replace(state.EndedBy, present.EndedBy);
        state.Machine.Fuel = present.Machine.Fuel + 1;
        state.Progress = present.Progress;
        state.Clock = present.Clock;
        state.OutputEnd = present.OutputEnd;
        state.Calls = present.Calls;
        state.Failures = present.Failures;
        state.Identity.Engine = present.Identity.Engine;
        state.Identity.Node = present.Identity.Node;
    }

    /// <summary>Gives whatever a rewound state does next an identity that the outside has not seen.</summary>
    public static void SkipUsedNumbers(ProgramSnapshot past, ProgramSnapshot present)
    {
        past.Machine.HostCalls = present.Machine.HostCalls + (present.Pending?.NumbersUsed ?? 0) + NumberGap;
        past.Messages = Math.Max(present.Messages, present.Clock.Monotonic) + MessageGap;
        // The timers of the past fire again, and are new causes.
        past.Causation.Salt = present.Causation.Salt + NumberGap;
    }

    public static void Replace<T>(RepeatedField<T> field, IEnumerable<T> items)
    {
        T[] kept = [.. items];
        field.Clear();
        field.AddRange(kept);
    }

    /// <summary>Drops the timers that have fired or been cancelled, and keeps schedules from running again.</summary>
    private static void KeepTimers(ProgramSnapshot past, ProgramRuntime present, HashSet<long> ended)
    {
        Dictionary<long, ScheduledCall> pending = present
            .Host.Schedule.Timers.Where(timer => !ended.Contains(ProgramRun.KeyOf(timer.Call)))
            .ToDictionary(timer => timer.Number);
        // Clients' delayed calls fail like their other pending calls.
        Replace(past.Timers, past.Timers.Where(timer => timer.Call.Sender == 0).Select(Keep).OfType<ScheduledCall>());

        ScheduledCall? Keep(ScheduledCall timer)
        {
            if (pending.TryGetValue(timer.Number, out ScheduledCall? same) && same.SetBy == timer.SetBy)
                return same;
            // A schedule that has been replaced comes back, and so does one of the restored top-level code.
            if (timer.Recurrence is not { } rule || (same is null && !rule.IsTopLevel))
                return null;
            var returned = new ScheduledCall(timer) { Due = Math.Max(timer.Due, same?.Due ?? 0) };
            // The run that it had at that point has ended, so its next occurrence needs a key that is new.
            if (timer.Call.Run != 0)
                returned.Call.Run = ProgramRun.KeyOf(0, present.Journal.SequenceNr, timer.Number, returned.Due);
            return returned;
        }
    }

    /// <summary>
    /// Marks the host calls in flight, so that a function that runs at most once does not run again. Only a call that
    /// is still in flight, and has no mark, is certain not to have started. It may be waiting for its approval.
    /// </summary>
    private static void MarkStarted(ProgramSnapshot past, ProgramSnapshot present, long[]? started)
    {
        HashSet<long> unstarted =
        [
            .. present.Loop?.Operations.Where(one => !one.MayHaveStarted).Select(one => one.Number) ?? [],
        ];
        if (present.Pending is { MayHaveStarted: false })
            unstarted.Add(present.Machine.HostCalls + 1);
        // A retry gives a call another number, so a mark that matches no call in flight could belong to any.
        if (started is null || !unstarted.IsSupersetOf(started))
            unstarted.Clear();
        else
            unstarted.ExceptWith(started);
        foreach (Operation function in past.Loop?.Operations.Where(one => one.Message == 0) ?? [])
            function.MayHaveStarted |= !unstarted.Contains(function.Number);
        if (past.Pending is { Message: 0 } blocking)
            blocking.MayHaveStarted |= !unstarted.Contains(past.Machine.HostCalls + 1);
    }
}
