namespace Iridium.Actors;

/// <summary>A semaphore for which parties wait in a <see cref="FairQueue{TParty, T}"/>. It is thread-safe.</summary>
/// <param name="permits">How many can have a permit at once.</param>
/// <param name="permitsOfParty">How many of those can be of one party.</param>
internal sealed class FairSemaphore<TParty>(int permits = int.MaxValue, int permitsOfParty = int.MaxValue)
    where TParty : notnull
{
    private readonly Lock _lock = new();
    private readonly FairQueue<TParty, TaskCompletionSource> _queue = new(permitsOfParty);

    /// <summary>Says whether a party that holds so many permits gets another although none is free.</summary>
    /// <remarks>It runs under the semaphore's lock, so it must take no other.</remarks>
    public Func<TParty, int, bool>? MayExceed { get; init; }

    public bool HasRoom => _queue.InFlight < permits;

    public int Waiting => _queue.Count;

    /// <summary>Changes the number of permits. Those that are held stay valid.</summary>
    public void Resize(int count)
    {
        lock (_lock)
        {
            permits = count;
            Grant();
        }
    }

    /// <summary>Waits for a permit, which costs as much as a row. The caller must dispose it once.</summary>
    public async ValueTask<Permit> TakeAsync(TParty party, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _queue.Add(party, waiter, FairQueue.CostOf(rows: 1, bytes: 0));
            Grant();
        }
        if (!waiter.Task.IsCompleted)
        {
            using (cancellationToken.Register(() => Cancel(party, waiter, cancellationToken)))
                await waiter.Task.ConfigureAwait(false);
        }
        return new Permit(this, party);
    }

    private void Cancel(TParty party, TaskCompletionSource waiter, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_queue.Remove(party, waiter))
                waiter.SetCanceled(cancellationToken);
        }
    }

    private void Grant()
    {
        while ((HasRoom || MayExceed is not null) && _queue.Take(MayStart) is { } turn)
            turn.Item.SetResult();

        bool MayStart(TParty party, TaskCompletionSource _) => HasRoom || MayExceed!(party, _queue.InFlightOf(party));
    }

    public readonly struct Permit(FairSemaphore<TParty> owner, TParty party) : IDisposable
    {
        /// <summary>Adds to what its party pays for it; see <see cref="FairQueue.CostOf"/>.</summary>
        public void Charge(long cost)
        {
            lock (owner._lock)
                owner._queue.Charge(party, cost);
        }

        public void Dispose()
        {
            lock (owner._lock)
            {
                owner._queue.Complete(party);
                owner.Grant();
            }
        }
    }
}
