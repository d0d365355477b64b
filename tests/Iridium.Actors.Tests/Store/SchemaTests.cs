using Iridium.Actors.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class SchemaTests : StoreTest
{
    [Theory]
    [InlineData(
        "CREATE TABLE iridium_program (name TEXT PRIMARY KEY); CREATE TABLE iridium_store (one INTEGER)",
        "pre-release"
    )]
    [InlineData(
        "CREATE TABLE iridium_schema (version BIGINT); INSERT INTO iridium_schema VALUES (99); "
            + "CREATE TABLE iridium_store (oldest_level BIGINT); INSERT INTO iridium_store VALUES (42)",
        "schema version 99, which needs a newer release of Iridium, with compatibility level 42"
    )]
    public async Task A_store_of_another_release_is_rejected_and_left_untouched(string tables, string message)
    {
        Database.Execute(tables);
        object before = Fingerprint();
        Assert.Contains(message, (await Assert.ThrowsAsync<StoreUnavailableException>(Store.OpenAsync)).Message);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => CreateAsync("p"));
        await Assert.ThrowsAsync<StoreUnavailableException>(() => IridiumStore.MigrateAsync(Database.Location));
        Assert.Equal(before, Fingerprint());

        object Fingerprint() =>
            TestStore.IsPostgreSql
                ? Database.Count("pg_tables WHERE schemaname = current_schema()")
                : BlobHash.Of(File.ReadAllBytes(Database.Location));
    }

    [Theory]
    [InlineData("ALTER TABLE iridium_deployment DROP COLUMN stable_version")]
    [InlineData("DROP TABLE iridium_deployment")]
    public async Task A_store_whose_tables_differ_says_what_to_do(string change)
    {
        await IridiumStore.MigrateAsync(Database.Location);
        Database.Execute(change);
        var failure = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Store.Deployments.FindAsync("default", "cart")
        );
        Assert.Contains("a pre-release build", failure.Message);
    }

    [Fact]
    public async Task The_script_creates_a_current_schema()
    {
        string script = IridiumStore.GetMigrationScript(Database.Location);
        Database.Execute(script);
        if (TestStore.IsPostgreSql)
            Database.Execute(script);
        await IridiumStore.MigrateAsync(Database.Location);
        await CreateAsync("p");
        Assert.Equal(1, Database.Count("iridium_store"));
    }

    [Fact]
    public async Task Each_store_in_memory_is_private()
    {
        (ProgramStore first, ProgramStore second) = (Connect(":memory:"), Connect(":memory:"));
        ProgramRecord program = NewProgram("p");
        Assert.Equal(CommitOutcome.Committed, await first.CommitAsync(Creation(program)));
        Assert.False(await first.Sweeper.SweepAsync(Now));
        Assert.Equal(program, await first.FindProgramAsync(program.Id));
        Assert.Null(await second.FindProgramAsync(program.Id));
        Assert.NotEqual(await first.OpenAsync(), await second.OpenAsync());
    }

    [SqliteFact]
    public async Task A_passivated_counter_takes_less_than_440_bytes()
    {
        const int Count = 4000;
        DeploymentRecord counter = await DeployAsync("counter");
        long before = Database.Scalar("PRAGMA page_count");
        ProgramRecord[] programs = await Task.WhenAll(
            Enumerable
                .Range(0, Count)
                .Select(i =>
                    CreateAsync(
                        $"counter/key-{i}",
                        new CatalogState { Status = ProgramStatus.Running, Owner = long.MaxValue },
                        counter
                    )
                )
        );
        await Task.WhenAll(
            programs.Select(program =>
                CommitAsync(Checkpoint(program, Passivated with { Calls = 1, Fuel = 500, MemoryBytes = 70_000 }))
            )
        );
        Assert.InRange(
            (Database.Scalar("PRAGMA page_count") - before) * Database.Scalar("PRAGMA page_size") / Count,
            130,
            440
        );
    }
}
