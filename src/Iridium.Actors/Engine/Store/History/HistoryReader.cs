using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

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
    public async Task<StoredProgram> LoadAsync(ProgramRecord program)
    {
        long instance = program.Instance;
        long? corrupt = null;
        while (true)
        {
            SqlText earlier = $"AND sequence < {corrupt ?? long.MaxValue}";
            SqlText latest = $"SELECT MAX(sequence) FROM iridium_snapshot WHERE {Owned.By(instance)} {earlier}";
            SqlText isLatest = $"AND sequence = ({latest})";
            SqlText followsLatest = $"AND sequence > COALESCE(({latest}), 0)";
            var found = await ReadAsync(program, isLatest, followsLatest, corrupt ?? 0).ConfigureAwait(false);
            if (found is not var (check, outputEnd))
                return new StoredProgram(null, [], 0);
            if (check.CorruptSnapshots is not [.., long sequenceNr])
            {
                if (!check.IsRecoverable)
                    throw Unrecoverable(instance, check);
                // The previous owner can have added a snapshot between two pages.
                StoredEntry? snapshot = check.Snapshots.LastOrDefault()?.Unpack();
                check.Entries.RemoveAll(entry => entry.SequenceNr <= snapshot?.SequenceNr);
                return new StoredProgram(snapshot, check.Entries.ConvertAll(entry => entry.Unpack()), outputEnd);
            }
            logger.LogWarning(
                "Snapshot {SequenceNr} of program instance {Instance} is corrupt. Recovering from earlier history.",
                sequenceNr,
                instance
            );
            corrupt = sequenceNr;
        }
    }

    /// <summary>Reads the retained history, without the damaged segments before the latest snapshot.</summary>
    /// <param name="allowsDamage">
    /// Whether to read each segment up to its first damage instead, even if the program cannot be recovered.
    /// </param>
    public async Task<StoredHistory> LoadAllAsync(ProgramRecord program, bool allowsDamage = false)
    {
        long instance = program.Instance;
        if (await ReadAsync(program, SqlText.Empty, SqlText.Empty).ConfigureAwait(false) is not var (check, outputEnd))
            return new StoredHistory([], []);
        if (!allowsDamage && !check.IsRecoverable)
            throw Unrecoverable(instance, check);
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
            OutputEnd = outputEnd,
            Damage = damage,
        };

        static StoredEntry Unpack(PackedEntry intact) => intact.Unpack();
    }

    /// <summary>
    /// Gives a lost entry an empty row, so that a restore can append after it. The row fails its checksum, so the entry
    /// still counts as damaged.
    /// </summary>
    public Task MarkLostAsync(ProgramRecord program, long sequenceNr) =>
        database.ExecuteAsync(
            program.Id.Tenant,
            "repair",
            $"""
            {HistoryTables.InsertEntry} SELECT tenant, instance, {sequenceNr}, created_at, {long.MaxValue},
                {Array.Empty<byte>()}
            FROM iridium_program WHERE instance = {program.Instance} ON CONFLICT DO NOTHING
            """
        );

    /// <summary>Reads and checks the snapshots and the entries that meet their conditions.</summary>
    /// <param name="known">A sequence number that is known to have been written.</param>
    /// <returns>Null if the program has been deleted.</returns>
    private async Task<(HistoryCheck Check, long OutputEnd)?> ReadAsync(
        ProgramRecord program,
        SqlText ofSnapshots,
        SqlText ofEntries,
        long known = 0,
        [CallerMemberName] string operation = ""
    )
    {
        long instance = program.Instance;
        SqlText ends = $"""
            SELECT {HistoryTables.Proven} AS proven, {OutputTable.End} AS output_end,
                {CommitPage.AreLeft} AS has_surplus
            FROM iridium_program p WHERE instance = {instance}
            """;
        var pages = new HistoryPages(database, program.Id.Tenant, instance)
        {
            OfSnapshots = ofSnapshots,
            OfEntries = ofEntries,
        };
        var found = await pages.ReadAsync(ReadEnds, operation).ConfigureAwait(false);
        if (found is not [var (proven, outputEnd, hasSurplus)])
            return null;
        // The previous owner can have committed since the row was read. Without its results, calls would run again.
        return await CommitPage.FinishAsync(database, program with { HasSurplus = hasSurplus }).ConfigureAwait(false)
            ? await ReadAsync(program, ofSnapshots, ofEntries, known, operation).ConfigureAwait(false)
            : (new HistoryCheck(instance, pages.Snapshots, pages.Entries, Math.Max(proven, known)), outputEnd);

        ValueTask<List<(long, long, bool)>> ReadEnds(SqlTransaction read) =>
            new(read.Add(ends, row => (row.Long("proven"), row.Long("output_end"), row.Bool("has_surplus"))).Rows);
    }

    private static InvalidDataException Unrecoverable(long instance, HistoryCheck check) =>
        new(
            $"{check.Problems[^1]} in the store (program instance {instance}). "
                + "`iridium store verify` says to which entry it can be restored."
        );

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
