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

    private readonly SqlText _tenant = TenantTable.IdOf(tenant);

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
        SqlText logged = EventQueries.Logged(tenant, new EventQuery { Subject = subject });
        SqlText page = $"SELECT e.number {logged} {EventQueries.InOrder} LIMIT {PageSize}";
        long[] events = [.. await transaction.QueryAsync<long>(page)];
        long[] expected = await FindInstancesAsync(transaction, events);
        List<LockedProgram> programs = await Deletions.LockAsync(transaction, expected);
        if (await TenantTable.LockAsync(transaction, tenant) is not { } id)
            return (0, false);
        await PauseTable.RequireNoTransferAsync(transaction, tenant);
        events = [.. await transaction.QueryAsync<long>(page)];
        // This waits for a commit that starts one of their handlers, so the next query sees its instance.
        SqlText keys = $"SELECT call_key {RunsOf(events)}";
        var cancelled = await EventRouter.CancelAsync(transaction, id, keys, "Its subject was erased.");
        foreach (string target in cancelled.Select(row => row.Target).Distinct())
            InboxTable.Advance(transaction, _tenant, target);
        if ((await FindInstancesAsync(transaction, events)).Except(expected).Any())
            return (0, true);

        Deletions.DeleteWithChildren(transaction, programs);
        RunTable.DeleteOfEvents(transaction, id, events);
        transaction.Add($"UPDATE iridium_event SET {EventLog.KeepOnlyId} WHERE tenant = {id} AND number IN {events}");
        // Nodes find the activations of deleted programs with their next leases.
        if (programs.Exists(program => program.Record.State.Owner is not null))
            Revisions.Advance(transaction, tenant);
        return (events.Length, events.Length == PageSize);
    }

    private SqlText RunsOf(long[] events) =>
        $"FROM iridium_run {Db.Index("iridium_run_event")} WHERE tenant = {_tenant} AND event IN {events}";

    /// <remarks>
    /// A subject's instance outlives its events. In a deployment without handlers for subjects, the same key can mean
    /// something else, such as order 7 instead of ticket 7.
    /// </remarks>
    private async ValueTask<long[]> FindInstancesAsync(SqlTransaction transaction, long[] events)
    {
        SqlText isProgram = $"p.tenant = {_tenant} AND {ImportTable.IsPublished("p")}";
        SqlQuery<long> ofRuns = transaction.Add<long>(
            $"""
            SELECT p.instance FROM iridium_program p {Db.ByName}
            WHERE {isProgram} AND p.name IN (SELECT program {RunsOf(events)})
            """
        );
        List<(long Instance, string Handlers)> keyed = await transaction.QueryAsync(
            $"""
            SELECT DISTINCT p.instance, d.handlers FROM iridium_deployment d CROSS JOIN iridium_program p {Db.ByName}
            WHERE d.tenant = {_tenant} AND d.handlers IS NOT NULL AND {isProgram} AND p.name = d.name || {"/" + subject}
            """,
            row => (row.Long("instance"), row.Text("handlers"))
        );
        keyed.RemoveAll(one => Handler.Parse(one.Handlers).All(handler => handler.Kind == HandlerKind.Own));
        return [.. ofRuns.Rows.Union(keyed.Select(one => one.Instance))];
    }
}
