using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>Reads and decrypts a secret for one request.</summary>
/// <remarks>Nothing is cached, so a secret that has been replaced or deleted is never sent again.</remarks>
internal sealed class SecretSource(NodeAccessor accessor, SecretOptions options)
{
    /// <exception cref="HostException">The tenant cannot use such a secret. The message is for its program.</exception>
    public async Task<OpenSecret> OpenAsync(HostCallContext call, string name, CancellationToken cancellationToken)
    {
        string tenant = call.Tenant;
        NodeServices node = await accessor.GetAsync(cancellationToken).ConfigureAwait(false);
        if ((await node.Tenants.GetAsync(tenant).ConfigureAwait(false)).SharesWorker)
            throw HostException.Denied(SecretTable.SharedWorker(tenant).Message);
        if (call.IsFromSharedWorker)
            throw HostException.Denied(
                "this program still runs in the shared worker that its tenant had earlier, where it cannot use "
                    + "secrets; "
                    + "end it, and start it again"
            );
        StoredSecret stored = await FindAsync(node.Session, tenant, name, cancellationToken).ConfigureAwait(false)
            ?? throw new HostException(
                $"there is no secret '{name}'; store it with `iridium secrets set {name} --host HOST --header HEADER`"
            );
        string value = new SecretKeys(options).Decrypt(stored)
            ?? throw new HostException(
                $"the secret '{name}' cannot be decrypted with this node's iridium.secrets.keys; an operator must add "
                    + "its key, or the secret must be set again"
            );
        return new OpenSecret(stored.Description, value);
    }

    /// <summary>Waits out an outage of the store, for as long as the program waits for its host call.</summary>
    private static async Task<StoredSecret?> FindAsync(
        StoreSession session,
        string tenant,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (!session.IsConfigured)
            throw new HostException($"the secret '{name}' cannot be read, because this node has no store");
        while (true)
        {
            try
            {
                IProgramStore store = await session.GetAsync().ConfigureAwait(false);
                return await store.Secrets.FindAsync(tenant, name).ConfigureAwait(false);
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(StoreSession.RetryInterval, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
