using Iridium.Actors.HostModules;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IIridiumSecrets"/>
internal sealed class IridiumSecrets(string tenant, ClientContext context) : IIridiumSecrets
{
    /// <summary>A shorter value would be found, and redacted, in ordinary text.</summary>
    private const int MinValueLength = 8;

    private const int MaxValueLength = 8192;

    private const int MaxHostLength = 260;

    private const int MaxHeaderLength = 64;

    public async Task SetAsync(
        string name,
        string value,
        string host,
        string header,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateLabel(name, nameof(name), "A secret's name");
        Validate(value, host, header);
        var keys = SecretKeys.Require(context.Options.Secrets);
        (NodeServices node, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        if (owner.SharesWorker)
            throw SecretTable.SharedWorker(tenant);
        StoredSecret secret = keys.Encrypt(tenant, new SecretDescription(name, host, header, node.Clock.Now), value);
        await store
            .Secrets.SetAsync(secret, owner.Limits.MaxStoredBytes)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<SecretDescription>> ListAsync(CancellationToken cancellationToken = default)
    {
        (_, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return await store.Secrets.ListAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        Names.ValidateLabel(name, nameof(name), "A secret's name");
        (_, IProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        return await store.Secrets.DeleteAsync(tenant, name).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <remarks>No message shows an argument, because a caller can pass the value in the wrong place.</remarks>
    private static void Validate(string value, string host, string header)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(host);
        ArgumentNullException.ThrowIfNull(header);
        // A server would trim the spaces, and the trimmed value would not be redacted.
        bool isPrintable = !value.AsSpan().ContainsAnyExceptInRange(' ', '~') && value == value.Trim();
        if (value.Length is < MinValueLength or > MaxValueLength || !isPrintable)
            throw new ArgumentException(
                $"A secret's value must be {MinValueLength} to {MaxValueLength:N0} printable ASCII characters, without "
                    + "a space at either end.",
                nameof(value)
            );
        if (host.Length > MaxHostLength || !HostPattern.IsValid(host) || host.StartsWith('*'))
            throw new ArgumentException(
                "A secret's host must be one host without a scheme or a wildcard, such as api.example.com or "
                    + "example.com:8443.",
                nameof(host)
            );
        bool isName =
            header.Length is > 0 and <= MaxHeaderLength
            && header.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_');
        if (!isName || HttpModule.IsReserved(header))
            throw new ArgumentException(
                "A secret's header must be one that programs can set, such as Authorization or X-Api-Key.",
                nameof(header)
            );
    }
}
