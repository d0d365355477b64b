using System.Threading.RateLimiting;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// A tenant as one node sees it: its settings, and what its programs and clients use on this node. It is thread-safe.
/// </summary>
internal sealed class Tenant
{
    private readonly IridiumOptions _options;
    private TenantLimits _configured = new();
    private long _unrecordedCalls;
    private long _unrecordedFuel;

    public Tenant(string name, IridiumOptions options)
    {
        Name = name;
        _options = options;
        Limits = EffectiveLimitsOf(name, _configured, options);
        HostCalls = NewLimiter();
        ProgramLimits = ProgramLimitsOf(_configured);
        Memory.Limit = Limits.MaxMemoryBytes ?? long.MaxValue;
    }

    public string Name { get; }

    /// <inheritdoc cref="TenantDescription.EffectiveLimits"/>
    public TenantLimits Limits { get; private set; }

    /// <inheritdoc cref="TenantDescription.Grants"/>
    public Grants Grants { get; private set; } = new();

    /// <inheritdoc cref="TenantDescription.Isolation"/>
    public TenantIsolation? Isolation { get; private set; }

    public bool IsSuspended { get; private set; }

    public long StoredBytes { get; private set; }

    public long MaxPrograms => Limits.MaxPrograms ?? long.MaxValue;

    /// <summary>The limits for each of its programs. The object is replaced when they change.</summary>
    public RecordedLimits ProgramLimits { get; private set; }

    public TokenBucket? CallRate { get; private set; }

    public TokenBucket? FuelRate { get; private set; }

    public ConcurrencyLimiter HostCalls { get; private set; }

    public ProgramLog Log { get; } = new();

    public MemoryBudget.Account Memory { get; } = new();

    public TurnScheduler.Account Turns { get; } = new();

    public ActivityWindow Activity { get; } = new();

    /// <summary>The usage that has not been written to the store yet.</summary>
    public (long Calls, long Fuel) Unrecorded =>
        (Volatile.Read(ref _unrecordedCalls), Volatile.Read(ref _unrecordedFuel));

    /// <summary>The store's revision at which the limits were read; null if they never were.</summary>
    public long? Revision { get; set; }

    /// <summary>When they were read, in <see cref="Environment.TickCount64"/>.</summary>
    public long LoadedAt { get; set; }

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
        TenantLimits common = limits with
        {
            MaxProgramMemoryBytes = (int)
                Math.Min(
                    limits.MaxProgramMemoryBytes ?? options.Vm.MaxHeapBytes,
                    limits.MaxMemoryBytes ?? long.MaxValue
                ),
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
            MaxPrograms = limits.MaxPrograms ?? shares.MaxProgramsPerTenant,
            MaxStoredBytes = limits.MaxStoredBytes ?? shares.MaxStoredBytesPerTenant,
            MaxMemoryBytes = limits.MaxMemoryBytes ?? Math.Max(memoryShare, MemoryBudget.BaseBytes),
            MaxConcurrentJobs = limits.MaxConcurrentJobs ?? shares.MaxConcurrentJobsPerTenant,
        };
    }

    public void AddUnrecorded(long calls, long fuel)
    {
        if (calls != 0)
            Interlocked.Add(ref _unrecordedCalls, calls);
        if (fuel != 0)
            Interlocked.Add(ref _unrecordedFuel, fuel);
    }

    /// <param name="stored">Null if the store does not know the tenant.</param>
    /// <returns>Whether its settings or suspension changed.</returns>
    public bool Update(TenantDescription? stored)
    {
        IsStored = stored is not null;
        stored ??= new TenantDescription(Name, new TenantLimits(), new TenantUsage(0, 0, 0, 0), IsSuspended: false);
        StoredBytes = stored.Usage.StoredBytes;
        if (
            (stored.Limits, stored.Grants, stored.Isolation, stored.IsSuspended)
            == (_configured, Grants, Isolation, IsSuspended)
        )
            return false;
        if (stored.Limits != _configured)
            SetLimits(stored.Limits);
        Grants = stored.Grants;
        Isolation = stored.Isolation;
        IsSuspended = stored.IsSuspended;
        return true;
    }

    private void SetLimits(TenantLimits configured)
    {
        Limits = EffectiveLimitsOf(Name, configured, _options);
        if (configured.MaxConcurrentHostCalls != _configured.MaxConcurrentHostCalls)
            HostCalls = NewLimiter();
        CallRate = Limits.MaxCallsPerSecond is { } calls ? new TokenBucket(calls, calls) : null;
        FuelRate = Limits.MaxFuelPerSecond is { } fuel ? new TokenBucket(fuel, fuel) : null;
        Memory.Limit = Limits.MaxMemoryBytes ?? long.MaxValue;
        ProgramLimits = ProgramLimitsOf(configured);
        _configured = configured;
    }

    private ConcurrencyLimiter NewLimiter() =>
        new(
            new ConcurrencyLimiterOptions
            {
                PermitLimit = Limits.MaxConcurrentHostCalls!.Value,
                QueueLimit = int.MaxValue,
            }
        );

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
            BoundsScripts = Name != ProgramId.DefaultTenant,
            OutputBytes = _options.Vm.Output.Total,
            PayloadBytes = _options.Limits.MaxPayloadBytes,
            MaxTasks = _options.Limits.MaxTasks,
            MaxTimers = _options.Limits.MaxTimers,
            MaxHostCalls = _options.Limits.MaxHostCallsInFlight,
            CallTimeout = (long)_options.Limits.CallTimeout.TotalMilliseconds,
        };
}
