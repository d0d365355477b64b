using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Secrets;

/// <inheritdoc cref="IIridiumSecrets"/>
internal sealed class IridiumSecrets(string tenant, ClientContext context) : IIridiumSecrets
{
    public Task SetAsync(string name, string value, SecretUse use, CancellationToken cancellationToken = default) =>
        SetAsync(name, value, use, seen: null, cancellationToken);

    /// <param name="seen">If given, nothing is written unless this is still the stored secret.</param>
    public async Task SetAsync(
        string name,
        string value,
        SecretUse use,
        StoredSecret? seen,
        CancellationToken cancellationToken
    )
    {
        Names.ValidateLabel(name, nameof(name), "A secret's name");
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(use);
        SecretRules.Validate(value, use);
        var keys = SecretKeys.Require(context.Options.Secrets);
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        if (owner.SharesWorker)
            throw SecretTable.SharedWorker(tenant);
        var secret = new StoredSecret(tenant, name, use.Host, use.ToStored(), node.Clock.Now);
        var confirmation = new RevisionConfirmation(node, store);
        Task<bool> writing = store.Secrets.SetAsync(keys.Encrypt(secret, value), owner.Limits.MaxStoredBytes, seen);
        await context
            .Audit.RecordAsync(
                tenant,
                $"set the secret {name} for {use.Host} ({use.Place})",
                writing,
                hasEffect: isSet => isSet
            )
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        // The host may know the value already, so all nodes must search its responses from now on.
        await confirmation.WaitAsync(tenant, cancellationToken).ConfigureAwait(false);
    }

    public Task<IReadOnlyList<SecretDescription>> ListAsync(CancellationToken cancellationToken = default) =>
        context.UseStoreAsync(store => store.Secrets.ListAsync(tenant), cancellationToken);

    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        Names.ValidateLabel(name, nameof(name), "A secret's name");
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return await context
            .Audit.RecordAsync(
                tenant,
                $"delete the secret {name}",
                store.Secrets.DeleteAsync(tenant, name),
                hasEffect: existed => existed
            )
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }
}
