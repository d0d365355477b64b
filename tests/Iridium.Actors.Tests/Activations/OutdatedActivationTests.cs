using Iridium.Actors.Engine.Routing;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Activations;

/// <summary>An activation that does not own its program's row must not speak for the program.</summary>
public sealed class OutdatedActivationTests : IAsyncLifetime
{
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
    public async Task One_that_may_lose_the_race_for_a_name_does_not_call_the_winner_deleted()
    {
        ProgramHandle counter = await _node.DeployAsync("counter", Sources.Counter);
        var mayCommit = new TaskCompletionSource();
        _faults.Before = operation => operation.Commit is null ? Task.CompletedTask : mayCommit.Task;
        Task<int> creation = counter.Call<int>("add", 1);
        await TestNode.Until(() => _faults.Operations.Any(operation => operation.Commit is not null));

        var forWinner = new PendingRequest(counter.Id, new WriteLine("")) { Instance = 1, FailsWhenBusy = true };
        IResponse response = await _node.Services.Transmitter.Submit(forWinner).Response.WaitAsync(TestNode.Patience);
        mayCommit.SetResult();

        Assert.IsType<Busy>(response);
        Assert.Equal(1, await creation);
    }

    [Fact]
    public async Task One_that_has_been_replaced_ends_when_it_is_woken()
    {
        ProgramHandle counter = await _node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        long successor = Replace();

        await _node
            .Services.Transmitter.Submit(new PendingRequest(counter.Id, new Wake()))
            .Response.WaitAsync(TestNode.Patience);

        Assert.NotEqual(successor, Epoch());
    }

    [Fact]
    public async Task One_that_has_been_replaced_does_not_repeat_a_failure()
    {
        ProgramHandle failing = await _node.DeployAsync("failing", "def fail(): raise KeyError()");
        CallId call = await failing.SendAsync("fail", []);
        await Assert.ThrowsAsync<UncaughtException>(() => _node.Client.GetResultAsync<object>(call));
        long successor = Replace();

        var asked = new PendingRequest(failing.Id, new GetResult(call.Key, Waits: true));
        IResponse response = await _node.Services.Transmitter.Submit(asked).Response.WaitAsync(TestNode.Patience);

        Assert.Equal("KeyError", Assert.IsType<Failed>(response).Type);
        Assert.NotEqual(successor, Epoch());
    }

    /// <summary>Returns the row's epoch, which only a new activation changes.</summary>
    private long Epoch() => _store.Scalar("SELECT epoch FROM iridium_program");

    /// <summary>Takes the row as a retry does whose node fails before it has told the activation.</summary>
    private long Replace()
    {
        _store.Execute("UPDATE iridium_program SET epoch = 7");
        return Epoch();
    }
}
