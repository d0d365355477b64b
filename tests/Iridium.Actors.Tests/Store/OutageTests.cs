using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Iridium.Actors.Tests.Store;

/// <summary>The store while its database fails. One test sets a short timeout, so nothing runs beside them.</summary>
[CollectionDefinition(nameof(OutageTests), DisableParallelization = true)]
[Collection(nameof(OutageTests))]
public sealed class OutageTests : StoreTest
{
    [Fact]
    public async Task A_blocked_commit_times_out_and_the_store_recovers()
    {
        ProgramRecord program = await CreateAsync("p");
        var database = SqlDatabase.Create(StoreLocation.Parse(Database.Location), NullLogger.Instance);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        await store.OpenAsync();
        using (Database.Lock())
        {
            database.Timeout = TimeSpan.FromMilliseconds(100);
            Assert.Contains(
                "did not respond",
                (
                    await Assert.ThrowsAsync<StoreUnavailableException>(() => store.CommitAsync(Append(program, 2)))
                ).Message
            );
            database.Timeout = TimeSpan.FromSeconds(30);
        }
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Creation(NewProgram("q"))));
    }

    [SqliteFact]
    public async Task A_full_disk_fails_only_what_does_not_fit()
    {
        var database = SqlDatabase.Create(StoreLocation.Parse(Database.Location), NullLogger.Instance);
        await using var store = new ProgramStore(database, Options, NullLogger.Instance);
        ProgramRecord program = await CreateAsync("p");
        long pages = Database.Scalar("PRAGMA page_count") + 10;
        await database.ExecuteAsync(ProgramId.DefaultTenant, "test", $"PRAGMA max_page_count = {pages:literal}");
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            store.CommitAsync(Append(program, 2) with { Snapshot = Entry(2, 1 << 20) })
        );
        Assert.Contains("Free some space", error.Message);
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Append(program, 2)));
    }

    [SqliteFact]
    public async Task Nothing_is_acknowledged_while_the_file_is_missing()
    {
        ProgramRecord program = await CreateAsync("p");
        string folder = Path.GetDirectoryName(Database.Location)!;
        Directory.Move(folder, $"{folder}-away");
        for (int i = 0; i < 2; i++)
        {
            Assert.Contains(
                "deleted or moved",
                (
                    await Assert.ThrowsAsync<StoreUnavailableException>(() => Store.CommitAsync(Append(program, 2)))
                ).Message
            );
        }
        Directory.Move($"{folder}-away", folder);
        await CommitAsync(Append(program, 2));
        Assert.Equal([1, 2], await JournalAsync(program));
    }

    [SqliteFact]
    public async Task Opening_can_be_retried()
    {
        File.WriteAllText(Database.Location, new string('x', 5000));
        Assert.Contains(
            "not a database",
            (await Assert.ThrowsAsync<StoreUnavailableException>(Store.OpenAsync)).Message
        );
        File.Delete(Database.Location);
        Directory.CreateDirectory(Database.Location);
        Assert.Contains("names a file", (await Assert.ThrowsAsync<StoreUnavailableException>(Store.OpenAsync)).Message);
        Directory.Delete(Database.Location);
        await CreateAsync("p");
    }

    [PostgreSqlFact("IRIDIUM_POSTGRES_CONTROL")]
    public async Task A_restarted_server_is_used_at_once()
    {
        // After hundreds of other tests, the shared server can take more than a minute to shut down.
        await using PostgresServer server = await PostgresServer.StartAsync();
        await using var store = new ProgramStore(new StoreOptions { Location = server.Owner }, NullLogger.Instance);
        ProgramRecord program = NewProgram("p");
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Creation(program)));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => store.History.LoadAsync(program)));
        await server.RestartAsync();
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Append(program, 2)));

        await server.CrashAsync();
        await Assert.ThrowsAsync<StoreUnavailableException>(() => store.CommitAsync(Append(program, 3)));
        await server.RecoverAsync();
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Append(program, 3)));
        var history = await store.History.LoadAllAsync(program);
        Assert.Equal([1, 2, 3], history.Entries.Select(entry => entry.SequenceNr));
    }

    [PostgreSqlFact]
    public async Task A_role_without_rights_to_create_tables_uses_a_current_schema()
    {
        string role = Database.Schema;
        var server = new NpgsqlConnectionStringBuilder(Database.Location);
        Database.Execute($"CREATE ROLE {role} LOGIN PASSWORD 's3/cret'; GRANT USAGE ON SCHEMA {role} TO {role}");
        string url = $"postgres://{role}:s3%2Fcret@{server.Host}:{server.Port}/{server.Database}";
        ProgramStore store = Connect(url);
        Assert.Contains(
            "iridium store migrate",
            (await Assert.ThrowsAsync<StoreUnavailableException>(store.OpenAsync)).Message
        );

        await IridiumStore.MigrateAsync(Database.Location);
        Database.Execute($"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {role} TO {role}");
        await ExerciseAsync(store);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            Connect(url.Replace("s3%2F", "wrong")).OpenAsync
        );
        Assert.Contains("Check the user name and the password", error.Message);
        Assert.DoesNotContain("cret", error.ToString());
    }

    [PostgreSqlFact("IRIDIUM_PGBOUNCER")]
    public Task PgBouncer_works_in_transaction_mode() =>
        ExerciseAsync(
            Connect($"{Environment.GetEnvironmentVariable("IRIDIUM_PGBOUNCER")};Search Path={Database.Schema}")
        );

    private async Task ExerciseAsync(ProgramStore store)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(async i =>
                {
                    await store.Blobs.PutAsync(Bytes(10, i), new BlobOwner(Tenant, ""));
                    await store.Leases.AcquireAsync(new(i, "a", new("b", 0)), _ => true);
                    ProgramRecord program = NewProgram($"p{i}");
                    Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(Creation(program)));
                    Assert.Equal(
                        CommitOutcome.Committed,
                        await store.CommitAsync(Append(program, 2) with { Snapshot = Entry(1) })
                    );
                    Assert.Single((await store.History.LoadAsync(program)).Entries);
                    Assert.Equal(program, await store.Deletions.DeleteProgramAsync(program));
                })
        );
        await store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(2));
        Assert.Equal(0, Database.Count("iridium_journal") + Database.Count("iridium_blob"));
    }
}
