using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Reads what the admission of a call needs: tenants, deployments and tokens. If this node cannot reach the store, it
/// asks one that can, so that it still forwards calls. It is thread-safe.
/// </summary>
internal sealed class StoreReader(
    StoreSession session,
    Membership membership,
    ProgramCatalog catalog,
    Outbox outbox,
    IridiumOptions options,
    TimeProvider time
)
{
    /// <summary>
    /// A node learns that it is cut off only when its lease expires. Until then, a read that takes this long is also
    /// sent to another node.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether another node has the store.</summary>
    public bool HasPeer => FindPeer() is not null;

    /// <summary>Answers a read of tokens, which needs no node.</summary>
    public static async Task<IResponse> ReadTokensAsync(IProgramStore store, IStoreRead read)
    {
        if (read is ListTokens list)
        {
            IReadOnlyList<TokenRecord> page = await store.ListTokensAsync(list.After, list.Limit).ConfigureAwait(false);
            return new TokensListed([.. page.Select(record => record.Token)]);
        }
        TokenRecord? found = await store.FindTokenAsync(((FindToken)read).Id).ConfigureAwait(false);
        return new TokenFound(found?.Token, found?.SecretHash ?? []);
    }

    /// <exception cref="StoreUnavailableException">Neither this node nor the other one can read the store.</exception>
    public async Task<IResponse> ReadAsync(string tenant, IStoreRead read, CancellationToken cancellationToken)
    {
        Task<IResponse>? own = null;
        if (session.ReachableStore is not null)
        {
            own = ReadOwnAsync(tenant, read);
            Task patient = own.WaitAsync(Patience, time, cancellationToken);
            await patient.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (own.IsCompleted && own.Exception?.InnerException is not StoreUnavailableException)
                return await own.ConfigureAwait(false);
        }
        Task<IResponse?> asked = AskPeerAsync(tenant, read, cancellationToken);
        await Task.WhenAny(own ?? (Task)asked, asked).ConfigureAwait(false);
        if (own is not { IsCompletedSuccessfully: true } && await asked.ConfigureAwait(false) is { } response)
            return response;
        return await (own ?? ReadOwnAsync(tenant, read)).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Answers another node's read from this node's store.</summary>
    public async Task<IResponse> AnswerAsync(string tenant, IStoreRead read)
    {
        try
        {
            return await ReadOwnAsync(tenant, read).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IridiumException or InvalidDataException)
        {
            return new Failed(FailureKind.StoreUnavailable, failure.Message);
        }
    }

    private async Task<IResponse> ReadOwnAsync(string tenant, IStoreRead read)
    {
        IProgramStore store = await session.GetAsync().ConfigureAwait(false);
        return read switch
        {
            FindTenant => new TenantFound(await store.FindTenantAsync(tenant).ConfigureAwait(false)),
            FindDeployment find => await FindDeploymentAsync(store, tenant, find).ConfigureAwait(false),
            _ => await ReadTokensAsync(store, read).ConfigureAwait(false),
        };
    }

    private async Task<DeploymentFound> FindDeploymentAsync(IProgramStore store, string tenant, FindDeployment find)
    {
        if (await store.FindDeploymentAsync(tenant, find.Name, find.Version).ConfigureAwait(false) is not { } record)
            return new DeploymentFound(null, []);
        return new DeploymentFound(
            await catalog.DescribeAsync(record).ConfigureAwait(false),
            find.IncludesImage ? await store.GetBlobAsync(record.Image).ConfigureAwait(false) : []
        );
    }

    /// <returns>Null if no other node has answered.</returns>
    private async Task<IResponse?> AskPeerAsync(string tenant, IStoreRead read, CancellationToken cancellationToken)
    {
        if (FindPeer() is not { } peer)
            return null;
        try
        {
            IResponse response = await outbox
                .SendToNodeAsync(peer.Profile.Alias, tenant, read, options.Node.ListTimeout, cancellationToken)
                .ConfigureAwait(false);
            return response is Failed ? null : response;
        }
        catch (IridiumTimeoutException)
        {
            return null;
        }
    }

    private Peer? FindPeer()
    {
        ClusterView view = membership.View;
        return view.Nodes.FirstOrDefault(peer =>
            peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true } && peer.Profile.Id != view.Self.Profile.Id
        );
    }
}
