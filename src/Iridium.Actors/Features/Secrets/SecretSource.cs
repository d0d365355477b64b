using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Secrets;

/// <summary>A decrypted secret. It is not a record, so that no <c>ToString</c> shows its value.</summary>
internal sealed class OpenSecret(StoredSecret stored, string value)
{
    public string Tenant => stored.Tenant;

    public string Name => stored.Name;

    public SecretUse Use => field ??= stored.Describe().Use;

    public byte[] Ciphertext => stored.Ciphertext;

    public string Value => value;
}

/// <summary>Reads and decrypts the secrets that one call of a program needs.</summary>
/// <remarks>No value is cached, so a secret that has been replaced or deleted is never sent again.</remarks>
internal sealed class SecretSource(NodeServices node, HostCallContext call, CancellationToken cancellationToken)
{
    /// <exception cref="HostException">The tenant cannot use such a secret. The message is for its program.</exception>
    public async Task<OpenSecret> OpenAsync(string name)
    {
        if (!Names.IsLabel(name))
            throw HostException.As(
                "ValueError",
                "secret= takes a secret's name, which is 1 to 64 of A-Z a-z 0-9 . _ -"
            );
        if ((await node.Tenants.GetAsync(call.Tenant).ConfigureAwait(false)).SharesWorker)
            throw HostException.Denied(SecretTable.SharedWorker(call.Tenant).Message);
        if (call.IsFromSharedWorker)
            throw HostException.Denied(
                "this program still runs in the shared worker that its tenant had earlier, where it cannot use "
                    + "secrets; end it, and start it again"
            );
        if (!node.Session.IsConfigured)
            throw new HostException($"the secret '{name}' cannot be read, because this node has no store");
        StoredSecret stored = await ReadAsync(store => FindConfirmedAsync(store, name)).ConfigureAwait(false)
            ?? throw new HostException(
                $"there is no secret '{name}'; store it with `iridium secrets set {name} --host HOST --header HEADER`"
            );
        return Decrypt(stored, new SecretKeys(node.Options.Secrets));
    }

    /// <summary>Returns the tenant's secrets for a URL's host, on any port. That host may have seen them all.</summary>
    /// <exception cref="HostException">One cannot be decrypted, so a response cannot be searched for it.</exception>
    public async Task<OpenSecret[]> OpenAllAsync(Uri url)
    {
        string host = HostPattern.NameOf(url);
        if (!node.Session.IsConfigured || !await MayHaveSecretsAsync(host).ConfigureAwait(false))
            return [];
        IReadOnlyList<StoredSecret> stored = await ReadAsync(store => store.Secrets.ListOfHostAsync(call.Tenant, host))
            .ConfigureAwait(false);
        var keys = new SecretKeys(node.Options.Secrets);
        return call.Charge(() => stored.Select(secret => Decrypt(secret, keys)).ToArray());
    }

    /// <summary>Reads a secret, once all nodes search its host's responses.</summary>
    private async Task<StoredSecret?> FindConfirmedAsync(ProgramStore store, string name)
    {
        ConfirmedSecrets confirmed = node.Tenants[call.Tenant].ConfirmedSecrets;
        // It is read again after the wait, during which it may have been deleted.
        while (await store.Secrets.FindAsync(call.Tenant, name).ConfigureAwait(false) is { } secret)
        {
            if (confirmed.Contains(secret))
                return secret;
            await new RevisionConfirmation(node, store).WaitAsync(call.Tenant, cancellationToken).ConfigureAwait(false);
            confirmed.Add(secret);
        }
        return null;
    }

    private async ValueTask<bool> MayHaveSecretsAsync(string host)
    {
        // Nobody waits for the confirmation of a node without a lease.
        if (!node.Session.HasLease)
            return true;
        TenantView view = node.Tenants.FindView(call.Tenant)
            ?? await ReadAsync(_ => node.Tenants.GetViewAsync(call.Tenant).AsTask()).ConfigureAwait(false);
        return view.SecretHosts.Contains(host);
    }

    private static OpenSecret Decrypt(StoredSecret stored, SecretKeys keys) =>
        new(
            stored,
            keys.Decrypt(stored)
                ?? throw new HostException(
                    $"the secret '{stored.Name}' cannot be decrypted with this node's iridium.secrets.keys; an "
                        + "operator must add its key, or the secret must be set again or deleted"
                )
        );

    /// <summary>Waits out an outage of the store, for as long as the program waits for its host call.</summary>
    private Task<T> ReadAsync<T>(Func<ProgramStore, Task<T>> read) =>
        node.Session.ReadWhenAvailableAsync(read, cancellationToken);
}
