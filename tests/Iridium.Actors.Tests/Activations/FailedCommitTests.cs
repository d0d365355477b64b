using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Activations;

/// <summary>What a node does after a commit has failed, or has succeeded without a reply.</summary>
public sealed class FailedCommitTests : IAsyncLifetime
{
    private const string Ticker = """
        from iridium import send
        ticks = 0
        def tick():
            global ticks
            ticks += 1
        send(tick, after=0.001)
        """;

    private readonly TestStore _store = new();
    private readonly FaultyStore _faults = new();
    private TestNode _node = null!;

    public async Task InitializeAsync() =>
        _node = await TestNode.StartAsync(_store.Location, build: iridium => _faults.Install(iridium, _store.Location));

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_program_survives_the_loss_of_the_reply_to_its_creation()
    {
        ProgramHandle counter = await _node.DeployAsync("counter", Sources.Counter);
        int commits = 0;
        _faults.After = operation =>
            operation.Commit is not null && ++commits == 1 ? FaultyStore.Refuse(operation) : Task.CompletedTask;

        Assert.Equal(1, await counter.Call<int>("add", 1));
        Assert.Equal(2, await counter.Call<int>("add", 1));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_creation_that_reaches_the_store_after_its_activation_has_ended_still_runs()
    {
        ProgramHandle ticker = await _node.DeployAsync("ticker", Ticker);
        _faults.Before = operation => operation.Commit is null ? Task.CompletedTask : FaultyStore.Refuse(operation);
        // The request is withdrawn, as if its node had failed, so that nothing but the store knows of the program.
        var request = new Engine.Routing.PendingRequest(ticker.Id, new Wake()) { Creation = Creation.FromDeployment };
        _node.Services.Transmitter.Submit(request);
        await TestNode.Until(() => _faults.Operations.Any(operation => operation.Commit is not null));
        _node.Services.Transmitter.Withdraw(request);
        await TestNode.Until(() =>
            _faults.Operations.Any(operation => operation.Name == nameof(LeaseTable.ListOwnedAsync))
        );
        await TestNode.Until(() => _node.Services.Memory.Programs == 0);

        _faults.Before = FaultyStore.Pass;
        ProgramCommit late = _faults.Operations.First(operation => operation.Commit is not null).Commit!;
        Assert.Equal(CommitOutcome.Committed, await _node.Services.Session.Store!.CommitAsync(late));

        await TestNode.Until(ticker, described => described is { Calls: 1, Node: not null });
    }

    [Fact]
    public async Task A_node_is_not_ready_while_the_disk_is_full()
    {
        ProgramHandle counter = await _node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        await _node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);

        _store.Fill();
        Task<int> call = counter.Call<int>("add", 1);
        await TestNode.Until(() => _node.Cluster.Status.Reason?.Contains("disk_is_full") == true);
        _store.MakeRoom();

        await _node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
        Assert.Equal(2, await call);
        Assert.Equal(0, _store.Scalar("SELECT COUNT(*) FROM iridium_journal WHERE instance < 0"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_commit_that_fails_because_of_its_own_data_leaves_the_node_ready()
    {
        ProgramHandle counter = await _node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        await _node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);

        _store.Fill(_store.Scalar("SELECT instance FROM iridium_program"));
        Task call = counter.Call("add", 1);
        await TestNode.Until(() => _faults.Operations.Count(one => one.Name == "probe") > 1);

        Assert.Null(_node.Cluster.Status.Reason);
        _store.MakeRoom();
        await call;
    }
}
