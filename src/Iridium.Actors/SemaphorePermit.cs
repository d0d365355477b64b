namespace Iridium.Actors;

/// <summary>Holds a semaphore until it is disposed, which must happen once.</summary>
internal readonly struct SemaphorePermit(SemaphoreSlim semaphore) : IDisposable
{
    public static async ValueTask<SemaphorePermit> TakeAsync(
        SemaphoreSlim semaphore,
        CancellationToken cancellationToken
    )
    {
        await semaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
        return new SemaphorePermit(semaphore);
    }

    public void Dispose() => semaphore.Release();
}
