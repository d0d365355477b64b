using System.Threading.RateLimiting;
using Iridium.Actors.Delivery;
using Iridium.Actors.Node;

namespace Iridium.Actors.Client;

/// <summary>
/// The door for one tenant's calls and lines on this node. It applies the tenant's limits before anything is sent, so a rejected call never
/// takes effect, and makes callers wait, in order, while too many calls are in flight.
/// </summary>
internal sealed class CallAdmission(string name, ClientContext context)
{
    /// <summary>The bytes of arguments that count as one more call in flight.</summary>
    private const int BytesPerPermit = 8 << 10;

    private readonly SemaphoreSlim _queue = new(1);

    /// <summary>For each program, the permits of the undelivered requests whose callers have stopped waiting.</summary>
    private readonly Dictionary<ProgramId, int> _abandoned = [];

    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    /// <exception cref="QuotaExceededException">The tenant has too much stored.</exception>
    public static void Check(Tenant tenant)
    {
        if (tenant.IsSuspended) throw new TenantSuspendedException($"Tenant {tenant.Name} is suspended. Resume it to run its programs.");
        if (tenant.StoredBytes > tenant.Limits.MaxStoredBytes)
        {
            throw new QuotaExceededException(
                $"Tenant {tenant.Name} stores {tenant.StoredBytes:N0} bytes; its limit is {tenant.Limits.MaxStoredBytes:N0} (MaxStoredBytes). Delete programs, or raise the limit.");
        }
    }

    /// <summary>Admits a request and submits it to the outbox.</summary>
    /// <param name="timeout">How long to wait for room.</param>
    public async ValueTask<NodeServices> SubmitAsync(PendingRequest request, int bytes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (request.IsOrdered) CheckBacklog(request.Program);
        if (!await _queue.WaitAsync(timeout, cancellationToken).ConfigureAwait(false)) throw Overloaded();
        try
        {
            NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
            // An unnamed script must not depend on the store.
            if (request.Program.Node is null && node.Session is { Store: null, Problem: null }) await node.Session.RefreshAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            Tenant tenant = request.Program.Node is null ? await node.Tenants.GetAsync(name).ConfigureAwait(false) : node.Tenants[name];
            // A tenant that stores too much must still be able to look at its programs.
            if (request.IsOrdered || tenant.IsSuspended) Check(tenant);
            if (tenant.CallRate is { } rate && !rate.TryTake())
            {
                throw new QuotaExceededException(
                    $"Tenant {name} is over its limit of {rate.Rate:N0} calls per second on this node (MaxCallsPerSecond).", TimeSpan.FromSeconds(1 / rate.Rate));
            }
            int permits = PermitsFor(bytes);
            RateLimitLease lease = tenant.PendingCalls.AttemptAcquire(permits);
            request.Permit = lease.IsAcquired ? lease : await WaitForRoomAsync(tenant, permits, timeout, cancellationToken).ConfigureAwait(false);
            node.Outbox.Submit(request);
            return node;
        }
        finally
        {
            _queue.Release();
        }
    }

    /// <summary>Counts a request against its program until it is delivered, because its caller has stopped waiting.</summary>
    public async Task AbandonAsync(PendingRequest request, int bytes)
    {
        int permits = PermitsFor(bytes);
        lock (_abandoned) _abandoned[request.Program] = _abandoned.GetValueOrDefault(request.Program) + permits;
        await request.Response.ConfigureAwait(false);
        lock (_abandoned)
        {
            if ((_abandoned[request.Program] -= permits) == 0) _abandoned.Remove(request.Program);
        }
    }

    private int PermitsFor(int bytes) => Math.Min(1 + bytes / BytesPerPermit, context.Options.Limits.MaxPendingCalls);

    /// <summary>Keeps a program that accepts nothing from gradually taking all permits of its tenant.</summary>
    private void CheckBacklog(ProgramId program)
    {
        lock (_abandoned)
        {
            if (_abandoned.GetValueOrDefault(program) <= context.Options.Limits.MaxPendingCalls / 4) return;
        }
        throw new QuotaExceededException(
            $"Too many calls that timed out still wait to be delivered to '{program}' (a quarter of iridium.limits.max-pending-calls). "
            + "The call was not sent. Describe the program to see what it waits for.", TimeSpan.FromSeconds(1));
    }

    private async Task<RateLimitLease> WaitForRoomAsync(Tenant tenant, int permits, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(timeout);
        try
        {
            return await tenant.PendingCalls.AcquireAsync(permits, patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw Overloaded();
        }
    }

    private QuotaExceededException Overloaded() => new(
        $"Tenant {name} has too many calls in flight on this node (iridium.limits.max-pending-calls). The call was not sent.", TimeSpan.FromSeconds(1));
}
