using Google.Protobuf;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Schedules;

namespace Iridium.Runtime.Execution;

/// <summary>
/// The calls that a program has accepted, from their arrival until their results are acknowledged or stored.
/// </summary>
internal sealed class Inbox
{
    /// <summary>The bytes that queued calls may take, beyond one call of any size.</summary>
    private const int MaxBytes = 16 << 20;

    private readonly OutputGate _gate;
    private readonly Journal _log;
    private readonly Queue<Call> _queue = [];
    private readonly Dictionary<long, Call> _queuedByTimer = [];
    private readonly Dictionary<CallKey, PendingCall> _pending = [];
    private readonly Dictionary<CallKey, CallResult> _unstored = [];
    private readonly List<(DeliveredRequest Waiter, PendingCall Call)> _unconfirmed = [];
    private readonly Dictionary<long, Call> _tasks = [];
    private readonly List<CallKey> _cancellations = [];
    private List<(CallKey Key, CallResult Result)> _untaken = [];
    private HashSet<CallKey>? _serial;
    private long _tasksStarted;
    private int _tasksWithChain;

    public Inbox(OutputGate gate, Journal log, ProgramSnapshot snapshot)
    {
        _gate = gate;
        _log = log;
        Deduplication = new DeduplicationTable(snapshot.Senders, () =>
            _pending.Values.Select(pending => pending.Call.Sender)
        );
        foreach (Call call in snapshot.Queue.Concat(snapshot.Timers.Select(timer => timer.Call)))
            Track(call);
        foreach (Call call in snapshot.Queue)
            Enqueue(call);
        LoopState loop = snapshot.Loop ?? new LoopState();
        foreach ((long number, Call call) in loop.Tasks)
            AddTask(number, call);
        foreach (Call call in snapshot.Parked)
        {
            Account(call, 1);
            Occurrences.Park(call);
        }
        _cancellations.AddRange(loop.Cancellations.Select(CallKey.Parse));
        _tasksStarted = loop.TasksStarted;
        Dropped = new(loop.Dropped);
    }

    /// <summary>Creates an empty one without a journal.</summary>
    public Inbox(OutputGate gate)
        : this(gate, new Journal(gate, new ProgramSnapshot { Identity = new Identity() }, 0), new ProgramSnapshot()) { }

    private sealed class PendingCall(Call call)
    {
        public Call Call { get; set; } = call;

        /// <summary>Its number among the tasks; 0 until it is one.</summary>
        public long Number { get; set; }

        public DeliveredRequest[] Waiters { get; set; } = [];

        public bool IsCompleted { get; set; }

        /// <summary>Whether an earlier activation has accepted it, and so may have written its watch.</summary>
        public bool IsInherited { get; init; }

        /// <summary>Whether this activation has written its watch.</summary>
        public bool IsWatched { get; set; }
    }

    /// <summary>
    /// What the program remembers of its callers. Forgetting one is not journaled, and changes no replay.
    /// </summary>
    public DeduplicationTable Deduplication { get; }

    public Occurrences Occurrences { get; } = new();

    /// <summary>The numbers of ended calls whose tasks a restore has brought back, and that must not run.</summary>
    public Queue<long> Dropped { get; }

    /// <summary>The calls that are queued, and the plain call that is running.</summary>
    public int Count => _queue.Count;

    /// <summary>The async calls that have started and have no result.</summary>
    public int TaskCount => _tasks.Count;

    /// <summary>Whether programs were blocked on any of the async calls when it was made.</summary>
    public bool HasTasksWithChain => _tasksWithChain > 0;

    public bool HasCancellations => _cancellations.Count > 0;

    /// <summary>The number of the first task that has yet to be cancelled; 0 if there is none.</summary>
    public long NextCancelledTask =>
        _cancellations.Count == 0
            ? 0
            : _cancellations.Select(key => _pending[key].Number).FirstOrDefault(number => number != 0);

    public Call? First => _queue.TryPeek(out Call? first) ? first : null;

    public IEnumerable<Call> Queued => _queue;

    /// <summary>The async calls that have started and have no result, the oldest first.</summary>
    public IEnumerable<Call> Tasks => _tasks.OrderBy(task => task.Key).Select(task => task.Value);

    /// <summary>
    /// The calls that are queued or have started, and that can be cancelled. The queued ones come first.
    /// </summary>
    public CallKey[] CallsInFlight =>
        [.. _queue.Concat(Tasks).Where(call => ReferenceEquals(FindPending(call.Key), call)).Select(call => call.Key)];

    /// <summary>The calls of serial handlers that have no result. There is at most one for each handler.</summary>
    public IEnumerable<Call> SerialCalls => _serial?.Select(key => _pending[key].Call) ?? [];

    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that the program's own timers take.</summary>
    public long OwnBytes { get; private set; }

    public bool HasUntakenResults => _untaken.Count > 0;

    /// <summary>The size of the results that have been added since the latest commit was taken.</summary>
    public long UntakenResultBytes { get; private set; }

    /// <summary>
    /// Far more one-way calls may queue than others, so that two programs that send to each other do not block each
    /// other.
    /// </summary>
    public bool IsFull(CallMode mode, int maxCalls) =>
        Bytes - OwnBytes >= MaxBytes || (mode != CallMode.OneWay && Count >= maxCalls);

    public bool Knows(CallKey key) => _pending.ContainsKey(key) || FindResult(key) is not null;

    public Call? FindPending(CallKey key) => _pending.GetValueOrDefault(key)?.Call;

    /// <summary>Returns the call in the queue that one of the program's own timers has made.</summary>
    public Call? FindCallOfTimer(long number) => _queuedByTimer.GetValueOrDefault(number);

    /// <summary>Returns a result that the store may not have yet.</summary>
    public CallResult? FindResult(CallKey key) =>
        _unstored.GetValueOrDefault(key) ?? Deduplication.Find(key.Sender, key.Number);

    /// <summary>Registers an accepted call, which is queued separately because it may be delayed.</summary>
    public void Accept(Call call)
    {
        Deduplication.Accept(call.Sender, call.Number, call.Acknowledged, call.At, call.IsFromNamedProgram);
        while (Deduplication.TakeUnacknowledged(call.Sender) is { } old)
            Store(CallKey.Of(call.Sender, old.Number, null), old);
        Track(call);
    }

    public void Enqueue(Call call)
    {
        _queue.Enqueue(call);
        Account(call, 1);
    }

    /// <summary>Queues a call ahead of another, or at the end if that has started.</summary>
    /// <remarks>A replay can do this while earlier calls are still queued, so a key names the place.</remarks>
    public void EnqueueBefore(Call call, CallKey passed, bool isFirstRunning)
    {
        List<Call> calls = [.. _queue];
        int place = calls.FindIndex(isFirstRunning ? 1 : 0, queued => queued.Key == passed);
        calls.Insert(place < 0 ? calls.Count : place, call);
        _queue.Clear();
        calls.ForEach(_queue.Enqueue);
        Account(call, 1);
    }

    public Call Dequeue()
    {
        Call call = _queue.Dequeue();
        Account(call, -1);
        return call;
    }

    /// <summary>Removes a call that has not started from the queue.</summary>
    public void Remove(Call call)
    {
        for (int left = _queue.Count; left > 0; left--)
        {
            Call next = _queue.Dequeue();
            if (ReferenceEquals(next, call))
                Account(call, -1);
            else
                _queue.Enqueue(next);
        }
    }

    /// <summary>Removes the calls of one of the program's own timers that have not started.</summary>
    /// <param name="running">The call that is running, which is left alone.</param>
    public Call[] RemoveCallsOfTimer(long number, Call? running)
    {
        if (FindCallOfTimer(number) is null && !Occurrences.HasWaiting(number))
            return [];
        Call[] queued = [.. _queue.Where(call => call.Timer == number && !ReferenceEquals(call, running))];
        foreach (Call call in queued)
            Remove(call);
        return [.. DropParked(call => call.Timer == number), .. queued];
    }

    /// <summary>Sets the first call aside if it is an occurrence that must wait for its predecessor.</summary>
    public bool TryParkFirst()
    {
        if (!Occurrences.MustWait(_queue.Peek()))
            return false;
        Occurrences.Park(_queue.Dequeue());
        return true;
    }

    /// <summary>
    /// Returns the parked calls that may start to the front of the queue. Records add calls only at its end, so their
    /// timing makes no difference. No call may be running.
    /// </summary>
    public void ReleaseParked()
    {
        if (!Occurrences.CanRelease)
            return;
        Call[] calls = [.. Occurrences.Release(), .. _queue];
        _queue.Clear();
        foreach (Call call in calls)
            _queue.Enqueue(call);
    }

    public Call[] DropParked(Predicate<Call> isChosen)
    {
        Call[] dropped = Occurrences.Unpark(isChosen);
        foreach (Call call in dropped)
            Account(call, -1);
        return dropped;
    }

    /// <summary>Moves the running call out of the queue, because it continues as a task.</summary>
    /// <returns>Its number among the tasks.</returns>
    public long StartTask()
    {
        Call queued = Dequeue();
        // The task has its own copy of the arguments, and may wait for days. The original may still be in a record that
        // is not serialized.
        var call = new Call(queued)
        {
            Arguments = ByteString.Empty,
            ArgumentBytes = queued.Arguments.Length > 1 << 10 ? queued.Arguments.Length : 0,
            Request = queued.IdempotencyKey.Length > 0 ? queued.RequestHash : 0,
        };
        if (_pending.TryGetValue(call.Key, out PendingCall? pending) && ReferenceEquals(pending.Call, queued))
        {
            pending.Call = call;
            pending.Number = _tasksStarted + 1;
        }
        _tasks.Add(++_tasksStarted, call);
        CountTask(call, 1);
        return _tasksStarted;
    }

    public Call? FindTask(long number) => _tasks.GetValueOrDefault(number);

    /// <summary>The call that the running code belongs to; null for top-level code and background tasks.</summary>
    public Call? RunningCall(RuntimeMachine machine) =>
        machine.Loop.CurrentCall is not 0 and var task ? FindTask(task)
        : machine.IsInPlainCall ? First
        : null;

    public bool IsTask(Call call) => _pending.GetValueOrDefault(call.Key) is { Number: not 0 };

    public Call? RemoveTask(long number)
    {
        if (!_tasks.Remove(number, out Call? call))
            return null;
        CountTask(call, -1);
        return call;
    }

    /// <summary>Removes all tasks that are not kept, and returns their calls in the order of their start.</summary>
    public Call[] RemoveTasks(Predicate<Call>? isKept = null) =>
        [
            .. _tasks
                .Keys.Order()
                .ToArray()
                .Where(one => isKept?.Invoke(_tasks[one]) != true)
                .Select(one => RemoveTask(one)!),
        ];

    /// <summary>Notes that a call that has started is to get a <c>CancelledError</c>.</summary>
    public void RequestCancellation(CallKey key, string by)
    {
        if (FindPending(key) is not { } call || _cancellations.Contains(key))
            return;
        call.StoppedBy = by;
        _cancellations.Add(key);
    }

    public bool IsCancellationRequested(Call? call) =>
        _cancellations.Count > 0 && call is not null && _cancellations.Contains(call.Key);

    public void ClearCancellation(Call call) => _cancellations.Remove(call.Key);

    /// <summary>Has the requester told the result of a pending call.</summary>
    public void Await(CallKey key, DeliveredRequest delivery)
    {
        PendingCall pending = _pending[key];
        pending.Waiters = pending.Waiters.Length == 0 ? [delivery] : Replace(pending.Waiters, delivery);
        _unconfirmed.Add((delivery, pending));

        static DeliveredRequest[] Replace(DeliveredRequest[] waiters, DeliveredRequest repeated) =>
            [.. waiters.Where(waiter => waiter.Requester != repeated.Requester), repeated];
    }

    /// <summary>
    /// Has the store watch a pending call for the program that awaits it. That program has asked a second time, which
    /// it does before it sleeps for long. Most calls end sooner, and cost no watch.
    /// </summary>
    public void Watch(CallKey key)
    {
        PendingCall pending = _pending[key];
        if (pending.IsWatched || pending.Call.Caller.Length == 0)
            return;
        pending.IsWatched = true;
        _gate.WriteWatch(pending.Call, isDue: false);
    }

    /// <summary>Has the commit that ends one of the <see cref="SerialCalls"/> wake the program's events.</summary>
    public void WakeEventsAfter(Call call) => _pending[call.Key].IsWatched = true;

    /// <summary>
    /// Confirms the calls that have not completed in the turn in which they arrived. For the others, the result is
    /// confirmation enough.
    /// </summary>
    public void ConfirmAccepted()
    {
        foreach ((DeliveredRequest waiter, PendingCall call) in _unconfirmed)
        {
            if (!call.IsCompleted)
                _gate.Emit(waiter.RespondWith(new Accepted { WakesCaller = call.IsWatched }));
        }
        _unconfirmed.Clear();
    }

    /// <summary>Keeps a call's result in the store, because its caller has stopped waiting.</summary>
    public void Retain(CallKey key)
    {
        if (FindPending(key) is { } call)
            call.IsRetained = true;
        else if (!_unstored.ContainsKey(key) && FindResult(key) is { } result)
            Store(key, result);
    }

    /// <param name="now">Unix milliseconds, from which the result's retention is counted.</param>
    public void Complete(Call call, CallResult result, long now)
    {
        // During a replay, the key may already belong to a later call.
        if (!_pending.TryGetValue(call.Key, out PendingCall? pending) || !ReferenceEquals(pending.Call, call))
            return;
        _pending.Remove(call.Key);
        pending.IsCompleted = true;
        ClearCancellation(call);
        // A replay can run on beyond its journal. No commit has made the watch of a call due that ends there.
        bool isAwaited = (pending.IsWatched || pending.IsInherited) && _log.IsBeyondJournal;
        if (call.Caller.Length > 0 && isAwaited)
            _gate.WriteWatch(call, isDue: true);
        if (_serial?.Remove(call.Key) == true && isAwaited)
            _gate.WakeEvents();
        result.Number = call.Number;
        result.At = Math.Max(
            Math.Max(call.At, call.Due / TimeSpan.MicrosecondsPerMillisecond),
            Math.Max(call.KeptFrom, now)
        );
        if (call.IdempotencyKey.Length > 0)
            result.Request = call.RequestHash;
        if (call.IsRetained || !Deduplication.HasRoomFor(result))
            Store(call.Key, result);
        else
            Deduplication.Keep(call.Sender, result, now);
        foreach (DeliveredRequest waiter in pending.Waiters)
            _gate.Emit(waiter.RespondWith(result.ToResponse()));
    }

    /// <summary>Adds a result to the next commit.</summary>
    public void Store(CallKey key, CallResult result)
    {
        _unstored[key] = result;
        _untaken.Add((key, result));
        UntakenResultBytes += result.Size;
    }

    /// <summary>Returns the results for the next commit. They stay in memory until <see cref="Stored"/>.</summary>
    public IReadOnlyList<(CallKey Key, CallResult Result)> TakeResults()
    {
        UntakenResultBytes = 0;
        if (_untaken.Count == 0)
            return [];
        List<(CallKey, CallResult)> results = _untaken;
        _untaken = [];
        return results;
    }

    /// <summary>Drops the results that a replay has derived again although they have expired.</summary>
    /// <param name="time">Unix milliseconds.</param>
    public void DropResultsBefore(long time)
    {
        Stored([.. _untaken.Where(one => one.Result.At < time && _unstored[one.Key] == one.Result)]);
        _untaken.RemoveAll(one => one.Result.At < time);
        UntakenResultBytes = _untaken.Sum(one => (long)one.Result.Size);
    }

    public void Stored(IReadOnlyList<(CallKey Key, CallResult Result)> results)
    {
        foreach ((CallKey key, _) in results)
            _unstored.Remove(key);
    }

    /// <remarks>
    /// Results that are not stored yet are omitted: they are written in the same commit as the snapshot, or in an
    /// earlier one.
    /// </remarks>
    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Queue.AddRange(_queue);
        snapshot.Parked.AddRange(Occurrences.Parked);
        snapshot.Senders.AddRange(Deduplication.Save());
        if (_tasksStarted == 0 && _cancellations.Count == 0)
            return;
        LoopState loop = snapshot.Loop ??= new LoopState();
        loop.Tasks.Add(_tasks);
        loop.Cancellations.AddRange(_cancellations.Select(key => key.ToString()));
        loop.TasksStarted = _tasksStarted;
        loop.Dropped.AddRange(Dropped);
    }

    private void AddTask(long number, Call call)
    {
        _tasks.Add(number, call);
        CountTask(call, 1);
        Track(call);
        if (_pending.TryGetValue(call.Key, out PendingCall? pending))
            pending.Number = number;
    }

    private void CountTask(Call call, int sign)
    {
        Occurrences.Count(call, tasks: sign);
        if (call.Chain.Count > 0)
            _tasksWithChain += sign;
    }

    private void Track(Call call)
    {
        // During a replay, a key can recur after its result had expired.
        if (call.Sender != 0 && (call.IsRetained || call.CallMode != CallMode.OneWay))
            _pending[call.Key] = new PendingCall(call) { IsInherited = !_log.IsLive };
        if (call.Event is { IsSerial: true } && _pending.ContainsKey(call.Key))
            (_serial ??= []).Add(call.Key);
    }

    private void Account(Call call, int sign)
    {
        Bytes += sign * call.Size;
        Occurrences.Count(call, waiting: sign);
        if (call.Timer != 0 && sign > 0)
            _queuedByTimer[call.Timer] = call;
        else if (call.Timer != 0 && ReferenceEquals(FindCallOfTimer(call.Timer), call))
            _queuedByTimer.Remove(call.Timer);
        if (call.Sender == 0)
            OwnBytes += sign * call.Size;
    }
}
