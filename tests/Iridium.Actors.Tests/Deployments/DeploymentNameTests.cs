using Iridium.Actors.Tests.Archives;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>A name never belongs to both a deployment and a started program.</summary>
public sealed class DeploymentNameTests : IAsyncLifetime
{
    private const string Billing = "def charge(): return 'real'";

    private static readonly ProgramSource Rules = TestNode.Source(
        "import fake\nfrom iridium import start\ndef go(name): start(fake, name)",
        "rules.py",
        ("fake", "def charge(): return 'fake'")
    );

    private readonly TestStore _store = new();
    private readonly FaultyStore _faults = new();
    private TestNode _node = null!;

    private IridiumClient Client => _node.Client;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(_store.Location, build: iridium => _faults.Install(iridium, _store.Location));
        await Client.DeployAsync("rules", Rules);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Start_fails_for_the_name_of_a_deployment(bool hasEnded)
    {
        ProgramHandle billing = await _node.DeployAsync("billing", Billing);
        if (hasEnded)
        {
            await billing.StartAsync();
            await billing.TerminateAsync();
        }

        await AssertStartFailsAsync(StartAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_confined_program_takes_no_name_before_its_deploy_or_after_its_deletion(bool wasDeployed)
    {
        await Client.DeployAsync("confined", Rules, new DeployOptions { Grants = new() { CallPrograms = false } });
        if (wasDeployed)
        {
            await _node.DeployAsync("billing", Billing);
            await Client.DeleteDeploymentAsync("billing");
        }

        var raised = await Assert.ThrowsAsync<UncaughtException>(() =>
            Client.GetProgram("confined").Call("go", "billing")
        );

        Assert.Matches("^ValueError: .*call-programs", raised.Message);
        Assert.Equal("real", await (await _node.DeployAsync("billing", Billing)).Call<string>("charge"));
    }

    [Fact]
    public async Task A_deploy_that_overtakes_the_commit_of_a_start_keeps_its_name()
    {
        Task deployed = HoldUntil(
            operation => operation.Commit?.Program.Id.Name == "billing",
            () => _node.DeployAsync("billing", Billing)
        );

        await AssertStartFailsAsync(StartAsync());

        await deployed;
        Assert.Equal("real", await Client.GetProgram("billing").Call<string>("charge"));
    }

    [Fact]
    public async Task A_start_that_overtakes_a_deploy_fails_that_deploy()
    {
        Task started = HoldUntil(operation => operation.Name == "deploy", StartAsync);

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            _node.DeployAsync("billing", Billing)
        );

        await started;
        Assert.Contains("another one started", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_cannot_give_a_name_to_both_kinds()
    {
        await StartAsync();
        await _node.DeployAsync("billing", Billing, "other");
        var records = await ArchiveFiles.RecordsOfAsync(await Client.ExportAsync());
        var other = await ArchiveFiles.RecordsOfAsync(await Client.ForTenant("other").ExportAsync());
        records.InsertRange(records.Count - 1, other[1..^1].Except(records));
        byte[] archive = await ArchiveFiles.ForgeAsync(records);

        var rejected = await Assert.ThrowsAsync<InvalidArchiveException>(() =>
            Client.ForTenant("copy").ImportAsync(archive)
        );

        Assert.Contains("'billing' belongs to both", rejected.Message, StringComparison.Ordinal);
    }

    private static async Task AssertStartFailsAsync(Task start)
    {
        var raised = await Assert.ThrowsAsync<UncaughtException>(() => start);
        Assert.Matches("^ValueError: .*belongs to a deployment", raised.Message);
    }

    private Task StartAsync() => Client.GetProgram("rules").Call("go", "billing");

    /// <summary>Runs something else to its end before the first matching operation reaches the store.</summary>
    private Task HoldUntil(Func<FaultyStore.Operation, bool> matches, Func<Task> overtake)
    {
        var overtaken = new TaskCompletionSource<Task>();
        _faults.Before = operation =>
        {
            if (!matches(operation))
                return Task.CompletedTask;
            _faults.Before = FaultyStore.Pass;
            Task other = Task.Run(overtake);
            overtaken.SetResult(other);
            return other;
        };
        return overtaken.Task.Unwrap();
    }
}
