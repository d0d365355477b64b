using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// Keeps a <i>short run</i>: the running instance of a plain handler, whose owner, epoch and journal are in the row of
/// its run, and which has no other row.
/// </summary>
/// <remarks>
/// <para>
/// Only its first activation writes a short run, and nothing else reads one. Whoever needs the program, even to take
/// it over or to delete it, first <i>promotes</i> the run: that writes the rows which its commits would have written.
/// So all other code deals with ordinary programs.
/// </para>
/// <para>
/// Anybody may promote a run at any time, because the program keeps its owner and its epoch. A short commit then finds
/// no epoch in the run's row, and is repeated as an ordinary one, which the program's row accepts or fences.
/// </para>
/// </remarks>
internal sealed class ShortRunTable(SqlDatabase database)
{
    /// <summary>The runs that one transaction promotes. Each has up to <see cref="MaxParts"/> rows.</summary>
    public const int Page = 50;

    /// <summary>The entries and chunks of output of a short run. Each commit writes all of them again.</summary>
    public const int MaxParts = 32;

    /// <summary>Selects all short runs <c>s</c>. There are no more than the nodes have in memory.</summary>
    public static readonly SqlText All =
        $"FROM iridium_run s {Db.Index("iridium_run_short")} WHERE s.short_owner IS NOT NULL";

    /// <summary>Leaves out those whose deployment or tenant has been deleted.</summary>
    public static readonly SqlText Visible = $"{All} AND (SELECT o.id {VisibleOrigin}) IS NOT NULL";

    /// <summary>The assignments after which a run is not short.</summary>
    public static readonly SqlText End =
        $"short_owner = NULL, short_epoch = NULL, short_origin = NULL, short_journal = NULL";

    private static SqlText VisibleOrigin =>
        $"FROM iridium_origin o WHERE o.id = s.short_origin AND o.deleted_by IS NULL";

    /// <param name="Origin">Null if that has been deleted, or the name is taken. The run is then cancelled.</param>
    private sealed record Row(
        long Tenant,
        long Number,
        long Instance,
        string Program,
        long Owner,
        long Epoch,
        long? Origin,
        byte[] Journal
    );

    /// <summary>Selects the short run of a name.</summary>
    public static SqlText Of(ProgramId id) =>
        $"""
            FROM iridium_run s
            WHERE s.tenant = {TenantTable.IdOf(id.Tenant)} AND s.program = {id.Name} AND s.short_journal IS NOT NULL
            """;

    /// <summary>Selects the short runs of a deployment, or with null of a tenant.</summary>
    public static SqlText Of(SqlText tenant, string? deployment) =>
        $"{All} AND +s.tenant = {tenant} AND COALESCE(s.deployment = {deployment}, TRUE)";

    /// <summary>Returns the state that a promotion gives a program. One with any other cannot be short.</summary>
    public static CatalogState StateOf(PackedInstance packed, long? owner) =>
        new()
        {
            Status = ProgramStatus.Running,
            Owner = owner,
            Fuel = packed.Fuel,
            MemoryBytes = packed.MemoryBytes,
        };

    /// <summary>Writes all of a short commit but its usage. The origin of a first one must be held.</summary>
    /// <returns>The statement that changes one row if the commit is accepted.</returns>
    public static SqlStatement Write(SqlTransaction transaction, PendingCommit pending)
    {
        ProgramCommit commit = pending.Commit;
        ProgramRecord program = commit.Program;
        // Whoever cancels an event also locks its row before its run.
        InboxTable.Accept(transaction, commit);
        SqlText kept = $"short_journal = {commit.Packing!.Instance}";
        SqlText guard = $"AND short_epoch = {program.Epoch}";
        if (commit.Kind == CommitKind.Create)
        {
            kept = $"""
                {kept}, instance = {program.Instance}, short_owner = {commit.State!.Owner},
                    short_epoch = {program.Epoch}, short_origin = (SELECT o.id {OriginTable.ByKey(pending.Origin!)})
                """;
            guard = $"AND short_epoch IS NULL AND EXISTS ({CatalogTable.CheckCreation(pending.Origin!, commit)})";
        }
        SqlText assignments = pending.HasEnded ? PackedInstanceTable.Assignments(commit) : kept;
        return transaction.AddIndependent($"{PackedInstanceTable.Update(commit, assignments)} {guard}");
    }

    /// <summary>Keeps an event from starting a short run, in the commit that creates its instance without it.</summary>
    /// <remarks>
    /// Top-level code can make that commit while another node starts the handler. That node's statement would wait for
    /// the event's row, and not see the new program afterward. It does see a change to the row that it updates.
    /// </remarks>
    public static void Exclude(SqlTransaction transaction, ProgramRecord program) =>
        transaction.Add(
            $"""
            UPDATE iridium_run SET short_epoch = {program.Epoch}
            WHERE tenant = {TenantTable.IdOf(program.Id.Tenant)} AND program = {program.Id.Name}
                AND {Db.Unindexed("status")} = 'queued'
            """
        );

    /// <summary>Promotes a page of each of some selections.</summary>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> PromoteAsync(SqlTransaction transaction, params SqlText[] selections)
    {
        // The lock on the origin has a deletion wait until it can see the program.
        SqlQuery<Row>[] pages = Array.ConvertAll(selections, runs => transaction.Add<Row>(
                $"""
                SELECT s.tenant, s.number, s.instance, s.program, s.short_owner AS owner, s.short_epoch AS epoch,
                    s.short_journal AS journal,
                    (SELECT o.id {VisibleOrigin} {CatalogTable.HasNoNamesake($"s.program")} {Db.Share}) AS origin
                {runs} ORDER BY +s.instance LIMIT {Page:literal} {Db.Lock}
                """
            ));
        await transaction.FlushAsync();
        foreach (Row run in pages.SelectMany(page => page.Rows))
        {
            SqlText isRun = $"tenant = {run.Tenant} AND number = {run.Number}";
            if (run.Origin is null)
                RunTable.Detach(transaction, run.Tenant, [run.Instance]);
            else
                AddProgram(transaction, run);
            transaction.Add($"UPDATE iridium_run SET {End} WHERE {isRun}");
        }
        return Array.Exists(pages, page => page.Rows.Count == Page);
    }

    /// <summary>Gives a program its rows, if it is a short run.</summary>
    public Task PromoteAsync(ProgramId id) =>
        EventNames.IsOwnName(id.Name) ? PromoteAsync(id.Tenant, Of(id)) : Task.CompletedTask;

    /// <summary>Promotes the runs of a deployment, or with null of a tenant, so that the catalog lists them.</summary>
    public Task PromoteAsync(string tenant, string? deployment) =>
        PromoteAsync(tenant, Of(TenantTable.IdOf(tenant), deployment));

    /// <summary>Promotes the runs that a selection has now. It writes nothing if there are none.</summary>
    public async Task PromoteAsync(SqlAccount account, SqlText runs)
    {
        // Without this bound, a stream of events could keep it busy for ever.
        if (
            await database.FindAsync<long?>(account, $"SELECT MAX(+s.number) {runs}").ConfigureAwait(false)
            is not { } last
        )
            return;
        runs = $"{runs} AND +s.number <= {last}";
        // A deletion begins with this, and must succeed on a full disk.
        while (await database.DeleteAsync(account, write => PromoteAsync(write, runs)).ConfigureAwait(false))
            continue;
    }

    private static void AddProgram(SqlTransaction transaction, Row run)
    {
        // A damaged journal becomes a lost first entry, for which recovery quarantines the program.
        PackedInstance packed = PackedInstance.FromStored(run.Journal) ?? new PackedInstance();
        OutputChunk[] output = [.. packed.ReadOutput()];
        (string, SqlValue)[] columns =
        [
            ("tenant", run.Tenant),
            ("name", run.Program),
            ("instance", run.Instance),
            ("origin", run.Origin),
            ("created_at", packed.Created),
            ("previous_deletion", packed.PreviousDeletion),
            ("epoch", run.Epoch),
            ("status", ProgramStatus.Running),
            ("proven_sequence", Math.Max(1, packed.Entries.Count)),
            ("oldest_at", output.FirstOrDefault()?.Timestamp),
            .. CatalogTable.ColumnsOf(StateOf(packed, run.Owner)),
        ];
        transaction.Add($"INSERT INTO iridium_program ({columns:names}) VALUES ({columns:values})");
        foreach (StoredEntry entry in packed.History.Entries)
            HistoryTables.Insert(transaction, run.Instance, PackedEntry.Pack(run.Instance, entry, compress: false));
        foreach (OutputChunk chunk in output)
            OutputTable.Insert(transaction, run.Instance, OutputRow.Of(run.Instance, chunk), $"{packed.Entries.Count}");
        TenantTable.AddUsage(transaction, $"id = {run.Tenant}", programs: 1);
    }
}
