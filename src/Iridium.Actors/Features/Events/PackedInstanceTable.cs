using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>What a commit of an event's own instance writes to its run, in place of all its other rows.</summary>
/// <param name="Run">Its only run, which is running or has succeeded.</param>
/// <param name="Instance">The result of <see cref="PackedInstance.ToStored"/>.</param>
/// <param name="MayBeShort">Whether the instance has no other rows, as far as its activation knows.</param>
internal sealed record Packing(ProgramRun Run, byte[] Instance, bool MayBeShort);

/// <summary>Keeps the instance of a plain handler that has succeeded in the row of its run.</summary>
/// <remarks>
/// <para>
/// Such an instance can be described and debugged, but is never activated again. It goes with its event, so neither
/// retention nor an erasure has a program to delete.
/// </para>
/// <para>
/// It needs no entry in the <see cref="DeletionLog"/>, because only the event's row in the inbox can create an instance
/// of its name, and that row is gone.
/// </para>
/// </remarks>
internal sealed class PackedInstanceTable(SqlDatabase database)
{
    /// <summary>The runs that one step of a deployment's deletion passes. Each can have a packed instance.</summary>
    private const int DeletionPage = (int)(TransactionSize.Bound / 2 / PackedInstance.MaxBytes);

    /// <summary>What <see cref="Read"/> needs from a run <c>r</c> and its version <c>d</c>.</summary>
    public static readonly SqlText Columns =
        $"r.program, r.ended_at, r.packed_instance, d.version, d.template, d.image";

    /// <summary>The condition that joins those. Without its code, an instance cannot be replayed.</summary>
    public static readonly SqlText HasVersion = $"""
        r.packed_instance IS NOT NULL
        AND d.tenant = r.tenant AND d.name = r.deployment AND d.version = r.packed_version
        """;

    /// <summary>Writes the last commit of an instance that is not a short run, after its guard.</summary>
    public static void Write(SqlTransaction transaction, ProgramCommit commit)
    {
        ProgramRecord program = commit.Program;
        SqlText isOwn = $"tenant = {TenantTable.IdOf(program.Id.Tenant)} AND instance = {program.Instance}";
        transaction.AddIndependent($"DELETE FROM iridium_journal WHERE {isOwn}");
        transaction.AddIndependent($"DELETE FROM iridium_call WHERE {isOwn}");
        transaction.AddIndependent($"DELETE FROM iridium_output WHERE {isOwn}");
        // The node writes these between commits, and no commit mentions those of a call that was abandoned early.
        transaction.AddIndependent($"DELETE FROM iridium_pending WHERE {isOwn}");
        transaction.AddIndependent(Notices.DeletionOf(TenantTable.IdOf(program.Id.Tenant), program.Id.Name).All);
        InboxTable.Accept(transaction, commit);
        transaction.AddIndependent(Update(commit, Assignments(commit)));
    }

    /// <summary>Returns the statement that writes the run of a commit's <see cref="Packing"/>.</summary>
    /// <param name="kept">The assignments that keep its instance.</param>
    public static SqlText Update(ProgramCommit commit, SqlText kept)
    {
        ProgramRun run = commit.Packing!.Run;
        return $"""
            UPDATE iridium_run AS r SET status = {run.Status}, started_at = {run.StartedAt}, ended_at = {run.EndedAt},
                output_start = {run.OutputStart}, output_end = {run.OutputEnd}, cause = {run.Cause.ToByteArray()},
                outcome = {run.Outcome:encoded}, {kept}
            WHERE {IsOf(commit.Program.Id)} AND key = {run.Key} AND retry = 0
            """;
    }

    /// <summary>Returns the assignments that keep an instance that has ended.</summary>
    public static SqlText Assignments(ProgramCommit commit) =>
        $"""
            instance = NULL, call_key = NULL, packed_version = {commit.Program.Origin.Version},
                packed_instance = {commit.Packing!.Instance}, {ShortRunTable.End}
            """;

    /// <returns>Null if the instance is damaged, or is of a deleted deployment whose name is in use again.</returns>
    public static ProgramRecord? Read(SqlRow row, string tenant)
    {
        var template = new BlobHash(row.Text("template"));
        if (PackedInstance.FromStored(row.Bytes("packed_instance")) is not { } packed || !packed.HasRunOn(template))
            return null;
        var id = new ProgramId(tenant, row.Text("program"));
        var image = new BlobHash(row.Text("image"));
        var origin = new ProgramOrigin(
            id.Deployment,
            row.Int("version"),
            template,
            image,
            ProgramKind.Service,
            packed.Created
        );
        var state = new CatalogState
        {
            Status = ProgramStatus.Completed,
            EndedAt = row.TimeOrNull("ended_at"),
            Calls = 1,
            Fuel = packed.Fuel,
        };
        return new ProgramRecord(packed.Instance, id, origin, Epoch: 0, state, PreferredNode: null) { Packed = packed };
    }

    /// <summary>Notes in a new deletion of a deployment which runs are its own, and not a successor's.</summary>
    /// <remarks>The transaction must hold the tenant's lock, under which the runs of events are added.</remarks>
    public static void BeginDeletion(SqlTransaction transaction, JobRecord job) =>
        transaction.Add(
            $"""
            UPDATE iridium_job SET after_name = (SELECT CAST(MAX(number) + 1 AS TEXT) {RunsOf(job)}) WHERE id = {job.Id}
            """
        );

    /// <summary>Removes a page of a deleted deployment's instances, the latest first. Their runs stay.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> DeletePageAsync(SqlTransaction transaction, JobRecord job)
    {
        SqlText reached = $"(SELECT CAST(after_name AS BIGINT) FROM iridium_job WHERE id = {job.Id})";
        SqlText next = $"SELECT number {RunsOf(job)} AND number < {reached} ORDER BY number DESC LIMIT {DeletionPage}";
        long[] page = [.. await transaction.QueryAsync<long>(next)];
        if (page.Length == 0)
            return false;
        transaction.Add(Deletion($"tenant = {Db.Hidden(job.TenantId)} AND number IN {page}"));
        transaction.Add($"UPDATE iridium_job SET after_name = CAST({page[^1]} AS TEXT) WHERE id = {job.Id}");
        return page.Length == DeletionPage;
    }

    public async Task<ProgramRecord?> FindAsync(ProgramId id)
    {
        if (!EventNames.IsOwnName(id.Name))
            return null;
        SqlText query =
            $"SELECT {Columns} FROM iridium_run r CROSS JOIN iridium_deployment d WHERE {IsOf(id)} AND {HasVersion}";
        return await database.FindAsync(id.Tenant, query, row => Read(row, id.Tenant)).ConfigureAwait(false);
    }

    /// <summary>Removes an instance, and returns whether there was one. Its run stays.</summary>
    public async Task<bool> DeleteAsync(ProgramId id) =>
        await database.DeleteAsync(id.Tenant, Deletion(IsOf(id))).ConfigureAwait(false) > 0;

    /// <summary>Removes the instances of a tenant that have started before a time. Their runs stay.</summary>
    public async Task DeleteBeforeAsync(long tenant, DateTimeOffset time)
    {
        for (long after = 0; after < long.MaxValue; )
        {
            // Most old runs have lost theirs already, so a page is bounded by the rows that it reads.
            SqlText next = $"""
                SELECT number, packed_instance IS NOT NULL AND started_at < {time} AS is_old FROM iridium_run
                WHERE tenant = {tenant} AND number > {after} ORDER BY number LIMIT {DeletionPage:literal}
                """;
            IReadOnlyList<(long Number, bool IsOld)> page = await database
                .QueryAsync(NodeTask.Housekeeping, next, row => (row.Long("number"), row.Bool("is_old")))
                .ConfigureAwait(false);
            long[] old = [.. page.Where(run => run.IsOld).Select(run => run.Number)];
            if (old.Length > 0)
                await database
                    .DeleteAsync(NodeTask.Housekeeping, Deletion($"tenant = {Db.Hidden(tenant)} AND number IN {old}"))
                    .ConfigureAwait(false);
            after = page.Count < DeletionPage ? long.MaxValue : page[^1].Number;
        }
    }

    private static SqlText IsOf(ProgramId id) => $"r.tenant = {TenantTable.IdOf(id.Tenant)} AND r.program = {id.Name}";

    private static SqlText RunsOf(JobRecord job) =>
        $"""
            FROM iridium_run {Db.Index("iridium_run_deployment")}
            WHERE tenant = {job.TenantId} AND deployment = {job.Description.Deployment}
            """;

    private static SqlText Deletion(SqlText condition) =>
        $"UPDATE iridium_run AS r SET packed_instance = NULL WHERE {condition} AND packed_instance IS NOT NULL";
}
