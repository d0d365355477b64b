using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Runtime.Runs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Store;

/// <summary>Operations on a few rows that have more bytes than one transaction may have.</summary>
public sealed class LargeRowTests : StoreTest
{
    private const int Rows = 20;
    private const int RowBytes = 1 << 20;

    private static readonly string At = TestStore.Time(Now);

    /// <summary>For each kind of large row: its table, its large column, and the values of the other columns.</summary>
    private static readonly Dictionary<string, (string Table, string Large, string Columns, string Values)> Kinds =
        new()
        {
            ["events"] = (
                "event",
                "data",
                "id_hash, source_hash, content_hash, published_at, expires_at, subject",
                $"i, i, i, {At}, {At}, 'a'"
            ),
            ["timers"] = (
                "run",
                "call",
                "deployment, program, key, status, instance, started_at, ended_at, expires_at, cause",
                $"'', name, i, 'cancelled', instance, {At}, {At}, {At}, ''"
            ),
            ["timers of an event"] = (
                "run",
                "call",
                "deployment, program, key, status, event, started_at, ended_at, cause",
                $"'', 'gone', i, 'cancelled', (SELECT MIN(number) FROM iridium_event), {At}, {At}, substr(@bytes, 1, 0)"
            ),
            ["failed timers"] = (
                "run",
                "call",
                "deployment, program, key, status, instance, started_at, ended_at, cause",
                $"'', name, i, 'failed', instance, {At}, {At}, substr(@bytes, 1, 0)"
            ),
            ["watches"] = (
                "inbox",
                "arguments",
                "key, kind, target, state, due_at, awaits, attempts",
                $"'w' || i, 'watch', name, 'postponed', {TestStore.Time(seconds: 100_000_000_000)}, 'gone', 7"
            ),
            ["results"] = (
                "call",
                "data",
                "instance, key, expires_at, sequence, checksum, handled_at",
                $"instance, substr(@bytes, 1, i), {At}, 1, 0, {At}"
            ),
            ["pending calls"] = (
                "pending",
                "description",
                "instance, number, id, kind, status, created_at, expires_at, purge_at, function, arguments",
                $"instance, i, 'c' || i, 'approval', 'pending', {At}, {At}, {At}, '1', {(TestStore.IsPostgreSql ? "'1'" : "x'31'")}"
            ),
            ["entries"] = ("journal", "data", "instance, sequence, written_at, checksum", $"instance, 1 + i, {At}, 0"),
            ["snapshots"] = (
                "snapshot",
                "data",
                "instance, sequence, written_at, checksum, size, bytes_before",
                $"instance, 1 + i, {At}, 0, 0, 0"
            ),
            ["deployments"] = (
                "deployment",
                "recipe_problem",
                "name, version, template, image, deployed_at",
                $"'d' || i, 1, 'a', 'b', {At}"
            ),
        };

    private static string Numbers =>
        $"WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Rows})";

    private long TenantId => Database.Scalar("SELECT id FROM iridium_tenant");

    [Theory]
    [InlineData("events", "erasure")]
    [InlineData("events", "sweep")]
    [InlineData("events", "budget")]
    [InlineData("events", "tenant")]
    [InlineData("timers", "sweep")]
    [InlineData("timers", "budget")]
    [InlineData("timers", "program")]
    [InlineData("timers of an event", "erasure")]
    [InlineData("timers of an event", "sweep")]
    [InlineData("results", "sweep")]
    [InlineData("results", "budget")]
    [InlineData("results", "program")]
    [InlineData("pending calls", "sweep")]
    [InlineData("entries", "sweep")]
    [InlineData("entries", "budget")]
    [InlineData("entries", "program")]
    [InlineData("snapshots", "sweep")]
    [InlineData("snapshots", "budget")]
    [InlineData("blobs", "sweep")]
    public async Task No_transaction_removes_more_than_a_few_megabytes(string kind, string cause)
    {
        ProgramRecord program = await FillAsync(kind);
        (string table, string column, _, _) = Kinds.GetValueOrDefault(kind, ("blob", "data", "", ""));
        List<long> stored = [];
        Measure();
        var database = new WatchedDatabase(SqlDatabase.Create(Store.Database.Location, NullLogger.Instance), Measure);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);

        await (
            cause switch
            {
                "erasure" => EraseAsync(),
                "sweep" => RepeatAsync(() => store.Sweeper.SweepAsync(Now.AddDays(30))),
                "budget" => new HistoryBudget(
                    database,
                    new StorageScan(database, new(1), TenantId, Tenant)
                ).EnforceAsync(1),
                "program" => DeleteProgramAsync(),
                _ => DeleteTenantAsync(),
            }
        );

        // Recovery needs the latest two snapshots.
        Assert.Equal(
            (
                Rows,
                kind is "snapshots" ? 2
                : kind is "entries" && cause != "program" ? 1
                : 0
            ),
            (stored[0], stored[^1])
        );
        Assert.InRange(stored.Zip(stored.Skip(1), (before, after) => before - after).Max(), 1, 4);

        void Measure()
        {
            lock (stored)
                stored.Add(Database.Count($"iridium_{table} WHERE length({column}) = {RowBytes}"));
        }

        Task EraseAsync()
        {
            var eraser = new SubjectEraser(database, Tenant, "a");
            return RepeatAsync(async () => (await eraser.ErasePageAsync()).HasMore);
        }

        async Task DeleteProgramAsync()
        {
            await store.Deletions.DeleteProgramAsync(program);
            await store.Deletions.PurgeTenantAsync(Tenant, TenantId);
        }

        async Task DeleteTenantAsync()
        {
            JobRecord job = (await store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now))!;
            await RepeatAsync(async () =>
            {
                await store.DeletionJobs.StepAsync(job, 256, Now);
                return Database.Count("iridium_tenant") > 0;
            });
        }
    }

    /// <param name="unchanged">The rows that it has yet to change.</param>
    /// <param name="left">How many of those one call may leave.</param>
    [Theory]
    [InlineData("failed timers", "dismiss", "run WHERE status = 'failed'", 0)]
    [InlineData("failed timers", "group", "run WHERE failure_group = ''", 0)]
    [InlineData("timers", "prune", "run WHERE call IS NOT NULL", Rows - 2)]
    [InlineData("watches", "resume", "inbox WHERE attempts = 7", 0)]
    [InlineData("watches", "wake", "inbox WHERE attempts = 7", Rows - 2)]
    [InlineData("watches", "strand", "inbox WHERE attempts = 7", 0)]
    [InlineData("watches", "clock", "inbox WHERE due_at > (SELECT MAX(written_at) FROM iridium_output)", 0)]
    [InlineData("watches", "complete", "inbox", 0)]
    public async Task No_transaction_rewrites_more_than_a_few_megabytes(
        string kind,
        string cause,
        string unchanged,
        int left
    )
    {
        ProgramRecord program = await FillAsync(kind);
        string far = TestStore.Time(seconds: 90_000_000_000);
        await CommitAsync(Append(program, 2) with { Output = [new(0, Now, "x", false)] });
        Database.Execute($"UPDATE iridium_output SET written_at = {far}");
        List<long> counts = [];
        Measure();
        var database = new WatchedDatabase(SqlDatabase.Create(Store.Database.Location, NullLogger.Instance), Measure);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);

        await (
            cause switch
            {
                "dismiss" => store.DismissAsync(program),
                "group" => GroupAsync(),
                "prune" => PruneAsync(),
                "resume" => store.Inbox.ReleaseAsync(Tenant, deployment: null),
                "wake" => database.WriteAsync(Tenant, "test", Wake),
                "strand" => StrandAsync(),
                "clock" => SetClockBackAsync(),
                _ => CompleteAsync(),
            }
        );

        Assert.Equal((Rows, left), (counts[0], counts[^1]));
        Assert.InRange(counts.Zip(counts.Skip(1), (before, after) => before - after).Max(), 1, 4);

        void Measure()
        {
            lock (counts)
                counts.Add(Database.Count($"iridium_{unchanged}"));
        }

        async Task GroupAsync()
        {
            await database.WriteAsync(Tenant, "test", write =>
            {
                for (int key = 1; key <= Rows; key++)
                    FailureInbox.AppendImported(write, $"FROM iridium_run WHERE key = {key}");
                return ValueTask.FromResult(true);
            });
            await new FailureInbox(database).DrainAsync(Tenant);
        }

        Task PruneAsync()
        {
            ProgramRun[] later = [.. Enumerable.Range(1, 1000).Select(key => new ProgramRun(-key, new(), Now, 0))];
            return store.CommitAsync(Append(program, 3) with { Runs = later });
        }

        static ValueTask<bool> Wake(SqlTransaction write)
        {
            InboxTable.WakeAll(write, Tenant);
            return ValueTask.FromResult(true);
        }

        Task StrandAsync()
        {
            Database.Execute("UPDATE iridium_inbox SET state = 'waiting', due_at = NULL");
            return new Notices(database).WakeStrandedAsync(Tenant);
        }

        Task SetClockBackAsync()
        {
            Database.Execute($"UPDATE iridium_store SET clock_at = {far}");
            return store.ClockCorrection.SweepAsync(Now, store.Schedules);
        }

        async Task CompleteAsync()
        {
            List<InboxRow> rows = [];
            for (int key = 1; key <= Rows; key++)
                rows.AddRange((await store.Inbox.ReadAsync(new(program.Id, $"w{key}"), isLarge: true)).Rows);
            await Task.WhenAll(rows.Select(store.Inbox.CompleteAsync));
        }
    }

    /// <remarks><see cref="TransactionBoundAttribute"/> fails it if one transaction reads all rows.</remarks>
    [Theory]
    [InlineData("events")]
    [InlineData("timers of an event")]
    [InlineData("pending calls")]
    [InlineData("deployments")]
    public async Task A_list_is_complete_although_its_pages_are_short(string kind)
    {
        await FillAsync(kind);
        var log = new EventExport(Store.Database, Tenant, program: null, default);

        IAsyncEnumerable<object> rows = kind switch
        {
            "events" => log.ReadEventsAsync().Where(record => record.LoggedEvent.Event.Length == RowBytes),
            "timers of an event" => log.ReadRunsAsync().Where(record => record.Run.Call.Length == RowBytes),
            "deployments" => All<DeploymentRecord>(last => Store.Deployments.ListAsync(Tenant, last?.Name, 200)),
            _ => All<Features.PendingCalls.StoredPendingCall>(last =>
                Store.PendingCalls.ListAsync(Tenant, new() { After = last?.Row.Id }, Now.AddDays(-1), 200)
            ),
        };

        Assert.Equal(Rows, await rows.CountAsync());

        static IAsyncEnumerable<T> All<T>(Func<T?, Task<IReadOnlyList<T>>> readAfter)
            where T : class => Paging.ReadAllAsync(pageSize: 1, readAfter, default);
    }

    [Fact]
    public async Task Snapshots_that_share_a_transaction_leave_large_segments_to_the_sweep()
    {
        Options.MaxHistoryBytes = 0;
        ProgramRecord[] programs = await Task.WhenAll(
            Enumerable.Range(0, Rows).Select(name => CreateAsync($"p{name}"))
        );
        foreach (ProgramRecord program in programs)
            await CommitAsync(Append(program, 2) with { Entry = Entry(2, RowBytes), Snapshot = Entry(2) });
        ProgramCommit[] commits = [.. programs.Select(program => Append(program, 3) with { Snapshot = Entry(3) })];

        await Task.WhenAll(await QueueTogetherAsync(commits));

        // PostgreSQL writes a tenant's commits in two lanes, so some of them don't wait for the others.
        Assert.InRange(Database.Count("iridium_journal WHERE sequence = 2 AND length(data) > 1000"), 1, Rows - 1);
        await SweepAsync(Now);
        Assert.Equal(0, Database.Count("iridium_journal WHERE length(data) > 1000"));
    }

    [Fact]
    public async Task Pruning_keeps_up_with_runs_that_have_large_arguments()
    {
        ProgramRecord program = await CreateAsync("p");
        var run = new ProgramRun(0, new(), Now, 0) { Status = RunStatus.Cancelled, EndedAt = Now };
        run = run with { Call = new byte[16 << 10] };

        foreach (ProgramRun[] some in Enumerable.Range(1, 1536).Select(key => run with { Key = -key }).Chunk(32))
            await CommitAsync(new(program, CommitKind.Append) { Runs = some });

        Assert.Equal(Features.Runs.RunTable.MaxPerProgram, Database.Count("iridium_run"));
    }

    [Fact]
    public async Task Subscribers_that_fit_into_a_page_take_one_transaction()
    {
        DeploymentRecord first = await DeployAsync("app");
        await DeployAsync("without-handlers");
        Assert.True(await Store.Deployments.AddAsync(first with { Version = 2, Handlers = "go f Subject" }));
        var database = new WatchedDatabase(SqlDatabase.Create(Store.Database.Location, NullLogger.Instance), () => { });
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await store.OpenAsync();
        int before = database.Reads;

        Assert.Single((await store.Events.Subscribers.FindAsync(Tenant))!.All);
        Assert.False(await store.Runs.HasWaitingAsync(Tenant, new StoredEvent { Type = "other", Subject = "a" }));

        Assert.Equal(before + 2, database.Reads);
    }

    [Fact]
    public async Task Only_the_handlers_of_a_tenants_latest_versions_count_toward_their_limit()
    {
        DeploymentRecord first = await DeployAsync("app");
        DeploymentRecord large = first with { Handlers = new string('x', 3 << 20) };

        Assert.True(await Store.Deployments.AddAsync(large with { Version = 2 }));
        Assert.True(await Store.Deployments.AddAsync(large with { Version = 3 }));
        Assert.True(await Store.Deployments.AddAsync(large with { Tenant = "other" }));
        var error = await Assert.ThrowsAsync<QuotaExceededException>(() =>
            Store.Deployments.AddAsync(large with { Name = "second" })
        );

        Assert.Equal("MaxHandlerBytes", error.Limit);
        Assert.Null(await Store.Deployments.FindAsync(Tenant, "second"));
    }

    [Fact]
    public async Task The_catalog_keeps_only_the_first_of_many_long_tasks()
    {
        ProgramTask task = new()
        {
            Name = new string('x', 10_000),
            Call = null,
            Function = "f",
            File = "",
            Line = 0,
            Source = "",
            WaitsFor = "",
            Until = null,
        };
        await CreateAsync(
            "p",
            Passivated with
            {
                Tasks = [.. Enumerable.Range(0, 100).Select(line => task with { Line = line })],
            }
        );

        ProgramRecord listed = (await Store.Catalog.ListAsync(Tenant, new(), 10)).Single();

        Assert.Equal([0, 1, 2, 3, 4, 5], listed.State.Tasks!.Value.Select(one => one.Line));
    }

    private static async Task RepeatAsync(Func<Task<bool>> step)
    {
        for (int steps = 0; await step(); steps++)
            Assert.True(steps < 100, "It does not finish.");
    }

    private async Task<ProgramRecord> FillAsync(string kind)
    {
        ProgramRecord program = await CreateAsync("p");
        if (kind == "blobs")
        {
            Database.Execute(
                $"{Numbers} INSERT INTO iridium_blob (hash, data) SELECT 'h' || i, @bytes FROM n",
                new byte[RowBytes]
            );
            Database.Execute(
                $"""
                {Numbers} INSERT INTO iridium_blob_hold (tenant, kind, holder, id, hash)
                SELECT {TenantId}, 'table', '', i, 'h' || i FROM n
                """
            );
            return program;
        }
        if (kind == "timers of an event")
            Insert("events", bytes: 1, "WHERE i = 1");
        if (kind == "entries")
            Insert("snapshots", bytes: 1);
        Insert(kind, RowBytes);
        Database.Execute($"UPDATE iridium_program SET oldest_at = created_at, history_end = {Rows}");
        return program;

        void Insert(string name, int bytes, string condition = "")
        {
            (string table, string large, string columns, string values) = Kinds[name];
            Database.Execute(
                $"""
                {Numbers} INSERT INTO iridium_{table} (tenant, {large}, {columns})
                SELECT tenant, @bytes, {values} FROM iridium_program, n {condition}
                """,
                new byte[bytes]
            );
        }
    }

    /// <summary>Reports each write. The store's own count would not show bytes that it has missed.</summary>
    private sealed class WatchedDatabase(SqlDatabase inner, Action onWrite)
        : SqlDatabase(inner.Location, NullLogger.Instance)
    {
        public int Reads { get; private set; }

        public override bool IsRejection(Exception? cause) => inner.IsRejection(cause);

        public override ValueTask DisposeAsync() => inner.DisposeAsync();

        protected internal override async Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
        {
            T result = await inner.RunAsync(body, isWrite);
            if (isWrite)
                onWrite();
            else
                Reads++;
            return result;
        }

        protected internal override Task ConfigureAsync() => inner.ConfigureAsync();

        protected internal override Task<bool> VacuumAsync() => Task.FromResult(false);

        protected internal override string? Advise(Exception error) => null;
    }
}
