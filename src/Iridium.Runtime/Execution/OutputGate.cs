using System.Diagnostics.CodeAnalysis;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Collects records for the next commit, and holds back each effect until a commit has taken all records before it.
/// Whoever has taken the commit then holds the effect until the store has confirmed that.
/// </summary>
/// <param name="isDurable">If not, records are dropped, and only <see cref="RequireCommit"/> closes the gate.</param>
internal sealed class OutputGate(bool isDurable)
{
    private readonly Queue<(long Commit, ProgramEffect Effect)> _effects = [];
    private List<JournalRecord> _records = [];
    private List<long>? _settled;
    private List<long>? _answered;
    private List<CallWatch>? _watches;
    private List<AcceptedEvent>? _accepted;
    private bool _wakesEvents;
    private long _taken;
    private long _committed;

    /// <summary>Whether effects are waiting, or will wait, for a commit that has not been taken.</summary>
    public bool NeedsCommit { get; private set; }

    public int UntakenRecords => _records.Count;

    /// <summary>The size of the results, arguments and records in the effects that are held back.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of the commit that covers everything so far.</summary>
    public long Barrier => NeedsCommit ? _taken + 1 : _taken;

    public bool HasCommitted(long barrier) => barrier <= _committed;

    public void Record(JournalRecord record)
    {
        if (!isDurable)
            return;
        _records.Add(record);
        NeedsCommit = true;
    }

    /// <summary>Holds back later effects until a commit, even one without records.</summary>
    public void RequireCommit() => NeedsCommit = true;

    /// <summary>
    /// Has the next commit close the rows of a host call, such as its approval, for which a live program no longer
    /// waits. They thus change together with the program. For a replay, the commit that it replays has closed them.
    /// </summary>
    /// <param name="isAnswered">Whether the same commit journals the call's outcome.</param>
    public void Settle(long number, bool isAnswered = false)
    {
        (_settled ??= []).Add(number);
        if (isAnswered)
            (_answered ??= []).Add(number);
        RequireCommit();
    }

    public void WriteWatch(Call call, bool isDue)
    {
        (_watches ??= []).Add(new CallWatch(call.Caller, call.Sender, call.Number, isDue));
        RequireCommit();
    }

    /// <summary>Has the next commit wake the program's events.</summary>
    public void WakeEvents()
    {
        _wakesEvents = true;
        RequireCommit();
    }

    /// <summary>Has the next commit remove an event from the store, because the program has it.</summary>
    public void AcceptEvent(AcceptedEvent accepted) => (_accepted ??= []).Add(accepted);

    /// <summary>Moves the changes of those rows into a commit.</summary>
    public RuntimeCommit TakeRows(RuntimeCommit commit)
    {
        if ((_settled, _watches, _accepted, _wakesEvents) is (null, null, null, false))
            return commit;
        commit = commit with
        {
            SettledHostCalls = [.. _settled?.Distinct() ?? []],
            AnsweredHostCalls = _answered ?? [],
            CallWatches = _watches ?? [],
            AcceptedEvents = _accepted ?? [],
            WakesEvents = _wakesEvents,
        };
        (_settled, _answered, _watches, _accepted, _wakesEvents) = (null, null, null, null, false);
        return commit;
    }

    public void Emit(ProgramEffect effect)
    {
        _effects.Enqueue((Barrier, effect));
        Bytes += SizeOf(effect);
    }

    public List<JournalRecord> TakeCommit()
    {
        Invariant.Require(_taken == _committed, "At most one commit is in flight.");
        List<JournalRecord> records = _records;
        _records = [];
        NeedsCommit = false;
        _taken++;
        return records;
    }

    public void Committed()
    {
        Invariant.Require(_committed < _taken, "Only a commit that is in flight is confirmed.");
        _committed++;
    }

    public bool TryRelease([NotNullWhen(true)] out ProgramEffect? effect)
    {
        bool isDue = _effects.TryPeek(out (long Commit, ProgramEffect Effect) first) && first.Commit <= _taken;
        effect = isDue ? _effects.Dequeue().Effect : null;
        Bytes -= SizeOf(effect);
        return effect is not null;
    }

    private static long SizeOf(ProgramEffect? effect) =>
        effect switch
        {
            ProgramEffect.Respond respond => ResultSize.Of(respond.Response),
            ProgramEffect.Send send => send.Invoke.Arguments.Length,
            ProgramEffect.CallHost { Request: HostCallRequest.HostFunction function } => function.Arguments.Length,
            ProgramEffect.Log log => log.Message.Length,
            _ => 0,
        };
}
