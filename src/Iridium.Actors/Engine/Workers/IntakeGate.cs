namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// Makes new events wait while a node is behind with starting workers, unless their tenant has one. It is thread-safe.
/// </summary>
/// <remarks>
/// Workers have a lower priority than their node. If it accepted all that it is offered, that would take the CPU time
/// from the starts for which the accepted events wait. The more it were offered, the fewer it would handle.
/// </remarks>
/// <param name="places">How many workers may be in the queue, or about to join it.</param>
internal sealed class IntakeGate(int places, Func<WorkerKey, bool> hasWorker, TimeProvider time)
{
    /// <summary>An event is then accepted although no worker has started, or its publisher would time out.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly FairSemaphore<WorkerKey> _free = new(places) { MayExceed = (key, _) => hasWorker(key) };

    public int Waiting => _free.Waiting;

    /// <summary>Waits for a tenant's turn. Dispose the result when the events have been published.</summary>
    /// <remarks>
    /// One that has waited keeps a place until then, because its worker joins the queue only afterward. Otherwise one
    /// free place would let all of them in.
    /// </remarks>
    public async ValueTask<IDisposable?> EnterAsync(WorkerKey key, CancellationToken cancellationToken)
    {
        if (_free.HasRoom || !key.IsProcess || hasWorker(key))
            return null;
        using var patience = new CancellationTokenSource(MaxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        try
        {
            return await _free.TakeAsync(key, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Call it whenever workers have joined or left the queue.</summary>
    public void Update(int waitingWorkers) => _free.Resize(places - waitingWorkers);
}
