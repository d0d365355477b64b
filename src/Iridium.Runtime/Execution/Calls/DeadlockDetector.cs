using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Finds deadlocks: a call is queued in a blocked program, and the call that blocks the program waits for it.
/// </summary>
/// <remarks>
/// Nobody is told when a wait ends, as after a timeout or a <c>shield</c>, so a chain is only a suspicion. A blocked
/// program that finds itself in the chain of a queued call sends a probe, as in Chandy, Misra and Haas's edge chasing.
/// The probe names the blocking call, and each program passes it on along its present waits. If it returns while that
/// call still blocks, the queued call fails. Probes are repeated, because one can come just before a wait begins.
/// </remarks>
internal sealed class DeadlockDetector(ProgramRuntime runtime, Journal log, Inbox inbox, HostCallBroker host)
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

    /// <summary>When <see cref="SendProbes"/> is due again, on the monotonic clock; null if never.</summary>
    public long? NextProbe { get; private set; }

    private string Name => runtime.Context.Id.Name;

    /// <summary>Whether the program is neither a replay nor the copy that a retry steers.</summary>
    private bool MayAnnounce => log.IsLive && log.Tracker is null && runtime.Execution.Current is not null;

    /// <summary>Notes the chain of a call that this program has accepted.</summary>
    public void Examine(IList<string> chain)
    {
        if (!chain.Contains(Name))
            return;
        _mustProbe = true;
        _probeInterval = MinProbeInterval;
    }

    /// <summary>Sends the probes that are due, if a queued call is suspect.</summary>
    public void SendProbes()
    {
        if (!MayAnnounce)
            return;
        RuntimeMachine machine = runtime.Current;
        bool isDue = _mustProbe || NextProbe <= log.Clock.Monotonic || (NextProbe is not null && !machine.IsRunning);
        if (!isDue)
            return;
        NextProbe = null;
        _mustProbe = inbox.Queued.Skip(machine.IsInPlainCall ? 1 : 0).Any(host.Chains.IsSuspect);
        // Probes must not pile up behind a callee that is unavailable.
        if (!_mustProbe || host.Schedule.Outgoing.Any(message => message.Call.Probe != 0))
            return;
        long[] blocking = FindWaits(inbox.RunningCall(machine), Name);
        if (blocking.Length == 0)
            return;
        _mustProbe = false;
        NextProbe = log.Clock.After(_probeInterval);
        _probeInterval = _probeInterval < MaxProbeInterval / 2 ? 2 * _probeInterval : MaxProbeInterval;
        Announce([.. blocking.Select(message => Probe(message, blocking: message, path: []))]);
    }

    /// <summary>Passes a probe on, or fails the queued call by which it has returned.</summary>
    public void FollowProbe(CallKey key, long blocking, string[] path)
    {
        if (inbox.FindPending(key) is not { } call)
            return;
        if (runtime.Execution.Service.HasStarted(call, runtime.Current))
        {
            Announce([.. FindWaits(call, path[0]).Select(message => Probe(message, blocking, path))]);
        }
        else if (path[0] == Name && FindWaits(runtime.RunningCall, Name).Contains(blocking))
        {
            var withdrawal = new Withdrawal
            {
                Key = key.ToString(),
                At = runtime.Now.ToUnixTimeMilliseconds(),
                Deadlock = CallChains.Describe(path),
            };
            runtime.Record(new JournalRecord { CallWithdrawn = withdrawal });
        }
    }

    public void ExtendChain(CallKey key, string[] chain)
    {
        if (!runtime.IsPending(key))
            return;
        var extension = new ChainExtension
        {
            Key = key.ToString(),
            Chain = { chain },
            At = runtime.Now.ToUnixTimeMilliseconds(),
        };
        runtime.Record(new JournalRecord { ChainExtended = extension });
        AnnounceLateWaits();
    }

    public void AnnounceLateWaits()
    {
        if (MayAnnounce && (host.Request is HostCallRequest.Call || host.Operations.PythonCalls.Count > 0))
            Announce(FindLateWaits(runtime.Current));
        SendProbes();
    }

    private void Announce(LateWait[] waits)
    {
        // The number of a message depends on the time.
        if (waits.Length > 0)
            log.RecordTime();
        foreach (LateWait wait in waits)
            runtime.Record(new JournalRecord { WaitNoticed = wait });
    }

    /// <summary>Returns a probe that follows one of this program's calls.</summary>
    /// <param name="blocking">The number of the call on which the first program of the path is blocked.</param>
    /// <param name="path">The programs that the probe has passed before this one.</param>
    private LateWait Probe(long message, long blocking, string[] path) =>
        new()
        {
            Message = message,
            Probe = blocking,
            Chain = { path, Name },
        };

    /// <summary>Returns the numbers of the calls to other programs that a call waits for at this moment.</summary>
    /// <param name="call">Null for top-level code or a background task that is blocked.</param>
    /// <param name="origin">The blocked program. A call without it in its chain has caused no suspicion.</param>
    private long[] FindWaits(Call? call, string origin)
    {
        bool isRunning = ReferenceEquals(inbox.RunningCall(runtime.Current), call);
        List<long> found = isRunning && host.Request is HostCallRequest.Call ? [host.Pending!.Message] : [];
        bool awaitsMain = isRunning && host.Pending is { AwaitsOperation: true };
        int visits = MaxVisits + VisitsPerCall * host.Operations.PythonCalls.Count;
        foreach (Operation awaited in host.Operations.PythonCalls.Where(one => one.Chain.Contains(origin)))
        {
            (long task, bool isMain) = runtime.Current.Loop.FindWaiterOf(awaited.Number, ref visits);
            if (isMain ? awaitsMain : call is not null && ReferenceEquals(inbox.FindTask(task), call))
                found.Add(awaited.Message);
        }
        return [.. found.Order()];
    }

    /// <summary>
    /// Returns the calls in flight whose callees do not know all the programs that are blocked on them. It reads the
    /// heap at a point that no replay reproduces, so its results take effect as records.
    /// </summary>
    private LateWait[] FindLateWaits(RuntimeMachine machine)
    {
        PendingHostCall? pending = host.Pending;
        host.Chains.DropCompleted();
        bool hasExtensions = host.Chains.HasExtensions;
        bool hasBlockedWaiters = hasExtensions || inbox.HasTasksWithChain || pending is { AwaitsOperation: true };
        if (!runtime.Context.IsService || !hasBlockedWaiters)
            return [];
        List<LateWait> found = [];
        bool isCall = host.Request is HostCallRequest.Call;
        if (isCall && inbox.RunningCall(machine) is { } running && host.Chains.ExtensionOf(running) is not null)
            Compare(pending!.Message, pending.Chain, host.Chains.OfBlockingCall(machine));
        int visits = MaxVisits;
        foreach (Operation call in host.Operations.PythonCalls.Where(call => hasExtensions || call.Chain.Count == 0))
        {
            (long Call, bool IsMain) waiter = machine.Loop.FindWaiterOf(call.Number, ref visits);
            Compare(call.Message, call.Chain, host.Chains.OfAwaitedCall(machine, waiter));
            if (visits <= 0)
                break;
        }
        found.Sort((first, second) => first.Message.CompareTo(second.Message));
        return [.. found];

        void Compare(long message, IList<string> known, string[] chain)
        {
            if (!chain.All(known.Contains))
                found.Add(new LateWait { Message = message, Chain = { chain.Union(known) } });
        }
    }
}
