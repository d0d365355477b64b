using Iridium.Actors.Store.Sql;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Store;

/// <summary>Removes the events of one subject, with their runs and instances, a page at a time.</summary>
/// <remarks>
/// Only a run leads to the instance of a plain handler. They go in one transaction, so an erasure that is repeated
/// after a crash finds all that is left. The instances' data is purged afterward, as for any deletion.
/// </remarks>
internal sealed class SubjectEraser(SqlDatabase database, string tenant, string subject)
{
    private const int PageSize = 256;

    private const string Reason = "Its subject was erased.";

    private readonly SqlText _tenant = TenantTable.IdOf(tenant);

    private EventQuery OfSubject => new() { Subject = subject };

    /// <summary>
    /// Returns the query for the waiting events that are too many for <see cref="ErasePageAsync()"/>; null if there are
    /// none. The caller must cancel them first, or they would start in a successor of the erased instance.
    /// </summary>
    /// <remarks>
    /// The earlier ones must stay until their instance goes. Its timers wait behind them, and a reminder would
    /// otherwise be sent for an invoice whose payment has just been cancelled.
    /// </remarks>
    public async Task<EventQuery?> FindSurplusAsync()
    {
        SqlText last = $"SELECT r.number {EventQueries.Waiting(tenant, OfSubject)} LIMIT 1 OFFSET {PageSize - 1}";
        return await database.FindAsync<long?>(last).ConfigureAwait(false) is { } run
            ? OfSubject with
            {
                After = run,
            }
            : null;
    }

    /// <returns>How many events it has removed, and whether it must be called again.</returns>
    public Task<(int Events, bool HasMore)> ErasePageAsync() => database.DeleteAsync(ErasePageAsync);

    /// <summary>Removes the data of the deleted instances, and their unnamed children.</summary>
    public async Task PurgeAsync()
    {
        if (await database.FindAsync<long?>($"SELECT {_tenant} AS id").ConfigureAwait(false) is not { } id)
            return;
        await new Deletions(database).PurgeTenantAsync(id).ConfigureAwait(false);
        database.Storage.NoteChange(tenant);
        await database.ScrubAsync().ConfigureAwait(false);
    }

    private async ValueTask<(int Events, bool HasMore)> ErasePageAsync(SqlTransaction transaction)
    {
        SqlText logged = EventQueries.Logged(tenant, OfSubject);
        SqlText page = $"SELECT e.number {logged} {EventQueries.InOrder} LIMIT {PageSize}";
        long[] events = [.. await transaction.QueryAsync<long>(page)];
        (long[] expected, bool isComplete) = await FindInstancesAsync(transaction, events);
        List<LockedProgram> programs = await Deletions.LockAsync(transaction, expected);
        if (await TenantTable.LockAsync(transaction, tenant) is not { } id)
            return (0, false);
        await PauseTable.RequireNoTransferAsync(transaction, tenant);
        events = [.. await transaction.QueryAsync<long>(page)];
        // This waits for a commit that starts one of their handlers, so the next query sees its instance.
        SqlText keys = $"SELECT call_key {RunsOf(events)}";
        var cancelled = await EventRouter.CancelAsync(transaction, id, keys, Reason);
        if (events.Length == PageSize)
        {
            SqlText later = $"SELECT r.call_key {EventQueries.Waiting(tenant, OfSubject)} LIMIT {2 * PageSize}";
            cancelled.AddRange(await EventRouter.CancelAsync(transaction, id, later, Reason));
        }
        foreach (string target in cancelled.Select(row => row.Target).Distinct())
            InboxTable.Advance(transaction, _tenant, target);
        if ((await FindInstancesAsync(transaction, events)).Instances.Except(expected).Any())
            return (0, true);

        Deletions.DeleteWithChildren(transaction, programs);
        // Nodes find the activations of deleted programs with their next leases.
        if (programs.Exists(program => program.Record.State.Owner is not null))
            Revisions.Advance(transaction, tenant);
        if (!isComplete)
            return (0, true);
        RunTable.DeleteOfEvents(transaction, id, events);
        transaction.Add($"UPDATE iridium_event SET {EventLog.KeepOnlyId} WHERE tenant = {id} AND number IN {events}");
        return (events.Length, events.Length == PageSize);
    }

    private SqlText RunsOf(long[] events) =>
        $"FROM iridium_run {Db.Index("iridium_run_event")} WHERE tenant = {_tenant} AND event IN {events}";

    /// <remarks>
    /// A subject's instance outlives its events. In a deployment without handlers for subjects, the same key can mean
    /// something else, such as order 7 instead of ticket 7.
    /// </remarks>
    private async ValueTask<(long[] Instances, bool IsComplete)> FindInstancesAsync(
        SqlTransaction transaction,
        long[] events
    )
    {
        SqlQuery<string> ofRuns = transaction.Add<string>($"SELECT DISTINCT program {RunsOf(events)}");
        List<(string Name, string Handlers)> versions = await transaction.QueryAsync(
            $"SELECT DISTINCT name, handlers FROM iridium_deployment WHERE tenant = {_tenant} AND handlers IS NOT NULL",
            row => (row.Text("name"), row.Text("handlers"))
        );
        versions.RemoveAll(one => Handler.Parse(one.Handlers).All(handler => handler.Kind == HandlerKind.Own));
        string[] names = [.. ofRuns.Rows.Union(versions.Select(one => $"{one.Name}/{subject}"))];

        SqlText isProgram = $"p.tenant = {_tenant} AND {ImportTable.IsPublished("p")}";
        SqlQuery<long>[] instances = Array.ConvertAll(names, name =>
            transaction.Add<long>(
                $"SELECT instance FROM iridium_program p {Db.ByName} WHERE {isProgram} AND name = {name}"
            )
        );
        // Children follow their parent's deletion, unless that parent has expired or was replaced.
        long[] parents = Array.ConvertAll(names, DeletionLog.SubjectOf);
        List<long> children = await transaction.QueryAsync<long>(
            $"""
            SELECT instance FROM iridium_program p {Db.Index("iridium_program_parent")}
            WHERE {isProgram} AND parent IN {parents} AND parent IS NOT NULL AND +parent_sender IS NOT NULL
            ORDER BY instance LIMIT {PageSize}
            """
        );
        return ([.. children.Union(instances.SelectMany(found => found.Rows))], children.Count < PageSize);
    }
}
