using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.RateLimits;

/// <summary>
/// Asks the issuer for the permits of rate limits, and knows which of them this node holds. It is thread-safe.
/// </summary>
internal sealed class NodePermits(
    RateLimitCatalog catalog,
    ClusterMembership membership,
    StoreSession session,
    Transmitter transmitter
)
{
    /// <summary>The issuer replies sooner, unless it has failed.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(RateLimitQueue.PatienceMilliseconds + 1000);

    private readonly Lock _lock = new();

    /// <summary>A ticket has no permit while the node asks for one.</summary>
    private readonly Dictionary<long, HeldPermit?> _tickets = [];
    private long _latestTicket;
    private long _term;

    /// <summary>The issuer that has last asked for this node's permits.</summary>
    private long _listedBy;

    public RateLimitCatalog Catalog => catalog;

    private long Self => membership.View.Self.Profile.Id;

    /// <remarks>A standby does not know the oldest lease holder, and follows the one that has asked it.</remarks>
    private Peer? Issuer => IssuerOf(membership.View) ?? FindRelayedIssuer(Volatile.Read(ref _listedBy));

    /// <summary>Returns the oldest node that has a lease, if any node has one.</summary>
    public static Peer? IssuerOf(ClusterView view) =>
        view.Nodes.FirstOrDefault(node => view.HasLease(node) || view.Leases.IsEmpty);

    /// <summary>
    /// Returns the nodes that can hold permits. A lease holder that has not said Hello is one, because it may be in
    /// contact with another issuer. So is a standby, whose backtests call host functions.
    /// </summary>
    public static long[] MembersOf(ClusterView view) =>
        [
            .. view.Leases.Where(id => view.Find(id) is null),
            .. from node in view.Nodes
            where view.HasLease(node) || view.Leases.IsEmpty || !node.Profile.HasStore
            select node.Profile.Id,
            .. from node in view.Relayed where node.IsReachable && !view.HasLease(node) select node.Profile.Id,
        ];

    /// <returns>The permit's ticket; null if the call must wait, which it also must without an issuer.</returns>
    public async Task<long?> AskAsync(
        string limit,
        string tenant,
        bool isWoken,
        bool isTransient,
        CancellationToken cancellationToken
    )
    {
        long ticket = Interlocked.Increment(ref _latestTicket);
        var ask = new AskPermit(limit, Self, ticket)
        {
            IsWoken = isWoken,
            IsTransient = isTransient,
            Declared = catalog.Declared.Find(limit),
        };
        lock (_lock)
            _tickets.Add(ticket, null);
        var decision = await SendAsync(Issuer, tenant, ask, cancellationToken).ConfigureAwait(false) as PermitDecided;
        lock (_lock)
        {
            // The present issuer has had this node's list, and would not count a permit that its predecessor sent late.
            if (decision is { IsGranted: true } && decision.Term == _term)
            {
                _tickets[ticket] = new HeldPermit(limit, tenant, ticket);
                return ticket;
            }
            _tickets.Remove(ticket);
        }
        if (decision is not { IsGranted: false })
            Return(ticket, isOfOtherTerm: decision is not null);
        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    public void Return(long ticket, bool isOfOtherTerm = false)
    {
        lock (_lock)
            _tickets.Remove(ticket);
        _ = SendAsync(
            Issuer,
            ProgramId.DefaultTenant,
            new ReturnPermit(Self, ticket) { IsOfOtherTerm = isOfOtherTerm }
        );
    }

    public Task PauseAsync(string tenant, PauseLimit pause) => SendAsync(Issuer, tenant, pause);

    /// <param name="tenant">Null to end all pauses of the limit.</param>
    /// <returns>Whether the issuer has confirmed it.</returns>
    public async Task<bool> ResumeAsync(string limit, string? tenant)
    {
        var resume = new ResumeLimit(limit, IsOfTenant: tenant is not null);
        return await SendAsync(Issuer, tenant ?? ProgramId.DefaultTenant, resume).ConfigureAwait(false) is Done;
    }

    public IResponse List(ListPermits request)
    {
        lock (_lock)
        {
            if ((IssuerOf(membership.View) ?? FindRelayedIssuer(request.Issuer))?.Profile.Id != request.Issuer)
                return new Busy("it knows another issuer of permits");
            Volatile.Write(ref _listedBy, request.Issuer);
            _term = request.Term;
            return new PermitList(
                [.. _tickets.Values.OfType<HeldPermit>()],
                [.. _tickets.Where(ticket => ticket.Value is null).Select(ticket => ticket.Key)]
            );
        }
    }

    /// <inheritdoc cref="RateLimitTable.FindAsync"/>
    public Task<QueuePlace?> FindPlaceAsync(string tenant, long instance, long number) =>
        session.ReadAsync(store => store.RateLimits.FindAsync(tenant, instance, number), CancellationToken.None);

    /// <remarks>If this fails, the row expires.</remarks>
    public async Task RemoveAsync(WaitingCall call) =>
        await (session.Store?.RateLimits.RemoveAsync(call) ?? Task.CompletedTask).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );

    /// <summary>Has a call wait in the store.</summary>
    public async Task EnqueueAsync(ProgramId program, WaitingCall call)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        await store.ShortRuns.PromoteAsync(program).ConfigureAwait(false);
        if (await store.RateLimits.AddAsync(call).ConfigureAwait(false))
            _ = SendAsync(Issuer, call.Tenant, new NoteWaiting(call.Limit));
    }

    /// <returns>Null if there is no such node, it has not replied in time, or the wait was cancelled.</returns>
    public async Task<IResponse?> SendAsync(
        Peer? node,
        string tenant,
        IRateLimitRequest request,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return node is null
                ? null
                : await transmitter
                    .SendToNodeAsync(node.Name, tenant, request, Timeout, cancellationToken)
                    .ConfigureAwait(false);
        }
        catch (Exception late) when (late is IridiumTimeoutException or OperationCanceledException)
        {
            return null;
        }
    }

    private Peer? FindRelayedIssuer(long id) =>
        membership.View.Relayed.FirstOrDefault(node => node.Profile.Id == id && node.Profile.AcceptsNamedPrograms);
}
