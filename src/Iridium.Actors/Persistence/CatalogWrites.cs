namespace Iridium.Actors.Persistence;

internal static class CatalogWrites
{
    /// <summary>
    /// Changes the row of a program that is not active, and fences any activation that may still exist.
    /// </summary>
    /// <returns>False if the row has changed since it was read.</returns>
    public static async Task<bool> OverwriteAsync(this IProgramStore store, ProgramRecord record, CatalogState state) =>
        await store
            .CommitAsync(
                new ProgramCommit(record with { Epoch = record.Epoch + 1 }, CommitKind.Activate) { State = state }
            )
            .ConfigureAwait(false) == CommitOutcome.Committed;
}
