using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Iridium.Runtime.Backtests;
using Iridium.Runtime.Retries;

namespace Iridium.Actors.Client;

/// <summary>
/// Has a tenant's worker run copies of programs, for a plan, a retry or a trial of a call. They run when the tenant has
/// the fuel and the memory, as a program would, and the tenant pays for them.
/// </summary>
internal sealed class TenantCopies(
    string tenant,
    string deployment,
    ClientContext context,
    CancellationToken cancellationToken
)
{
    private TenantTools? _tools;

    /// <inheritdoc cref="TenantTools.Fuel"/>
    public long Fuel => _tools?.Fuel ?? 0;

    /// <summary>The failure of a request that has not got its memory within the timeout of a call.</summary>
    public Func<Exception> NoMemory { get; init; } =
        () => new NodeUnavailableException("There was no memory for copies of the programs. Try again later.");

    /// <summary>Makes a request that copies no stored program, and so reserves no memory.</summary>
    public Task<T> AskAsync<T>(Func<RecordedLimits, WorkerRequest> request)
        where T : WorkerResponse => AskAsync<T>(bytes: null, limits => Task.FromResult(request(limits)));

    /// <param name="bytes">The memory of the worker's copies, without their histories; null to reserve none.</param>
    /// <param name="prepare">Makes the request, in its turn. It gets the limits of the tenant's programs.</param>
    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    public async Task<T> AskAsync<T>(long? bytes, Func<RecordedLimits, Task<WorkerRequest>> prepare)
        where T : WorkerResponse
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
        _tools ??= new TenantTools(node.Workers, owner, deployment);
        // The size of a history is known only when it has been read. Until then, no other request is admitted.
        SemaphorePermit? reading = bytes is null
            ? null
            : await SemaphorePermit.TakeAsync(owner.HistoryRead, cancellationToken).ConfigureAwait(false);
        try
        {
            if (bytes is { } wanted && !node.Memory.TryAdmit(memory, wanted))
                await WaitForMemoryAsync(granted.Task).ConfigureAwait(false);
            T answer = await _tools.AskAsync<T>(PrepareAsync, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return answer;
        }
        finally
        {
            reading?.Dispose();
            node.Memory.Release(memory);
        }

        async Task<WorkerRequest> PrepareAsync()
        {
            WorkerRequest request = await prepare(owner.ProgramLimits).ConfigureAwait(false);
            // The node holds each history, and so does the worker.
            long total = memory.Bytes + 2 * HistoryBytesOf(request);
            node.Memory.Update(memory, total, MemoryBudget.Activity.Pinned, isBlocked: false);
            reading?.Dispose();
            reading = null;
            return request;
        }
    }

    public static ProgramRejectedException Impossible(string violation) =>
        new($"The worker's answer is impossible, so nothing was changed: {violation}.");

    private static long HistoryBytesOf(WorkerRequest request) =>
        request switch
        {
            ReadAnswers read => read.Programs.Sum(history => history.Bytes),
            TryUpgrade trial => trial.History.Bytes,
            TryCall trial => trial.History.Bytes,
            TryRetry retry => retry.History.Bytes,
            FindPast find => find.History.Bytes,
            _ => 0,
        };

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
