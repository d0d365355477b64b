using Google.Protobuf;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Restores;

namespace Iridium.Runtime.Retries;

/// <summary>
/// Carries the parts of a program's present that the outside has seen into the copy that a retry rewinds, as
/// <see cref="RestoreMerge"/> does for a restore.
/// </summary>
internal static class RetryMerge
{
    /// <summary>Prepares the state before the failed call, so that whatever the copy adds has a new identity.</summary>
    /// <param name="isAwaited">Whether the call's caller still waits for its result, or will ask again.</param>
    public static void Prepare(ProgramSnapshot past, ProgramSnapshot present, Call? failed, bool isAwaited)
    {
        past.Identity.Limits = present.Identity.Limits;
        RestoreMerge.SkipUsedNumbers(past, present);
        // The present has those that are still undelivered.
        past.Outgoing.Clear();
        // An earlier retry has changed the mode of the call that failed, but not of the one that is in the past state.
        if (failed is null || past.Queue[0].CallMode != CallMode.Call || isAwaited)
            return;
        // Nobody waits for the call any more, so its result is kept for whoever asks.
        past.Queue[0].Mode = (int)CallMode.Send;
        past.Queue[0].IsRetained = true;
    }

    /// <summary>
    /// The copy can continue live before the point at which the failed attempt had cancelled a timer. A timer that has
    /// become due since would fire first, so it gets back the time that it had left.
    /// </summary>
    /// <param name="state">The copy's state, with its own clock.</param>
    public static void PostponeCancelledTimers(ProgramSnapshot state, ProgramSnapshot present)
    {
        long now = present.Clock.Monotonic;
        long delay = Math.Max(0, now - state.Clock.Monotonic);
        HashSet<(long, string, string)> pending = [.. present.Timers.Select(KeyOf)];
        foreach (ScheduledCall timer in state.Timers.Where(one => one.Due <= now && !pending.Contains(KeyOf(one))))
            timer.Due += delay;
    }

    /// <summary>Gives each timer that the copy has set again the run that it has in the present.</summary>
    /// <returns>The present's timers that the copy lacks, whether or not they have fired.</returns>
    public static List<ScheduledCall> AdoptTimerRuns(ProgramSnapshot state, ProgramSnapshot present)
    {
        ScheduledCall[] before = [.. Listed(present)];
        ScheduledCall[] after = [.. Listed(state)];
        var gone = Except(before, after)
            .GroupBy(KeyOf)
            .ToDictionary(same => same.Key, same => new Queue<ScheduledCall>(same));
        foreach (ScheduledCall timer in Except(after, before))
        {
            if (gone.TryGetValue(KeyOf(timer), out Queue<ScheduledCall>? same) && same.TryDequeue(out var former))
                timer.Call.Run = former.Call.Run;
        }
        return [.. gone.Values.SelectMany(same => same)];

        static IEnumerable<ScheduledCall> Except(ScheduledCall[] timers, ScheduledCall[] others) =>
            timers.ExceptBy(others.Select(one => one.Call.Run), one => one.Call.Run);

        static IEnumerable<ScheduledCall> Listed(ProgramSnapshot of) =>
            of
                .Queue.Concat(of.Parked)
                .Concat(of.Loop?.Tasks.Values ?? [])
                .Select(ProgramTimers.OfFired)
                .Concat(of.Timers)
                .Where(timer => timer.Call.Run != 0);
    }

    /// <param name="state">The copy's state where it continues live. It is changed into the result.</param>
    /// <param name="present">The present state, after the record of the retry.</param>
    /// <param name="sent">The numbers that the copy has given to messages which the failed attempt had sent.</param>
    public static void Combine(ProgramSnapshot state, ProgramSnapshot present, IReadOnlySet<long> sent)
    {
        HashSet<long> awaited =
        [
            .. state.Loop?.Operations.Select(one => one.Message) ?? [],
            state.Pending?.Message ?? 0,
        ];
        bool waitsForDelivery = state.Outgoing.Any(message => message.Number == state.Pending?.Message);
        IEnumerable<ScheduledCall> undelivered = present.Outgoing.Where(message => !awaited.Contains(message.Number));
        IEnumerable<ScheduledCall> added = state.Outgoing.Where(message => !sent.Contains(message.Number));
        RestoreMerge.Replace(state.Outgoing, undelivered.Concat(added).DistinctBy(message => message.Number));
        RestoreMerge.KeepPresent(state, present);
        state.RandomNumbers = Math.Max(state.RandomNumbers, present.RandomNumbers);
        state.DelayedCalls = Math.Max(state.DelayedCalls, present.DelayedCalls);
        state.Identity.Tenant = present.Identity.Tenant;
        if (state.Pending is { Message: > 0 } call && !waitsForDelivery)
            call.Deadline = present.Clock.Monotonic + 1000 * state.Identity.Limits.CallTimeout;
    }

    /// <summary>
    /// Gives the steps that are in flight in both states what the present knows about them: their attempts, pending
    /// calls, deadlines and callees. The new code may await a call that the old code blocked on, or the reverse.
    /// </summary>
    /// <param name="blockedOn">The present's number of the step that the copy is blocked on; 0 if it has none.</param>
    public static void AdoptSteps(ProgramSnapshot state, ProgramSnapshot present, long blockedOn)
    {
        Dictionary<long, Operation> awaited = present.Loop?.Operations.ToDictionary(one => one.Number) ?? [];
        if (state.Loop is { } loop)
            RestoreMerge.Replace(loop.Operations, loop.Operations.Select(Adopt));
        if (blockedOn == 0)
            return;
        PendingHostCall own = state.Pending;
        state.Pending = awaited.GetValueOrDefault(blockedOn) is { } operation
            ? new PendingHostCall(own) { LatestDeletion = operation.LatestDeletion, Callee = operation.Callee }
            : new PendingHostCall(present.Pending) { Cause = own.Cause };
        // An approval belongs to the number of its step, so the count goes back until the step has ended.
        state.Pending.NumbersUsed = state.Machine.HostCalls + 1 - blockedOn;
        state.Machine.HostCalls = blockedOn - 1;

        Operation Adopt(Operation step) =>
            present.Pending is { } blocking && step.Number == present.Machine.HostCalls + 1
                ? new Operation(step) { LatestDeletion = blocking.LatestDeletion, Callee = blocking.Callee }
                : awaited.GetValueOrDefault(step.Number, step);
    }

    /// <summary>Gives a call to another program a new number, so that its callee does not take it for a copy.</summary>
    /// <param name="keys">Those of the earlier attempt; null if they are unknown, and the call keeps its cause.</param>
    public static void MakeAnew(ProgramSnapshot state, long message, KeptKey? keys)
    {
        long number = ++state.Messages;
        if (state.Loop?.Operations.FirstOrDefault(one => one.Message == message) is { } awaited)
            (awaited.Message, awaited.Kept) = (number, KeptFor(awaited.Cause, awaited.Kept));
        else if (state.Pending is { } blocking && blocking.Message == message)
            (blocking.Message, blocking.Kept) = (number, KeptFor(blocking.Cause, blocking.Kept));

        KeptKey? KeptFor(ByteString cause, KeptKey? earlier)
        {
            if (keys is null)
                return earlier;
            Inherit(keys, earlier);
            keys.Key = Causation.ToBytes(Causation.OfRepetition(Causation.FromBytes(cause), number));
            return keys;
        }
    }

    /// <summary>Forgets the failure of a call, and makes sure that a repeated request is recognized.</summary>
    public static void Reopen(ProgramSnapshot state, Call call, DateTimeOffset now)
    {
        if (call.Sender == 0)
            return;
        if (state.Senders.FirstOrDefault(one => one.Id == call.Sender) is not { } sender)
        {
            sender = new SenderState { Id = call.Sender, IsNamedProgram = call.IsFromNamedProgram };
            state.Senders.Add(sender);
        }
        sender.Number = Math.Max(sender.Number, call.Number);
        sender.Acknowledged = Math.Min(sender.Acknowledged, call.Number);
        sender.At = now.ToUnixTimeMilliseconds();
        RestoreMerge.Replace(sender.Results, sender.Results.Where(result => result.Number != call.Number));
    }

    /// <summary>Identifies a timer in both states. Those that the copy has set have new numbers.</summary>
    private static (long, string, string) KeyOf(ScheduledCall timer) => (timer.Due, timer.Program, timer.Call.Function);

    /// <summary>
    /// Adds the keys of the requests that the latest attempt has not got to, because it failed early or was withdrawn.
    /// An attempt before it may have made them.
    /// </summary>
    private static void Inherit(KeptKey keys, KeptKey? earlier)
    {
        List<KeptKey> unmatched = [.. keys.Steps];
        foreach (KeptKey step in earlier?.Steps ?? [])
        {
            if (unmatched.Find(one => one.Request == step.Request) is { } same)
            {
                unmatched.Remove(same);
                Inherit(same, step);
            }
            else
            {
                keys.Steps.Add(step);
            }
        }
    }
}
