using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Tests.Events;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>A deployment is deleted between the read of a row and the read of the code that it names.</summary>
public sealed class DeletedCodeTests : EventTest
{
    [Fact]
    public async Task A_call_finds_no_program()
    {
        Task call = await DeleteDuringAsync(() => Client.GetProgram("app", "new").Call("ping"));

        await Assert.ThrowsAsync<ProgramNotFoundException>(() => call);
    }

    [Fact]
    public async Task A_description_finds_no_program()
    {
        Task description = await DeleteDuringAsync(() => Client.GetProgram("app").DescribeAsync());

        await Assert.ThrowsAsync<ProgramNotFoundException>(() => description);
    }

    [Fact]
    public async Task A_lookup_finds_no_deployment()
    {
        Task<Deployment?> lookup = await DeleteDuringAsync(() => Client.GetDeploymentAsync("app"));

        Assert.Null(await lookup);
    }

    [Fact]
    public async Task The_list_of_deployments_leaves_it_out()
    {
        var listing = await DeleteDuringAsync(() => Client.ListDeploymentsAsync().ToArrayAsync().AsTask());

        Assert.Equal(["kept"], (await listing).Select(deployment => deployment.Name));
    }

    [Fact]
    public async Task The_list_of_programs_leaves_it_out()
    {
        var listing = await DeleteDuringAsync(() => Client.ListProgramsAsync().ToArrayAsync().AsTask());

        Assert.Equal(["kept"], (await listing).Select(program => program.Id.Name));
    }

    /// <summary>Starts an operation on a node that has no code in memory, and deletes <c>app</c> in that gap.</summary>
    private async Task<T> DeleteDuringAsync<T>(Func<T> start)
    {
        await StartNodeAsync();
        foreach (string name in new[] { "app", "kept" })
            await (await DeployAsync(name, $"def ping(): return '{name}'")).Call("ping");
        FaultyStore faults = await RestartWithFaultsAsync();
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        faults.Before = operation => ReadsCode(operation) && isHeld.TrySetResult() ? Released.Task : Task.CompletedTask;
        T started = start();
        await isHeld.Task;
        await Client.DeleteDeploymentAsync("app");
        Released.SetResult();
        return started;

        static bool ReadsCode(FaultyStore.Operation operation) =>
            operation.Subject is SqlText sql && sql.ToString().Contains("iridium_blob_piece");
    }
}
