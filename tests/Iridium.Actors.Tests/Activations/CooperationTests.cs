using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>Programs that start, call, watch and end one another with the module <c>iridium</c>.</summary>
public sealed class CooperationTests : IDisposable
{
    private const string Peer = """
        import time
        from iridium import instance, send
        received = []
        def ping(): return "pong"
        def receive(item): received.append(item)
        def show(): return received
        def cross(other):
            time.sleep(1)
            try: return instance("peer", other).ping()
            except TimeoutError as error: return str(error)
        def relay(*keys): return instance("peer", keys[0]).relay(*keys[1:])
        def flood(other, count):
            for item in range(count): send(instance("peer", other).receive, item)
            return len(instance("peer", other).show())
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Sends_and_calls_arrive_once_and_in_order()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("peer", Peer);

        Assert.Equal(100, await tenant.Client.GetProgram("peer", "a").Call<int>("flood", "b", 100));
        Assert.Equal(Enumerable.Range(0, 100), await tenant.Client.GetProgram("peer", "b").Call<int[]>("show"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_send_that_has_no_recipient_is_reported()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle sender = await tenant.DeployAsync(
            "peer",
            $"{Peer}\ndef post(name): send(instance(name, 'b').receive, 7)"
        );

        await sender.Call("post", "peer");
        await sender.Call("post", "missing");

        ProgramDescription described = await TestNode.Until(sender, description => description.Pending == 0);
        Assert.Equal("Undelivered", described.LastFailure!.Type);
        Assert.Equal(new[] { 7 }, await tenant.Client.GetProgram("peer", "b").Call<int[]>("show"));
    }

    [Fact]
    public async Task A_cycle_of_calls_is_an_error_that_names_it()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("peer", Peer);

        var raised = await Assert.ThrowsAsync<Palladium.UncaughtException>(() =>
            tenant.Client.GetProgram("peer", "a").Call("relay", "b", "a")
        );

        Assert.Contains("peer/a > peer/b > peer/a", raised.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_programs_that_wait_for_each_other_get_a_timeout_that_they_can_catch()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: time);
        await node.DeployAsync("peer", Peer);
        ProgramHandle[] peers = [node.Client.GetProgram("peer", "a"), node.Client.GetProgram("peer", "b")];
        CallId[] calls = [await peers[0].SendAsync("cross", ["b"]), await peers[1].SendAsync("cross", ["a"])];

        foreach (ProgramHandle peer in peers)
            await TestNode.Until(peer, described => described.NextWakeUp is not null);
        time.Advance(TimeSpan.FromSeconds(1));
        foreach (ProgramHandle peer in peers)
            await TestNode.Until(peer, described => described.Pending == 2);
        time.Advance(TestNode.Patience);

        string[] results = await Task.WhenAll(calls.Select(call => node.Client.GetResultAsync<string>(call)));
        Assert.Contains(results, result =>
            result.StartsWith("peer/b did not return", StringComparison.Ordinal)
            || result.StartsWith("peer/a did not return", StringComparison.Ordinal)
        );
        foreach (ProgramHandle peer in peers)
            Assert.Equal("pong", await peer.Call<string>("ping"));
    }

    [Fact]
    public async Task A_script_starts_finds_and_ends_services()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle script = await tenant.SpawnAsync(
            """
            import counter, other
            from iridium import Ended, end, find, start
            first = start(counter, name="the counter")
            print(first.add(2), start(counter, name="the counter").add(3), find("the counter").add(4), start(counter).add(1), find("nobody"))
            try: first.fail()
            except KeyError as error: print("raised", error)
            try: start(other, name="the counter")
            except ValueError as error: print("taken")
            end(first)
            try: first.add(1)
            except Ended: print("ended", find("the counter"))
            print(start(counter, name="the counter").add(1))
            """,
            null,
            ("counter", Sources.Counter),
            ("other", "def add(number): pass")
        );

        Assert.Equal("2 5 9 1 None\nraised 'country'\ntaken\nended None\n1\n", await script.OutputAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_watch_fires_once_although_both_programs_are_passivated(bool deletes)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1)
        );
        await node.DeployAsync(
            "peer",
            $"{Peer}\nfrom iridium import watch\ndef observe(other): watch(instance('peer', other), receive, other)"
        );
        (ProgramHandle watcher, ProgramHandle watched) = (
            node.Client.GetProgram("peer", "a"),
            node.Client.GetProgram("peer", "b")
        );
        await watched.StartAsync();
        await watcher.Call("observe", "b");
        await TestNode.Until(() => node.Services.Memory.Programs == 0);

        await (deletes ? watched.DeleteAsync() : watched.TerminateAsync());

        await TestNode.Until(() => _store.Count("iridium_inbox") == 0);
        Assert.Equal(new[] { "b" }, await watcher.Call<string[]>("show"));
    }
}
