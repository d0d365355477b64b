using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Client;

/// <summary>
/// Has a tenant's worker run copies of programs, for a plan, a retry or a trial of a call. They run when the tenant has
/// the fuel and the memory, as a program would, and the tenant pays for them.
/// </summary>
internal sealed class TenantCopies(string tenant, ClientContext context, CancellationToken cancellationToken)
{
    private long _fuel;
    private long _unrecordedFuel;

    /// <summary>All that has been charged.</summary>
    public long Fuel => Interlocked.Read(ref _fuel);

    /// <summary>Whether the owner calls <see cref="RecordUsageAsync"/> itself, once for many requests.</summary>
    public bool DefersUsage { get; init; }

    /// <summary>The failure of a request that has not got its memory within the timeout of a call.</summary>
    public Func<Exception> NoMemory { get; init; } =
        () => new NodeUnavailableException("There was no memory for copies of the programs. Try again later.");

    /// <summary>Makes a request that copies no stored program, and so reserves no memory.</summary>
    public Task<T> AskAsync<T>(Func<RecordedLimits, WorkerRequest> request)
        where T : CopyResponse => AskAsync<T>(bytes: null, limits => Task.FromResult(request(limits)));

    /// <param name="bytes">The memory that the worker's copies need; null to reserve none.</param>
    /// <param name="prepare">Makes the request, in its turn. It gets the limits of the tenant's programs.</param>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    public async Task<T> AskAsync<T>(long? bytes, Func<RecordedLimits, Task<WorkerRequest>> prepare)
        where T : CopyResponse
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        // Copies store nothing, and a tenant that stores too much needs them to find what it can delete.
        CallAdmission.ThrowIfSuspended(owner);
        if (owner.FuelDelay is { Ticks: > 0 } delay)
            await Task.Delay(delay, context.Time, cancellationToken).ConfigureAwait(false);
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var memory = new MemoryBudget.Reservation(owner.Memory, isDurable: true, _ => granted.TrySetResult())
        {
            IsCopy = true,
        };
        try
        {
            if (bytes is { } wanted && !node.Memory.TryAdmit(memory, wanted))
                await WaitForMemoryAsync(granted.Task).ConfigureAwait(false);
            CopyResponse answer = await new TenantTools(node.Workers, owner)
                .AskAsync<CopyResponse>(() => prepare(owner.ProgramLimits), cancellationToken)
                .ConfigureAwait(false);
            // A worker can report any number.
            answer = answer with { Fuel = Math.Clamp(answer.Fuel, 0, StepCheck.MaxIncrease) };
            Charge(owner, answer.Fuel);
            cancellationToken.ThrowIfCancellationRequested();
            return answer as T ?? throw Impossible($"it answered with {answer.GetType().Name}");
        }
        finally
        {
            node.Memory.Release(memory);
            if (!DefersUsage)
                await RecordUsageAsync().ConfigureAwait(false);
        }
    }

    public static ProgramRejectedException Impossible(string violation) =>
        new($"The worker's answer is impossible, so nothing was changed: {violation}.");

    /// <summary>Charges work against the tenant's rate at once, and later as its usage.</summary>
    public void Charge(Tenant owner, long fuel)
    {
        owner.FuelRate?.Spend(fuel);
        // A backtest has two requests in flight.
        Interlocked.Add(ref _unrecordedFuel, fuel);
        Interlocked.Add(ref _fuel, fuel);
    }

    /// <summary>Adds the charged fuel to the tenant's usage. An outage must not replace the copies' outcome.</summary>
    public async Task RecordUsageAsync()
    {
        long fuel = Interlocked.Exchange(ref _unrecordedFuel, 0);
        if (fuel == 0)
            return;
        (NodeServices node, ProgramStore store) = await context
            .GetStoreAsync(CancellationToken.None)
            .ConfigureAwait(false);
        try
        {
            await store.Tenants.AddUsageAsync(tenant, 0, fuel).ConfigureAwait(false);
        }
        catch (StoreUnavailableException unavailable)
        {
            // The write may have been committed, so repeating it could bill the fuel twice.
            node.Logger.UsageNotRecorded(tenant, fuel, unavailable.Message);
        }
    }

    private async Task WaitForMemoryAsync(Task granted)
    {
        try
        {
            await granted
                .WaitAsync(context.Options.Limits.CallTimeout, context.Time, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw NoMemory();
        }
    }
}
