using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Programs;

/// <summary>Sets, repeats and cancels the timers of <c>send()</c> and <c>schedule()</c>.</summary>
internal sealed class ProgramTimers(ProgramId id, ProgramClock clock, Schedule schedule, Inbox inbox)
{
    /// <summary>Three hundred years are as good as more, and still a date.</summary>
    private const long MaxDelayMicroseconds = 10_000_000_000_000_000;

    /// <param name="timer">The timer without its time.</param>
    /// <returns>What the program gets.</returns>
    public HostResultData Set(ScheduledCall timer, HostCallRequest.Send send)
    {
        HostResultData result = Prepare(timer, send, id, clock);
        if (result.Value is not null)
            schedule.AddTimer(timer);
        return result;
    }

    /// <summary>Gives a timer its time, without setting it.</summary>
    /// <returns>What the program gets, which is an error if the timer must not be set.</returns>
    public static HostResultData Prepare(
        ScheduledCall timer,
        HostCallRequest.Send send,
        ProgramId id,
        ProgramClock clock
    )
    {
        if (send.Cron is var (expression, zone))
        {
            timer.Cron = new CronRule { Expression = expression.AsStored(), Zone = zone.AsStored() };
            if (timer.Cron.Validate(clock.Now) is { } problem)
                return HostResultData.Error("ValueError", $"schedule(): {problem}");
        }
        timer.Due =
            timer.Cron is not null ? Advance(timer.Cron, clock)!.Value
            : send.At is { } at ? clock.Monotonic + Math.Clamp(at - clock.Reading.Wall, 0, MaxDelayMicroseconds)
            : clock.After(send.Delay);
        if (timer.Program.Length == 0)
            timer.Call.Timer = timer.Number;
        return send.ReturnsTimer ? HostResultData.OfTimer(id.ToString(), timer.Number) : HostResultData.None;
    }

    /// <summary>
    /// Returns the event for a timer that is due. Occurrences do not pile up behind a call that blocks the program.
    /// </summary>
    public ProgramEvent EventFor(ScheduledCall timer) =>
        timer.Cron is not null && inbox.FindCallOfTimer(timer.Number) is not null
            ? new ProgramEvent { OccurrenceSkipped = timer.Number }
            : new ProgramEvent { TimerFired = timer.Number };

    /// <summary>
    /// Sets a schedule's timer again, for the first occurrence from now. So those that were missed during an outage run
    /// once.
    /// </summary>
    public void Repeat(ScheduledCall fired)
    {
        if (fired.Cron?.Clone() is { } rule && Advance(rule, clock) is { } due)
            schedule.AddTimer(new ScheduledCall(fired) { Cron = rule, Due = due });
    }

    /// <summary>Undoes a cancellation. A call that was queued joins the end of the queue.</summary>
    public void Reinstate(ScheduledCall removed)
    {
        if (removed.Number == 0)
            inbox.Enqueue(removed.Call);
        else
            schedule.AddTimer(removed);
    }

    /// <summary>Removes a timer, and its call if that is queued.</summary>
    /// <param name="running">The call that is running, which is left alone.</param>
    /// <param name="removed">Receives what <see cref="Reinstate"/> needs to undo this.</param>
    /// <returns>Whether a call was prevented, or the error.</returns>
    public HostResultData Cancel(HostCallRequest.CancelTimer cancel, Call? running, List<ScheduledCall>? removed = null)
    {
        if (cancel.Program != id.ToString())
            return HostResultData.Error(
                "ValueError",
                $"only the program that set a timer can cancel it; this one belongs to {cancel.Program}"
            );
        ScheduledCall? pending = cancel.Number > 0 ? schedule.RemoveTimer(cancel.Number) : null;
        if (pending is not null)
            removed?.Add(pending);
        if (inbox.FindCallOfTimer(cancel.Number) is not { } queued || ReferenceEquals(queued, running))
            return HostResultData.OfObject(pending is not null);
        inbox.Remove(queued);
        removed?.Add(new ScheduledCall { Call = queued });
        return HostResultData.OfObject(true);
    }

    /// <summary>
    /// Moves a rule to its next occurrence. If the wall clock was set back, the one that has just fired lies ahead, and
    /// must not run again.
    /// </summary>
    /// <returns>When it is due, on the monotonic clock; null if there is none.</returns>
    private static long? Advance(CronRule rule, ProgramClock clock)
    {
        var latest = DateTimeOffset.FromUnixTimeSeconds(rule.Occurrence);
        if (rule.Next(latest > clock.Now ? latest : clock.Now) is not { } next)
            return null;
        rule.Occurrence = next.ToUnixTimeSeconds();
        return clock.After(next - clock.Now);
    }
}
