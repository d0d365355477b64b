using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Finds deadlocks: a call is queued in a blocked program, and the call that blocks the program waits for it.
/// </summary>
/// <remarks>
/// <para>
/// A call carries the chain of programs that are blocked on it when it is made. A task can be awaited after it has made
/// a call. The callee is then told the new chain in a message, and tells its own callees in turn.
/// </para>
/// <para>
/// Nobody is told when a wait ends, as after a timeout or a <c>shield</c>, so a chain is only a suspicion. A blocked
/// program that finds itself in the chain of a queued call sends a probe, as in Chandy, Misra and Haas's edge chasing.
/// The probe names the blocking call, and each program passes it on along its present waits. If it returns while that
/// call still blocks, the queued call fails. Probes are repeated, because one can come just before a wait begins.
/// </para>
/// </remarks>
internal sealed class CallChains(ProgramContext context, Journal log, Inbox inbox, ProgramSnapshot snapshot)
{
    /// <summary>
    /// The futures and callbacks that one search for late waits may visit. It costs no fuel, because no replay repeats
    /// it. A deadlock that it misses ends by a timeout.
    /// </summary>
    private const int MaxVisits = 2000;

    /// <summary>What a probe may also visit for each call in flight, so that it crosses a wide fan-out.</summary>
    private const int VisitsPerCall = 16;

    /// <summary>A real deadlock is found at once, and the interval doubles while a suspicion proves false.</summary>
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A wait that begins after a probe is still found within the default timeout of a call.</summary>
    private static readonly TimeSpan MaxProbeInterval = TimeSpan.FromSeconds(30);

    private TimeSpan _probeInterval = MinProbeInterval;

    /// <summary>Whether to look for suspects at the next opportunity. An activation can inherit some.</summary>
    private bool _mustProbe = true;

    /// <summary>
    /// They are kept apart from their calls, because a call may be part of a record that is not serialized yet. A
    /// replay would then see the extension too early.
    /// </summary>
    private Dictionary<CallKey, ChainExtension>? _extensions =
        snapshot.ChainExtensions.Count == 0
            ? null
            : snapshot.ChainExtensions.ToDictionary(extension => CallKey.Parse(extension.Key));

    private bool IsService => context.Template.ProgramKind == ProgramKind.Service;

    /// <summary>When <see cref="TakeProbes"/> is due again, on the monotonic clock; null if never.</summary>
    public long? NextProbe { get; private set; }

    /// <summary>Returns the message of the error for a cycle that begins at its blocked program.</summary>
    public static string Describe(string[] cycle) =>
        $"deadlock: {cycle[0]} waits for itself: {string.Join(" > ", cycle)} > {cycle[0]}";

    /// <summary>The programs that cannot continue before a blocking call returns.</summary>
    public string[] OfBlockingCall(RuntimeMachine machine) =>
        IsService
            ? [.. BlockedCallers(machine, inbox.RunningCall(machine)).Except([context.Id.Name]), context.Id.Name]
            : [];

    /// <summary>
    /// The same for an awaited call, which blocks this program only if <c>asyncio.run</c> waits for it. A task that
    /// nothing waits for blocks nobody.
    /// </summary>
    public string[] OfAwaitedCall(RuntimeMachine machine, (long Call, bool IsMain) waiter) =>
        waiter.IsMain ? OfBlockingCall(machine) : BlockedCallers(machine, inbox.FindTask(waiter.Call));

    public void Extend(ChainExtension extension)
    {
        DropCompleted();
        _extensions ??= [];
        _extensions[CallKey.Parse(extension.Key)] = extension;
        Examine(extension.Chain);
    }

    /// <summary>Notes the chain of a call that this program has accepted.</summary>
    public void Examine(IList<string> chain)
    {
        if (!chain.Contains(context.Id.Name))
            return;
        _mustProbe = true;
        _probeInterval = MinProbeInterval;
    }

    /// <summary>Returns the probes that are due, if a queued call is suspect.</summary>
    public IReadOnlyList<LateWait> TakeProbes(RuntimeMachine machine, HostCallBroker host)
    {
        bool isDue = _mustProbe || NextProbe <= log.Clock.Monotonic || (NextProbe is not null && !machine.IsRunning);
        if (!isDue)
            return [];
        NextProbe = null;
        _mustProbe = inbox.Queued.Skip(machine.IsInPlainCall ? 1 : 0).Any(IsSuspect);
        // Probes must not pile up behind a callee that is unavailable.
        if (!_mustProbe || host.Schedule.Outgoing.Any(message => message.Call.Probe != 0))
            return [];
        long[] blocking = FindWaits(machine, host, inbox.RunningCall(machine), context.Id.Name);
        if (blocking.Length == 0)
            return [];
        _mustProbe = false;
        NextProbe = log.Clock.After(_probeInterval);
        _probeInterval = _probeInterval < MaxProbeInterval / 2 ? 2 * _probeInterval : MaxProbeInterval;
        return [.. blocking.Select(message => Probe(message, blocking: message, path: []))];
    }

    /// <summary>Returns a probe that follows one of this program's calls.</summary>
    /// <param name="blocking">The number of the call on which the first program of the path is blocked.</param>
    /// <param name="path">The programs that the probe has passed before this one.</param>
    public LateWait Probe(long message, long blocking, string[] path) =>
        new()
        {
            Message = message,
            Probe = blocking,
            Chain = { path, context.Id.Name },
        };

    /// <summary>Returns the numbers of the calls to other programs that a call waits for at this moment.</summary>
    /// <param name="call">Null for top-level code or a background task that is blocked.</param>
    /// <param name="origin">The blocked program. A call without it in its chain has caused no suspicion.</param>
    public long[] FindWaits(RuntimeMachine machine, HostCallBroker host, Call? call, string origin)
    {
        bool isRunning = ReferenceEquals(inbox.RunningCall(machine), call);
        List<long> found = isRunning && host.Request is HostCallRequest.Call ? [host.Pending!.Message] : [];
        bool awaitsMain = isRunning && host.Pending is { AwaitsOperation: true };
        int visits = MaxVisits + VisitsPerCall * host.Operations.PythonCalls.Count;
        foreach (Operation awaited in host.Operations.PythonCalls.Where(one => one.Chain.Contains(origin)))
        {
            (long task, bool isMain) = machine.Loop.FindWaiterOf(awaited.Number, ref visits);
            if (isMain ? awaitsMain : call is not null && ReferenceEquals(inbox.FindTask(task), call))
                found.Add(awaited.Message);
        }
        return [.. found.Order()];
    }

    /// <summary>
    /// Returns the calls in flight whose callees do not know all the programs that are blocked on them. It reads the
    /// heap at a point that no replay reproduces, so its results take effect as records.
    /// </summary>
    /// <param name="pending">The request that the program is blocked on, if any.</param>
    /// <param name="isCall">Whether that is a call to another program.</param>
    public IReadOnlyList<LateWait> FindLateWaits(
        RuntimeMachine machine,
        PendingHostCall? pending,
        bool isCall,
        IReadOnlyCollection<Operation> awaited
    )
    {
        DropCompleted();
        bool hasExtensions = _extensions is not null;
        bool hasBlockedWaiters = hasExtensions || inbox.HasTasksWithChain || pending is { AwaitsOperation: true };
        if (!IsService || !hasBlockedWaiters)
            return [];
        List<LateWait> found = [];
        if (isCall && inbox.RunningCall(machine) is { } running && ExtensionOf(running) is not null)
            Compare(pending!.Message, pending.Chain, OfBlockingCall(machine));
        int visits = MaxVisits;
        foreach (Operation call in awaited.Where(call => hasExtensions || call.Chain.Count == 0))
        {
            (long Call, bool IsMain) waiter = machine.Loop.FindWaiterOf(call.Number, ref visits);
            Compare(call.Message, call.Chain, OfAwaitedCall(machine, waiter));
            if (visits <= 0)
                break;
        }
        found.Sort((first, second) => first.Message.CompareTo(second.Message));
        return found;

        void Compare(long message, IList<string> known, string[] chain)
        {
            if (!chain.All(known.Contains))
                found.Add(new LateWait { Message = message, Chain = { chain.Union(known) } });
        }
    }

    public void Save(ProgramSnapshot saved)
    {
        DropCompleted();
        if (_extensions is not null)
            saved.ChainExtensions.AddRange(_extensions.Values.OrderBy(one => one.Key, StringComparer.Ordinal));
    }

    private bool IsSuspect(Call call) =>
        call.Chain.Contains(context.Id.Name) || ExtensionOf(call)?.Chain.Contains(context.Id.Name) == true;

    private ChainExtension? ExtensionOf(Call call) => _extensions?.GetValueOrDefault(call.Key);

    /// <remarks>A task can outlive the timeout of its caller, who then no longer waits for it.</remarks>
    private string[] BlockedCallers(RuntimeMachine machine, Call? call)
    {
        if (call is null)
            return [];
        bool isPlainCall = machine.IsInPlainCall && ReferenceEquals(inbox.First, call);
        string[] original = call.Chain.Count > 0 && (isPlainCall || IsRecent(call.At)) ? [.. call.Chain] : [];
        return ExtensionOf(call) is { } extension && IsRecent(extension.At)
            ? [.. extension.Chain.Union(original)]
            : original;

        bool IsRecent(long at) => log.Clock.Now.ToUnixTimeMilliseconds() - at < machine.CallTimeout;
    }

    private void DropCompleted()
    {
        if (_extensions is null)
            return;
        foreach (CallKey key in _extensions.Keys.Where(key => inbox.FindPending(key) is null).ToArray())
            _extensions.Remove(key);
        if (_extensions.Count == 0)
            _extensions = null;
    }
}
