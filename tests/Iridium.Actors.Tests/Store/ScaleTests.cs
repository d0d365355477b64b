using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Store;

public sealed class ScaleTests : StoreTest
{
    private const int Page = 10;

    [Fact]
    public async Task No_operation_does_more_work_in_a_larger_store()
    {
        MeasuredDatabase database = Measure();
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        DeploymentRecord[] deployments =
        [
            await DeployAsync("common"),
            await DeployAsync("common", 2),
            await DeployAsync("rare"),
        ];
        var unusual = new CatalogState
        {
            Status = ProgramStatus.Faulted,
            WakeAt = Now,
            Owner = 1,
            LastFailure = new ProgramFailure(Now, "", "", "", ""),
        };
        for (int i = 0; i < Page; i++)
        {
            await CreateAsync($"common/z{i}", unusual, deployments[1]);
            await CreateAsync($"rare/{i}", of: deployments[2]);
        }

        await AddAsync(100);
        Dictionary<string, long> small = await MeasureAsync();
        await AddAsync(3000);
        if (TestStore.IsPostgreSql)
            Database.Execute(
                "ANALYZE iridium_program, iridium_journal, iridium_snapshot, iridium_output, iridium_call, "
                    + "iridium_origin, iridium_tenant"
            );
        Dictionary<string, long> large = await MeasureAsync();

        Assert.All(large, pair => Assert.InRange(pair.Value, 0, (small[pair.Key] * 3 / 2) + 100));
        Assert.True(large.Values.Sum() > 0);

        Task AddAsync(int count) =>
            Task.WhenAll(
                Enumerable
                    .Range(0, count)
                    .Select(i =>
                        CommitAsync(
                            Loaded(
                                Creation(
                                    NewProgram(
                                        $"common/{count}-{i}",
                                        Passivated with
                                        {
                                            WakeAt = Now.AddDays(1),
                                        },
                                        deployments[0]
                                    )
                                ),
                                1
                            )
                        )
                    )
            );

        async Task<Dictionary<string, long>> MeasureAsync()
        {
            Dictionary<string, long> work = [];
            foreach (
                (string name, Func<Task> operation) in Operations(store, NewProgram("common/new", of: deployments[0]))
            )
            {
                database.Work = 0;
                await operation();
                work[name] = database.Work;
            }
            return work;
        }
    }

    [PostgreSqlFact]
    public async Task An_erasure_does_not_read_all_rows_of_a_tenant_that_is_newer_than_the_statistics()
    {
        const int Events = 3000;
        MeasuredDatabase database = Measure();
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await DeployAsync("app");
        Add("id + 1");
        Database.Execute("ANALYZE iridium_event, iridium_run");
        Add("id");

        database.Work = 0;
        Assert.Equal((10, false), await new SubjectEraser(database, Tenant, "order-7").ErasePageAsync());

        Assert.InRange(database.Work, 1, Events / 2);

        void Add(string tenant) =>
            Database.Execute(
                $"""
                WITH e AS (
                    INSERT INTO iridium_event (tenant, id_hash, source_hash, content_hash, published_at, subject, data)
                    SELECT {tenant}, i, i, i, now(), 'order-' || i / 10, ''
                    FROM iridium_tenant, generate_series(1, {Events}) i WHERE name = '{Tenant}' RETURNING *)
                INSERT INTO iridium_run (tenant, event, deployment, program, key, status, started_at, cause)
                SELECT tenant, number, 'app', 'app/' || subject, number, 'succeeded', now(), '' FROM e
                """
            );
    }

    /// <summary>Its clock stands still, or the background count of stored bytes would be measured too.</summary>
    private MeasuredDatabase Measure() =>
        new(SqlDatabase.Create(StoreLocation.Parse(Database.Location), NullLogger.Instance))
        {
            Environment = new(new FakeTimeProvider(Now), Random.Shared),
        };

    private static ProgramCommit Loaded(ProgramCommit commit, long sequenceNr) =>
        commit with
        {
            Snapshot = Entry(sequenceNr),
            Output = [new(sequenceNr - 1, Now, "x", false)],
            Results = [new("key", Now.AddDays(1), Bytes(5, 1))],
        };

    private static IEnumerable<(string Name, Func<Task> Run)> Operations(ProgramStore store, ProgramRecord program)
    {
        ProgramQuery[] queries =
        [
            new(),
            new() { After = "common/y" },
            new() { NamePrefix = "common/z" },
            new() { NamePrefix = "common/", After = "common/y" },
            new() { Deployment = "common" },
            new() { Deployment = "rare" },
            new() { Deployment = "common", Version = 2 },
            new() { Status = ProgramStatus.Faulted },
            new() { Status = StoredStatus.Passivated },
            new() { Status = ProgramStatus.Lost },
            new() { Deployment = "common", Status = ProgramStatus.Faulted },
            new() { Deployment = "rare", Status = StoredStatus.Passivated },
            new() { Status = ProgramStatus.Failed },
            new() { Status = ProgramStatus.Waiting },
            new() { WaitingAt = new SourceLocation("common.py", 1) },
            new() { WaitingAt = new SourceLocation("common.py", 1), Deployment = "common" },
            new() { FailureGroup = "0123" },
            new() { HasFailure = true },
            new() { HasFailure = true, Deployment = "common" },
            new() { HasFailure = true, Status = StoredStatus.Passivated },
        ];
        foreach (ProgramQuery query in queries)
            yield return (query.ToString(), () => store.Catalog.ListAsync(Tenant, query, Page));
        yield return ("create", () => store.CommitAsync(Loaded(Creation(program), 1)));
        yield return ("append", () => store.CommitAsync(Append(program, 2)));
        yield return ("activate", () => store.CommitAsync(Loaded(Activation(program, 3), 3)));
        yield return ("find", () => store.FindProgramAsync(program.Id));
        yield return ("load", () => store.History.LoadAsync(program));
        yield return ("output", () => store.Output.ReadAsync(program.Id.Tenant, program.Instance, 0, 10));
        yield return ("stalled", () => store.Catalog.ListStalledAsync(null, Page));
        yield return ("any due", () =>
            store.Inbox.PollAsync(
                Now.AddDays(-1),
                housekeeping: store.Sweeper.Queries(Now.AddDays(-1), Now.AddDays(-1))
            )
        );
        yield return ("due", () => store.Catalog.ListDueProgramsAsync(Now, null, Page));
        yield return ("later page of due", () =>
            store.Catalog.ListDueProgramsAsync(
                Now.AddDays(2),
                new DueProgram(program.Id, program.Instance - 50, Now.AddDays(1)),
                Page
            )
        );
        yield return ("leases", store.Leases.ReadAsync);
        yield return ("release", () => store.Leases.ReleaseAsync(2, Now, Page));
        yield return ("delete", () => store.Deletions.DeleteProgramAsync(program));
        yield return ("sweep", () => store.Sweeper.SweepAsync(Now));
    }

    /// <summary>Adds up SQLite's instructions, or the rows that PostgreSQL reads.</summary>
    private sealed class MeasuredDatabase(SqlDatabase inner) : SqlDatabase(inner.Location, NullLogger.Instance)
    {
        public long Work { get; set; }

        public override bool IsRejection(Exception? cause) => inner.IsRejection(cause);

        public override ValueTask DisposeAsync() => inner.DisposeAsync();

        protected internal override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
            inner.WriteAsync(NodeTask.Administration, "test", async transaction =>
            {
                long before = await ReadWorkAsync(transaction);
                T result = await body(transaction);
                Work += await ReadWorkAsync(transaction) - before;
                return result;
            });

        protected internal override Task ConfigureAsync() => Task.CompletedTask;

        protected internal override Task<bool> VacuumAsync() => inner.ReclaimSpaceAsync();

        protected internal override string? Advise(Exception error) => null;

        private static async ValueTask<long> ReadWorkAsync(SqlTransaction transaction) =>
            transaction is SqliteSession session
                ? session.Steps
                : (
                    await transaction.QueryAsync<long>(
                        $"""
                        SELECT CAST(SUM(pg_stat_get_xact_tuples_returned(oid)) AS BIGINT) FROM pg_class WHERE relnamespace = to_regnamespace(current_schema())
                        """
                    )
                )[0];
    }
}
