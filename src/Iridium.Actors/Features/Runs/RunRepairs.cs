using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Runs;

/// <summary>Finds and closes open failures, which are the runs whose status is <c>failed</c>.</summary>
/// <remarks>
/// A retry, a redelivery and a dismissal each lock the run's program, and take effect only if none of the others has
/// closed the run. So exactly one of them wins.
/// </remarks>
internal static class RunRepairs
{
    private static readonly SqlText CannotStart = $"(handler IS NULL AND call IS NULL)";

    /// <summary>Selects the open failures <c>f</c> of a program.</summary>
    public static SqlText FailedOf(SqlText instance) =>
        $"FROM iridium_run f {Db.Index("iridium_run_failed")} WHERE f.instance = {instance} AND f.status = 'failed'";

    /// <summary>Returns the condition that a program has an open failure.</summary>
    public static SqlText HasFailed(SqlText instance) => $"EXISTS (SELECT 1 {FailedOf(instance)})";

    /// <summary>What <see cref="Read"/> needs from a program <c>p</c>.</summary>
    /// <remarks>A failed timer that is on its way back must still find its instance, with its variables.</remarks>
    public static readonly SqlText Columns = $"""
        ({HasFailed($"p.instance")} OR (p.last_failure IS NOT NULL AND EXISTS (
            SELECT 1 FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE n.tenant = p.tenant AND n.target = p.name AND n.kind = 'call'))) AS has_open,
        (SELECT f.handler {FailedOf($"p.instance")} AND f.holds_events = TRUE LIMIT 1) AS holder
        """;

    public static FailureState Read(SqlRow row) => new(row.Bool("has_open"), row.TextOrNull("holder"));

    /// <summary>Returns the condition that a repair or a dismissal has closed a run.</summary>
    /// <remarks>The row of an open failure stays, but a closed one's can expire before its journal does.</remarks>
    public static SqlText IsClosed(ProgramRecord program, ProgramRun run) =>
        $"""
            COALESCE((SELECT status IN ('retried', 'dismissed') FROM iridium_run
                WHERE {RunTable.IsOfCall(program, run.Key)} AND retry = 0), {!run.IsObserved})
            """;

    /// <summary>Returns the condition that no repair has closed a run, or that its retry has failed again.</summary>
    /// <param name="key">Null for any open failure of the program.</param>
    public static SqlText NeedsRepair(ProgramRecord program, long? key)
    {
        if (key is null)
            return HasFailed($"{program.Instance}");
        return $"""
            EXISTS (SELECT 1 FROM iridium_run WHERE {RunTable.IsOfCall(program, key.Value)} AND retry = 0
                AND {Db.Unindexed("status")} IN ('failed', 'raised', 'cancelled'))
            """;
    }

    /// <summary>Returns a query for each run that a commit retries. It finds a row unless the run is closed.</summary>
    public static IEnumerable<SqlStatement> LockRetried(SqlTransaction transaction, ProgramCommit commit)
    {
        foreach (ProgramRun run in commit.Runs.Where(run => run.Status == RunStatus.Retried))
        {
            transaction.Add<long>(
                $"SELECT 1 FROM iridium_program WHERE instance = {commit.Program.Instance} {Db.Lock}"
            );
            yield return transaction.Add<long>($"SELECT 1 WHERE NOT {IsClosed(commit.Program, run)}");
        }
    }

    /// <summary>Returns the query of <see cref="Read"/> for one program.</summary>
    public static SqlText StateOf(long instance) =>
        $"SELECT {Columns} FROM iridium_program p WHERE p.instance = {instance}";

    /// <summary>
    /// After a program's end, only a redelivery can repair a run. One that it cannot start is dismissed, or it would
    /// keep the program forever. The others do not hold a successor.
    /// </summary>
    public static RowChange AfterEnd(long instance) =>
        new(
            "iridium_run",
            Db.Index("iridium_run_failed"),
            $"instance = {instance} AND status = 'failed' AND (holds_events OR {CannotStart})",
            $"holds_events = FALSE, status = CASE WHEN {CannotStart} THEN 'dismissed' ELSE status END"
        );

    /// <summary>Dismisses about a page of the open failures of programs that the transaction has locked.</summary>
    /// <returns>The programs that had some, and have none left.</returns>
    public static async ValueTask<List<LockedProgram>> DismissPageAsync(
        SqlTransaction transaction,
        List<LockedProgram> programs,
        SqlText? changes = null
    )
    {
        List<LockedProgram> done = [];
        foreach (LockedProgram program in programs.TakeWhile(_ => !transaction.Size!.HasChangedPage))
        {
            if (await DismissPageAsync(transaction, program, changes) >= Math.Max(1, program.Record.OpenFailures))
                done.Add(program);
        }
        return done;
    }

    /// <summary>The same for one program. It returns how many it has dismissed.</summary>
    public static async ValueTask<int> DismissPageAsync(SqlTransaction write, LockedProgram program, SqlText? changes)
    {
        int count = await ChangePageAsync(write, program.Tenant, FailedOf($"{program.Instance}"), changes);
        if (count > 0)
            Release(write, program.Record);
        return count;
    }

    /// <summary>Dismisses a page of the open failures that were left to a name, and returns their number.</summary>
    public static async ValueTask<int> DismissLeftAsync(SqlTransaction transaction, ProgramId name)
    {
        // No program's lock can keep a redelivery out.
        long? tenant = await TenantTable.LockAsync(transaction, name.Tenant);
        SqlText left = $"{FailedOf($"{RunTable.OwnerOf(name.Name)}")} AND +f.tenant = {tenant}";
        return await ChangePageAsync(transaction, tenant ?? 0, left, changes: null);
    }

    /// <summary>Marks the passivated programs <c>p</c> that match as failing, if they have an open failure.</summary>
    public static void MarkFailing(SqlTransaction transaction, SqlText condition) =>
        transaction.Add(
            $"""
            UPDATE iridium_program AS p SET status = 'failing'
            WHERE {condition} AND {Db.Unindexed("status")} IN ('idle', 'waiting') AND {HasFailed($"p.instance")}
            """
        );

    /// <summary>Lets a locked program go on, after failures were closed without its activation.</summary>
    public static void Release(SqlTransaction transaction, ProgramRecord program)
    {
        transaction.Add(
            $"""
            UPDATE iridium_program SET status = CASE WHEN waits_at IS NULL THEN 'idle' ELSE 'waiting' END
            WHERE instance = {program.Instance} AND {Db.Unindexed("status")} = 'failing'
                AND NOT {HasFailed($"{program.Instance}")}
            """
        );
        Notices.AnnounceDismissal(transaction, program);
    }

    /// <summary>Dismisses or changes the first page of the runs that <see cref="FailedOf"/> selects.</summary>
    /// <remarks><see cref="Db.Page"/> would miss a run that the sweep is giving its group.</remarks>
    private static async ValueTask<int> ChangePageAsync(SqlTransaction write, long tenant, SqlText of, SqlText? changes)
    {
        SqlText sizes = Db.Paged($"number", StoreTable.BytesOf("iridium_run"), $"{of} {Db.Lock}");
        long[] page = [.. await write.QueryAsync<long>($"SELECT number FROM {sizes} WHERE fits")];
        SqlText runs = $"tenant = {Db.Hidden(tenant)} AND number IN {page}";
        changes ??= SqlText.Raw("status = 'dismissed'");
        return await write.ExecuteAsync($"UPDATE iridium_run SET {changes} WHERE {runs}");
    }
}
