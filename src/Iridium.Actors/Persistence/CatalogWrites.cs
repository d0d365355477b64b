namespace Iridium.Actors.Persistence;

internal static class CatalogWrites
{
    /// <summary>
    /// Changes the row of a program that is not active, and fences any activation that may still exist.
    /// </summary>
    /// <param name="results">What to store for the program in the same commit.</param>
    /// <returns>False if the row has changed since it was read.</returns>
    public static async Task<bool> OverwriteAsync(
        this IProgramStore store,
        ProgramRecord record,
        CatalogState state,
        params StoredResult[] results
    ) =>
        await store
            .ReplaceAsync(
                record,
                record.WithNewEpoch(store.Database.Environment.Random) with
                {
                    State = state,
                },
                results
            )
            .ConfigureAwait(false);

    /// <summary>Like <see cref="OverwriteAsync"/>, for a caller that continues with the new row's epoch.</summary>
    public static async Task<bool> ReplaceAsync(
        this IProgramStore store,
        ProgramRecord record,
        ProgramRecord next,
        params StoredResult[] results
    ) =>
        await store
            .CommitAsync(
                new ProgramCommit(next, CommitKind.Activate)
                {
                    PreviousEpoch = record.Epoch,
                    PreviousFuel = record.State.Fuel,
                    State = next.State,
                    Results = results,
                    Failures = NewFailures(record, next),
                }
            )
            .ConfigureAwait(false) == CommitOutcome.Committed;

    /// <summary>A fault is recorded without an activation, which would otherwise add it to its group.</summary>
    private static FailureOccurrence[] NewFailures(ProgramRecord before, ProgramRecord after) =>
        after.State.LastFailure is { } failure && failure != before.State.LastFailure
            ? [FailureOccurrence.Of(failure, after.Origin.Version, failure.Time)]
            : [];
}
