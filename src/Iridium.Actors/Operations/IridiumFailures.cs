using System.Runtime.CompilerServices;
using Iridium.Actors.Store;

namespace Iridium.Actors.Operations;

/// <inheritdoc cref="IIridiumFailures"/>
internal sealed class IridiumFailures(string tenant, ClientContext context) : IIridiumFailures
{
    /// <summary>Trades how soon a watcher sees a failure against its queries on the store.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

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

    public async IAsyncEnumerable<FailureGroup> SubscribeAsync(
        long? after = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        long last = after
            ?? (await ListAsync(null, cancellationToken).ConfigureAwait(false)).Max(group => (long?)group.Number)
            ?? 0;
        while (true)
        {
            foreach (FailureGroup group in await PollAsync(last, cancellationToken).ConfigureAwait(false))
            {
                last = group.Number;
                yield return group;
            }
            await Task.Delay(PollInterval, context.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<List<FailureGroup>> PollAsync(long after, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(failures => failures.ListAfterAsync(tenant, after), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            return [];
        }
    }

    /// <summary>Reads the groups, after adding the latest failures to them.</summary>
    private async Task<T> ReadAsync<T>(Func<FailureTable, Task<T>> read, CancellationToken cancellationToken)
    {
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await store.FailureInbox.DrainAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await read(store.Failures).WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}
