using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Holds the code of the programs that one activation starts, if it has no deployment whose deletion would release that
/// code. It is thread-safe.
/// </summary>
/// <remarks>
/// A start whose outcome is unknown may still create a program that needs the code. The hold then stays until it
/// expires, as it does after a crash.
/// </remarks>
internal sealed class SourceHold(string tenant, StoreSession session)
{
    private int _unsettled;

    public BlobOwner Owner { get; } = new(tenant, $"{Guid.NewGuid():N}", BlobOwnerKind.Starter);

    public void BeginStart() => Interlocked.Increment(ref _unsettled);

    public void EndStart() => Interlocked.Decrement(ref _unsettled);

    /// <summary>Leaves the code to the programs that were started, so that it is deleted with the last one.</summary>
    public async Task ReleaseAsync()
    {
        if (Volatile.Read(ref _unsettled) == 0 && session.Store is { } store)
            await store.Blobs.ReleaseAsync(Owner).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
