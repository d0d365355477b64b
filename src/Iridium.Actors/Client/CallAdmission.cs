using System.Threading.RateLimiting;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Client;

/// <summary>
/// Admits one tenant's calls and lines on this node. It applies the tenant's limits before anything is sent, so a
/// rejected call never takes effect, and makes callers wait, in order for each program, while too many calls are in
/// flight.
/// </summary>
/// <remarks>
/// Half of the tenant's permits are shared freely. The other half is a reserve, of which one program can hold a
/// quarter, so that a burst of calls to a blocked program does not stop the tenant's other programs.
/// </remarks>
internal sealed class CallAdmission(string name, ClientContext context)
{
    /// <summary>The bytes of arguments that count as one more call in flight.</summary>
    private const int BytesPerPermit = 8 << 10;

    private readonly Permits _shared = new(context.Options.Limits.MaxPendingCalls / 2);
    private readonly Permits _reserve = new(context.Options.Limits.MaxPendingCalls / 2);

    /// <summary>
    /// The programs whose calls wait, use the reserve, or have timed out undelivered. It is empty in normal operation.
    /// </summary>
    private readonly Dictionary<ProgramId, Backlog> _backlogs = [];

    private volatile bool _hasBacklogs;

    private int MaxPermits => context.Options.Limits.MaxPendingCalls;

    /// <summary>Whether a new object would behave the same.</summary>
    public bool IsIdle => !_hasBacklogs && _shared.IsUnused;

    /// <exception cref="TenantSuspendedException">The tenant is suspended.</exception>
    /// <exception cref="QuotaExceededException">The tenant has too much stored.</exception>
    public static async Task CheckAsync(Tenant tenant, StorageNeed need)
    {
        await tenant.IsFullAsync(need).ConfigureAwait(false);
        Check(tenant, need);
    }

    private static void Check(Tenant tenant, StorageNeed need)
    {
        ThrowIfSuspended(tenant);
        if (tenant is { Limits.MaxStoredBytes: { } limit, Storage.Count: var count } && !count.HasRoom(need, 0, limit))
            throw count.Refuse($"Tenant {tenant.Name} stores {count.Stored:N0} bytes", limit);
    }

    /// <exception cref="QuotaExceededException">The tenant makes calls, or publishes events, too fast.</exception>
    public static void TakeCall(Tenant tenant)
    {
        if (tenant.CallRate is { } rate && !rate.TryTake())
        {
            throw new QuotaExceededException(
                nameof(TenantLimits.MaxCallsPerSecond),
                $"Tenant {tenant.Name} is over its limit of {rate.Rate:N0} calls per second on this node "
                    + $"(MaxCallsPerSecond).",
                TimeSpan.FromSeconds(1 / rate.Rate)
            );
        }
    }

    public static void ThrowIfSuspended(Tenant tenant)
    {
        if (tenant.IsSuspended)
            throw new TenantSuspendedException($"Tenant {tenant.Name} is suspended. Resume it to run its programs.");
    }

    /// <summary>Admits a request and submits it to the transmitter.</summary>
    /// <param name="timeout">How long to wait for room.</param>
    public ValueTask<NodeServices> SubmitAsync(
        PendingRequest request,
        int bytes,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        bool isOutsideRequestByName = request.IsOrdered && request.Program.Node is null;
        if (isOutsideRequestByName && Names.FindInternalUse(request.Program.Name) is { } reserved)
            throw new ProgramRejectedException(reserved);
        int permits = PermitsFor(bytes);
        bool mustQueue = cancellationToken.IsCancellationRequested || HasBacklog(request.Program);
        if (mustQueue || context.Node.Current is not { HasStopped: false, Session.Store: not null } node)
            return new(SubmitInOrderAsync(request, permits, timeout, cancellationToken));
        if (
            node.Tenants.FindCurrent(name) is not { } tenant
            || tenant.MayBeFull(StorageNeed.Start)
            || _shared.TryAcquire(permits) is not { } lease
        )
            return new(SubmitInOrderAsync(request, permits, timeout, cancellationToken));
        request.Permit = lease;
        Submit(request, node, tenant, StorageNeed.Start);
        return new(node);
    }

    /// <summary>
    /// Counts a request against its program until it is delivered, because its caller has stopped waiting.
    /// </summary>
    public async Task AbandonAsync(PendingRequest request, int bytes)
    {
        using Backlog backlog = Enter(request.Program);
        Interlocked.Add(ref backlog.Abandoned, PermitsFor(bytes));
        await request.Response.ConfigureAwait(false);
        Interlocked.Add(ref backlog.Abandoned, -PermitsFor(bytes));
    }

    /// <summary>
    /// Waits until the requests that have been made so far have reached the transmitter, or have failed.
    /// </summary>
    public async Task WaitForSubmissionsAsync(CancellationToken cancellationToken)
    {
        ProgramId[] programs;
        lock (_backlogs)
            programs = [.. _backlogs.Keys];
        foreach (ProgramId program in programs)
        {
            using Backlog backlog = Enter(program);
            await backlog.Order.WaitAsync(cancellationToken).ConfigureAwait(false);
            backlog.Order.Release();
        }
    }

    private int PermitsFor(int bytes) => Math.Min(1 + bytes / BytesPerPermit, MaxPermits);

    private async Task<NodeServices> SubmitInOrderAsync(
        PendingRequest request,
        int permits,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using Backlog backlog = Enter(request.Program);
        if (request.IsOrdered && backlog.Abandoned > MaxPermits / 4)
        {
            throw new QuotaExceededException(
                nameof(LimitOptions.MaxPendingCalls),
                $"Too many calls that timed out still wait to be delivered to '{request.Program}' (a quarter "
                    + $"of iridium.limits.max-pending-calls). "
                    + "The call was not sent. Describe the program to see what it waits for.",
                TimeSpan.FromSeconds(1)
            );
        }
        using var late = new CancellationTokenSource(timeout, context.Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            // The deadline ends only the waits for earlier calls, the store and permits. A call that has room is sent
            // even if its deadline has passed, as on a busy core, because no limit would explain its rejection.
            using SemaphorePermit turn = backlog.Order.Wait(0, CancellationToken.None)
                ? new(backlog.Order)
                : await SemaphorePermit.TakeAsync(backlog.Order, deadline.Token).ConfigureAwait(false);
            NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);

            // An unnamed script must not depend on the store.
            StorageNeed need = request.Program.Node is null
                ? await FindNeedAsync(request, node, deadline.Token).ConfigureAwait(false)
                : StorageNeed.Start;
            cancellationToken.ThrowIfCancellationRequested();
            request.Permit = _shared.TryAcquire(permits)
                ?? await WaitForReserveAsync(backlog, permits, deadline.Token).ConfigureAwait(false);
            Submit(request, node, node.Tenants[name], need);
            return node;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Overloaded(request.Program);
        }
    }

    /// <summary>Loads the tenant. A call counts as started if it may end a waiting run, and so make room.</summary>
    private async Task<StorageNeed> FindNeedAsync(PendingRequest request, NodeServices node, CancellationToken deadline)
    {
        try
        {
            return await LoadAsync().WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // A call that stayed here beyond its timeout would count as made after the deletions in between. It goes
            // on with the last known limits, as in any outage.
            return StorageNeed.Start;
        }

        async Task<StorageNeed> LoadAsync()
        {
            if (node.Session is { Store: null, Problem: null })
                await node.Session.RefreshAsync().ConfigureAwait(false);
            Tenant tenant = await node.Tenants.GetAsync(name).ConfigureAwait(false);
            bool mayEndRun =
                await tenant.IsFullAsync(StorageNeed.Start).ConfigureAwait(false)
                && request.IsOrdered
                && node.Session.ReachableStore is { } store
                && await store.Runs.HasWaitingAsync(request.Program).ConfigureAwait(false);
            return mayEndRun ? StorageNeed.Progress : StorageNeed.Start;
        }
    }

    private void Submit(PendingRequest request, NodeServices node, Tenant tenant, StorageNeed need)
    {
        try
        {
            // A tenant that stores too much must still be able to look at its programs.
            if (request.IsOrdered || tenant.IsSuspended)
                Check(tenant, need);
            TakeCall(tenant);
        }
        catch (IridiumException)
        {
            request.Permit!.Dispose();
            throw;
        }
        context.Requests.Permits.NotePresence(tenant.Requests.Party);
        request.Window = tenant.Requests.Results;
        node.Transmitter.Submit(request);
    }

    private async Task<IDisposable> WaitForReserveAsync(Backlog backlog, int permits, CancellationToken deadline)
    {
        IDisposable? own = null;
        try
        {
            own = await backlog.Share.AcquireAsync(permits, deadline).ConfigureAwait(false);
            IDisposable reserved = await _reserve.AcquireAsync(permits, deadline).ConfigureAwait(false);
            return new Leases(reserved, own, Enter(backlog.Program));
        }
        catch (OperationCanceledException)
        {
            own?.Dispose();
            throw;
        }
    }

    private bool HasBacklog(ProgramId program)
    {
        if (!_hasBacklogs)
            return false;
        lock (_backlogs)
            return _backlogs.ContainsKey(program);
    }

    /// <summary>Returns a program's backlog, which exists until everyone who has entered it has disposed it.</summary>
    private Backlog Enter(ProgramId program)
    {
        lock (_backlogs)
        {
            if (!_backlogs.TryGetValue(program, out Backlog? backlog))
                _backlogs.Add(program, backlog = new Backlog(program, this));
            backlog.Users++;
            _hasBacklogs = true;
            return backlog;
        }
    }

    private void Leave(Backlog backlog)
    {
        lock (_backlogs)
        {
            backlog.Users--;
            if (backlog.Users == 0)
                _backlogs.Remove(backlog.Program);
            _hasBacklogs = _backlogs.Count > 0;
        }
    }

    private QuotaExceededException Overloaded(ProgramId program) =>
        new(
            nameof(LimitOptions.MaxPendingCalls),
            $"Tenant {name} has too many calls in flight on this node, in total or to '{program}' "
                + $"(iridium.limits.max-pending-calls). The call was not sent.",
            TimeSpan.FromSeconds(1)
        );

    private sealed class Backlog(ProgramId program, CallAdmission admission) : IDisposable
    {
        /// <summary>The permits of the undelivered requests whose callers have stopped waiting.</summary>
        public int Abandoned;

        public ProgramId Program => program;

        public int Users { get; set; }

        /// <summary>Keeps the requests that have to wait in the order of their arrival.</summary>
        public SemaphoreSlim Order { get; } = new(1);

        /// <summary>The program's part of the reserve. Only the holder of <see cref="Order"/> uses it.</summary>
        public Permits Share => field ??= new Permits(admission.MaxPermits / 8);

        public void Dispose() => admission.Leave(this);
    }

    /// <summary>
    /// A number of permits. A request for more takes them all, so that a call of any size can be sent.
    /// </summary>
    private sealed class Permits(int count)
    {
        private readonly int _count = Math.Max(1, count);
        private readonly ConcurrencyLimiter _limiter = new(
            new ConcurrencyLimiterOptions { PermitLimit = Math.Max(1, count), QueueLimit = int.MaxValue }
        );

        public bool IsUnused => _limiter.IdleDuration is not null;

        public IDisposable? TryAcquire(int permits) =>
            _limiter.AttemptAcquire(Math.Min(permits, _count)) is { IsAcquired: true } lease ? lease : null;

        /// <param name="deadline">It ends a wait, and does not refuse permits that are free.</param>
        public async ValueTask<IDisposable> AcquireAsync(int permits, CancellationToken deadline) =>
            TryAcquire(permits)
            ?? await _limiter.AcquireAsync(Math.Min(permits, _count), deadline).ConfigureAwait(false);
    }

    private sealed class Leases(params IDisposable[] leases) : IDisposable
    {
        private IDisposable[]? _leases = leases;

        public void Dispose()
        {
            foreach (IDisposable lease in Interlocked.Exchange(ref _leases, null) ?? [])
                lease.Dispose();
        }
    }
}
