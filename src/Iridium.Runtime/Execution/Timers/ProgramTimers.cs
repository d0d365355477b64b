using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Schedules;

namespace Iridium.Runtime.Execution;

/// <summary>Sets, repeats and cancels the timers of <c>send()</c> and <c>schedule()</c>.</summary>
/// <remarks>
/// Only the end of the program may remove a timer without telling the observer. Its run would wait for ever.
/// </remarks>
/// <param name="log">Null, like <paramref name="events"/>, for a test's own timers, which have no runs.</param>
internal sealed class ProgramTimers(
    ProgramId id,
    ProgramClock clock,
    Schedule schedule,
    Inbox inbox,
    Journal? log = null,
    EventGate? events = null
)
{
    /// <summary>Three hundred years are as good as more, and still a date.</summary>
    private const long MaxDelayMicroseconds = 10_000_000_000_000_000;

    /// <summary>Returns a timer without its time.</summary>
    /// <param name="number">That of the host call that sets it.</param>
    /// <param name="program">The recipient; empty for the program itself.</param>
    public static ScheduledCall Create(long number, string program, Call call, HostCallRequest.Send send)
    {
        var timer = new ScheduledCall
        {
            Number = number,
            SetBy = number,
            Program = program,
            Call = call,
        };
        if (send.Schedule is { } options)
        {
            timer.Recurrence = Recurrence.Of(timer, options);
            call.Overlap = (int)options.Overlap;
        }
        return timer;
    }

    /// <summary>Sets a timer, or replaces the schedule that has its identity.</summary>
    /// <param name="timer">The result of <see cref="Create"/>.</param>
    /// <returns>What the program gets.</returns>
    public HostResultData Set(ScheduledCall timer, HostCallRequest.Send send)
    {
        HostResultData result = Prepare(timer, send, schedule.FindSchedule(timer.Recurrence), id, clock);
        if (result.Value is not null)
            Add(timer);
        return result;
    }

    /// <summary>Adds a timer that has its time, in place of the one that has its number.</summary>
    public void Add(ScheduledCall timer)
    {
        // A number and a date recur, as in a successor. The key must not, or an earlier event's run would wait again.
        if (timer.Call.Run == 0 && events is { ListsTimers: true })
            timer.Call.Run = ProgramRun.KeyOf(timer.Call.HandlerRun, timer.SetBy, timer.Number, timer.Due);
        if (schedule.RemoveTimer(timer.Number) is { } replaced && replaced.Call.Run != timer.Call.Run)
            Drop(replaced, "Its schedule was set to other times.");
        schedule.AddTimer(timer);
        log?.Observer?.TimerChanged(timer, RunStatus.Waiting);
    }

    /// <summary>Notes that a timer that was due does not run.</summary>
    /// <param name="isVoid">Whether an earlier event ends the instance.</param>
    public void Skip(ScheduledCall timer, bool isVoid)
    {
        if (isVoid)
            Drop(timer, "An earlier event has ended its instance.");
        else
            log?.Observer?.TimerChanged(timer, RunStatus.Skipped, ProgramRun.Overlapped);
    }

    /// <summary>Gives a timer its time, without setting it.</summary>
    /// <param name="replaced">
    /// The schedule that has its identity. It keeps its number, so that every reference to it can still cancel it, and
    /// its next time unless the rule has changed, so that setting it again and again does not postpone it.
    /// </param>
    /// <returns>What the program gets, which is an error if the timer must not be set.</returns>
    public static HostResultData Prepare(
        ScheduledCall timer,
        HostCallRequest.Send send,
        ScheduledCall? replaced,
        ProgramId id,
        ProgramClock clock
    )
    {
        if (timer.Recurrence is not { } rule)
        {
            timer.Due = send.At is { } at
                ? clock.Monotonic + Math.Clamp(at - clock.Reading.Wall, 0, MaxDelayMicroseconds)
                : clock.After(send.Delay);
            timer.Call.IsDelayed = timer.Due > clock.Monotonic;
            if (send.At is not null && timer.Call.IsDelayed)
                timer.At = clock.Reading.Wall + timer.Due - clock.Monotonic;
        }
        else if (rule.Validate(clock.Now) is { } problem)
            return HostResultData.Error("ValueError", $"schedule(): {problem}");
        else
        {
            timer.Number = replaced?.Number ?? timer.Number;
            timer.Call.Schedule = timer.Number;
            rule.IsTopLevel |= replaced is { Recurrence.IsTopLevel: true };
            if (replaced is not null && replaced.Recurrence.HasSameTimes(rule))
            {
                timer.Due = replaced.Due;
                timer.Call.Run = replaced.Call.Run;
                rule.Occurrence = replaced.Recurrence.Occurrence;
            }
            else
                timer.Due = Advance(rule, clock.Monotonic, clock)!.Value;
        }
        if (timer.Program.Length == 0)
            timer.Call.Timer = timer.Number;
        return send.ReturnsTimer ? HostResultData.OfTimer(id.ToString(), timer.Number) : HostResultData.None;
    }

    /// <summary>Returns the result of <c>timers()</c>. A client's delayed calls are not the program's timers.</summary>
    public static HostResultData List(IEnumerable<ScheduledCall> timers, ProgramId id, ProgramClock clock) =>
        HostResultData.OfTimers(
            id.ToString(),
            from timer in timers
            where timer.Number > 0
            let rule = timer.Recurrence
            select (
                timer.Number,
                (object)
                    new Dictionary<string, object?>
                    {
                        ["program"] = timer.Program.Length > 0 ? timer.Program : id.Name,
                        // A test's timer has the module before the function.
                        ["function"] = timer.Call.Function.Split(':')[^1],
                        ["due"] = clock.ToWall(timer.Due),
                        ["name"] = rule is { HasName: true } ? rule.Name : null,
                        ["cron"] = rule is { Interval: 0 } ? rule.Expression : null,
                        ["every"] = rule is { Interval: > 0 } ? TimeSpan.FromMicroseconds(rule.Interval) : null,
                    }
            )
        );

    /// <summary>Returns the record for a timer that is due.</summary>
    public JournalRecord RecordFor(ScheduledCall timer) =>
        timer.Recurrence is not null && MustSkip(timer)
            ? new JournalRecord { OccurrenceSkipped = timer.Number }
            : new JournalRecord { TimerFired = timer.Number };

    /// <summary>
    /// Sets a schedule's timer again, for the first occurrence from now. So those that were missed during an outage run
    /// once.
    /// </summary>
    public void Repeat(ScheduledCall fired)
    {
        if (fired.Recurrence?.Clone() is { } rule && Advance(rule, fired.Due, clock) is { } due)
        {
            var next = new ScheduledCall(fired) { Recurrence = rule, Due = due };
            // With the event of the handler that has set it, a schedule would keep that event for ever.
            (next.Call.Run, next.Call.HandlerRun) = (0, 0);
            Add(next);
        }
    }

    /// <summary>Takes back the timers that were set after a host call, and the cancellations since.</summary>
    /// <param name="removed">What was cancelled or replaced. A call that was queued joins the end of the queue.</param>
    public void Undo(long undoneTo, List<ScheduledCall> removed)
    {
        const string Reason = "The run that had set its timer has exceeded a limit, and was undone.";
        foreach (ScheduledCall timer in schedule.Timers.Where(timer => timer.Number > undoneTo).ToArray())
            Drop(schedule.RemoveTimer(timer.Number)!, Reason);
        foreach (Call fired in inbox.Queued.Where(call => call.Timer > undoneTo).ToArray())
        {
            inbox.Remove(fired);
            Drop(OfFired(fired), Reason);
        }
        // A schedule that was replaced and then cancelled is in the list twice, and its earliest state must win.
        foreach (ScheduledCall timer in Enumerable.Reverse(removed))
        {
            if (timer.Number == 0)
            {
                inbox.Enqueue(timer.Call);
                log?.Observer?.TimerChanged(timer, RunStatus.Waiting);
            }
            else
                Add(timer);
        }
    }

    /// <summary>Returns the call of a timer that has fired as a timer without a number.</summary>
    public static ScheduledCall OfFired(Call call) => new() { Call = call, Due = call.Due };

    /// <summary>Removes a timer, and its calls that have not started.</summary>
    /// <param name="by">Who cancels it, as the subject of a sentence.</param>
    /// <param name="running">
    /// The plain call that is running, which is left alone, also if it runs the loop and another call's task asks.
    /// </param>
    /// <param name="removed">Receives what <see cref="Undo"/> needs to undo this.</param>
    /// <returns>Whether a call was prevented, or the error.</returns>
    public HostResultData Cancel(
        HostCallRequest.CancelTimer cancel,
        string by,
        Call? running,
        List<ScheduledCall>? removed = null
    )
    {
        if (cancel.Program != id.ToString())
            return HostResultData.Error(
                "ValueError",
                $"only the program that set a timer can cancel it; this one belongs to {cancel.Program}"
            );
        ScheduledCall? pending = cancel.Number > 0 ? schedule.RemoveTimer(cancel.Number) : null;
        List<ScheduledCall> cancelled = pending is null ? [] : [pending];
        cancelled.AddRange(inbox.RemoveCallsOfTimer(cancel.Number, running).Select(OfFired));
        cancelled.ForEach(timer => Drop(timer, $"{by} has cancelled its timer."));
        removed?.AddRange(cancelled);
        return HostResultData.OfObject(cancelled.Count > 0);
    }

    private void Drop(ScheduledCall timer, string reason) =>
        log?.Observer?.TimerChanged(timer, RunStatus.Cancelled, reason);

    /// <summary>
    /// Another program decides about the occurrences that it gets. Those that have not reached it count as waiting
    /// here. In a program that is full, at most one occurrence of each schedule waits.
    /// </summary>
    private bool MustSkip(ScheduledCall timer)
    {
        bool isFull = schedule.Bytes + inbox.OwnBytes >= Schedule.MaxBytes;
        if (timer.Program.Length == 0)
            return inbox.Occurrences.MustSkip(timer.Call) || (isFull && inbox.Occurrences.HasWaiting(timer.Number));
        int undelivered = schedule.CountUndelivered(timer.Number);
        bool allowsOne = isFull || (Overlap)timer.Call.Overlap == Overlap.Skip;
        return undelivered >= (allowsOne ? 1 : Occurrences.MaxWaiting);
    }

    /// <summary>
    /// Moves a rule to its next occurrence. If the wall clock was set back, the one that has just fired lies ahead, and
    /// must not run again. Those before it do run, or a clock that was a month ahead would stop the rule for a month.
    /// </summary>
    /// <param name="previous">When it was due last. An interval counts from there, so that it does not drift.</param>
    /// <returns>When it is due, on the monotonic clock; null if there is none.</returns>
    private static long? Advance(Recurrence rule, long previous, ProgramClock clock)
    {
        if (rule.Interval > 0)
            return previous + (Math.Max(0, clock.Monotonic - previous) / rule.Interval + 1) * rule.Interval;
        var latest = DateTimeOffset.FromUnixTimeSeconds(rule.Occurrence);
        DateTimeOffset? first = rule.Times.Next(clock.Now);
        if ((first == latest ? rule.Times.Next(latest) : first) is not { } next)
            return null;
        rule.Occurrence = next.ToUnixTimeSeconds();
        return clock.After(next - clock.Now);
    }
}
