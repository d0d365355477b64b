using System.Collections.Concurrent;
using System.Collections.Immutable;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Runtime;
using Iridium.Runtime.Confinement;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Workers;

/// <summary>Something that keeps state in a worker. Its methods must not block.</summary>
internal interface IWorkerUser
{
    /// <summary>Whether its state exists only in the worker, which is then never stopped to make room.</summary>
    bool IsPinned { get; }

    /// <summary>Whether it must begin in a managed worker, because it may compute a lot and cannot move.</summary>
    bool NeedsJit { get; }

    /// <summary>Whether it has work for the worker, or is about to have some.</summary>
    bool IsBusy { get; }

    void OnReady();

    /// <summary>Asks it to release the worker.</summary>
    void Evict();

    void OnLost(WorkerLost lost);
}

/// <summary>
/// The workers of one node. It queues one when a key needs it, starts and evicts them as the <see cref="WorkerPolicy"/>
/// decides, keeps a spare ready, and stops idle ones. A worker never serves a second key. It is thread-safe.
/// </summary>
/// <param name="maxBytes">The real memory that all workers together may use.</param>
internal sealed class WorkerPool(
    IsolationOptions options,
    VmOptions vm,
    long maxBytes,
    ILogger logger,
    NodeEnvironment environment
) : IDisposable
{
    /// <summary>Trimming runs a blocking garbage collection, so a brief pause in work must not trigger it.</summary>
    private const long TrimAfterMilliseconds = 10_000;

    /// <summary>A smaller native worker has little to return, for a sixth of the CPU time of its start.</summary>
    private const long MinTrimmedBytes = 12 << 20;

    /// <summary>Tools hold no state worth keeping, and are used in bursts.</summary>
    private const long ToolsIdleMilliseconds = 60_000;

    /// <summary>A death counts toward the delay of its successors for this long.</summary>
    private const long DeathMemoryMilliseconds = 30_000;

    /// <summary>Caps the backoff, so that workers return soon after the cause of their crashes is gone.</summary>
    private static readonly TimeSpan MaxRestartDelay = TimeSpan.FromSeconds(5);

    private readonly WorkerPolicy _policy = new(options.MaxWorkers, maxBytes, maxStarts: environment.Cores);
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<WorkerKey, Entry> _current = [];
    private readonly Dictionary<Worker, Entry> _all = [];
    private readonly Dictionary<WorkerKey, Deaths> _deaths = [];

    /// <summary>When each key last needed the JIT. It gets managed workers for the idle timeout.</summary>
    private readonly Dictionary<WorkerKey, long> _neededJitAt = [];
    private readonly TaskCompletionSource<Action<WorkerActor.Start>> _supervisor = new();
    private readonly long? _addressSpaceLimit = LinuxConfinement.AddressSpaceLimit;
    private Entry? _spare;
    private Worker? _trial;
    private WorkerSettings? _spareSettings;
    private Deaths _spareDeaths;
    private int _waiting;
    private long _nextWarningAt;
    private bool _hasWarned;
    private bool _isDisposed;

    private readonly record struct Deaths(int Count, long LatestAt)
    {
        /// <summary>The first deaths cost no time, and each further one doubles the delay.</summary>
        public TimeSpan DelayAt(long now) =>
            Count < 3 || now - LatestAt > DeathMemoryMilliseconds
                ? TimeSpan.Zero
                : TimeSpan.FromMilliseconds(Math.Min(Math.ScaleB(100, Count - 3), MaxRestartDelay.TotalMilliseconds));

        public Deaths Add(long now) => new(now - LatestAt > DeathMemoryMilliseconds ? 1 : Count + 1, now);
    }

    public IsolationOptions Options => options;

    /// <remarks>Its queue of workers is long enough to keep all cores busy with starts.</remarks>
    public IntakeGate Intake =>
        LazyInitializer.EnsureInitialized(ref field, () => new(16 * environment.Cores, HasWorker, environment.Time));

    public WorkerLauncher Launcher { get; } = new(options.WorkerPath, logger);

    /// <summary>Lets a test stand between a worker and the node.</summary>
    public Func<Worker, Stream, Stream>? Intercept { get; set; }

    /// <summary>What the latest worker has reported; null until one has started.</summary>
    public WorkerReady? LatestReport { get; private set; }

    /// <summary>Why the latest worker that tried to start has failed to; null if it has started.</summary>
    public string? StartProblem
    {
        get;
        private set
        {
            field = value;
            StartProblemSet?.Invoke(this);
        }
    }

    /// <summary>How many workers have ended before they were ready.</summary>
    public int FailedStarts { get; private set; }

    public Action<WorkerPool>? StartProblemSet { get; init; }

    /// <summary>How many programs and requests wait for workers that have not been started.</summary>
    public int WaitingUsers { get; private set; }

    /// <summary>The workers that stay while there is room, however long they are idle, by their tenants.</summary>
    public ConcurrentDictionary<string, WorkerKey> Kept { get; } = [];

    /// <summary>Whether another worker could start without an eviction.</summary>
    public bool HasRoom
    {
        get
        {
            lock (_lock)
                return _policy.HasRoom(_all.Values, environment.Milliseconds);
        }
    }

    private bool HasNative => Launcher.NativePath is not null;

    /// <summary>Sets who creates the <see cref="WorkerActor"/>s. Workers that were needed earlier start then.</summary>
    public void SetSupervisor(Action<WorkerActor.Start> start) => _supervisor.TrySetResult(start);

    /// <summary>
    /// Returns the worker of a key, which may still be waiting or starting. It stays until the user has released it.
    /// </summary>
    public Worker Acquire(WorkerKey key, IWorkerUser user)
    {
        lock (_lock)
        {
            if (user.NeedsJit)
                RequireJit(key);
            if (_current.TryGetValue(key, out Entry? entry) && !entry.Worker.Lost.IsCompleted)
                return Use(entry, user);
            _current[key] = Assign(key);
            Worker worker = Use(_current[key], user);
            Schedule();
            return worker;
        }
    }

    public void Release(Worker worker, IWorkerUser user)
    {
        lock (_lock)
        {
            if (_all.TryGetValue(worker, out Entry? entry) && entry.Users.Remove(user))
                StopIfAbandoned(entry);
        }
    }

    /// <summary>Returns whether a key's worker is in the queue.</summary>
    public bool IsWaiting(WorkerKey key) => _current.GetValueOrDefault(key) is { Phase: WorkerPhase.Waiting };

    /// <summary>
    /// Gives a tenant's dedicated workers no further users, because its name may be given to someone else.
    /// </summary>
    public void RetireAll(string tenant)
    {
        lock (_lock)
        {
            foreach (Entry entry in _all.Values)
            {
                if (entry.Worker.Key is { Kind: IsolationKind.Dedicated } key && key.Owner == tenant)
                    Retire(entry);
            }
        }
    }

    /// <summary>Ends a worker that has died or misbehaved.</summary>
    /// <param name="reason">Completes the sentence "The worker has ended because".</param>
    public void Fail(Worker worker, string reason, WorkerEnd end = WorkerEnd.Fault)
    {
        if (worker.Key is { IsProcess: false } || worker.Lost.IsCompleted)
            return;
        lock (_lock)
        {
            long now = environment.Milliseconds;
            if (worker.Key is { } key)
                _deaths[key] = _deaths.GetValueOrDefault(key).Add(now);
            else
                _spareDeaths = _spareDeaths.Add(now);
            if (!worker.Ready.IsCompleted)
            {
                FailedStarts++;
                StartProblem = reason;
            }
        }
        if (!worker.End(reason, end) || _isDisposed)
            return;
        Telemetry.WorkerFailures.Add(1);
        logger.WorkerFailed(worker.ProcessId, worker.Key?.ToString() ?? "no tenant yet", reason);
    }

    /// <summary>Returns why a worker that has started must not be used; null if it may be.</summary>
    /// <param name="failedStarts">What <see cref="FailedStarts"/> was before its process was created.</param>
    public string? FindObjection(WorkerReady ready, int failedStarts = 0)
    {
        LatestReport = ready;
        string? objection =
            ready.Engine != Runtime.Execution.Engine.Current.ToText()
                ? "it is another build of Iridium than the node. Restart the node after replacing its files"
            : ready.Unconfined is not null && options.Confinement == Confinement.Required
                ? $"it cannot be confined, because {ready.Unconfined}. Confinement is required, as it is by default in "
                    + "an application outside the environment Development: a script that broke out of an unconfined "
                    + "worker would have this process's rights. Run on Linux with seccomp. Or, if you trust all "
                    + "scripts, set Isolation.Confinement to Preferred (in the tool, --confinement preferred)"
            : null;
        lock (_lock)
        {
            // A worker that was created before the node's files were removed can become ready after a later one has
            // failed. It does not show that workers start again.
            if (objection is not null || failedStarts == FailedStarts)
                StartProblem = objection;
        }
        if (objection is null && ready.Unconfined is { } reason && !Interlocked.Exchange(ref _hasWarned, true))
            logger.WorkersUnconfined(reason);
        return objection;
    }

    /// <summary>Lists the workers that are processes, the oldest first.</summary>
    public ImmutableArray<WorkerDescription> Describe()
    {
        lock (_lock)
            return
            [
                .. _all
                    .Values.Where(entry =>
                        entry is { Settings: not null, Phase: not WorkerPhase.Waiting, Worker.Lost.IsCompleted: false }
                    )
                    .OrderBy(entry => entry.StartedAt)
                    .Select(Describe),
            ];
    }

    /// <summary>
    /// Returns the CPU time that tenants have caused since the previous call: that of their dedicated workers, and the
    /// node's for reading and decoding the answers to their requests.
    /// </summary>
    public List<(Worker Worker, string Tenant, TimeSpan Used)> TakeCpuTime()
    {
        List<(Worker, string, TimeSpan)> times = [];
        lock (_lock)
        {
            foreach (Entry entry in _all.Values)
            {
                TimeSpan used = entry.Worker.CpuTime - entry.ChargedCpuTime;
                entry.ChargedCpuTime += used;
                if (used > TimeSpan.Zero && entry.Worker.Key is { Kind: IsolationKind.Dedicated } key)
                    times.Add((entry.Worker, key.Owner, used));
                foreach ((string tenant, TimeSpan ofNode) in entry.Worker.TakeNodeTime() ?? [])
                    times.Add((entry.Worker, tenant, ofNode));
            }
        }
        return times;
    }

    /// <summary>Trims, stops and starts workers. Call it regularly.</summary>
    public void Maintain()
    {
        long now = environment.Milliseconds;
        lock (_lock)
        {
            Entry[] assigned =
            [
                .. _all.Values.Where(entry => entry.Settings is not null && entry.Worker.Key is not null),
            ];
            HashSet<WorkerKey> kept = [.. Kept.Values];
            foreach (Entry entry in assigned)
                Maintain(entry, now, isKept: kept.Contains(entry.Worker.Key!));
            foreach (WorkerKey key in _deaths.Keys.Where(key => now - _deaths[key].LatestAt > DeathMemoryMilliseconds))
                _deaths.Remove(key);
            foreach ((WorkerKey key, long neededAt) in _neededJitAt)
            {
                if (now - neededAt > options.IdleTimeout.TotalMilliseconds)
                    _neededJitAt.Remove(key);
            }
            // A spare that starts beside a worker which someone waits for would slow that one down.
            bool isAnyStarting = assigned.Any(entry => !entry.Worker.Ready.IsCompleted);
            if (StartProblem is not null)
                TryStartAgain();
            else if (options.KeepsSpare && !isAnyStarting)
                KeepSpare(now);
            Schedule();
        }
    }

    public void Dispose()
    {
        Worker[] workers;
        lock (_lock)
        {
            _isDisposed = true;
            _spareSettings = null;
            workers = [.. _all.Keys];
        }
        foreach (Worker worker in workers)
            worker.End("its node has stopped");
        Launcher.Dispose();
    }

    private WorkerDescription Describe(Entry entry)
    {
        Worker worker = entry.Worker;
        WorkerReady? ready = worker.Ready.IsCompleted ? worker.Ready.Result : null;
        string? owner = worker.Key is { Kind: IsolationKind.Shared } ? $"shared:{worker.Key.Owner}" : worker.Key?.Owner;
        return new WorkerDescription
        {
            ProcessId = worker.ProcessId,
            Owner = owner,
            MemoryBytes = worker.PrivateBytes,
            CpuTime = worker.CpuTime,
            RunsTools = worker.Key?.Role == WorkerRole.Tools,
            Programs = worker.Key?.Role == WorkerRole.Programs ? entry.Users.Count : 0,
            IsNative = IsNative(entry),
            IsReady = ready is not null,
            IsConfined = ready is { Unconfined: null },
        };
    }

    private WorkerSettings SettingsOf(WorkerKey key) =>
        new WorkerSettings(Environment.ProcessId, vm.Threads, vm.Jit, key.HeapBytes, key.MaxFrameBytes)
        {
            IsNative = HasNative && !_neededJitAt.ContainsKey(key),
        }.Within(_addressSpaceLimit);

    public bool HasWorker(WorkerKey key) => _current.GetValueOrDefault(key) is { Phase: not WorkerPhase.Waiting };

    private bool IsNative(Entry entry) => entry.Settings is { IsNative: true } && HasNative;

    /// <summary>Gives a key managed workers from now on.</summary>
    private void RequireJit(WorkerKey key)
    {
        if (!vm.Jit || !HasNative)
            return;
        _neededJitAt[key] = environment.Milliseconds;
        // New users must not join the native worker. Its programs move at the next maintenance.
        if (_current.GetValueOrDefault(key) is { } entry && IsNative(entry))
            Retire(entry);
    }

    private Entry Assign(WorkerKey key)
    {
        TimeSpan delay = _deaths.GetValueOrDefault(key).DelayAt(environment.Milliseconds);
        Entry entry = key.IsProcess
            ? (delay == TimeSpan.Zero ? TakeSpare(key) : null) ?? Enqueue(SettingsOf(key), delay)
            : Add(DirectTransport.Start(vm.Threads, vm.Jit), settings: null);
        Invariant.Require(entry.Worker.Key is null, "A worker never serves a second key.");
        entry.Worker.Key = key;
        if (key.IsProcess && !_isDisposed)
            _spareSettings = SettingsOf(key) with { IsNative = HasNative };
        return entry;
    }

    private Entry? TakeSpare(WorkerKey key)
    {
        if (_spare is not { Worker.Lost.IsCompleted: false } spare || spare.Settings != SettingsOf(key))
            return null;
        _spare = null;
        // Its turn begins now, however long it has been ready.
        spare.Enter(spare.Phase, environment.Milliseconds);
        return spare;
    }

    /// <summary>
    /// A process cannot change its limits, so the spare has those of the worker that was needed last.
    /// </summary>
    private void KeepSpare(long now)
    {
        if (_spareSettings is null || _spare?.Settings == _spareSettings)
            return;
        _spare?.Worker.End("it was no longer needed");
        if (_policy.HasRoom(Observe(now), now))
            _spare = Enqueue(_spareSettings, _spareDeaths.DelayAt(now));
    }

    /// <summary>
    /// Finds out whether workers start again. A node that is not ready gets no requests that would show it.
    /// </summary>
    private void TryStartAgain()
    {
        if (_spareSettings is null || _trial is { Lost.IsCompleted: false })
            return;
        TimeSpan delay = _trial is { Ready.IsCompleted: false } ? MaxRestartDelay : TimeSpan.Zero;
        Worker trial = Enqueue(_spareSettings, delay).Worker;
        trial.Ready.ContinueWith(_ => trial.End("it was no longer needed"), TaskScheduler.Default);
        _trial = trial;
    }

    private Worker Use(Entry entry, IWorkerUser user)
    {
        entry.Users.Add(user);
        entry.UsedAt = environment.Milliseconds;
        return entry.Worker;
    }

    /// <param name="delay">How long to wait first, because earlier workers have died.</param>
    private Entry Enqueue(WorkerSettings settings, TimeSpan delay)
    {
        Entry entry = Add(new Worker(settings.MaxFrameBytes), settings);
        entry.Enter(WorkerPhase.Waiting, environment.Milliseconds + (long)delay.TotalMilliseconds);
        return entry;
    }

    /// <summary>Updates what the policy knows, and returns the workers that are, or will be, processes.</summary>
    private Entry[] Observe(long now)
    {
        Entry[] entries = [.. _all.Values.Where(entry => entry.Settings is not null && !entry.Worker.Lost.IsCompleted)];
        foreach (Entry entry in entries)
        {
            entry.IsNative = IsNative(entry);
            if (entry.Phase != WorkerPhase.Waiting)
                entry.Observe(now);
        }
        return entries;
    }

    private void Schedule()
    {
        long now = environment.Milliseconds;
        Entry[] entries = _isDisposed ? [] : Observe(now);
        foreach (Entry entry in _policy.Decide(entries, now).Cast<Entry>())
        {
            if (entry.Phase == WorkerPhase.Starting)
                Start(entry);
            else
                Evict(entry);
        }
        Report([.. entries.Where(entry => entry.Phase == WorkerPhase.Waiting)], now);
    }

    private void Report(Entry[] waiting, long now)
    {
        Telemetry.WaitingWorkers.Add(waiting.Length - _waiting);
        _waiting = waiting.Length;
        // Fewer events would not help a worker that waits because its predecessors have crashed.
        Intake.Update(waiting.Count(entry => entry.Since <= now));
        WaitingUsers = waiting.Sum(entry => entry.Users.Count);
        long longest = waiting.Select(entry => now - entry.Since).DefaultIfEmpty().Max();
        if (longest < 3 * WorkerPolicy.TurnMilliseconds || now < _nextWarningAt)
            return;
        _nextWarningAt = now + TimeSpan.MillisecondsPerMinute;
        logger.WorkersWaiting(waiting.Length, longest / 1000, environment.Cores, options.MaxWorkers, maxBytes >> 20);
    }

    private void Evict(Entry entry)
    {
        Retire(entry);
        foreach (IWorkerUser user in entry.Users)
            user.Evict();
        StopIfAbandoned(entry);
    }

    /// <summary>Empties a native worker whose key needs the JIT. A prompt would be lost, so it stays behind.</summary>
    /// <remarks>It stays in the phase Running, so that the policy can evict it if its room is needed.</remarks>
    private static void MoveOut(Entry entry)
    {
        foreach (IWorkerUser user in entry.Users.Where(user => !user.IsPinned))
            user.Evict();
    }

    private static void StopIfAbandoned(Entry entry)
    {
        if (entry.Users.Count == 0 && (entry.IsRetired || entry.Phase == WorkerPhase.Waiting))
            entry.Worker.End("it was no longer needed");
    }

    private void Start(Entry entry)
    {
        entry.Worker.Ready.ContinueWith(_ => OnReady(entry), TaskScheduler.Default);
        var start = new WorkerActor.Start(entry.Worker, entry.Settings! with { IsSpare = entry == _spare });
        _supervisor.Task.ContinueWith(
            supervisor => supervisor.Result(start),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    private void OnReady(Entry entry)
    {
        lock (_lock)
        {
            entry.Enter(WorkerPhase.Running, environment.Milliseconds);
            foreach (IWorkerUser user in entry.Users)
                user.OnReady();
            Schedule();
        }
    }

    private Entry Add(Worker worker, WorkerSettings? settings)
    {
        var entry = new Entry(worker, settings, environment.Milliseconds);
        if (settings is null)
            entry.Enter(WorkerPhase.Running, environment.Milliseconds);
        _all.Add(worker, entry);
        worker.Lost.ContinueWith(lost => Remove(entry, lost.Result), TaskScheduler.Default);
        if (_isDisposed)
            worker.End("its node has stopped");
        return entry;
    }

    private void Remove(Entry entry, WorkerLost lost)
    {
        IWorkerUser[] users;
        lock (_lock)
        {
            _all.Remove(entry.Worker);
            Retire(entry);
            if (_spare == entry)
                _spare = null;
            users = [.. entry.Users];
            Schedule();
        }
        foreach (IWorkerUser user in users)
            user.OnLost(lost);
    }

    /// <summary>Gives a worker no further users. It is stopped when it has none.</summary>
    private void Retire(Entry entry)
    {
        entry.IsRetired = true;
        if (entry.Worker.Key is { } key && _current.GetValueOrDefault(key) == entry)
            _current.TryRemove(key, out _);
    }

    private void Maintain(Entry entry, long now, bool isKept)
    {
        WorkerKey key = entry.Worker.Key!;
        if (entry.Worker.TakeNeedForJit())
            RequireJit(key);
        if (entry.Phase == WorkerPhase.Running && IsNative(entry) && _neededJitAt.ContainsKey(key))
            MoveOut(entry);
        long idle = now - entry.UsedAt;
        double maxIdle =
            key.Role == WorkerRole.Tools
                ? Math.Min(ToolsIdleMilliseconds, options.IdleTimeout.TotalMilliseconds)
                : options.IdleTimeout.TotalMilliseconds;
        if (entry.Users.Count == 0 && (entry.IsRetired || (idle > maxIdle && !isKept)))
        {
            Retire(entry);
            entry.Worker.End("it was no longer needed");
        }
        else if (now > entry.TrimAt && (!IsNative(entry) || entry.Worker.PrivateBytes >= MinTrimmedBytes))
        {
            entry.TrimAt = null;
            entry.Worker.Notify(new WorkerNotice.Trim());
        }
    }

    /// <param name="settings">Null in the node's own process.</param>
    private sealed class Entry(Worker worker, WorkerSettings? settings, long now) : WorkerState
    {
        private (long At, long Requests) _observed;
        private long _restedMilliseconds;

        public Worker Worker => worker;

        public WorkerSettings? Settings => settings;

        public HashSet<IWorkerUser> Users { get; } = [];

        public long StartedAt { get; } = now;

        public TimeSpan ChargedCpuTime { get; set; }

        public long? TrimAt { get; set; }

        public bool IsRetired { get; set; }

        public void Observe(long now)
        {
            Worker.Load load = worker.ReadLoad();
            bool hadRequests = load.Requests != _observed.Requests || load.Oldest != 0;
            bool isBusy = hadRequests || Users.Any(user => user.IsBusy);
            if (hadRequests)
                TrimAt = now + TrimAfterMilliseconds;
            if (isBusy)
                UsedAt = now;
            if (load is { Requests: > 0, Oldest: 0 })
                _restedMilliseconds += now - Math.Max(_observed.At, Since);
            _observed = (now, load.Requests);
            Served = _restedMilliseconds + (long)worker.CpuTime.TotalMilliseconds;
            IsComputing = load.Oldest != 0 || (isBusy && load.Requests == 0);
            IsPinned = Users.Any(user => user.IsPinned);
            Bytes = worker.PrivateBytes;
        }
    }
}
