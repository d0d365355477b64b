using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Events;

/// <summary>Removes the events of one subject, with their runs and instances, a page at a time.</summary>
/// <remarks>
/// Only a run leads to the instance of a plain handler. They go in one transaction, so an erasure that is repeated
/// after a crash finds all that is left. The instances' data is purged afterward, as for any deletion.
/// </remarks>
internal sealed class SubjectEraser(SqlDatabase database, string tenant, string subject)
{
    private const int PageSize = 256;

    /// <summary>Each name takes a row in the log of deletions.</summary>
    private const int MaxTargets = 512;

    private const string Reason = "Its subject was erased.";

    private static readonly Closure Erasure = new(ForcedEnd.DeletionWithChildren, Reason);

    private static readonly SqlText Status = Db.Unindexed("status");

    private readonly SqlText _tenant = TenantTable.IdOf(tenant);

    /// <summary>The runs whose instances are gone, in the latest transaction and in the latest committed one.</summary>
    private RunPage? _reached,
        _passed;

    /// <summary>The names that are left to erase. A transaction takes the first, and those of its runs.</summary>
    private string[]? _targets;

    private sealed record Code(string Name, long Version, string Handlers);

    /// <param name="Names">The names of its instances, whether or not those exist.</param>
    /// <param name="IsComplete">False if there may be more children.</param>
    private sealed record Found(long[] Instances, string[] Names, bool IsComplete)
    {
        /// <summary>The names that are per subject.</summary>
        public string[] Targets { get; } = Array.FindAll(Names, name => !EventNames.IsOwnName(name));
    }

    /// <returns>How many events it has removed, and whether it must be called again.</returns>
    /// <remarks>The runs of a wide event stay until it is gone, or a redelivery could repeat them.</remarks>
    public async Task<(int Events, bool HasMore)> ErasePageAsync()
    {
        // A crash can leave a send to the subject in the surplus of any program.
        if (_targets is null)
            await new Deletions(database).FinishClosuresAsync(tenant).ConfigureAwait(false);
        _targets ??= await ListTargetsAsync().ConfigureAwait(false);
        (int Events, bool HasMore) erased = await database.DeleteAsync(tenant, ErasePageAsync).ConfigureAwait(false);
        erased.HasMore = erased.HasMore || TryPassTargets();
        _passed = _reached;
        if (_passed is not { Start: > 0, End: null, Events: [long wide] })
            return erased;
        _passed = null;
        while (await database.DeleteAsync(tenant, DeleteRunsAsync).ConfigureAwait(false))
            continue;
        return erased;

        ValueTask<bool> DeleteRunsAsync(SqlTransaction transaction) =>
            transaction.DeletePageAsync("iridium_run", $"tenant = {_tenant} AND event = {wide}");
    }

    /// <summary>Waits for the creations that the erasure could not see, because they had not been committed.</summary>
    /// <remarks>Later ones see the deletions of their names. No program is locked, which a creation may need.</remarks>
    /// <returns>Whether the subject has an instance again.</returns>
    public async Task<bool> AwaitCreationsAsync()
    {
        _targets = await ListTargetsAsync().ConfigureAwait(false);
        while (!await database.DeleteAsync(tenant, AwaitCreationsAsync).ConfigureAwait(false))
        {
            if (!TryPassTargets())
                return false;
        }
        return true;
    }

    private bool TryPassTargets() => (_targets = [.. _targets!.Skip(MaxTargets)]).Length > 0;

    private async ValueTask<bool> AwaitCreationsAsync(SqlTransaction transaction)
    {
        if (await transaction.FindAsync<long?>($"SELECT {_tenant} AS id") is not { } id)
            return false;
        TenantTable.ExcludeCreations(transaction, id);
        Found found = await FindInstancesAsync(transaction, new RunPage(_tenant, [], Start: 0, End: null));
        return found.Instances.Length > 0;
    }

    /// <summary>Removes the data of the deleted instances, and their unnamed children.</summary>
    public async Task PurgeAsync()
    {
        if (await database.FindAsync<long?>(tenant, $"SELECT {_tenant} AS id").ConfigureAwait(false) is not { } id)
            return;
        await new Deletions(database).PurgeTenantAsync(tenant, id).ConfigureAwait(false);
        database.Storage[tenant].NoteChange();
        await database.ScrubAsync(tenant).ConfigureAwait(false);
    }

    /// <summary>Returns those of some events that must stay, because only they lead an erasure to a child.</summary>
    public static async ValueTask<IEnumerable<long>> FindNeededAsync(
        SqlTransaction transaction,
        long tenant,
        long[] events
    )
    {
        List<(long Event, long Parent)> plain = await transaction.QueryAsync(
            $"""
            SELECT DISTINCT r.event, r.program
            FROM iridium_event e CROSS JOIN iridium_run r {Db.Index("iridium_run_event")}
            WHERE e.tenant = {Db.Hidden(tenant)} AND e.number IN {events} AND {Db.Unindexed("e.subject")} IS NOT NULL
                AND r.tenant = e.tenant AND r.event = e.number
                AND r.program LIKE '%/{SqlText.Raw(EventNames.OwnKeyPrefix)}%'
            """,
            row => (row.Long("event"), DeletionLog.SubjectOf(row.Text("program")))
        );
        if (plain.Count == 0)
            return [];
        SqlText children = ChildrenOf($"{tenant}", [.. plain.Select(run => run.Parent)]);
        HashSet<long> parents = [.. await transaction.QueryAsync<long>($"SELECT DISTINCT parent {children}")];
        return plain.Where(run => parents.Contains(run.Parent)).Select(run => run.Event);
    }

    /// <summary>Selects the unnamed children <c>p</c> of the programs whose names have some hashes.</summary>
    private static SqlText ChildrenOf(SqlText tenant, long[] parents) =>
        $"""
            FROM iridium_program p {Db.Index("iridium_program_parent")}
            WHERE p.tenant = {tenant}
                AND parent IN {parents} AND parent IS NOT NULL AND +parent_sender IS NOT NULL
            """;

    private async ValueTask<(int Events, bool HasMore)> ErasePageAsync(SqlTransaction transaction)
    {
        SqlText logged = EventQueries.Logged(tenant, new EventQuery { Subject = subject });
        SqlText page = $"SELECT e.number {logged} {EventQueries.InOrder} LIMIT {PageSize}";
        _reached = _passed;
        RunPage runs = await FindRunsAsync(transaction, [.. await transaction.QueryAsync<long>(page)]);
        Found expected = await FindInstancesAsync(transaction, runs);
        List<long> senders = await FindSendersAsync(transaction, expected.Targets);
        List<LockedProgram> locked = await Deletions.LockAsync(transaction, expected.Instances.Union(senders));
        List<LockedProgram> programs = locked.FindAll(program => expected.Instances.Contains(program.Instance));
        if (await TenantTable.LockRowAsync(transaction, tenant) is not { } id)
            return (0, false);
        await PauseTable.RequireNoTransferAsync(transaction, tenant);
        if (await TryShortenQueueAsync(transaction, id, expected.Targets))
            return (0, true);
        List<LockedProgram> first = await Deletions.TakePageAsync(transaction, programs, Erasure);
        if (first.Count < programs.Count)
        {
            // The others keep their events, which their timers wait for.
            if (await EventRouter.TryCancelAsync(transaction, first))
                Deletions.DeleteWithChildren(transaction, first);
            Deletions.Announce(transaction, first);
            return (0, true);
        }

        long[] all = [.. await transaction.QueryAsync<long>(page)];
        runs = await FindRunsAsync(transaction, all);
        long[] events = runs.Events;
        // This waits for a commit that starts one of their handlers, so the next query sees its instance.
        var cancelled = await EventRouter.CancelAsync(transaction, id, $"SELECT call_key {runs.From}", Reason);
        // The events of later pages would start in a successor.
        foreach (string target in expected.Targets)
            await EventRouter.CancelAsync(transaction, id, KeysOf(target), Reason);
        foreach (string target in cancelled.Select(row => row.Target).Except(expected.Targets))
            InboxTable.Advance(transaction, _tenant, target);
        SqlText shortRuns = $"{ShortRunTable.Of(_tenant, deployment: null)} AND +s.event IN {events}";
        bool hasShortRuns = await ShortRunTable.PromoteAsync(transaction, shortRuns);
        Found current = await FindInstancesAsync(transaction, runs);

        Deletions.DeleteWithChildren(transaction, programs);
        // A node that has read an event already would otherwise create its instance after the erasure.
        DeletionLog.Add(transaction, tenant, current.Targets);
        Deletions.Announce(transaction, programs);
        if (hasShortRuns || !expected.IsComplete || current.Instances.Except(expected.Instances).Any())
            return (0, true);
        SqlText calls = $"""
            FROM iridium_inbox {Db.Index("iridium_inbox_target")}
            WHERE tenant = {id} AND target IN ({ListOf(current.Targets)}) AND kind = 'call'
            """;
        SqlText keys = $"SELECT key FROM iridium_inbox WHERE {InboxTable.PageOf(calls)}";
        int withdrawn = (await EventRouter.CancelAsync(transaction, id, keys, Reason)).Count;
        if (withdrawn > 0 || await RunTable.DeleteOfNamesAsync(transaction, id, current.Names))
            return (0, true);
        if ((await FindSendersAsync(transaction, current.Targets)).Except(senders).Any())
            return (0, true);
        // A redelivery of another program's send would otherwise create the instance again, with the erased arguments.
        SqlText ended = $"{IsSendTo(current.Targets)} AND {Status} NOT IN ('queued', 'running', 'waiting')";
        bool hasMoreSends = await transaction.DeletePageAsync("iridium_run", ended);
        foreach (LockedProgram sender in locked.ExceptBy(expected.Instances, program => program.Instance))
            RunRepairs.Release(transaction, sender.Record);
        if (hasMoreSends)
            return (0, true);
        _reached = runs;
        if (runs.End is not null)
            return (0, true);
        transaction.Add($"DELETE {runs.From}");
        transaction.Add($"DELETE FROM iridium_fanout WHERE tenant = {id} AND event IN {events}");
        transaction.Add(
            $"""
            UPDATE iridium_event SET {EventLog.KeepOnlyId} {runs.StaysDue}
            WHERE tenant = {Db.Hidden(id)} AND number IN {events}
            """
        );
        return (events.Length, all.Length == PageSize || events.Length < all.Length);
    }

    private ValueTask<RunPage> FindRunsAsync(SqlTransaction transaction, long[] events) =>
        _passed is { Events: [long wide], End: { } next } && events.Contains(wide)
            ? RunPage.FindAsync(transaction, _tenant, [wide], next)
            : RunPage.FindAsync(transaction, _tenant, events);

    /// <summary>Cancels a page of a queue that is too long to go with its instance.</summary>
    /// <remarks>
    /// The first events of each instance stay until it goes. Its timers wait behind them, and a reminder would
    /// otherwise be sent for an invoice whose payment has just been cancelled.
    /// </remarks>
    /// <returns>False if all queues are short enough.</returns>
    private async ValueTask<bool> TryShortenQueueAsync(SqlTransaction transaction, long id, string[] targets)
    {
        int cancelled = 0;
        foreach (string target in targets)
        {
            int kept = Math.Clamp(RunPage.MaxRuns / targets.Length, 1, PageSize);
            SqlText surplus = $"{KeysOf(target)} LIMIT {PageSize} OFFSET {kept}";
            cancelled += (await EventRouter.CancelAsync(transaction, id, surplus, Reason)).Count;
            if (cancelled >= PageSize)
                return true;
        }
        return false;
    }

    /// <summary>Returns the programs that have a failed send to one of some names.</summary>
    private ValueTask<List<long>> FindSendersAsync(SqlTransaction transaction, string[] targets) =>
        transaction.QueryAsync<long>(
            $"""
            SELECT DISTINCT instance FROM iridium_run {Db.Index("iridium_run_target")}
            WHERE {IsSendTo(targets)} AND {Status} = 'failed' AND +instance IS NOT NULL
            """
        );

    private SqlText IsSendTo(string[] targets) => $"tenant = {_tenant} AND target IN ({ListOf(targets)})";

    /// <remarks>SQL has no empty list, and no program has an empty name.</remarks>
    private static SqlText ListOf(string[] names) =>
        SqlText.Join(", ", names.DefaultIfEmpty("").Select(SqlText (name) => $"{name}"));

    private SqlText KeysOf(string target) => $"SELECT n.key {InboxTable.EventsOf(_tenant, target)}";

    /// <remarks>
    /// A subject's instance outlives its events. In a deployment without handlers for subjects, the same key can mean
    /// something else, such as order 7 instead of ticket 7.
    /// </remarks>
    private ValueTask<string[]> ListTargetsAsync()
    {
        return Paging
            .ReadAllAsync<Code>(pageSize: 1, ReadAfter, default)
            .Where(version => Handler.Parse(version.Handlers).Any(handler => handler.Kind != HandlerKind.Own))
            .Select(version => $"{version.Name}/{subject}")
            .Distinct()
            .ToArrayAsync();

        Task<IReadOnlyList<Code>> ReadAfter(Code? last)
        {
            SqlText next = $"""
                FROM iridium_deployment d WHERE tenant = {_tenant} AND handlers IS NOT NULL
                    AND (name, version) > ({last?.Name ?? ""}, {last?.Version ?? 0}) ORDER BY name, version
                """;
            SqlText page = $"FROM iridium_deployment d WHERE {Db.Page("iridium_deployment", "d", next)}";
            return database.QueryAsync<Code>(tenant, $"SELECT name, version, handlers {page} ORDER BY name, version");
        }
    }

    private async ValueTask<Found> FindInstancesAsync(SqlTransaction transaction, RunPage runs)
    {
        List<string> ofRuns = await transaction.QueryAsync<string>($"SELECT DISTINCT program {runs.From}");
        string[] names = [.. ofRuns.Union(_targets!.Take(MaxTargets))];
        SqlQuery<long>[] instances = Array.ConvertAll(names, name =>
            transaction.Add<long>(
                $"SELECT instance FROM iridium_program p {Db.ByName} WHERE p.tenant = {_tenant} AND name = {name}"
            )
        );
        // Children follow their parent's deletion, unless that parent has expired or was replaced.
        long[] parents = Array.ConvertAll(names, DeletionLog.SubjectOf);
        List<long> children = await transaction.QueryAsync<long>(
            $"SELECT instance {ChildrenOf(_tenant, parents)} ORDER BY instance LIMIT {PageSize}"
        );
        return new Found(
            [.. children.Union(instances.SelectMany(found => found.Rows))],
            names,
            children.Count < PageSize
        );
    }
}
