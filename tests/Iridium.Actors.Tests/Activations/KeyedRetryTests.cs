using Akka.Actor;
using Iridium.Actors.Tests.Runtime;

namespace Iridium.Actors.Tests.Activations;

/// <summary>
/// What calls with idempotency keys, and their retries, cost the store.
/// </summary>
public sealed class KeyedRetryTests : IAsyncLifetime
{
    private readonly TestStore _store = new();
    private readonly FaultyStore _faults = new();
    private readonly TaskCompletionSource _pause = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestNode _node = null!;
    private ProgramHandle _counter = null!;

    private IReadOnlyList<string>[] Lookups =>
        [.. _faults.Operations.Select(operation => operation.Keys).Where(keys => keys.Count > 0)];

    public async Task InitializeAsync()
    {
        await StartAsync();
        await _node.DeployAsync("counter", Sources.Counter);
        await AddAsync("first");
    }

    public async Task DisposeAsync()
    {
        _pause.TrySetResult();
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Retries_that_time_out_in_a_pause_of_the_store_cost_one_lookup()
    {
        _faults.Before = _ => _pause.Task;
        for (int retry = 0; retry < 30; retry++)
            await Assert.ThrowsAsync<CallTimeoutException>(() => AddAsync("first", TimeSpan.FromMilliseconds(1)));
        Task<int> last = AddAsync("first");
        _pause.SetResult();

        Assert.Equal(1, await last);
        Assert.Equal(2, await _counter.Call<int>("add", 1));
        Assert.Equal(["kfirst"], Assert.Single(Lookups));
    }

    [Fact]
    public async Task The_call_after_a_retry_is_in_order()
    {
        Invoke add = RuntimeDriver.Invocation("add", 1);
        var retry = new Request(_counter.Id, add with { IdempotencyKey = "first" }) { Sender = 7, Number = 1 };
        var next = new Request(_counter.Id, add)
        {
            Sender = 7,
            Number = 2,
            Previous = 1,
        };
        IActorRef node = _node.Services.Routes.LocalNode;

        Assert.IsType<Returned>((await node.Ask<Reply>(retry, TestNode.Patience)).Body);
        Assert.IsNotType<Resend>((await node.Ask<Reply>(next, TestNode.Patience)).Body);
    }

    [Fact]
    public async Task A_new_key_needs_no_lookup_once_the_stored_keys_are_known()
    {
        Assert.Equal(2, await AddAsync("second"));
        Assert.Empty(Lookups);
        await RestartAsync();

        int calls = 0;
        await TestNode.Until(async () =>
        {
            int before = Lookups.Length;
            await AddAsync($"{calls++}");
            return Lookups.Length == before;
        });

        int[] repeated = await Task.WhenAll(AddAsync("first"), AddAsync("second"), AddAsync("0"));
        Assert.Equal([1, 2, 3], repeated);
    }

    [Fact]
    public async Task Lookups_overlap_with_each_other_and_with_a_commit()
    {
        await RestartAsync();
        await _counter.Call("add", 0);
        _faults.Before = operation => operation.Commit is null ? Task.CompletedTask : _pause.Task;
        _faults.After = operation => operation.Keys is ["k0"] ? _pause.Task : Task.CompletedTask;

        Task committing = _counter.Call("add", 0);
        Task<int> first = AddAsync("0");
        await TestNode.Until(() => Lookups.Length == 1);
        Task<int>[] others = [.. Enumerable.Range(1, 9).Select(key => AddAsync($"{key}"))];
        await TestNode.Until(() => Lookups.Sum(keys => keys.Count) == 10);
        _pause.SetResult();

        await committing;
        Assert.Equal(Enumerable.Range(2, 10), await Task.WhenAll([first, .. others]));
    }

    [Fact]
    public async Task A_program_survives_a_lookup_that_fails()
    {
        await _counter.Call("add", 1);
        _faults.Before = operation =>
            operation.Keys.Count > 0 && Lookups.Length == 1 ? FaultyStore.Refuse(operation) : Task.CompletedTask;

        await TestNode.Until(async () => await AddAsync("first") == 1 && Lookups.Length > 1);

        Assert.Equal(3, await _counter.Call<int>("add", 1));
    }

    private Task<int> AddAsync(string key, TimeSpan? timeout = null) =>
        _counter.CallAsync<int>("add", [1], new CallOptions { IdempotencyKey = key, Timeout = timeout });

    private async Task StartAsync()
    {
        _node = await TestNode.StartAsync(_store.Location, build: iridium => _faults.Install(iridium, _store.Location));
        _counter = _node.Client.GetProgram("counter");
    }

    private async Task RestartAsync()
    {
        await _node.DisposeAsync();
        await StartAsync();
    }
}
