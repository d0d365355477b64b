using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Secrets;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// A tenant as one node sees it: its settings, and what its programs and clients use on this node. It is thread-safe.
/// </summary>
internal sealed class Tenant
{
    /// <summary>A run's row costs more than the commit of a short call; see the benchmark <c>instances</c>.</summary>
    public const int RunsPerSecond = 20;

    /// <summary>A new heap limit needs a new worker, so limits are rounded to absorb small changes.</summary>
    private const long HeapSteps = 256 << 20;

    /// <summary>How soon work that waits for fuel notices that the limit has changed.</summary>
    private static readonly TimeSpan MaxFuelPause = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _paying = new(1);
    private readonly IridiumOptions _options;
    private readonly long _budgetBytes;
    private readonly Dictionary<string, (long Calls, long Fuel)> _unrecorded = [];
    private TenantLimits _configured = new();
    private volatile Reading? _reading;
    private long _invalidations;
    private long _heldBytes;

    public Tenant(string name, IridiumOptions options, NodeEnvironment environment)
    {
        Name = name;
        Environment = environment;
        Log = new ProgramLog(environment.Time);
        Requests = new RequestAccount(name);
        Runs = new TokenBucket(RunsPerSecond, burst: 1000, environment.Time);
        _options = options;
        _budgetBytes = options.Node.EffectiveMemoryBudgetBytes;
        Limits = EffectiveLimitsOf(name, _configured, options);
        HostCalls = NewLimiter();
        ProgramLimits = ProgramLimitsOf(_configured);
        Memory.Limit = Limits.MaxMemoryBytes ?? long.MaxValue;
        ChooseWorkers();
    }

    /// <param name="Revision">Its <see cref="Revisions.Of"/> before the read.</param>
    /// <param name="Invalidations">Its <see cref="Tenant.Invalidations"/> before the read.</param>
    /// <param name="At">When the read ended, in milliseconds of the node's monotonic clock.</param>
    public sealed record Reading(TenantView View, long Revision, long Invalidations, long At);

    public string Name { get; }

    /// <summary>Has the clock by which its rates are measured.</summary>
    public NodeEnvironment Environment { get; }

    /// <inheritdoc cref="TenantDescription.EffectiveLimits"/>
    public TenantLimits Limits { get; private set; }

    /// <inheritdoc cref="TenantDescription.Grants"/>
    public Grants Grants { get; private set; } = new();

    /// <inheritdoc cref="TenantDescription.Isolation"/>
    public TenantIsolation? Isolation { get; private set; }

    /// <summary>Whether its programs run in the same worker as those of other tenants.</summary>
    public bool SharesWorker => EffectiveIsolation.Kind == IsolationKind.Shared;

    public bool IsSuspended { get; private set; }

    /// <inheritdoc cref="TenantDescription.LinkEpoch"/>
    public long LinkEpoch { get; private set; }

    /// <summary>Null until the store has been found to know the tenant.</summary>
    public StorageAccount? Storage { get; set; }

    /// <summary>The limits for each of its programs. The object is replaced when they change.</summary>
    public RecordedLimits ProgramLimits { get; private set; }

    public TokenBucket? CallRate { get; private set; }

    /// <summary>The runs that it may write. While this is overdrawn, only events and failures are listed.</summary>
    public TokenBucket Runs { get; }

    public TokenBucket? FuelRate { get; private set; }

    /// <summary>
    /// The seconds of CPU time that its fuel per second allows. A worker can report any fuel, but cannot hide these.
    /// </summary>
    public TokenBucket? CpuRate { get; private set; }

    /// <summary>How long it must wait before it computes again.</summary>
    public TimeSpan FuelDelay => TimeSpan.FromTicks(Math.Max(FuelRate?.Delay.Ticks ?? 0, CpuRate?.Delay.Ticks ?? 0));

    /// <summary>
    /// Why its workers get no further steps; null if they do. A worker that obeys its pauses overshoots a limit by what
    /// one step computes, or by the snapshots of the programs in memory.
    /// </summary>
    public string? Overrun =>
        Storage?.Overshoot > 4 * MemoryShare ? "its tenant is far over its limit of stored bytes (MaxStoredBytes)"
        : IsFarOverCpuShare ? "its tenant has used far more CPU time than its fuel per second allows (MaxFuelPerSecond)"
        : null;

    public bool IsFarOverCpuShare =>
        CpuRate is { } cpu && cpu.Delay.TotalSeconds * cpu.Rate > 2 * _options.Isolation.Deadline.TotalSeconds;

    private long MemoryShare => Math.Min(Memory.Limit, _budgetBytes);

    public ConcurrencyLimiter HostCalls { get; private set; }

    /// <summary>Its calls that ask for a permit of a rate limit. Further ones wait in the store.</summary>
    public ConcurrencyLimiter PermitRequests { get; } = new(new ConcurrencyLimiterOptions { PermitLimit = 500 });

    public TenantHosts.Supplied Supplied { get; } = new();

    public ProgramLog Log { get; }

    public RequestAccount Requests { get; }

    public MemoryBudget.Account Memory { get; } = new();

    /// <summary>Its isolation, or the node's default.</summary>
    public TenantIsolation EffectiveIsolation =>
        Isolation
        ?? (
            TenantIsolation.TryParse(_options.Isolation.Default, out TenantIsolation? standard)
                ? standard
                : TenantIsolation.Dedicated
        );

    public WorkerKey ProgramsWorker { get; private set; }

    public WorkerKey ToolsWorker { get; private set; }

    /// <summary>The compiles, trials and restores that it may have in its worker for tools at once.</summary>
    public SemaphoreSlim ToolRequests { get; } = new(2);

    /// <summary>Is held while its active programs are offered a version.</summary>
    public SemaphoreSlim OfferPermit { get; } = new(1);

    /// <summary>Held while one of its images is read from the store, because an image can be very large.</summary>
    public SemaphoreSlim ImageRead { get; } = new(1);

    /// <summary>Held while the histories for one request are read, until their memory is reserved.</summary>
    public SemaphoreSlim HistoryRead { get; } = new(1);

    /// <summary>
    /// Held for each batch of events and answers that a backtest has loaded. One runs while the next is read, and
    /// concurrent plans take turns, so that their number does not multiply the memory.
    /// </summary>
    public SemaphoreSlim BacktestBatches { get; } = new(2);

    /// <summary>Held while a client reads one of its stored results, and waits for room for it.</summary>
    public SemaphoreSlim ResultRead { get; } = new(1);

    /// <summary>Held while one of its large results is converted.</summary>
    public SemaphoreSlim ResultPermit { get; } = new(1);

    public ActivityWindow Activity { get; } = new();

    public ConfirmedSecrets ConfirmedSecrets { get; } = new();

    public TenantHooks Hooks => LazyInitializer.EnsureInitialized(ref field, () => new(Environment.Time));

    /// <summary>Writes usage that no commit has. It is null for the owner of a worker that serves no tenant.</summary>
    public Func<DeploymentUsage, bool, Task>? UsageWriter { get; init; }

    /// <summary>What was last read of it; null if nothing has been.</summary>
    public Reading? LastReading => _reading;

    /// <summary>The number of calls of <see cref="Invalidate"/>.</summary>
    public long Invalidations => Volatile.Read(ref _invalidations);

    /// <summary>When a change was last announced, as a timestamp of the stopwatch. Its revision comes later.</summary>
    public long AnnouncedAt { get; set; }

    /// <summary>
    /// Whether it has had a program on this node. Activations keep this object, so it must never be replaced then.
    /// </summary>
    public bool HasHosted { get; set; }

    /// <summary>Whether the store knew it when it was last read.</summary>
    public bool IsStored { get; private set; }

    public SemaphoreSlim Loading { get; } = new(1);

    /// <inheritdoc cref="TenantDescription.EffectiveLimits"/>
    public static TenantLimits EffectiveLimitsOf(string name, TenantLimits limits, IridiumOptions options)
    {
        int programBytes = limits.MaxProgramMemoryBytes ?? options.Vm.MaxHeapBytes;
        TenantLimits common = limits with
        {
            MaxProgramMemoryBytes = (int)Math.Min(programBytes, limits.MaxMemoryBytes ?? long.MaxValue),
            MaxHistoryBytes = limits.MaxHistoryBytes ?? limits.MaxStoredBytes,
            MaxFuelPerCall = limits.MaxFuelPerCall ?? options.Vm.MaxCallFuel,
            MaxConcurrentHostCalls = limits.MaxConcurrentHostCalls ?? options.Limits.MaxConcurrentHostCalls,
        };
        if (name == ProgramId.DefaultTenant)
            return common;
        LimitOptions shares = options.Limits;
        long memoryShare =
            shares.MaxMemoryBytesPerTenant > 0
                ? shares.MaxMemoryBytesPerTenant
                : options.Node.EffectiveMemoryBudgetBytes / 4;
        return common with
        {
            MaxStoredBytes = limits.MaxStoredBytes ?? shares.MaxStoredBytesPerTenant,
            MaxHistoryBytes = common.MaxHistoryBytes ?? shares.MaxStoredBytesPerTenant,
            MaxMemoryBytes = limits.MaxMemoryBytes ?? Math.Max(memoryShare, MemoryBudget.BaseBytes),
            MaxConcurrentJobs = limits.MaxConcurrentJobs ?? shares.MaxConcurrentJobsPerTenant,
        };
    }

    /// <summary>
    /// Counts what the node holds for its programs: their calls in flight, the results that they have yet to
    /// receive, and descriptions.
    /// </summary>
    /// <returns>Whether that is still about as much as its programs may hold themselves.</returns>
    public bool Hold(long bytes) =>
        Interlocked.Add(ref _heldBytes, bytes) <= 2 * (MemoryShare + ProgramLimits.HeapBytes + Schedule.MaxBytes);

    /// <summary>Returns whether only a count can tell that the tenant has room in the store.</summary>
    public bool MayBeFull(StorageNeed need) =>
        Limits.MaxStoredBytes is { } limit && Storage?.Estimate.HasRoom(need, 0, limit) == false;

    /// <summary>Returns whether this node's last count has found no room.</summary>
    public bool IsFull(StorageNeed need) =>
        Limits.MaxStoredBytes is { } limit && Storage?.Count.HasRoom(need, 0, limit) == false;

    /// <summary>Like <see cref="IsFull"/>, but counts first if the tenant may be full.</summary>
    public async ValueTask<bool> IsFullAsync(StorageNeed need)
    {
        if (Limits.MaxStoredBytes is not { } limit || Storage is not { } account)
            return false;
        try
        {
            await account.AdmitAsync(need, bytes: 0, limit).ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // During an outage, the last count applies.
        }
        return IsFull(need);
    }

    /// <summary>Charges CPU time that the node spends on the tenant's events to its fuel per second.</summary>
    public void Pay(TimeSpan work) => FuelRate?.Spend(work.TotalSeconds / Worker.SecondsPerFuel);

    /// <summary>Like <see cref="Pay"/>, but first waits until the fuel that is owed now has been paid off.</summary>
    /// <remarks>
    /// Payers wait one at a time, or a backlog would run up a debt that stops the tenant's programs for minutes. None
    /// waits for a later debt, or a program that never rests would keep all events out.
    /// </remarks>
    public async ValueTask PayAsync(TimeSpan work)
    {
        if (FuelRate is not { } rate)
            return;
        using var permit = await SemaphorePermit.TakeAsync(_paying, CancellationToken.None).ConfigureAwait(false);
        for (TimeSpan owed = rate.Delay; owed > TimeSpan.Zero && FuelRate == rate; owed -= MaxFuelPause)
            await Task.Delay(owed < MaxFuelPause ? owed : MaxFuelPause, Environment.Time).ConfigureAwait(false);
        Pay(work);
    }

    public void CountRuns(IEnumerable<ProgramRun> runs)
    {
        // Runs that are written regardless must not hide the calls of the next hour.
        if (Runs.Delay.TotalSeconds < 10)
            Runs.Spend(runs.Count(run => run is { Cause.Trigger: not "Event", Status: not RunStatus.Failed }));
    }

    /// <summary>Counts usage that a commit has yet to write, or with negative numbers, that one has taken.</summary>
    public void AddUnrecorded(string deployment, long calls, long fuel)
    {
        lock (_unrecorded)
        {
            _unrecorded.Remove(deployment, out (long Calls, long Fuel) sum);
            if ((sum.Calls + calls, sum.Fuel + fuel) is not (0, 0) and var rest)
                _unrecorded[deployment] = rest;
        }
    }

    public DeploymentUsage[] ListUnrecorded()
    {
        lock (_unrecorded)
            return [.. _unrecorded.Select(one => new DeploymentUsage(one.Key, one.Value.Calls, one.Value.Fuel))];
    }

    /// <param name="mayCreate">Whether this can be the tenant's first use. Late usage must not undo a deletion.</param>
    public Task RecordUsageAsync(DeploymentUsage used, bool mayCreate) =>
        used is { Calls: 0, Fuel: 0 } || UsageWriter is null
            ? Task.CompletedTask
            : UsageWriter(used, mayCreate && !IsStored);

    /// <param name="stored">Null if the store does not know the tenant.</param>
    /// <returns>Whether its settings or suspension changed, or it has been deleted.</returns>
    public bool Update(TenantDescription? stored)
    {
        bool isDeleted = IsStored && stored is null;
        if (isDeleted)
            Requests.ForgetUsage();
        IsStored = stored is not null;
        stored ??= new TenantDescription { Name = Name };
        LinkEpoch = stored.LinkEpoch;
        bool isUnchanged =
            (stored.Limits, stored.Grants, stored.Isolation, stored.IsSuspended)
            == (_configured, Grants, Isolation, IsSuspended);
        if (isUnchanged)
            return isDeleted;
        if (stored.Limits != _configured)
            SetLimits(stored.Limits);
        Grants = stored.Grants;
        Isolation = stored.Isolation;
        IsSuspended = stored.IsSuspended;
        ChooseWorkers();
        return true;
    }

    /// <summary>Returns the owner of a worker that serves no tenant.</summary>
    /// <remarks>
    /// What that worker compiles reaches all tenants. So it joins no group, even if that is the default isolation.
    /// </remarks>
    public static Tenant CreateNeutral(IridiumOptions options, NodeEnvironment environment)
    {
        var neutral = new Tenant(JobRecord.AllTenants, options, environment);
        if (neutral.SharesWorker)
            neutral.Isolation = TenantIsolation.Dedicated;
        neutral.ChooseWorkers();
        return neutral;
    }

    public DeploymentState StateOf(string deployment) => _reading?.View.States.GetValueOrDefault(deployment) ?? default;

    /// <summary>Notes a change of its deployments that this node's revisions do not show yet.</summary>
    public void Invalidate() => Interlocked.Increment(ref _invalidations);

    /// <summary>Keeps a view whose settings <see cref="Update"/> has applied.</summary>
    /// <returns>Whether the state of a deployment has changed.</returns>
    public bool Keep(Reading reading)
    {
        Dictionary<string, DeploymentState> states = reading.View.States;
        bool hasChanged =
            states.Count != (_reading?.View.States.Count ?? 0) || states.Any(one => StateOf(one.Key) != one.Value);
        _reading = reading;
        return hasChanged;
    }

    /// <summary>Returns the worker that its programs would use with an isolation.</summary>
    public WorkerKey WorkerFor(TenantIsolation isolation)
    {
        if (isolation.Kind == IsolationKind.InProcess)
            return new WorkerKey(IsolationKind.InProcess, "", WorkerRole.Programs, HeapBytes: 0, MaxFrameBytes: 0);
        // The size of a shared worker must not depend on which of its tenants asks.
        bool isDedicated = isolation.Kind == IsolationKind.Dedicated;
        long reserved = isDedicated ? MemoryShare : _budgetBytes;
        long program = Math.Max(isDedicated ? Limits.MaxProgramMemoryBytes!.Value : 0, _options.Vm.MaxHeapBytes);
        // Reserved memory has garbage beside it. One program can exceed the reservations, with its copies and scratch
        // space.
        long heap = (2 * reserved + 6 * program + HeapSteps + HeapSteps / 2) / HeapSteps * HeapSteps;
        // A snapshot has a program's heap twice, its queued calls, and the results that it keeps for its callers.
        long frame = 3 * program + 2L * _options.Limits.MaxPayloadBytes + (96 << 20);
        return new WorkerKey(
            isolation.Kind,
            isolation.Pool ?? Name,
            WorkerRole.Programs,
            heap,
            (int)Math.Min(frame, int.MaxValue / 2)
        );
    }

    [MemberNotNull(nameof(ProgramsWorker), nameof(ToolsWorker))]
    private void ChooseWorkers()
    {
        ProgramsWorker = WorkerFor(EffectiveIsolation);
        ToolsWorker = ProgramsWorker with { Role = WorkerRole.Tools };
    }

    private void SetLimits(TenantLimits configured)
    {
        Limits = EffectiveLimitsOf(Name, configured, _options);
        if (configured.MaxConcurrentHostCalls != _configured.MaxConcurrentHostCalls)
            HostCalls = NewLimiter();
        CallRate = Limits.MaxCallsPerSecond is { } calls ? new TokenBucket(calls, calls, Environment.Time) : null;
        FuelRate = Limits.MaxFuelPerSecond is { } fuel ? new TokenBucket(fuel, fuel, Environment.Time) : null;
        CpuRate = FuelRate is null
            ? null
            : new TokenBucket(Math.Max(0.1, FuelRate.Rate * Worker.SecondsPerFuel), burst: 10, Environment.Time);
        Memory.Limit = Limits.MaxMemoryBytes ?? long.MaxValue;
        ProgramLimits = ProgramLimitsOf(configured);
        _configured = configured;
    }

    private ConcurrencyLimiter NewLimiter()
    {
        int permits = Limits.MaxConcurrentHostCalls!.Value;
        return new(new ConcurrencyLimiterOptions { PermitLimit = permits, QueueLimit = int.MaxValue });
    }

    private RecordedLimits ProgramLimitsOf(TenantLimits limits) =>
        new()
        {
            HeapBytes = Limits.MaxProgramMemoryBytes!.Value,
            HeapSource =
                Limits.MaxProgramMemoryBytes == limits.MaxMemoryBytes ? LimitSource.TenantMemory
                : limits.MaxProgramMemoryBytes is null ? LimitSource.Node
                : LimitSource.Tenant,
            StackSlots = _options.Vm.MaxStackSlots,
            CallFuel = Limits.MaxFuelPerCall!.Value,
            FuelSource = limits.MaxFuelPerCall is null ? LimitSource.Node : LimitSource.Tenant,
            BoundsOneShots = Name != ProgramId.DefaultTenant,
            OutputBytes = _options.Vm.Output.Total,
            PayloadBytes = _options.Limits.MaxPayloadBytes,
            MaxTasks = _options.Limits.MaxTasks,
            MaxTimers = _options.Limits.MaxTimers,
            MaxHostCalls = _options.Limits.MaxHostCallsInFlight,
            CallTimeout = (long)_options.Limits.CallTimeout.TotalMilliseconds,
        };
}
