using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Carries the parts of a program's present that the outside has seen into the copy that a retry rewinds, as
/// <see cref="Restoration"/> does for a restore.
/// </summary>
internal static class Resumption
{
    /// <summary>Prepares the state before the failed call, so that whatever the copy adds has a new identity.</summary>
    /// <param name="isForCaller">Whether the program that made the call will ask for its result again.</param>
    public static void Prepare(ProgramSnapshot past, ProgramSnapshot present, Call? failed, bool isForCaller)
    {
        past.Identity.Limits = present.Identity.Limits;
        past.Machine.HostCalls = present.Machine.HostCalls + Restoration.NumberGap;
        past.Messages = Math.Max(present.Messages, present.Clock.Wall + present.Clock.Skew) + Restoration.MessageGap;
        past.Causes.Salt = present.Causes.Salt + Restoration.NumberGap;
        // The present has those that are still undelivered.
        past.Outgoing.Clear();
        // An earlier retry has changed the mode of the call that failed, but not of the one that is in the past state.
        if (failed is null || past.Queue[0].CallMode != CallMode.Call || isForCaller)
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
        long now = present.Clock.Wall + present.Clock.Skew;
        long delay = Math.Max(0, now - (state.Clock.Wall + state.Clock.Skew));
        HashSet<(long, string, string)> pending = [.. present.Timers.Select(KeyOf)];
        foreach (ScheduledCall timer in state.Timers.Where(one => one.Due <= now && !pending.Contains(KeyOf(one))))
            timer.Due += delay;

        // The timers that the copy has set have new numbers.
        static (long, string, string) KeyOf(ScheduledCall timer) => (timer.Due, timer.Program, timer.Call.Function);
    }

    /// <param name="state">The copy's state where it continues live. It is changed into the result.</param>
    /// <param name="present">The present state, after the event of the retry.</param>
    /// <param name="sent">The numbers that the copy has given to messages which the failed attempt had sent.</param>
    public static void Combine(ProgramSnapshot state, ProgramSnapshot present, IReadOnlySet<long> sent)
    {
        HashSet<long> awaited =
        [
            .. state.Loop?.Operations.Select(one => one.Message) ?? [],
            state.Pending?.Message ?? 0,
        ];
        bool waitsForDelivery = state.Outgoing.Any(message => message.Number == state.Pending?.Message);
        Restoration.Replace(
            state.Outgoing,
            present
                .Outgoing.Where(message => !awaited.Contains(message.Number))
                .Concat(state.Outgoing.Where(message => !sent.Contains(message.Number)))
                .DistinctBy(message => message.Number)
        );
        Restoration.Replace(state.Senders, present.Senders);
        Restoration.Replace(state.EndedBy, present.EndedBy);
        state.Machine.Fuel = present.Machine.Fuel + 1;
        state.RandomNumbers = Math.Max(state.RandomNumbers, present.RandomNumbers);
        state.DelayedCalls = Math.Max(state.DelayedCalls, present.DelayedCalls);
        state.Progress = present.Progress;
        state.Clock = present.Clock;
        state.OutputEnd = present.OutputEnd;
        state.Calls = present.Calls;
        state.Failures = present.Failures;
        state.Identity.Engine = present.Identity.Engine;
        state.Identity.Node = present.Identity.Node;
        state.Identity.Tenant = present.Identity.Tenant;
        if (state.Pending is { Message: > 0 } call && !waitsForDelivery)
            call.Deadline = present.Clock.Wall + present.Clock.Skew + 1000 * state.Identity.Limits.CallTimeout;
        if (state.Loop is not { } loop)
            return;
        // A step that is in flight keeps its attempts, and its pending call.
        Dictionary<long, Operation> inFlight = present.Loop?.Operations.ToDictionary(one => one.Number) ?? [];
        Restoration.Replace(
            loop.Operations,
            loop.Operations.Select(one => inFlight.GetValueOrDefault(one.Number, one))
        );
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
        Restoration.Replace(sender.Results, sender.Results.Where(result => result.Number != call.Number));
    }
}
