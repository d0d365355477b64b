using System.Diagnostics.CodeAnalysis;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Collects events for the next commit, and holds back each effect until all events before it are committed.
/// </summary>
/// <param name="isDurable">If not, events are dropped, and only <see cref="RequireCommit"/> closes the gate.</param>
internal sealed class OutputGate(bool isDurable)
{
    private readonly Queue<(long Commit, ProgramEffect Effect)> _effects = [];
    private List<ProgramEvent> _events = [];
    private long _taken;
    private long _committed;

    /// <summary>Whether effects are waiting, or will wait, for a commit that has not been taken.</summary>
    public bool NeedsCommit { get; private set; }

    public int UntakenEvents => _events.Count;

    /// <summary>The size of the results, arguments and records in the effects that are held back.</summary>
    public long Bytes { get; private set; }

    public bool IsEmpty => _effects.Count == 0 && !NeedsCommit && _taken == _committed;

    /// <summary>The number of the commit that covers everything so far.</summary>
    public long Barrier => NeedsCommit ? _taken + 1 : _taken;

    public bool HasCommitted(long barrier) => barrier <= _committed;

    public void Record(ProgramEvent programEvent)
    {
        if (!isDurable)
            return;
        _events.Add(programEvent);
        NeedsCommit = true;
    }

    /// <summary>Holds back later effects until a commit, even one without events.</summary>
    public void RequireCommit() => NeedsCommit = true;

    public void Emit(ProgramEffect effect)
    {
        _effects.Enqueue((Barrier, effect));
        Bytes += SizeOf(effect);
    }

    public List<ProgramEvent> TakeCommit()
    {
        List<ProgramEvent> events = _events;
        _events = [];
        NeedsCommit = false;
        _taken++;
        return events;
    }

    public void Committed() => _committed++;

    /// <summary>Drops the effects that are held back, and returns the recipients of the responses among them.</summary>
    public List<Requester> TakeRequesters()
    {
        List<Requester> requesters =
        [
            .. _effects.Select(held => held.Effect).OfType<ProgramEffect.Respond>().Select(respond => respond.To),
        ];
        _effects.Clear();
        Bytes = 0;
        return requesters;
    }

    /// <param name="includesInFlight">
    /// Whether to release what waits only for the commit in flight, to a caller that then holds it.
    /// </param>
    public bool TryRelease([NotNullWhen(true)] out ProgramEffect? effect, bool includesInFlight = false)
    {
        long covered = includesInFlight ? _taken : _committed;
        bool isDue = _effects.TryPeek(out (long Commit, ProgramEffect Effect) first) && first.Commit <= covered;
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
            ProgramEffect.Log log => log.Record.Message.Length,
            _ => 0,
        };
}
