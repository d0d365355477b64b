using System.Threading.RateLimiting;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// A tenant as one node sees it: its limits, and what its programs and clients use on this node. It is thread-safe.
/// </summary>
internal sealed class Tenant
{
    private readonly IridiumOptions _options;
    private TenantLimits _effective;
    private long _unrecordedCalls;
    private long _unrecordedFuel;

    public Tenant(string name, IridiumOptions options)
    {
        (Name, _options) = (name, options);
        _effective = EffectiveLimitsOf(name, Limits, options);
        HostCalls = NewLimiter();
        ProgramLimits = ProgramLimitsOf(Limits);
    }

    public string Name { get; }

    public TenantLimits Limits { get; private set; } = new();

    public bool IsSuspended { get; private set; }

    public long StoredBytes { get; private set; }

    public long MaxPrograms => _effective.MaxPrograms ?? long.MaxValue;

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
    public static TenantLimits EffectiveLimitsOf(string name, TenantLimits limits, IridiumOptions options) =>
        limits with
        {
            MaxPrograms = limits.MaxPrograms
                ?? (name == ProgramId.DefaultTenant ? null : options.Limits.MaxProgramsPerTenant),
            MaxProgramMemoryBytes = (int)
                Math.Min(
                    limits.MaxProgramMemoryBytes ?? options.Vm.MaxHeapBytes,
                    limits.MaxMemoryBytes ?? long.MaxValue
                ),
            MaxFuelPerCall = limits.MaxFuelPerCall ?? options.Vm.MaxCallFuel,
            MaxConcurrentHostCalls = limits.MaxConcurrentHostCalls ?? options.Limits.MaxConcurrentHostCalls,
        };

    public void AddUnrecorded(long calls, long fuel)
    {
        if (calls != 0)
            Interlocked.Add(ref _unrecordedCalls, calls);
        if (fuel != 0)
            Interlocked.Add(ref _unrecordedFuel, fuel);
    }

    /// <param name="stored">Null if the store does not know the tenant.</param>
    /// <returns>Whether its limits or suspension changed.</returns>
    public bool Update(TenantDescription? stored)
    {
        (TenantLimits limits, bool isSuspended) = (stored?.Limits ?? new TenantLimits(), stored?.IsSuspended ?? false);
        (IsStored, StoredBytes) = (stored is not null, stored?.Usage.StoredBytes ?? 0);
        if (limits == Limits && isSuspended == IsSuspended)
            return false;
        _effective = EffectiveLimitsOf(Name, limits, _options);
        if (limits.MaxConcurrentHostCalls != Limits.MaxConcurrentHostCalls)
            HostCalls = NewLimiter();
        CallRate = limits.MaxCallsPerSecond is { } calls ? new TokenBucket(calls, calls) : null;
        FuelRate = limits.MaxFuelPerSecond is { } fuel ? new TokenBucket(fuel, fuel) : null;
        Memory.Limit = limits.MaxMemoryBytes ?? long.MaxValue;
        (Limits, IsSuspended, ProgramLimits) = (limits, isSuspended, ProgramLimitsOf(limits));
        return true;
    }

    private ConcurrencyLimiter NewLimiter() =>
        new(
            new ConcurrencyLimiterOptions
            {
                PermitLimit = _effective.MaxConcurrentHostCalls!.Value,
                QueueLimit = int.MaxValue,
            }
        );

    private RecordedLimits ProgramLimitsOf(TenantLimits limits) =>
        new()
        {
            HeapBytes = _effective.MaxProgramMemoryBytes!.Value,
            HeapSource =
                _effective.MaxProgramMemoryBytes == limits.MaxMemoryBytes ? LimitSource.TenantMemory
                : limits.MaxProgramMemoryBytes is null ? LimitSource.Node
                : LimitSource.Tenant,
            StackSlots = _options.Vm.MaxStackSlots,
            CallFuel = _effective.MaxFuelPerCall!.Value,
            FuelSource = limits.MaxFuelPerCall is null ? LimitSource.Node : LimitSource.Tenant,
            OutputBytes = _options.Vm.Output.Total,
            PayloadBytes = _options.Limits.MaxPayloadBytes,
            MaxTasks = _options.Limits.MaxTasks,
            MaxTimers = _options.Limits.MaxTimers,
            MaxHostCalls = _options.Limits.MaxHostCallsInFlight,
            CallTimeout = (long)_options.Limits.CallTimeout.TotalMilliseconds,
        };
}
