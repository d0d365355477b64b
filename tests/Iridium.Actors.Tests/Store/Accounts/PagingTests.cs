using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Tests.Store;

/// <summary>
/// Operations on more rows than one transaction may have. <see cref="TransactionBoundAttribute"/> fails a test whose
/// operation doesn't divide them.
/// </summary>
public sealed class PagingTests : StoreTest
{
    private const int Rows = 18_000;
    private const int Segment = 1000;

    private static readonly string Numbers =
        $"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Rows})";

    [Fact]
    public async Task A_long_history_is_recovered_loaded_and_scanned()
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence == 10);
        long[] all = [.. Enumerable.Range(1, Rows).Select(sequence => (long)sequence)];

        StoredProgram recovered = await Store.History.LoadAsync(program);
        ProgramRows scanned = await new ProgramScanner(Store.Database, Tenant)
            .ReadAsync([program.Instance], default)
            .SingleAsync();

        Assert.Equal(10, recovered.Snapshot?.SequenceNr);
        Assert.Equal(all[10..], recovered.Entries.Select(entry => entry.SequenceNr));
        Assert.Equal(all, await JournalAsync(program));
        Assert.Equal(all, scanned.Entries.Select(entry => entry.SequenceNr));
        Assert.Equal(10, scanned.Snapshots.Single().SequenceNr);
        Assert.Equal(all[1..], scanned.Output.Select(chunk => chunk.EndOffset));
        Assert.Equal(1, (await Store.Output.ReadAsync(Tenant, program.Instance, 0, int.MaxValue))[0].Offset);
    }

    [Fact]
    public async Task A_history_of_large_entries_is_recovered()
    {
        ProgramRecord program = await CreateAsync("p");
        for (int sequence = 2; sequence <= 20; sequence++)
            await CommitAsync(new(program, CommitKind.Append) { Entry = Entry(sequence, 1 << 20) });

        Assert.Equal(20, (await Store.History.LoadAsync(program)).Entries.Count);
    }

    [Fact]
    public async Task A_history_that_is_pruned_between_two_pages_does_not_look_damaged()
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence == 5000);
        var pages = new HistoryPages(Store.Database, Tenant, program.Instance);

        await pages.ReadAsync(PruneAsync, "test");

        Assert.Empty(new HistoryCheck(program.Instance, pages.Snapshots, pages.Entries, proven: Rows).Problems);
        Assert.Equal(5001, pages.Entries[0].SequenceNr);

        async ValueTask<int> PruneAsync(SqlTransaction page)
        {
            await page.FlushAsync();
            return Database.Execute("DELETE FROM iridium_journal WHERE sequence <= 5000");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_history_is_removed_for_its_age_or_for_the_budget(bool isForBudget)
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence % Segment == 0);
        Database.Execute($"UPDATE iridium_program SET oldest_at = created_at, history_end = {Rows - Segment}");
        var scan = new StorageScan(Store.Database, new(1), Database.Scalar("SELECT id FROM iridium_tenant"), Tenant);

        await (isForBudget ? new HistoryBudget(Store.Database, scan).EnforceAsync(1) : SweepAsync(Now.AddDays(30)));

        Assert.Equal((0, 2), (Database.Count("iridium_output"), Database.Count("iridium_snapshot")));
        Assert.Equal(Rows - Segment + 1, (await JournalAsync(program))[0]);
        Assert.Equal(Segment, Database.Count("iridium_journal"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_segment_is_removed_for_its_age_or_for_the_budget(bool isForBudget)
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence >= Rows - 1);
        Database.Execute($"UPDATE iridium_program SET oldest_at = created_at, history_end = {Rows - 1}");
        var scan = new StorageScan(Store.Database, new(1), Database.Scalar("SELECT id FROM iridium_tenant"), Tenant);

        await (isForBudget ? new HistoryBudget(Store.Database, scan).EnforceAsync(1) : SweepAsync(Now.AddDays(30)));

        Assert.Equal([Rows], await JournalAsync(program));
        Assert.Equal(1, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task A_snapshot_begins_to_prune_a_long_segment_and_the_sweep_finishes_while_its_program_runs()
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence is 5 or Rows);
        Database.Execute("DELETE FROM iridium_output; UPDATE iridium_program SET oldest_at = NULL, owner = 1");
        StoredEntry next = Entry(Rows + 1, time: Now.AddDays(30));

        await CommitAsync(new(program, CommitKind.Append) { Entry = next, Snapshot = next });

        Assert.InRange(Database.Count("iridium_journal"), Rows - TransactionSize.PageRows, Rows - 6);
        StoredHistory history = await Store.History.LoadAllAsync(program, allowsDamage: true);
        Assert.Equal((null, Rows + 1), (history.Damage, history.Entries.Single().SequenceNr));
        await SweepAsync(Now.AddDays(30));
        Assert.Equal(1, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task The_sweep_finishes_a_recent_segment_that_the_budget_has_begun_to_remove()
    {
        ProgramRecord program = await CreateWithHistoryAsync(snapshotAt: sequence => sequence >= Rows - 1);
        Database.Execute($"UPDATE iridium_program SET oldest_at = NULL, history_end = {Rows - 1}");
        await Store.Database.WriteAsync(Tenant, "test", async write =>
        {
            await HistoryRetention.DropBeforeAsync(write, program.Instance, Now.AddDays(1));
            return true;
        });
        Assert.Equal(Rows - TransactionSize.PageRows, Database.Count("iridium_journal"));

        await SweepAsync(Now);

        Assert.Equal(1, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task Programs_with_large_rows_do_not_keep_the_sweep_from_going_on()
    {
        var failed = Passivated with { LastFailure = new(Now, "f", "Error", new string('x', 1 << 20), "") };
        for (int name = 0; name < 20; name++)
            await CommitAsync(
                Append(await CreateAsync($"p{name}", failed), 2) with
                {
                    Output = [new(0, Now, "x", false)],
                }
            );

        await SweepAsync(Now.AddDays(30));

        Assert.Equal(
            (0, 0),
            (Database.Count("iridium_output"), Database.Count("iridium_program WHERE oldest_at IS NOT NULL"))
        );
    }

    [Fact]
    public async Task The_sweep_goes_on_beyond_a_gap_in_the_history()
    {
        await CreateWithHistoryAsync(snapshotAt: sequence => sequence % Segment == 0);
        Database.Execute("UPDATE iridium_program SET oldest_at = created_at");
        Database.Execute($"DELETE FROM iridium_journal WHERE sequence BETWEEN {Segment + 1} AND {9 * Segment}");
        Database.Execute("DELETE FROM iridium_output");

        await SweepAsync(Now.AddDays(30));

        Assert.Equal(Segment, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task Many_runs_that_were_left_to_names_end_with_their_deployment()
    {
        await DeployAsync("app");
        Database.Execute(
            $"""
            {Numbers} INSERT INTO iridium_run (tenant, deployment, program, key, status, instance, event, started_at,
                ended_at, cause)
            SELECT tenant, name, 'app/' || i, i, 'failed', -i, i, deployed_at, deployed_at, @bytes
            FROM iridium_deployment, n
            """,
            [0]
        );

        Assert.True(await DeleteDeploymentAsync("app"));

        Assert.Equal(Rows, Database.Count("iridium_run WHERE status = 'dismissed'"));
    }

    [Fact]
    public async Task The_keys_of_many_results_are_read()
    {
        ProgramRecord program = await CreateAsync("p");
        string[] keys = [.. Enumerable.Range(0, Rows).Select(key => $"{key}")];
        foreach (string[] some in keys.Chunk(Segment))
            await CommitAsync(new(program, CommitKind.Append) { Results = [.. some.Select(ResultOf)] });

        IReadOnlyList<ulong> hashes = await Store.Results.HashKeysAsync(program, Rows + 1);

        Assert.Equal(keys.Select(ResultTable.HashOf).Order(), hashes.Order());

        static StoredResult ResultOf(string key) => new(key, Now.AddDays(1), new byte[1]);
    }

    [Fact]
    public async Task The_end_of_a_pause_returns_all_parked_programs_to_the_scheduler()
    {
        await CreateAsync("p", Passivated with { WakeAt = Now });
        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = true });
        await SweepAsync(Now);
        Copy("iridium_program", ("instance", "i"), ("name", "'p' || i"));
        Assert.Equal(Rows + 1, Database.Count("iridium_program WHERE is_parked"));

        await Store.Tenants.UpdateAsync(Tenant, new() { IsSuspended = false });
        await SweepAsync(Now);

        Assert.Equal(0, Database.Count("iridium_program WHERE is_parked"));
        Assert.Equal(0, Database.Count("iridium_tenant WHERE is_unparking"));
    }

    [Fact]
    public async Task The_runs_of_many_events_outlive_their_instance()
    {
        ProgramRecord program = await CreateAsync("p");
        Database.Execute(
            $"""
            {Numbers} INSERT INTO iridium_run (tenant, deployment, program, key, status, instance, event, started_at,
                ended_at, cause)
            SELECT tenant, '', name, i, 'succeeded', instance, i, created_at, created_at, @bytes FROM iridium_program, n
            """,
            [0]
        );

        await Store.Deletions.DeleteProgramAsync(program);
        await Store.Deletions.PurgeProgramAsync(program);

        Assert.Equal(Rows, Database.Count("iridium_run WHERE instance IS NULL AND status = 'succeeded'"));
        Assert.Equal(0, Database.Count("iridium_tombstone"));
    }

    [Fact]
    public async Task An_archive_lists_many_deletions()
    {
        await CreateAsync("p");
        Database.Execute(
            $"""
            {Numbers} INSERT INTO iridium_deletion (tenant, subject, scope, number, is_replacement)
            SELECT '{Tenant}', -i, 'program', 1 + i / 7, FALSE FROM n
            """
        );

        List<Deletion> exported = await DeletionLog.ExportAsync(Store.Database, Tenant);

        Assert.Equal(Enumerable.Range(1, Rows), exported.Select(deletion => (int)-deletion.Subject!).Order());
    }

    [Fact]
    public async Task A_long_inbox_is_counted_in_pages()
    {
        await CreateAsync("p");
        long tenant = Database.Scalar("SELECT id FROM iridium_tenant");
        Database.Execute(
            $"""
            {Numbers} INSERT INTO iridium_inbox (tenant, key, kind, target, deployment, position, state)
            SELECT {tenant}, 'k' || i, 'event', 'p', 'p', i, 'queued' FROM n
            """
        );

        List<StoredPortion>[] pages = await new StorageScan(Store.Database, new(1), tenant, Tenant)
            .ReadAsync(TimeSpan.MaxValue)
            .ToArrayAsync();

        Assert.Equal(
            [StorageScan.PageRows, Rows - StorageScan.PageRows],
            pages.SelectMany(page => page).Where(one => one.Kind == StorageKind.Queued).Select(one => one.Rows)
        );
    }

    [Fact]
    public async Task The_usage_of_many_tenants_is_summed()
    {
        await Store.OpenAsync();
        Database.Execute(
            $"""
            {Numbers} INSERT INTO iridium_tenant (name) SELECT 't' || i FROM n;
            INSERT INTO iridium_usage_sample (tenant, minutes, ends_at, calls, fuel, stored_bytes)
            SELECT id, 1, {TestStore.Time(Now)}, 1, 2, 0 FROM iridium_tenant
            """
        );

        UsageHistory usage = await Store.Usage.ReadAsync(null, Now.AddMinutes(-1), TimeSpan.FromMinutes(1), Now);

        Assert.Equal(Rows, usage.Intervals.Sum(interval => interval.Calls));
        Assert.Equal(["t1", "t10", "t100"], usage.Tenants.Take(3).Select(tenant => tenant.Tenant));
    }

    [Fact]
    public async Task Commits_with_many_small_rows_do_not_share_a_transaction()
    {
        StoredResult[] results = [.. Enumerable.Range(0, 100).Select(key => new StoredResult($"{key}", Now, default))];
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 200).Select(name => CreateAsync($"p{name}")));

        await Task.WhenAll(
            await QueueTogetherAsync([.. programs.Select(program => Append(program, 2) with { Results = results })])
        );

        Assert.Equal(20_000, Database.Count("iridium_call"));
    }

    /// <summary>Gives a program <see cref="Rows"/> entries, each but the first with a character of output.</summary>
    private async Task<ProgramRecord> CreateWithHistoryAsync(Predicate<int> snapshotAt)
    {
        ProgramRecord program = await CreateAsync("p");
        long instance = program.Instance;
        foreach (int[] some in Enumerable.Range(2, Rows - 1).Chunk(Segment))
            await Store.Database.WriteAsync(Tenant, "test", write => ValueTask.FromResult(Add(write, some)));
        return program;

        bool Add(SqlTransaction write, int[] sequences)
        {
            foreach (int sequence in sequences)
            {
                var entry = PackedEntry.Pack(instance, Entry(sequence, length: 8), compress: false);
                HistoryTables.Insert(write, instance, entry);
                OutputTable.Insert(write, instance, OutputRow.Of(instance, new(sequence - 1, Now, "x", false)), $"1");
                if (snapshotAt(sequence))
                    HistoryTables.PutSnapshot(write, instance, entry);
            }
            return true;
        }
    }

    /// <summary>Copies the only row of a table for each number <c>i</c>, with other values in some columns.</summary>
    private void Copy(string table, params (string Column, string Value)[] changes)
    {
        Database.Execute($"CREATE TABLE copies AS {Numbers} SELECT t.*, i FROM {table} t, n");
        string assignments = string.Join(", ", changes.Select(change => $"{change.Column} = {change.Value}"));
        Database.Execute($"UPDATE copies SET {assignments}; ALTER TABLE copies DROP COLUMN i");
        Database.Execute($"INSERT INTO {table} SELECT * FROM copies");
    }
}
