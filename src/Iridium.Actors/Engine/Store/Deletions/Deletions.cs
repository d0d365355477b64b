using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Deletes programs. A program's row is replaced by a tombstone, which stays until its data has been purged, a bounded
/// number of rows at a time. The <see cref="DeletionLog"/> keeps its requests from its successors.
/// </summary>
/// <remarks>
/// A tombstone that has a sender also deletes the children that its program has started without a name. Those get such
/// tombstones in turn, so a family of any size goes in short transactions, and no crash leaves a part of it behind.
/// </remarks>
internal sealed class Deletions(SqlDatabase database)
{
    public static readonly Closure WithChildren = new(ForcedEnd.DeletionWithChildren, RunTable.InstanceDeleted);

    /// <summary>A condition on a tombstone and a program <c>c</c>.</summary>
    private static readonly SqlText IsOrphan =
        $"c.tenant = iridium_tombstone.tenant AND c.parent_sender = iridium_tombstone.sender";

    /// <summary>A condition on a tombstone.</summary>
    private static readonly SqlText HasOrphans =
        $"(iridium_tombstone.sender IS NOT NULL AND EXISTS (SELECT 1 FROM iridium_program c WHERE {IsOrphan}))";

    /// <summary>Bounds the programs that one transaction purges, so that it holds its locks briefly.</summary>
    private const int PageSize = 256;

    /// <summary>Each takes a round trip for each table.</summary>
    private const int MaxPurgedTenants = 32;

    private static readonly string[] DataTables =
    [
        .. StoreTable.All.Where(table => table.IsDeletedWithProgram).Select(table => table.Name),
    ];

    private static readonly SqlText HasNoData = SqlText.Join(
        " AND ",
        DataTables.Select(
            SqlText (table) =>
                $"""
                    NOT EXISTS (SELECT 1 FROM {SqlText.Raw(table)} d
                        WHERE d.tenant = iridium_tombstone.tenant AND d.instance = iridium_tombstone.instance)
                    """
        )
    );

    private readonly BlobTable _blobs = new(database);

    private sealed record Tombstone(long Tenant, bool HasOrphans);

    /// <summary>
    /// Frees a program's name, fences its activation, updates its tenant and makes its watches due, in one transaction.
    /// Its data is left for <see cref="PurgeProgramAsync"/> or the <see cref="Sweeper"/>. A durable script's deployment
    /// is deleted with it.
    /// </summary>
    /// <param name="isReplacement">Whether the program has ended, and a request needs its name.</param>
    /// <returns>The row as it was; null if it does not exist.</returns>
    public async Task<ProgramRecord?> DeleteProgramAsync(ProgramRecord program, bool isReplacement = false)
    {
        Closure closure = isReplacement ? new(ForcedEnd.Replacement, RunTable.InstanceDeleted) : WithChildren;
        ProgramRecord? deleted = null;
        while (!await database.DeleteAsync(program.Id.Tenant, DeletePageAsync).ConfigureAwait(false))
            continue;
        if (deleted is not null)
            database.Storage[program.Id.Tenant].NoteChange();
        return deleted;

        async ValueTask<bool> DeletePageAsync(SqlTransaction transaction)
        {
            if (await LockAsync(transaction, [program.Instance]) is not [var locked])
                return true;
            bool fits =
                await TakePageAsync(transaction, [locked], closure) is not []
                && (isReplacement || await EventRouter.TryCancelAsync(transaction, [locked]));
            if (fits)
                await DeleteAsync(transaction, locked, closure.Ending);
            if (fits || await closure.IsStoredAsync(transaction, locked.Instance))
                deleted ??= locked.Record;
            return fits;
        }
    }

    /// <summary>Does a page of a stored <see cref="Closure"/> whose program meets a condition.</summary>
    /// <remarks>It chooses at random, so that one which fails each time does not hold up the others.</remarks>
    /// <returns>False if there is none.</returns>
    public Task<bool> ContinueClosureAsync(SqlAccount account, SqlText? condition = null)
    {
        SqlText any = $"{Closure.Stored(condition)} ORDER BY {Db.Random} LIMIT 1";
        return database.WriteIfAnyAsync(account, "close", any, async (transaction, chosen) =>
        {
            transaction.AllowReserve();
            if (await LockAsync(transaction, chosen) is [{ HasClosure: true } program])
                await (await Closure.ReadAsync(transaction, program)).ContinueAsync(transaction, program);
            return true;
        });
    }

    /// <summary>Finishes the stored closures of a tenant's programs, or of one.</summary>
    /// <returns>Whether there were any.</returns>
    public async Task<bool> FinishClosuresAsync(string tenant, long? instance = null)
    {
        SqlText ofProgram = SqlText.If(instance is not null, $"AND instance = {instance}");
        SqlText condition = $"tenant = {TenantTable.IdOf(tenant)} {ofProgram}";
        bool hadAny = false;
        while (await ContinueClosureAsync(tenant, condition).ConfigureAwait(false))
            hadAny = true;
        return hadAny;
    }

    /// <summary>
    /// Removes the data of a deleted program, its children without names, and the sources that only they used.
    /// </summary>
    /// <returns>Whether it has found such children.</returns>
    public async Task<bool> PurgeProgramAsync(ProgramRecord program)
    {
        (long instance, string account) = (program.Instance, program.Id.Tenant);
        SqlText columns = $"tenant, CASE WHEN {HasOrphans} THEN 1 ELSE 0 END AS has_orphans";
        SqlText query = $"SELECT {columns} FROM iridium_tombstone WHERE instance = {instance}";
        Tombstone? found = await database.FindAsync<Tombstone>(account, query).ConfigureAwait(false);
        if (found is { HasOrphans: true })
            await PurgeTenantAsync(account, found.Tenant).ConfigureAwait(false);
        while (await PurgePageAsync(account, $"instance = {instance}").ConfigureAwait(false))
            continue;
        // Without a tombstone, the sweep has come first, and goes on to remove the sources.
        if (found is not null)
            await _blobs.SweepAllReleasedAsync(account, found.Tenant).ConfigureAwait(false);
        // On a full disk the node may have no lease, and then nothing sweeps.
        await database.ReclaimSpaceAsync().ConfigureAwait(false);
        return found is { HasOrphans: true };
    }

    /// <summary>Removes the data of all deleted programs of a tenant, and the sources that only they used.</summary>
    public async Task PurgeTenantAsync(SqlAccount account, long tenant)
    {
        // A surplus deletes nothing, and a full disk has no room for it.
        SqlText closing = $"tenant = {tenant} AND NOT {CommitPage.AreLeft}";
        while (await ContinueClosureAsync(account, closing).ConfigureAwait(false))
            continue;
        while (await PurgeTenantPageAsync(account, tenant).ConfigureAwait(false))
            continue;
        await _blobs.SweepAllReleasedAsync(account, tenant).ConfigureAwait(false);
    }

    /// <summary>Removes a page of the data of a tenant's deleted programs.</summary>
    /// <returns>Whether more may be waiting.</returns>
    public Task<bool> PurgeTenantPageAsync(SqlAccount account, long tenant) =>
        PurgePageAsync(account, $"tenant = {tenant}");

    /// <summary>Like <see cref="PurgeTenantPageAsync"/>, for all tenants.</summary>
    public Task<bool> PurgeAnyPageAsync() => PurgePageAsync(NodeTask.Housekeeping, $"instance >= {long.MinValue}");

    /// <summary>
    /// Deletes a program that waits for the job of its deleted deployment, so that a new program can have its name.
    /// </summary>
    /// <returns>Whether such a program had the name.</returns>
    public async Task<bool> FreeNameAsync(ProgramId id)
    {
        SqlText holder = $"""
            SELECT instance FROM iridium_program
            WHERE tenant = {TenantTable.IdOf(id.Tenant)} AND name = {id.Name} AND NOT {CatalogTable.IsVisible}
            """;
        bool wasHeld = false;
        // A transaction may close only a page of the holder's rows.
        while (await database.WriteIfAnyAsync(id.Tenant, "delete", holder, DeleteHolderAsync).ConfigureAwait(false))
            wasHeld = true;
        return wasHeld;

        async ValueTask<bool> DeleteHolderAsync(SqlTransaction transaction, long[] holders)
        {
            if (await TakePageAsync(transaction, await LockAsync(transaction, holders)) is [var program])
                await DeleteAsync(transaction, program, ForcedEnd.Deletion);
            return true;
        }
    }

    /// <summary>Deletes a program whose rows fit, and counts it for the job that was to delete it, if any.</summary>
    public static async ValueTask DeleteAsync(SqlTransaction transaction, LockedProgram program, ForcedEnd ending)
    {
        SqlQuery<long> jobs = transaction.Add<long>(
            $"SELECT deleted_by FROM iridium_origin WHERE id = {program.Origin} AND +deleted_by IS NOT NULL"
        );
        await transaction.FlushAsync();
        if (ending == ForcedEnd.DeletionWithChildren)
            DeleteWithChildren(transaction, [program]);
        else
            Delete(transaction, [program], ending == ForcedEnd.Replacement);
        jobs.Rows.ForEach(job => transaction.Add($"UPDATE iridium_job SET succeeded = succeeded + 1 WHERE id = {job}"));
    }

    /// <summary>Locks programs in order to delete them. The transaction must not have locked any row yet.</summary>
    public static ValueTask<List<LockedProgram>> LockAsync(SqlTransaction transaction, IEnumerable<long> programs)
    {
        DeletionLog.Hold(transaction);
        return CatalogTable.LockAsync(transaction, programs);
    }

    /// <summary>Returns the first of some locked programs, as many as one transaction can end or delete.</summary>
    /// <param name="closure">What the caller does with them; null for <see cref="ForcedEnd.Deletion"/>.</param>
    /// <returns>None if it has done a page of the first one's rows instead. Its closure then ends it.</returns>
    public static async ValueTask<List<LockedProgram>> TakePageAsync(
        SqlTransaction transaction,
        List<LockedProgram> programs,
        Closure? closure = null
    )
    {
        closure ??= new Closure(ForcedEnd.Deletion, RunTable.InstanceDeleted);
        bool isWithChildren = closure.Ending == ForcedEnd.DeletionWithChildren;
        if (programs is [{ HasClosure: true } first, ..])
        {
            Closure stored = await Closure.ReadAsync(transaction, first);
            // Another kind of deletion would leave the children and the events.
            bool takesOver = isWithChildren && stored.Ending is ForcedEnd.Deletion or ForcedEnd.Replacement;
            // A full disk has no room for a surplus. It may go only with the transaction that terminates its program.
            takesOver |=
                transaction.IsOnReserve
                && first.Record.HasSurplus
                && (isWithChildren || closure.Ending == ForcedEnd.Deletion);
            await (takesOver ? BeginAsync(first) : stored.ContinueAsync(transaction, first));
            return [];
        }
        programs = [.. programs.TakeWhile(program => !program.HasClosure)];
        while (programs is [_, ..] && await transaction.FindAsync<bool>(BeyondPage(programs.Select(p => p.Instance))))
        {
            if (programs is [var only])
                await BeginAsync(only);
            programs = programs[..(programs.Count / 2)];
        }
        return programs;

        // The events go first, because a watcher that a page has woken may publish one for a successor.
        async ValueTask BeginAsync(LockedProgram program)
        {
            if (isWithChildren && !await EventRouter.TryCancelAsync(transaction, [program]))
                return;
            closure.Terminate(transaction, [program]);
            transaction.Add(closure.Store(program.Instance));
            transaction.Add($"DELETE FROM iridium_surplus WHERE {Owned.By(program.Instance)}");
        }
    }

    /// <summary>Returns a query for whether the end of some programs changes more than a page.</summary>
    public static SqlText BeyondPage(IEnumerable<long> programs, int rows = TransactionSize.PageRows)
    {
        SqlText each = $"AS bytes FROM iridium_program p {Db.ByKey} CROSS JOIN";
        SqlText where = $"WHERE p.instance {Db.InFew([.. programs])} AND r.tenant = p.tenant";
        SqlText notices = $"UNION ALL SELECT {StoreTable.BytesOf("iridium_inbox", "r")} {each} iridium_inbox r";
        return $"""
            SELECT COUNT(*) > {rows:literal} OR COALESCE(SUM(bytes), 0) > {TransactionSize.Page:literal} FROM (
            SELECT {StoreTable.BytesOf("iridium_run", "r")} {each} iridium_run r {Db.Index("iridium_run_instance")}
                {where} AND r.instance = p.instance AND (r.ended_at IS NULL OR {Db.Unindexed("r.status")} = 'failed')
            {notices} {Db.Index("iridium_inbox_target")} {where}
                AND r.target = p.name AND r.kind IN ('watch', 'result', 'decision', 'permit')
            {notices} {Db.Index("iridium_inbox_awaits")} {where}
                AND r.awaits = p.name AND r.state = 'waiting' AND r.kind IN ('watch', 'result')
            UNION ALL SELECT 0 {each} iridium_program r {Db.Index("iridium_program_parent_sender")} {where}
                AND +p.parent_sender IS NOT NULL AND r.parent_sender = COALESCE(p.sender, p.instance)
            LIMIT {rows + 1:literal}) changed
            """;
    }

    /// <summary>Has a new child without a name deleted, if its parent was deleted during its start.</summary>
    /// <remarks>
    /// The shared lock has a deletion wait until it can see the child. The update keeps a purge that cannot see
    /// the child from removing the tombstone.
    /// </remarks>
    public static void RenewIfDeleted(SqlTransaction transaction, long child, Parentage parent)
    {
        if (parent.Sender is null)
            return;
        transaction.Add(
            $"""
            INSERT INTO iridium_tombstone (instance, tenant, sender)
            SELECT {parent.Instance}, tenant, parent_sender FROM iridium_program
            WHERE instance = {child} AND NOT EXISTS (SELECT 1 FROM iridium_program
                WHERE instance = {parent.Instance} {Db.Share})
            ON CONFLICT (instance) DO UPDATE SET sender = excluded.sender
            """
        );
    }

    /// <summary>Deletes programs as a user asks for it: their children without names follow them.</summary>
    /// <remarks>
    /// Retention does not come here. A child can have work left long after its parent has ended, and a program that has
    /// not ended never expires.
    /// </remarks>
    public static void DeleteWithChildren(SqlTransaction transaction, List<LockedProgram> programs)
    {
        Remove(transaction, programs);
        foreach (LockedProgram program in programs)
        {
            transaction.Add(
                $"UPDATE iridium_tombstone SET sender = {program.Record.Sender} WHERE instance = {program.Instance}"
            );
        }
    }

    /// <summary>Deletes programs, and leaves their children.</summary>
    /// <remarks>
    /// A child without a name passes its own such children to its parent. Nothing else would lead from that parent to
    /// them, when it is deleted or its subject is erased.
    /// </remarks>
    /// <param name="isReplacement">Whether the programs have ended, and a request needs their names.</param>
    public static void Delete(SqlTransaction transaction, List<LockedProgram> programs, bool isReplacement = false)
    {
        foreach (LockedProgram child in programs.Where(one => one.Record.Parent?.Sender is not null))
            transaction.Add(PassingOfChildren(child.Record).All);
        Remove(transaction, programs, isReplacement);
    }

    /// <remarks>
    /// The parent is read again, because an earlier statement may have changed it. An archive can make a program its
    /// own parent, whose children would meet the condition for ever.
    /// </remarks>
    public static RowChange PassingOfChildren(ProgramRecord child) =>
        new(
            "iridium_program",
            Db.Index("iridium_program_parent_sender"),
            $"""
            tenant = {Owned.TenantOf(child.Instance)} AND parent_sender = {child.Sender}
                AND {child.Sender} <> (
                    SELECT p.parent_sender FROM iridium_program p WHERE p.instance = {child.Instance})
            """,
            $"""
            (parent, parent_sender) = (
                SELECT p.parent, p.parent_sender FROM iridium_program p WHERE p.instance = {child.Instance})
            """
        );

    /// <summary>Deletes programs whose children the caller deletes too.</summary>
    public static void Remove(SqlTransaction transaction, List<LockedProgram> programs, bool isReplacement = false)
    {
        if (programs.Count == 0)
            return;
        IEnumerable<LockedProgram> failed = programs.Where(program => program.Record.State.LastFailure is not null);
        foreach (IGrouping<long, LockedProgram> ofTenant in failed.GroupBy(one => one.Tenant).OrderBy(one => one.Key))
            FailureTable.Forget(transaction, ofTenant.Key, [.. ofTenant.Select(program => program.Instance)]);
        // Disabling has recorded the loss of the name. A later number would reject the sends that have waited since.
        DeletionLog.Add(
            transaction,
            programs.Where(one => !(isReplacement && one.Record.State.Detail == DeploymentStates.WasDisabled)),
            isReplacement
        );
        if (isReplacement)
            programs.ForEach(program => transaction.Add(RunTable.LeavingToName(program.Record).All));
        RemoveRows(transaction, programs);
        long[] instances = [.. programs.Select(program => program.Instance)];
        foreach (LockedProgram program in programs)
        {
            transaction.Add(Notices.Waking($"{program.Tenant}", program.Record.Id.Name).All);
            transaction.Add(Notices.DeletionOf($"{program.Tenant}", program.Record.Id.Name).All);
        }
        foreach (long tenant in programs.Select(program => program.Tenant).Distinct())
            RunTable.Detach(transaction, tenant, instances);

        // A one-shot program has a deployment of its own, under its own name.
        List<LockedProgram> scripts = programs.FindAll(program =>
            program.Record.Origin.Kind == ProgramKind.OneShot
            && program.Record.Origin.Deployment == program.Record.Id.Name
        );
        foreach (LockedProgram script in scripts)
        {
            TenantTable.Lock(transaction, script.Tenant);
            DeploymentTable.Delete(transaction, script.Tenant, script.Record.Origin.Deployment);
        }
        List<LockedProgram> ofEachTenant = [.. scripts.DistinctBy(script => script.Tenant)];
        // The programs that a script has started outlive its deployment, and so its pause.
        ofEachTenant.ForEach(script => PauseTable.Unpark(transaction, script.Tenant));
        ofEachTenant.ForEach(script => Revisions.Advance(transaction, script.Record.Id.Tenant));
    }

    /// <summary>Takes programs out of the catalog and of their tenants' usage, and tells nobody.</summary>
    public static void RemoveRows(SqlTransaction transaction, List<LockedProgram> programs)
    {
        long[] instances = [.. programs.Select(program => program.Instance)];
        transaction.Add(
            $"""
            INSERT INTO iridium_tombstone (instance, tenant) SELECT instance, tenant FROM iridium_program
            WHERE instance IN {instances}
            """
        );
        transaction.Add($"DELETE FROM iridium_program WHERE instance IN {instances}");
        OriginTable.DeleteUnused(transaction, [.. programs.Select(program => program.Origin).Distinct()]);
        foreach (IGrouping<long, LockedProgram> tenant in programs.GroupBy(program => program.Tenant))
            TenantTable.AddUsage(transaction, $"id = {tenant.Key}", programs: -tenant.Count());
    }

    /// <summary>Has the nodes find the activations of deleted programs with their next leases.</summary>
    public static void Announce(SqlTransaction transaction, List<LockedProgram> deleted)
    {
        IEnumerable<LockedProgram> active = deleted.Where(program => program.Record.State.Owner is not null);
        foreach (string tenant in active.Select(program => program.Record.Id.Tenant).Distinct())
            Revisions.Advance(transaction, tenant);
    }

    private Task<bool> PurgePageAsync(SqlAccount account, SqlText condition) =>
        database.WriteIfAnyAsync(
            account,
            "delete",
            $"SELECT instance FROM iridium_tombstone WHERE {condition} ORDER BY instance LIMIT {PageSize}",
            PurgePageAsync
        );

    private static async ValueTask<bool> PurgePageAsync(SqlTransaction transaction, long[] page)
    {
        transaction.AllowReserve();
        DeletionLog.Hold(transaction);
        // A job and the sweep can purge the same program. The lock makes them take turns instead of deadlocking.
        SqlQuery<(long Tenant, long Instance)> locked = transaction.Add(
            $"SELECT tenant, instance FROM iridium_tombstone WHERE instance IN {page} ORDER BY instance {Db.Lock}",
            row => (row.Long("tenant"), row.Long("instance"))
        );
        bool hadOrphans = await DeleteOrphansAsync(transaction, page);
        ILookup<long, long> tenants = locked.Rows.ToLookup(one => one.Tenant, one => one.Instance);
        bool isFull = false;
        foreach (IGrouping<long, long> tenant in tenants.Take(MaxPurgedTenants).TakeWhile(_ => !isFull))
        {
            if (await transaction.ExecuteAsync(RunTable.DetachPage(tenant.Key, [.. tenant])) > 0)
                return true;
            SqlText areOwned = $"tenant = {tenant.Key} AND instance IN {tenant.ToArray()}";
            foreach (string table in DataTables)
                isFull = isFull || await transaction.DeletePageAsync(table, areOwned);
        }
        transaction.Add($"DELETE FROM iridium_tombstone WHERE instance IN {page} AND {HasNoData} AND NOT {HasOrphans}");
        return hadOrphans || page.Length == PageSize || isFull || tenants.Count > MaxPurgedTenants;
    }

    /// <returns>Whether there were any.</returns>
    private static async ValueTask<bool> DeleteOrphansAsync(SqlTransaction transaction, long[] page)
    {
        List<long> orphans = await transaction.QueryAsync<long>(
            $"""
            SELECT c.instance FROM iridium_tombstone CROSS JOIN iridium_program c
            WHERE iridium_tombstone.instance IN {page} AND {IsOrphan} LIMIT {PageSize}
            """
        );
        if (orphans.Count == 0)
            return false;
        var locked = await TakePageAsync(transaction, await CatalogTable.LockAsync(transaction, orphans), WithChildren);
        DeleteWithChildren(transaction, locked);
        Announce(transaction, locked);
        return true;
    }
}
