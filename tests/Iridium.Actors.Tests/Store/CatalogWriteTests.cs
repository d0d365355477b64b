using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

/// <summary>The catalog is wide and has many indexes, so commits must leave it alone.</summary>
[Trait("Category", "Core")]
public sealed class CatalogWriteTests : StoreTest
{
    [Fact]
    public async Task An_ordinary_commit_does_not_update_the_catalog_and_a_checkpoint_updates_it_once()
    {
        await Store.OpenAsync();
        Database.Execute("CREATE TABLE updates (instance BIGINT)");
        const string Trigger = "CREATE TRIGGER noted AFTER UPDATE ON iridium_program FOR EACH ROW";
        const string Note = "BEGIN INSERT INTO updates VALUES (NEW.instance);";
        const string Function = $"CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS '{Note} RETURN NEW; END'";
        Database.Execute(
            TestStore.IsPostgreSql ? $"{Function}; {Trigger} EXECUTE FUNCTION note()" : $"{Trigger} {Note} END"
        );
        ProgramRecord program = NewProgram("p") with { Parent = new(DeletionLog.SubjectOf("parent"), null) };

        await CommitAsync(WithOutput(Creation(program), offset: 0));
        await CommitAsync(Append(program, 2));
        await CommitAsync(WithResult(Append(program, 3)));
        await CommitAsync(WithOutput(Append(program, 4), offset: 1));
        Assert.Equal(0, Database.Count("updates"));

        await CommitAsync(WithOutput(Checkpoint(program, Passivated with { Calls = 3 }), offset: 2));
        Assert.Equal(1, Database.Count("updates"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_result_or_output_reveals_the_loss_of_its_entry(bool isResult)
    {
        ProgramRecord program = await CreateAsync("p");
        await CommitAsync(isResult ? WithResult(Append(program, 2)) : WithOutput(Append(program, 2), offset: 0));

        Database.Execute("DELETE FROM iridium_journal WHERE sequence = 2");

        await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAsync(program));
        Assert.True(await Store.OverwriteAsync(program, new() { Status = ProgramStatus.Faulted }));
        await SweepAsync(Now.AddDays(30));
        await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAsync(program));
    }

    private static ProgramCommit WithOutput(ProgramCommit commit, long offset) =>
        commit with
        {
            Output = [new(offset, Now, "x", false)],
        };

    private static ProgramCommit WithResult(ProgramCommit commit) =>
        commit with
        {
            Results = [new("key", Now.AddDays(1), Bytes(5, 1))],
        };
}
