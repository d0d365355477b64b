namespace Iridium.Runtime.Execution;

/// <summary>A program's timers, and the one-way calls to other programs that have not been delivered yet.</summary>
internal sealed class Schedule
{
    /// <summary>The bytes that timers and undelivered calls may take, beyond one call of any size.</summary>
    public const int MaxBytes = 16 << 20;

    private readonly Dictionary<long, ScheduledCall> _timers = [];
    private readonly Dictionary<string, ScheduledCall> _byIdentity = [];
    private readonly SortedSet<(long Due, long Order, long Number)> _byDue = [];
    private readonly SortedDictionary<long, ScheduledCall> _outgoing = [];
    private readonly Dictionary<long, int> _undeliveredBySchedule = [];
    private readonly ProgramClock _clock;
    private SortedSet<(long Due, long Order, long Number)>? _messagesByDue;
    private long _delayedCalls;

    public Schedule(ProgramSnapshot snapshot, ProgramClock clock)
    {
        _clock = clock;
        // A delay keeps its length when the clock is set back, but a date would then come early.
        clock.SkewChanged += () => Array.ForEach([.. _timers.Values.Where(timer => timer.At != 0)], AddTimer);
        foreach (ScheduledCall timer in snapshot.Timers)
            AddTimer(timer);
        foreach (ScheduledCall message in snapshot.Outgoing)
            AddOutgoing(message);
        Messages = snapshot.Messages;
        _delayedCalls = snapshot.DelayedCalls;
    }

    /// <summary>The number of the latest call or send to another program.</summary>
    public long Messages { get; private set; }

    public int TimerCount => _timers.Count;

    public long Bytes { get; private set; }

    public IEnumerable<ScheduledCall> Timers => _byDue.Select(entry => _timers[entry.Number]);

    public ScheduledCall? NextTimer => _byDue.Count == 0 ? null : _timers[_byDue.Min.Number];

    public ScheduledCall? NextToOtherProgram => _messagesByDue is { Count: > 0 } due ? _timers[due.Min.Number] : null;

    /// <summary>In the order in which they must arrive.</summary>
    public IReadOnlyCollection<ScheduledCall> Outgoing => _outgoing.Values;

    /// <summary>Numbers a call or send. The journal must have recorded the current time.</summary>
    /// <remarks>
    /// Numbers follow the clock, because a count would repeat after the program has been restored from a backup, and a
    /// recipient that remembers the lost messages would drop the new ones as duplicates.
    /// </remarks>
    public long NextMessageNumber()
    {
        Messages = Math.Max(Messages + 1, _clock.Monotonic);
        return Messages;
    }

    public bool IsUndelivered(long number) => _outgoing.ContainsKey(number);

    public ScheduledCall? FindUndelivered(long number) => _outgoing.GetValueOrDefault(number);

    /// <summary>Counts the occurrences of a schedule that another program has not accepted yet.</summary>
    public int CountUndelivered(long schedule) => _undeliveredBySchedule.GetValueOrDefault(schedule);

    /// <summary>Returns the schedule that another one would replace.</summary>
    public ScheduledCall? FindSchedule(Recurrence? rule) =>
        rule is null ? null : _byIdentity.GetValueOrDefault(rule.Identity);

    /// <summary>Adds a timer, in place of the one that has its number.</summary>
    public void AddTimer(ScheduledCall timer)
    {
        RemoveTimer(timer.Number);
        if (timer.At != 0)
            timer.Due = _clock.ToMonotonic(timer.At);
        _timers.Add(timer.Number, timer);
        if (timer.Recurrence is { } rule)
            _byIdentity[rule.Identity] = timer;
        _byDue.Add(OrderOf(timer));
        if (timer.Program is not "")
            (_messagesByDue ??= []).Add(OrderOf(timer));
        Bytes += timer.Call.Size;
    }

    /// <summary>
    /// Adds a client's delayed call. Those are numbered downward, because the program numbers its own timers upward.
    /// </summary>
    public void AddDelayed(Call call) =>
        AddTimer(
            new ScheduledCall
            {
                Number = -++_delayedCalls,
                Due = call.Due,
                Call = call,
            }
        );

    /// <returns>False if the call is not delayed, or has become due.</returns>
    public bool RemoveDelayed(Call call) =>
        _byDue
            .GetViewBetween((call.Due, 0, 0), (call.Due, long.MaxValue, 0))
            .Select(entry => _timers[entry.Number])
            .FirstOrDefault(timer => ReferenceEquals(timer.Call, call))
            is { } found
        && RemoveTimer(found.Number) is not null;

    public ScheduledCall? RemoveTimer(long number)
    {
        if (!_timers.Remove(number, out ScheduledCall? timer))
            return null;
        _byDue.Remove(OrderOf(timer));
        _messagesByDue?.Remove(OrderOf(timer));
        if (ReferenceEquals(FindSchedule(timer.Recurrence), timer))
            _byIdentity.Remove(timer.Recurrence.Identity);
        Bytes -= timer.Call.Size;
        return timer;
    }

    /// <returns>The message, with its number.</returns>
    public ScheduledCall Post(string program, Call call)
    {
        var message = new ScheduledCall
        {
            Number = NextMessageNumber(),
            Program = program,
            Call = call,
            LatestDeletion = _clock.LatestDeletion,
        };
        AddOutgoing(message);
        return message;
    }

    /// <summary>
    /// Posts the cancellation of the call that has a number; see <see cref="Protocol.Invoke.Cancels"/>.
    /// </summary>
    public ScheduledCall PostCancellation(string program, string function, long call, bool isInquiry = false) =>
        Post(
            program,
            new Call
            {
                Function = function,
                Mode = (int)Protocol.CallMode.OneWay,
                Cancels = call,
                IsInquiry = isInquiry,
            }
        );

    /// <summary>
    /// Keeps a call for which the program no longer waits, as a send under the same number. The callee may not have
    /// accepted it yet.
    /// </summary>
    public void Keep(OutsideRequest call, long latestDeletion) =>
        AddOutgoing(
            new ScheduledCall
            {
                LatestDeletion = latestDeletion,
                Number = call.Message,
                Program = call.Program,
                Call = new Call
                {
                    Function = call.Function,
                    Arguments = call.Arguments,
                    Cause = Causation.ToBytes(Causation.ForCallee(call.Cause, call.Kept)),
                    Kept = call.Kept,
                    Mode = (int)Protocol.CallMode.OneWay,
                },
            }
        );

    public void Delivered(long number)
    {
        if (_outgoing.Remove(number, out ScheduledCall? message))
            Account(message.Call, -1);
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Timers.AddRange(Timers);
        snapshot.Outgoing.AddRange(Outgoing);
        snapshot.Messages = Messages;
        snapshot.DelayedCalls = _delayedCalls;
    }

    private static (long, long, long) OrderOf(ScheduledCall timer) => (timer.Due, Math.Abs(timer.Number), timer.Number);

    private void AddOutgoing(ScheduledCall message)
    {
        _outgoing.Add(message.Number, message);
        Account(message.Call, 1);
    }

    private void Account(Call outgoing, int sign)
    {
        Bytes += sign * outgoing.Size;
        if (outgoing.Schedule == 0)
            return;
        int count = CountUndelivered(outgoing.Schedule) + sign;
        if (count == 0)
            _undeliveredBySchedule.Remove(outgoing.Schedule);
        else
            _undeliveredBySchedule[outgoing.Schedule] = count;
    }
}
