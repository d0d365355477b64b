using Iridium.Actors.Client;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Failures;

/// <inheritdoc cref="IIridiumFailures"/>
internal sealed class IridiumFailures(string tenant, ClientContext context) : IIridiumFailures
{
    public async Task<IReadOnlyList<FailureGroup>> ListAsync(
        FailureQuery? query = null,
        CancellationToken cancellationToken = default
    )
    {
        query ??= new FailureQuery();
        if (query.Deployment is not null)
            Names.ValidateDeployment(query.Deployment, nameof(query));
        List<FailureGroup> groups = await ReadAsync(failures => failures.ListAsync(tenant, query), cancellationToken)
            .ConfigureAwait(false);
        return [.. groups.OrderByDescending(group => group.Count).ThenByDescending(group => group.LastAt)];
    }

    public Task<FailureGroup?> GetAsync(
        string id,
        DateTimeOffset? since = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(id);
        return id.All(char.IsAsciiHexDigitLower)
            ? ReadAsync(failures => failures.FindAsync(tenant, id, since), cancellationToken)
            : Task.FromResult<FailureGroup?>(null);
    }

    /// <summary>Reads the groups, after adding the latest failures to them.</summary>
    private async Task<T> ReadAsync<T>(Func<FailureTable, Task<T>> read, CancellationToken cancellationToken)
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await store.FailureInbox.DrainAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await read(store.Failures).WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
