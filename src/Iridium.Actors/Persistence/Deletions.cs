using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Deletes programs. A program's row is replaced by a tombstone, and <see cref="Tombstones"/> purges its data. The
/// <see cref="DeletionLog"/> keeps its requests from its successors.
/// </summary>
internal sealed class Deletions(SqlDatabase database)
{
    /// <summary>
    /// Frees a program's name, fences its activation, updates its tenant and makes its watches due, in one transaction.
    /// Its data is left for <see cref="PurgeProgramAsync"/> or the <see cref="Sweeper"/>. A durable script's deployment
    /// is deleted with it.
    /// </summary>
    /// <param name="isReplacement">Whether the program has ended, and a request needs its name.</param>
    /// <returns>The row as it was; null if it does not exist.</returns>
    public Task<ProgramRecord?> DeleteProgramAsync(long instance, bool isReplacement = false) =>
        database.DeleteAsync(async transaction =>
        {
            DeletionLog.Hold(transaction);
            List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, [instance]).ConfigureAwait(false);
            if (isReplacement)
                Delete(transaction, programs, isReplacement);
            else
                DeleteWithChildren(transaction, programs);
            return programs.SingleOrDefault()?.Record;
        });

    /// <summary>
    /// Removes the data of a deleted program, its children without names, and the sources that only they used.
    /// </summary>
    /// <returns>Whether it has found such children.</returns>
    public async Task<bool> PurgeProgramAsync(long instance)
    {
        IReadOnlyList<(long Tenant, bool HasOrphans)> found = await database
            .QueryAsync(
                $"""
                SELECT tenant, CASE WHEN {Tombstones.HasOrphans} THEN 1 ELSE 0 END AS has_orphans
                FROM iridium_tombstone WHERE instance = {instance}
                """,
                row => (row.Long("tenant"), row.Bool("has_orphans"))
            )
            .ConfigureAwait(false);
        if (found is [(var ofFamily, HasOrphans: true)])
            await PurgeTenantAsync(ofFamily).ConfigureAwait(false);
        while (await Tombstones.PurgeProgramAsync(database, instance).ConfigureAwait(false))
            continue;
        // Without a tombstone, the sweep has come first, and goes on to remove the sources.
        while (found is [var (tenant, _)] && await BlobTable.SweepReleasedAsync(database, tenant).ConfigureAwait(false))
            continue;
        // On a full disk the node may have no lease, and then nothing sweeps.
        await database.ReclaimSpaceAsync().ConfigureAwait(false);
        return found is [(_, HasOrphans: true)];
    }

    /// <summary>Removes the data of all deleted programs of a tenant, and the sources that only they used.</summary>
    public async Task PurgeTenantAsync(long tenant)
    {
        while (await Tombstones.PurgeTenantAsync(database, tenant).ConfigureAwait(false))
            continue;
        while (await BlobTable.SweepReleasedAsync(database, tenant).ConfigureAwait(false))
            continue;
    }

    /// <summary>
    /// Takes a name from a program that waits for the job of its deleted deployment, so that a new program can have it.
    /// </summary>
    /// <returns>Whether such a program had the name.</returns>
    public async Task<bool> FreeNameAsync(ProgramId id)
    {
        IReadOnlyList<long> holders = await database
            .QueryAsync<long>(
                $"""
                SELECT instance FROM iridium_program
                WHERE tenant = {TenantTable.IdOf(id.Tenant)} AND name = {id.Name} AND NOT {CatalogTable.IsVisible}
                """
            )
            .ConfigureAwait(false);
        return holders.Count > 0
            && await database
                .WriteAsync("delete", async transaction =>
                {
                    DeletionLog.Hold(transaction);
                    List<LockedProgram> locked = await CatalogTable
                        .LockAsync(transaction, holders)
                        .ConfigureAwait(false);
                    DeletionLog.Add(transaction, locked);
                    foreach (LockedProgram program in locked)
                    {
                        // No program's name starts with a slash.
                        string name = $"/{program.Instance:x}";
                        transaction.Add(
                            $"UPDATE iridium_program SET name = {name} WHERE instance = {program.Instance}"
                        );
                        EndWatches(transaction, program);
                    }
                    return true;
                })
                .ConfigureAwait(false);
    }

    /// <summary>Deletes programs as a user asks for it: their children without names follow them.</summary>
    /// <remarks>
    /// Retention does not come here. A child can have work left long after its parent has ended, and a program that has
    /// not ended never expires.
    /// </remarks>
    public static void DeleteWithChildren(SqlTransaction transaction, List<LockedProgram> programs)
    {
        Delete(transaction, programs);
        foreach (LockedProgram program in programs)
        {
            transaction.Add(
                $"UPDATE iridium_tombstone SET sender = {program.Record.Sender} WHERE instance = {program.Instance}"
            );
        }
    }

    /// <param name="isReplacement">Whether the programs have ended, and a request needs their names.</param>
    public static void Delete(SqlTransaction transaction, List<LockedProgram> programs, bool isReplacement = false)
    {
        if (programs.Count == 0)
            return;
        IEnumerable<LockedProgram> failed = programs.Where(program => program.Record.State.LastFailure is not null);
        foreach (IGrouping<long, LockedProgram> ofTenant in failed.GroupBy(one => one.Tenant).OrderBy(one => one.Key))
            FailureTable.Forget(transaction, ofTenant.Key, [.. ofTenant.Select(program => program.Instance)]);
        DeletionLog.Add(transaction, programs, isReplacement);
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
        {
            TenantTable.AddUsage(
                transaction,
                tenant.Key,
                new TenantUsage
                {
                    Programs = -tenant.Count(),
                    StoredBytes = -tenant.Sum(program => program.BilledBytes),
                },
                []
            );
        }
        foreach (LockedProgram program in programs)
            EndWatches(transaction, program);

        // A script has a deployment of its own, under its own name. An import that fails removes only its own versions.
        List<LockedProgram> scripts = programs.FindAll(program =>
            program.Record is { Origin.Kind: ProgramKind.Script, IsStaged: false }
            && program.Record.Origin.Deployment == program.Record.Id.Name
        );
        foreach (LockedProgram script in scripts)
        {
            TenantTable.Lock(transaction, script.Tenant);
            DeploymentTable.Delete(transaction, script.Tenant, script.Record.Origin.Deployment);
        }
        foreach (string tenant in scripts.Select(script => script.Record.Id.Tenant).Distinct())
            Revisions.Advance(transaction, tenant);
    }

    /// <summary>Notifies the program's watchers, and drops the calls that a successor would otherwise get.</summary>
    private static void EndWatches(SqlTransaction transaction, LockedProgram program)
    {
        WatchTable.MakeDue(transaction, $"{program.Tenant}", program.Record.Id.Name);
        WatchTable.DeleteByTarget(transaction, $"{program.Tenant}", program.Record.Id.Name);
    }
}
