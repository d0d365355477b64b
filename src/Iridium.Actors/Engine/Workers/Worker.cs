using System.Runtime.InteropServices;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Workers;

/// <summary>What a worker is used for.</summary>
internal enum WorkerRole
{
    Programs,

    /// <summary>Compiles, plans, restores and the debugger. Ending such a worker costs no program.</summary>
    Tools,
}

/// <summary>Says which worker something runs in. Everything with an equal key shares one.</summary>
/// <param name="Owner">The tenant of a dedicated worker, or the name of a shared one; empty in process.</param>
/// <param name="HeapBytes">The limit of its heap. A tenant whose limit changes therefore gets a new worker.</param>
internal sealed record WorkerKey(IsolationKind Kind, string Owner, WorkerRole Role, long HeapBytes, int MaxFrameBytes)
{
    public bool IsProcess => Kind != IsolationKind.InProcess;

    public override string ToString()
    {
        string users = Kind == IsolationKind.Shared ? $"the tenants of shared:{Owner}" : $"tenant {Owner}";
        return Role == WorkerRole.Tools ? $"{users} (tools)" : users;
    }
}

/// <summary>Why a worker has ended.</summary>
internal enum WorkerEnd
{
    /// <summary>It has crashed, hung or lied, or the node no longer needs it.</summary>
    Fault,

    /// <summary>An operator or the system has killed it, for which no program is to blame.</summary>
    Killed,

    /// <summary>It has used too much memory or CPU time.</summary>
    OverLimit,
}

/// <summary>The answer to a request whose worker has ended. No worker can send it.</summary>
/// <param name="HadStarted">False if the worker never became ready.</param>
/// <param name="WasRunning">Whether the request had reached the worker.</param>
/// <param name="WasAlone">Whether it was the only request that the worker could have been running.</param>
internal sealed record WorkerLost(string Reason, bool HadStarted, bool WasRunning = false, bool WasAlone = false)
    : WorkerResponse
{
    public WorkerEnd End { get; init; }

    /// <summary>Whether the tenant pays for the lost work, because it alone was running in the worker.</summary>
    public bool IsBilled { get; init; }
}

/// <summary>Receives the answer to a request. It must not block.</summary>
/// <param name="room">For a large answer: what it must dispose when the node no longer holds that.</param>
internal delegate void AnswerHandler(WorkerResponse response, IDisposable? room);

/// <summary>Carries messages to a worker.</summary>
internal interface IWorkerTransport
{
    /// <summary>Whether further messages should wait, until the transport calls <see cref="Worker.Resume"/>.</summary>
    bool IsFull { get; }

    /// <summary>Queues a message, without blocking. Calls are never concurrent.</summary>
    void Send(WorkerMessage message);

    /// <summary>Sends what has been queued.</summary>
    /// <param name="isUrgent">
    /// Whether the worker has nothing else to do, so that waiting for a batch would only add latency.
    /// </param>
    void Flush(bool isUrgent);
}

/// <summary>
/// The node's end of one worker. It matches answers to requests, and gives every request exactly one answer, whatever
/// the worker does. Requests can be sent before the process has started. It is thread-safe.
/// </summary>
internal sealed class Worker(int maxFrameBytes)
{
    /// <summary>Smaller answers are accounted for by their programs' reservations.</summary>
    public const int LargeFrameBytes = 64 << 10;

    /// <summary>The CPU time that a unit of fuel buys, in seconds. Honest work takes a small fraction of it.</summary>
    public const double SecondsPerFuel = 200e-9;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Pending> _sent = [];
    private readonly Queue<Pending> _waiting = [];
    private readonly TaskCompletionSource<WorkerReady> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<WorkerLost> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Dictionary<string, TimeSpan>? _nodeTime;
    private IWorkerTransport? _transport;
    private long _lastId;
    private bool _runsOneAlone;
    private bool _needsJit;

    private sealed record Pending(WorkerMessage Message, AnswerHandler? Handler, bool IsAlone)
    {
        public bool IsCancelled { get; set; }
    }

    /// <summary>What a <see cref="WorkerWatch"/> needs to know.</summary>
    /// <param name="Oldest">The id of the oldest unanswered request; 0 if there is none.</param>
    /// <param name="IsHeldUp">Whether the oldest request is not to blame for the time that passes.</param>
    public readonly record struct Load(long Oldest, bool IsOldestCancelled, long Requests, bool IsHeldUp);

    /// <summary>Completes when the worker takes requests. It never does if the worker fails to start.</summary>
    public Task<WorkerReady> Ready => _ready.Task;

    /// <summary>Completes when the worker has ended, or is to be ended.</summary>
    public Task<WorkerLost> Lost => _lost.Task;

    /// <summary>Null for a spare.</summary>
    public WorkerKey? Key { get; set; }

    /// <summary>0 until its process has started, and in the node's own process.</summary>
    public int ProcessId { get; set; }

    /// <summary>The memory that only this process uses, as the node has last measured it.</summary>
    public long PrivateBytes { get; set; }

    /// <summary>The CPU time that it has used since it became ready, as the node has last measured it.</summary>
    public TimeSpan CpuTime { get; set; }

    /// <inheritdoc cref="WorkerWatch.Running"/>
    public (long Id, TimeSpan CpuTime) Running { get; set; }

    public int MaxFrameBytes => maxFrameBytes;

    /// <summary>
    /// Its large answers that the node holds. A worker with many programs could otherwise fill the node's memory with
    /// snapshots faster than the store takes them.
    /// </summary>
    public ByteWindow Answers { get; } = new(16 << 20);

    public bool ExpectsAnswer
    {
        get
        {
            lock (_lock)
                return _sent.Count > 0;
        }
    }

    /// <param name="isAlone">Whether nothing else may run in the worker at the same time.</param>
    /// <returns>The id of the request.</returns>
    public long Send(string tenant, WorkerRequest request, AnswerHandler handler, bool isAlone = false)
    {
        long id = Interlocked.Increment(ref _lastId);
        Add(new Pending(new WorkerMessage(id, tenant, request), handler, isAlone));
        return id;
    }

    public void Notify(WorkerNotice notice) => Add(new Pending(new WorkerMessage(0, "", notice), null, IsAlone: false));

    /// <summary>Asks the worker to end a request early. If it does not, its deadline comes soon.</summary>
    public void Cancel(long id)
    {
        lock (_lock)
        {
            Pending? pending = _sent.GetValueOrDefault(id) ?? _waiting.FirstOrDefault(one => one.Message.Id == id);
            if (pending is null)
                return;
            pending.IsCancelled = true;
        }
        Notify(new WorkerNotice.Cancel(id));
    }

    public void Connect(IWorkerTransport transport, WorkerReady ready)
    {
        lock (_lock)
        {
            Invariant.Require(_transport is null, "A worker is connected once.");
            _transport = transport;
            SendWaiting();
        }
        _ready.TrySetResult(ready);
        transport.Flush(isUrgent: true);
    }

    /// <summary>Passes an answer to the sender of its request.</summary>
    /// <param name="cpuTime">What reading and decoding the answer has cost the node.</param>
    /// <exception cref="InvalidDataException">No such request waits for an answer.</exception>
    public void Receive(Answer answer, IDisposable? room = null, TimeSpan cpuTime = default)
    {
        Pending? pending;
        bool hasSent;
        lock (_lock)
        {
            if (Lost.IsCompleted)
                return;
            if (!_sent.Remove(answer.Id, out pending))
                throw new InvalidDataException("It answered a request that it had not received.");
            Invariant.Require(!_runsOneAlone || _sent.Count == 0, "No request runs beside one that must run alone.");
            _runsOneAlone = false;
            _needsJit |= answer.NeedsJit;
            if (cpuTime > TimeSpan.Zero)
                CollectionsMarshal.GetValueRefOrAddDefault(_nodeTime ??= [], pending.Message.Tenant, out _) += cpuTime;
            hasSent = SendWaiting();
        }
        if (hasSent)
            _transport!.Flush(isUrgent: true);
        pending.Handler!(answer.Response, room);
    }

    /// <summary>
    /// Passes the waiting messages to a transport that has room again, and that is about to send them.
    /// </summary>
    public void Resume()
    {
        lock (_lock)
            SendWaiting();
    }

    /// <summary>
    /// Returns the node's CPU time for the answers since the previous call, by the tenant of their requests; null if
    /// there were none.
    /// </summary>
    public Dictionary<string, TimeSpan>? TakeNodeTime()
    {
        lock (_lock)
            return Interlocked.Exchange(ref _nodeTime, null);
    }

    /// <summary>Returns whether an answer since the previous call had <see cref="Answer.NeedsJit"/>.</summary>
    public bool TakeNeedForJit()
    {
        lock (_lock)
            return Interlocked.Exchange(ref _needsJit, false);
    }

    public Load ReadLoad()
    {
        lock (_lock)
        {
            long oldest = _sent.Count == 0 ? 0 : _sent.Keys.Min();
            bool isCancelled = oldest != 0 && _sent[oldest].IsCancelled;
            // An ask takes turns with later requests, so their CPU time is not its own. The node cancels it in time.
            bool isAsk =
                oldest != 0
                && !isCancelled
                && _sent[oldest].Message.Request is Runtime.Hooks.AskHook { Items.IsEmpty: false };
            return new Load(oldest, isCancelled, _lastId, IsHeldUp: Answers.HasWaiting || isAsk);
        }
    }

    /// <summary>Ends the worker, and answers all its requests with <see cref="WorkerLost"/>.</summary>
    /// <param name="reason">Completes the sentence "The worker has ended because".</param>
    /// <returns>False if it had ended already.</returns>
    public bool End(string reason, WorkerEnd end = WorkerEnd.Fault)
    {
        bool isBilled = end == WorkerEnd.OverLimit && Key?.Kind == IsolationKind.Dedicated;
        var lost = new WorkerLost(reason, HadStarted: Ready.IsCompleted) { End = end, IsBilled = isBilled };
        Pending[] sent;
        Pending[] waiting;
        lock (_lock)
        {
            if (!_lost.TrySetResult(lost))
                return false;
            sent = [.. _sent.Values];
            waiting = [.. _waiting];
            _sent.Clear();
            _waiting.Clear();
        }
        foreach (Pending pending in sent)
        {
            // A shared worker's CPU time is no request's own, unless that has run alone.
            WorkerLost own = lost with { IsBilled = isBilled || end == WorkerEnd.OverLimit && pending.IsAlone };
            double seconds = own.IsBilled && pending.Message.Id == Running.Id ? Running.CpuTime.TotalSeconds : 0;
            long fuel = (long)Math.Round(seconds / SecondsPerFuel);
            pending.Handler!(own with { WasRunning = true, WasAlone = pending.IsAlone, Fuel = fuel }, null);
        }
        foreach (Pending pending in waiting)
            pending.Handler?.Invoke(lost, null);
        return true;
    }

    private void Add(Pending pending)
    {
        bool isLost;
        bool isUrgent;
        bool hasSent = false;
        lock (_lock)
        {
            isLost = Lost.IsCompleted;
            isUrgent = _sent.Count == 0;
            if (!isLost)
            {
                _waiting.Enqueue(pending);
                hasSent = SendWaiting();
            }
        }
        if (isLost)
            pending.Handler?.Invoke(Lost.Result, null);
        else if (hasSent)
            _transport!.Flush(isUrgent);
    }

    /// <summary>Sends the waiting messages in order, as far as a request that must run alone allows.</summary>
    private bool SendWaiting()
    {
        bool hasSent = false;
        while (_transport is { IsFull: false } && !_runsOneAlone && _waiting.TryPeek(out Pending? next))
        {
            if (next.IsAlone && _sent.Count > 0)
                break;
            _waiting.Dequeue();
            if (next.Handler is not null)
                _sent.Add(next.Message.Id, next);
            _runsOneAlone = next.IsAlone;
            _transport.Send(next.Message);
            hasSent = true;
        }
        return hasSent;
    }
}
