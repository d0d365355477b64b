using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Iridium.Actors.Tests.Store;

/// <summary>A PostgreSQL server that limits connections, rotates passwords, and has other clients.</summary>
public sealed class ManagedDatabaseTests : StoreTest
{
    private const string Counter = "count = 0\ndef add():\n    global count\n    count += 1\n    return count";

    /// <summary>An account whose transactions reach the pool of connections without waiting for turns.</summary>
    private static readonly string[] Shared = [Tenant];

    private string Role => Database.Schema;

    [PostgreSqlFact]
    public async Task A_burst_waits_for_the_connections_that_the_server_allows() =>
        await BurstAsync(Connect($"{await CreateRoleAsync(limit: 3)}"));

    [PostgreSqlFact]
    public async Task A_burst_shares_a_single_connection_with_the_lease() =>
        await BurstAsync(Connect($"{await CreateRoleAsync(limit: 1)}"));

    [PostgreSqlFact]
    public async Task A_burst_waits_although_npgsql_takes_each_of_several_hosts_for_failed()
    {
        NpgsqlConnectionStringBuilder settings = await CreateRoleAsync(limit: 3);
        settings.Host = $"{settings.Host}:{settings.Port},localhost:{settings.Port}";
        await BurstAsync(Connect($"{settings}"));
    }

    [PostgreSqlFact("IRIDIUM_PGBOUNCER")]
    public async Task A_burst_waits_if_the_server_allows_pgbouncer_fewer_connections_than_it_wants()
    {
        await using PostgresServer server = await PostgresServer.StartAsync();
        await IridiumStore.MigrateAsync(server.Owner);
        await server.ExecuteAsync("ALTER ROLE restricted CONNECTION LIMIT 2");
        await using var store = new ProgramStore(
            new StoreOptions { Location = server.RestrictedThroughPgBouncer },
            NullLogger.Instance
        );

        await BurstAsync(store);
    }

    [PostgreSqlFact("IRIDIUM_PGBOUNCER")]
    public async Task A_burst_waits_if_pgbouncer_accepts_no_more_clients()
    {
        // scripts/postgres sets max_client_conn to 500.
        const int OtherClients = 497;
        await using PostgresServer server = await PostgresServer.StartAsync();
        await IridiumStore.MigrateAsync(server.Owner);
        string location = server.RestrictedThroughPgBouncer;
        await using var others = NpgsqlDataSource.Create(
            $"{location};Maximum Pool Size={OtherClients};GSS Encryption Mode=Disable"
        );
        List<NpgsqlConnection> held = [];
        while (held.Count < OtherClients)
            held.Add(await others.OpenConnectionAsync());
        await using var store = new ProgramStore(new StoreOptions { Location = location }, NullLogger.Instance);

        await BurstAsync(store);

        held.ForEach(connection => connection.Dispose());
    }

    [PostgreSqlFact]
    public async Task The_lease_is_written_while_long_transactions_hold_all_other_connections()
    {
        ProgramStore store = Connect($"{await CreateRoleAsync(limit: 3)}");
        await store.Leases.ReadAsync();
        var finish = new TaskCompletionSource();
        int running = 0;
        Task<int>[] slow =
        [
            .. Enumerable.Range(0, 20).Select(_ => store.Database.WriteAsync(Shared, "slow", HoldAsync)),
        ];
        await TestNode.Until(() => Volatile.Read(ref running) == 2);

        await store.Leases.ReadAsync();
        await store.Leases.ReturnAsync(node: 1);

        Assert.DoesNotContain(slow, write => write.IsCompleted);
        Assert.Equal(2, running);
        finish.SetResult();
        await Task.WhenAll(slow);

        async ValueTask<int> HoldAsync(SqlTransaction transaction)
        {
            Interlocked.Increment(ref running);
            await finish.Task;
            return 0;
        }
    }

    [PostgreSqlFact]
    public async Task A_node_that_gets_no_connection_in_time_says_why_and_recovers()
    {
        ProgramStore store = Connect($"{await CreateRoleAsync(limit: 0)}");
        TimeSpan usual = store.Database.Timeout;
        store.Database.Timeout = TimeSpan.FromSeconds(5);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(store.OpenAsync);
        Assert.Contains("too many connections", error.Message);
        Assert.Contains("Raise the limit of connections", error.Message);

        store.Database.Timeout = usual;
        Task opening = store.OpenAsync();
        Database.Execute($"ALTER ROLE {Role} CONNECTION LIMIT 5");
        await opening;
    }

    [PostgreSqlFact]
    public async Task The_refusal_is_reported_if_the_time_ends_during_another_attempt()
    {
        using var timeout = new CancellationTokenSource();
        var source = new NpgsqlDataSourceBuilder($"{await CreateRoleAsync(limit: 0)}");
        string password = source.ConnectionStringBuilder.Password!;
        source.ConnectionStringBuilder.Password = null;
        int attempts = 0;
        source.UsePasswordProvider(
            _ => password,
            async (_, _) =>
            {
                if (++attempts == 2)
                    await timeout.CancelAsync();
                return password;
            }
        );
        using var pool = new PostgreSqlPool(source.Build(), size: 4, NullLogger.Instance);

        var error = await Assert.ThrowsAsync<PostgresException>(() => pool.TakeAsync(isForLease: false, timeout.Token));

        Assert.Equal(PostgresErrorCodes.TooManyConnections, error.SqlState);
    }

    [PostgreSqlFact]
    public async Task A_node_keeps_working_when_its_password_changes_and_its_connections_end()
    {
        NpgsqlConnectionStringBuilder settings = await CreateRoleAsync(limit: -1);
        string password = settings.Password!;
        settings.Password = null;
        await using TestNode node = await TestNode.StartAsync(store: null, build: iridium =>
            iridium.UsePostgreSql($"{settings}", source =>
                source.UsePeriodicPasswordProvider(
                    (_, _) => ValueTask.FromResult(password),
                    successRefreshInterval: TimeSpan.FromHours(1),
                    failureRefreshInterval: TimeSpan.FromHours(1)
                )
            )
        );
        await node.Client.DeployAsync("counter", new ProgramSource(Counter, "counter.py"));
        Assert.Equal(1, await node.Client.GetProgram("counter").CallAsync<int>("add", []));

        Database.Execute($"ALTER ROLE {Role} PASSWORD 'second'");
        password = "second";
        Database.Execute($"SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = '{Role}'");

        Assert.Equal(2, await node.Client.GetProgram("counter").CallAsync<int>("add", []));
        await node.Services.Session.RefreshAsync();
        Assert.True(node.Services.Session.HasLease);
    }

    [PostgreSqlFact]
    public async Task A_rejected_password_is_fetched_again_before_its_next_refresh()
    {
        NpgsqlConnectionStringBuilder settings = await CreateRoleAsync(limit: -1);
        (string right, string password) = (settings.Password!, "out of date");
        settings.Password = null;
        var database = SqlDatabase.Create(StoreLocation.Parse($"{settings}"), NullLogger.Instance, source =>
            source.UsePeriodicPasswordProvider(
                (_, _) => ValueTask.FromResult(password),
                successRefreshInterval: TimeSpan.FromHours(1),
                failureRefreshInterval: TimeSpan.FromHours(1)
            )
        );
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await Assert.ThrowsAsync<StoreUnavailableException>(store.OpenAsync);

        password = right;

        await TestNode.Until(async () => await Record.ExceptionAsync(store.OpenAsync) is null);
    }

    [PostgreSqlFact]
    public async Task Open_connections_serve_a_burst_while_the_password_is_out_of_date()
    {
        ProgramStore store = Connect($"{await CreateRoleAsync(limit: -1)}");
        await store.Leases.ReadAsync();

        Database.Execute($"ALTER ROLE {Role} PASSWORD 'second'");

        await BurstAsync(store);
    }

    [PostgreSqlFact]
    public async Task The_connection_that_looks_for_stalled_transactions_has_the_applications_settings_too()
    {
        NpgsqlConnectionStringBuilder settings = await CreateRoleAsync(limit: -1);
        string password = settings.Password!;
        settings.Password = null;
        int unpooled = 0;
        var database = SqlDatabase.Create(StoreLocation.Parse($"{settings}"), NullLogger.Instance, Configure);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await store.OpenAsync();
        unpooled = 0;

        // With no time for a transaction, every call looks for stalled ones.
        database.Timeout = TimeSpan.Zero;
        await database.ReclaimSpaceAsync();

        Assert.Equal(1, unpooled);

        void Configure(NpgsqlDataSourceBuilder source) =>
            source
                .UsePasswordProvider(_ => password, (_, _) => ValueTask.FromResult(password))
                .UsePhysicalConnectionInitializer(Count, connection => Task.Run(() => Count(connection)));

        void Count(NpgsqlConnection connection) =>
            unpooled += new NpgsqlConnectionStringBuilder(connection.ConnectionString).Pooling ? 0 : 1;
    }

    [PostgreSqlFact]
    public async Task The_connection_that_looks_for_stalled_transactions_fetches_a_rejected_password_again()
    {
        NpgsqlConnectionStringBuilder settings = await CreateRoleAsync(limit: -1);
        string password = settings.Password!;
        settings.Password = null;
        int opened = 0;
        var database = SqlDatabase.Create(StoreLocation.Parse($"{settings}"), NullLogger.Instance, Configure);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await store.OpenAsync();
        opened = 0;
        database.Timeout = TimeSpan.Zero;
        await database.ReclaimSpaceAsync();
        Assert.Equal(1, opened);

        Database.Execute($"ALTER ROLE {Role} PASSWORD 'second'");
        password = "second";
        await database.ReclaimSpaceAsync();
        await database.ReclaimSpaceAsync();

        Assert.Equal(2, opened);

        void Configure(NpgsqlDataSourceBuilder source) =>
            source
                .UsePeriodicPasswordProvider(
                    (_, _) => ValueTask.FromResult(password),
                    successRefreshInterval: TimeSpan.FromHours(1),
                    failureRefreshInterval: TimeSpan.FromHours(1)
                )
                .UsePhysicalConnectionInitializer(_ => opened++, _ => Task.FromResult(opened++));
    }

    [PostgreSqlFact("IRIDIUM_PGBOUNCER")]
    public async Task The_holder_of_the_oldest_snapshot_is_found_without_privileges_and_through_pgbouncer()
    {
        await using PostgresServer server = await PostgresServer.StartAsync();
        await IridiumStore.MigrateAsync(server.Owner);
        Assert.Null((await IridiumStore.InspectAsync(server.RestrictedThroughPgBouncer)).OldestSnapshot);
        await using var report = new NpgsqlConnection($"{server.Owner};Application Name=report;Pooling=false");
        await report.OpenAsync();
        await new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", report).ExecuteNonQueryAsync();
        for (int write = 0; write < 5; write++)
            await server.ExecuteAsync("SELECT txid_current()");

        HeldSnapshot stranger = (await IridiumStore.InspectAsync(server.RestrictedThroughPgBouncer)).OldestSnapshot!;
        HeldSnapshot own = (await IridiumStore.InspectAsync(server.Owner)).OldestSnapshot!;

        Assert.Equal($"the process {report.ProcessID} (role 'iridium', application 'report')", stranger.Holder);
        Assert.InRange(stranger.Transactions, 5, 100);
        Assert.Null(stranger.Duration);
        Assert.NotNull(own.Duration);
        await server.ExecuteAsync(stranger.Remedy);
        await TestNode.Until(async () => (await IridiumStore.InspectAsync(server.Owner)).OldestSnapshot is null);
    }

    private static async Task BurstAsync(ProgramStore store)
    {
        await store.Leases.ReadAsync();
        IEnumerable<Task> work = Enumerable
            .Range(0, 200)
            .Select(index =>
                (index % 10) switch
                {
                    0 => store.Leases.ReturnAsync(node: index),
                    < 5 => store.Database.ExecuteAsync(Shared, "burst", $"SELECT pg_sleep(0.005)"),
                    _ => store.Database.QueryAsync(Shared, $"SELECT pg_sleep(0.005)", _ => true),
                }
            );
        await Task.WhenAll(work);
    }

    /// <summary>Creates a role that has a limit of connections and needs its password, unlike a superuser.</summary>
    private async Task<NpgsqlConnectionStringBuilder> CreateRoleAsync(int limit)
    {
        await IridiumStore.MigrateAsync(Database.Location);
        Database.Execute(
            $"""
            CREATE ROLE {Role} LOGIN PASSWORD 'first' CONNECTION LIMIT {limit};
            GRANT USAGE ON SCHEMA {Role} TO {Role};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {Role} TO {Role}
            """
        );
        return new NpgsqlConnectionStringBuilder(Database.Location) { Username = Role, Password = "first" };
    }
}
