using Iridium.Actors.Node;

namespace Iridium.Actors.Client;

/// <summary>Lets copies of programs run when their tenant has the fuel and the memory, as a program would.</summary>
internal sealed class CopyAllowance : IDisposable
{
    private readonly MemoryBudget _budget;
    private readonly Tenant _tenant;
    private readonly MemoryBudget.Reservation _memory;
    private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public CopyAllowance(MemoryBudget budget, Tenant tenant)
    {
        _budget = budget;
        _tenant = tenant;
        _memory = new MemoryBudget.Reservation(tenant.Memory, isDurable: true, _ => _granted.TrySetResult())
        {
            IsCopy = true,
        };
    }

    /// <param name="bytes">The memory to reserve; null for none.</param>
    /// <returns>False if the memory was not granted within the timeout of a call.</returns>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    public async Task<bool> TryWaitAsync(long? bytes, ClientContext context, CancellationToken cancellationToken)
    {
        // Copies store nothing, and a tenant that stores too much needs them to find what it can delete.
        CallAdmission.ThrowIfSuspended(_tenant);
        if (_tenant.FuelDelay is { Ticks: > 0 } delay)
            await Task.Delay(delay, context.Time, cancellationToken).ConfigureAwait(false);
        if (bytes is not { } wanted || _budget.TryAdmit(_memory, wanted))
            return true;
        try
        {
            await _granted
                .Task.WaitAsync(context.Options.Limits.CallTimeout, context.Time, cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public void Spend(long fuel) => _tenant.FuelRate?.Spend(fuel);

    public void Dispose() => _budget.Release(_memory);
}
