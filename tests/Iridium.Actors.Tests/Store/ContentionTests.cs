using Iridium.Actors.Engine.Store;
using Iridium.Tests;
using Npgsql;

namespace Iridium.Actors.Tests.Store;

/// <summary>What a commit waits for on PostgreSQL, where transactions overlap.</summary>
/// <remarks>
/// A store ends the stalled transactions of its whole database, which would include those of other tests. So nothing
/// runs beside these tests.
/// </remarks>
[CollectionDefinition(nameof(ContentionTests), DisableParallelization = true)]
[Collection(nameof(ContentionTests))]
public sealed class ContentionTests : StoreTest
{
    /// <summary>Below the store's own timeout, at which a blocked commit would fail.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(25);

    [PostgreSqlFact]
    public async Task A_transaction_does_not_run_in_the_context_of_its_caller()
    {
        await Store.OpenAsync();
        TaskScheduler caller = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        Task<TaskScheduler> reading = await new TaskFactory(caller).StartNew(() =>
            Store.Database.ReadAsync(ProgramId.DefaultTenant, _ => ValueTask.FromResult(TaskScheduler.Current))
        );
        Assert.Same(TaskScheduler.Default, await reading);
    }

    [PostgreSqlFact]
    public async Task Calls_and_creations_commit_in_one_round_trip()
    {
        using var proxy = new PostgresProxy(Database.Location);
        ProgramStore store = Connect(proxy.ConnectionString);
        ProgramRecord program = NewProgram("cart/ada", of: await DeployAsync("cart"));
        await store.OpenAsync();
        ProgramCommit[] commits =
        [
            Creation(program),
            Append(program, 2),
            Append(program, 3) with
            {
                Results = [new("key", Now, Bytes(5, 1))],
                Output = [new(0, Now, "x", false)],
            },
            Activation(program, 4) with
            {
                UsedCalls = 3,
            },
        ];
        foreach (ProgramCommit commit in commits)
        {
            proxy.ResetCounts();
            Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(commit));
            Assert.Equal(1, proxy.Count("^COMMIT"));
            Assert.Equal(1, proxy.RoundTrips - proxy.Count("pg_locks"));
        }
    }

    [PostgreSqlFact]
    public async Task A_commit_waits_neither_for_its_tenants_row_nor_for_its_usage()
    {
        DeploymentRecord deployment = await DeployAsync("cart");
        await CreateAsync("cart/first", of: deployment);
        using (Database.Begin("UPDATE iridium_tenant SET grants = grants; UPDATE iridium_usage SET calls = calls"))
        {
            ProgramRecord program = await CreateAsync("cart/second", of: deployment).WaitAsync(Bound);
            await CommitAsync(Activation(program, 2) with { UsedCalls = 1 }).WaitAsync(Bound);
        }
        TenantUsage usage = await UsageAsync();
        Assert.Equal((2, 1), (usage.Programs, usage.Calls));
    }

    [PostgreSqlFact]
    public async Task A_rejected_creation_does_not_wait_for_other_creations_from_the_same_code()
    {
        await CreateAsync("first");

        // Another node's creation holds the origin like this until it commits.
        using (Database.Begin("SELECT id FROM iridium_origin FOR KEY SHARE"))
        {
            ProgramCommit second = Creation(NewProgram("first"));
            Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(second).WaitAsync(Bound));
        }
    }

    [PostgreSqlFact]
    public async Task A_locked_program_holds_up_no_other()
    {
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => CreateAsync($"p{i}")));
        Task<CommitOutcome>[] commits;
        using (Database.Begin("UPDATE iridium_program SET epoch = epoch WHERE name IN ('p0', 'p1', 'p10')"))
        {
            commits = [.. programs.Select(program => Store.CommitAsync(Append(program, 2)))];
            await Task.WhenAll(commits.Where((_, i) => i is not (0 or 1 or 10))).WaitAsync(Bound);
            Assert.False(commits[10].IsCompleted);
        }
        Assert.All(await Task.WhenAll(commits), outcome => Assert.Equal(CommitOutcome.Committed, outcome));
    }

    [PostgreSqlFact]
    public Task A_transaction_that_stalls_within_a_pipeline_is_ended() => StallAsync(Database.Location);

    [PostgreSqlFact("IRIDIUM_PGBOUNCER_RESTRICTED")]
    public Task A_restricted_role_ends_a_stalled_transaction_through_PgBouncer() =>
        StallAsync(
            $"{Environment.GetEnvironmentVariable("IRIDIUM_PGBOUNCER_RESTRICTED")};Search Path={Database.Schema}"
        );

    [PostgreSqlFact]
    public async Task A_login_that_switches_its_role_ends_a_stalled_transaction() =>
        await StallAsync(await CreateSwitchingLoginAsync());

    [PostgreSqlFact]
    public async Task Silent_connections_are_replaced()
    {
        ProgramRecord program = await CreateAsync("p");
        using var proxy = new PostgresProxy(Database.Location);
        ProgramStore store = Connect(proxy.ConnectionString);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => store.History.LoadAsync(program)));

        proxy.Silence();
        Assert.Equal(program, await store.FindProgramAsync(program.Id).WaitAsync(Bound));

        // Whether this commit has reached the server is unknown, so it is not repeated.
        proxy.Silence();
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.CommitAsync(Append(program, 2)).WaitAsync(Bound)
        );
        Assert.Contains("gone silent", error.Message);
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Append(program, 2)).WaitAsync(Bound));
    }

    [PostgreSqlFact]
    public Task A_slow_commit_is_not_mistaken_for_a_silent_one() => CommitSlowlyAsync(Store);

    [PostgreSqlFact]
    public async Task A_login_that_switches_its_role_waits_for_a_slow_commit() =>
        await CommitSlowlyAsync(Connect(await CreateSwitchingLoginAsync()));

    /// <summary>Creates a login whose sessions begin in another role, as is common with logins that rotate.</summary>
    /// <returns>Its connection string.</returns>
    private async Task<string> CreateSwitchingLoginAsync()
    {
        await Store.OpenAsync();
        string role = Database.Schema;
        string login = $"{role}_login";
        Database.Execute(
            $"""
            CREATE ROLE {role};
            GRANT USAGE ON SCHEMA {role} TO {role};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {role} TO {role};
            CREATE ROLE {login} LOGIN PASSWORD 'first' IN ROLE {role};
            ALTER ROLE {login} SET role = {role}
            """
        );
        return $"{new NpgsqlConnectionStringBuilder(Database.Location) { Username = login, Password = "first" }}";
    }

    private async Task CommitSlowlyAsync(ProgramStore store)
    {
        ProgramRecord program = await CreateAsync("p");
        Database.Execute(
            """
            CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(4.5); RETURN NEW; END';
            CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON iridium_journal INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION slow()
            """
        );
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Append(program, 2)));
    }

    /// <summary>One node stalls in a program's commit, and one in a creation. Another needs to write both.</summary>
    private async Task StallAsync(string location)
    {
        ProgramRecord program = await CreateAsync("p");
        using var first = new PostgresProxy(location);
        using var second = new PostgresProxy(location);
        ProgramStore[] stalling = [Connect(first.ConnectionString), Connect(second.ConnectionString)];
        ProgramStore other = Connect(location);
        await Task.WhenAll(stalling.Select(store => store.OpenAsync()));
        Task stalled = Task.WhenAll(
            first.StallBeforeCommit("iridium_journal"),
            second.StallBeforeCommit("iridium_journal")
        );
        Task[] doomed =
        [
            stalling[0].CommitAsync(Append(program, 2)),
            stalling[1].CommitAsync(Creation(NewProgram("lost"))),
        ];
        await stalled.WaitAsync(Bound);
        const string Stalled = """
            pg_locks l JOIN pg_stat_activity a USING (pid)
            WHERE l.relation = 'iridium_journal'::regclass AND l.mode = 'RowExclusiveLock' AND a.wait_event = 'ClientRead'
            """;
        Assert.True(SpinWait.SpinUntil(() => Database.Count(Stalled) == 2, Bound));

        CommitOutcome[] outcomes = await Task.WhenAll(
                other.CommitAsync(Activation(program, 2)),
                other.CommitAsync(Creation(NewProgram("q")))
            )
            .WaitAsync(Bound);

        Assert.All(outcomes, outcome => Assert.Equal(CommitOutcome.Committed, outcome));
        foreach (Task commit in doomed)
            await Assert.ThrowsAsync<StoreUnavailableException>(() => commit.WaitAsync(Bound));
        Assert.Equal(2, (await UsageAsync()).Programs);
    }
}
