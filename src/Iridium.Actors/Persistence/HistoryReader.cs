using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Loads and verifies a program's history. A deleted program has an empty one, whatever remains to be purged.
/// </summary>
internal sealed class HistoryReader(SqlDatabase database, ILogger logger)
{
    public async Task<StoredProgram> LoadAsync(long instance)
    {
        long? corrupt = null;
        while (true)
        {
            long before = corrupt ?? long.MaxValue;
            HistoryRows rows = await database
                .ReadAsync(transaction => ValueTask.FromResult(HistoryTables.ReadLatest(transaction, instance, before)))
                .ConfigureAwait(false);
            if (rows.Program is not [var program])
                return new StoredProgram(null, [], 0);
            PackedEntry? packed = rows.Snapshots.SingleOrDefault();
            StoredEntry? snapshot = packed?.Unpack(instance);
            if (packed is null || snapshot is not null)
            {
                return new StoredProgram(
                    snapshot,
                    rows.VerifyEntries(snapshot?.SequenceNr ?? 0, corrupt ?? 0),
                    program.OutputEnd
                );
            }
            logger.LogWarning(
                "Snapshot {SequenceNr} of program instance {Instance} is corrupt. Recovering from earlier history.",
                packed.SequenceNr,
                instance
            );
            corrupt = packed.SequenceNr;
        }
    }

    public async Task<StoredHistory> LoadAllAsync(long instance)
    {
        HistoryRows rows = await database
            .ReadAsync(transaction => ValueTask.FromResult(HistoryTables.ReadAll(transaction, instance)))
            .ConfigureAwait(false);
        if (rows.Program.Count == 0)
            return new StoredHistory([], []);
        List<StoredEntry> snapshots = rows.Snapshots.ConvertAll(snapshot =>
            snapshot.Unpack(instance) ?? throw rows.Invalid($"Snapshot {snapshot.SequenceNr} is corrupt")
        );
        long after = rows.Entries is [{ SequenceNr: 1 }, ..] ? 0 : snapshots.FirstOrDefault().SequenceNr;
        return new StoredHistory(
            snapshots,
            rows.VerifyEntries(after, snapshots.LastOrDefault().SequenceNr, allowsGaps: true)
        );
    }
}
