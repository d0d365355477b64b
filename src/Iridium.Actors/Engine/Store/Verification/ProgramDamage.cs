using Google.Protobuf;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>What is wrong with the rows of one program, and the repair of everything but its current state.</summary>
/// <param name="corruptResults">Its results that do not match their checksums.</param>
internal sealed class ProgramDamage(ProgramRows rows, List<ResultRow> corruptResults)
{
    private readonly ProgramId _id = rows.Program.Id;
    private readonly long _instance = rows.Program.Instance;
    private readonly HistoryCheck _history = new(
        rows.Program.Instance,
        rows.Snapshots,
        rows.Entries,
        rows.ProvenSequence
    );
    private readonly OutputRow? _lastCorruptOutput = rows.Output.FindLast(row => !row.IsIntact(rows.Program.Instance));

    public IEnumerable<StoreFinding> Findings()
    {
        if (!_history.IsRecoverable)
            yield return new(StoreFindingKind.State, _id.Tenant, _id.Name, JoinProblems(), AdviseOnState());
        else if (_history.Problems.Count > 0)
        {
            yield return Repairable(
                StoreFindingKind.History,
                JoinProblems(),
                "The entries since its latest intact snapshot are complete. A repair discards the damaged part of its "
                    + "history, which can then be neither debugged nor restored. If it is quarantined, restore it."
            );
        }
        if (_lastCorruptOutput is not null)
        {
            yield return Repairable(
                StoreFindingKind.Output,
                $"Its output at offset {_lastCorruptOutput.StartOffset:N0} is corrupt.",
                "A repair discards its output up to there."
            );
        }
        if (corruptResults.Count > 0)
        {
            yield return Repairable(
                StoreFindingKind.Result,
                $"The retained results of {corruptResults.Count:N0} of its calls are corrupt.",
                "Repeating those calls fails, and does not run them again. A repair keeps that, and discards the data."
            );
        }
    }

    /// <remarks>
    /// The program may have continued since its rows were read. It only appends, so rows that were damaged still are.
    /// </remarks>
    public async ValueTask<bool> RepairAsync(SqlTransaction transaction)
    {
        await CatalogTable.LockAsync(transaction, [_instance]);
        if (_history.IsRecoverable)
            DiscardDamagedHistory(transaction);
        if (_lastCorruptOutput is not null)
            OutputTable.DeleteUpTo(transaction, _instance, _lastCorruptOutput.EndOffset, limit: int.MaxValue);
        foreach (ResultRow result in corruptResults)
        {
            var failure = ResultRow.Of(_instance, result.Key, result.ExpiresAt, CallResult.Corrupt().ToByteArray());
            transaction.Add(
                $"""
                UPDATE iridium_call SET checksum = {failure.Checksum}, data = {failure.Data}
                WHERE {Owned.By(_instance)} AND key = {result.Key} AND checksum = {result.Checksum}
                """
            );
        }
        return true;
    }

    private void DiscardDamagedHistory(SqlTransaction transaction)
    {
        SqlText ofProgram = $"WHERE {Owned.By(_instance)}";
        foreach ((long after, long upTo) in _history.BrokenSegments)
            transaction.Add($"DELETE FROM iridium_journal {ofProgram} AND sequence > {after} AND sequence <= {upTo}");
        foreach (PackedEntry snapshot in rows.Snapshots.Except(_history.Snapshots))
        {
            SqlText isUnchanged = $"sequence = {snapshot.SequenceNr} AND checksum = {snapshot.Checksum}";
            transaction.Add($"DELETE FROM iridium_snapshot {ofProgram} AND {isUnchanged}");
        }
    }

    private string JoinProblems() => $"{string.Join(". ", _history.Problems)}.";

    private string AdviseOnState()
    {
        string fromBackup =
            $"To see its state in a backup, run `iridium export FILE --store BACKUP --tenant {_id.Tenant}`, and "
            + "import that under another name.";
        return _history.RecoverableSequence == 0
            ? $"Nothing is left to restore it from. {fromBackup}"
            : $"`iridium restore {_id} --to {_history.RecoverableSequence} --tenant {_id.Tenant}` returns it to "
                + "its last intact entry. That undoes the later calls, although repeating their idempotency keys still "
                + "returns their results. Then verify again with --repair. "
                + "If a backup is newer than the damaged entry, "
                + $"prefer it: {fromBackup}";
    }

    private StoreFinding Repairable(StoreFindingKind kind, string problem, string advice) =>
        new(kind, _id.Tenant, _id.Name, problem, advice) { IsRepairable = true };
}
