using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Loads and verifies a program's history. A deleted program has an empty one, whatever remains to be purged.
/// </summary>
internal sealed class HistoryReader(SqlDatabase database, ILogger logger)
{
    /// <summary>
    /// The most that the snapshots of a loaded history take together, unless the latest two alone take more. Retention
    /// counts compressed bytes, so it does not bound this.
    /// </summary>
    private const long MaxUnpackedBytes = 128 << 20;

    /// <summary>
    /// Reads what recovery needs, consistently. If the latest snapshot is corrupt, the previous one is used.
    /// </summary>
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

    /// <summary>Reads the retained history, without the damaged segments before the latest snapshot.</summary>
    /// <param name="allowsDamage">
    /// Whether to read each segment up to its first damage instead, even if the program cannot be recovered.
    /// </param>
    public async Task<StoredHistory> LoadAllAsync(long instance, bool allowsDamage = false)
    {
        HistoryRows rows = await database
            .ReadAsync(
                transaction => ValueTask.FromResult(HistoryTables.ReadAll(transaction, instance)),
                subject: instance
            )
            .ConfigureAwait(false);
        if (rows.Program is not [var program])
            return new StoredHistory([], []);
        var check = new HistoryCheck(instance, rows.Snapshots, rows.Entries, program.Checkpoint);
        if (!allowsDamage && !check.IsRecoverable)
            throw rows.Invalid(check.Problems[^1]);
        string? damage = check.Problems.Count > 0 ? $"{string.Join(". ", check.Problems)}." : null;
        if (!allowsDamage && damage is not null)
            logger.LogWarning("Leaving out damaged history of program instance {Instance}. {Damage}", instance, damage);
        IEnumerable<PackedEntry> entries = check.Entries.Where(entry =>
            allowsDamage
            || !check.BrokenSegments.Exists(broken =>
                entry.SequenceNr > broken.After && entry.SequenceNr <= broken.UpTo
            )
        );
        PackedEntry[] snapshots = [.. check.Snapshots];
        int skipped = CountBeyondLimit(snapshots);
        if (skipped > 0)
            entries = entries.Where(entry => entry.SequenceNr > snapshots[skipped].SequenceNr);
        return new StoredHistory([.. snapshots.Skip(skipped).Select(Unpack)], [.. entries.Select(Unpack)])
        {
            LastSequence = check.LastSequence,
            OutputEnd = program.OutputEnd,
            Damage = damage,
        };

        StoredEntry Unpack(PackedEntry intact) => intact.Unpack(instance)!.Value;
    }

    /// <summary>Returns how many of the earliest snapshots are left out, so that the history begins later.</summary>
    private static int CountBeyondLimit(PackedEntry[] snapshots)
    {
        long bytes = snapshots.Sum(snapshot => snapshot.Size);
        int count = 0;
        for (; bytes > MaxUnpackedBytes && count < snapshots.Length - 2; count++)
            bytes -= snapshots[count].Size;
        return count;
    }
}
