namespace Iridium.Actors.Node;

/// <summary>Lets one suspect at a time be on probation; see <see cref="Quarantine"/>. It is thread-safe.</summary>
/// <remarks>
/// A tenant's suspects queue among themselves first, so that they hold up another tenant's for one turn at most. Only
/// those that may have crashed a node also need the node's turn.
/// </remarks>
internal sealed class ProbationTurns(TimeProvider time)
{
    private readonly SemaphoreSlim _ofNode = new(1);

    /// <summary>Waits until no other suspect is on probation.</summary>
    /// <param name="probation">The turn ends when it is cancelled.</param>
    public async Task TakeAsync(Activation suspect, CancellationTokenSource probation)
    {
        Tenant tenant = suspect.Tenant;
        bool mayHaveCrashedNode =
            suspect.Record.State.Status == ProgramStatus.Running || !tenant.ProgramsWorker.IsProcess;
        SemaphoreSlim[] turns = mayHaveCrashedNode ? [tenant.Probation, _ofNode] : [tenant.Probation];
        foreach (SemaphoreSlim turn in turns)
        {
            await turn.WaitAsync(probation.Token).ConfigureAwait(false);
            probation.Token.Register(() => turn.Release());
        }
        // A worker decides when its program has passed, and must not be able to keep the turn.
        ITimer limit = time.CreateTimer(
            _ => probation.Cancel(),
            null,
            3 * Quarantine.MaxProbation,
            Timeout.InfiniteTimeSpan
        );
        probation.Token.Register(limit.Dispose);
    }
}
