using Iridium.AI;
using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace Iridium.Actors.Tests;

/// <summary>Started programs in a store: they outlive their node.</summary>
public sealed class DurableStartedTests : IDisposable
{
    private const string Counter = """
        total = 0

        def add(number):
            global total
            total += number
            return total

        def fail(): return {}["key"]
        """;

    private const string Clock = """
        from iridium import find, me, send, watch

        ticks = 0

        def begin():
            send(tick, 1, after=1)
            watch(find("counter"), tick, 100)

        def tick(by):
            global ticks
            ticks += by
            if ticks < 3:
                send(me().tick, by, after=0.01)

        def count(): return ticks
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    /// <summary>Its id is in the key of each call of the host, which goes out to other people's systems.</summary>
    [Fact]
    public async Task A_token_can_be_drawn_again_from_the_store_but_not_from_the_id_of_its_program()
    {
        const string Source = "import secrets\ntoken = secrets.token_hex()\nprint(token, end='')\ndef get(): return token";
        await using ClusterNode node = await Start();
        DurableProgram program = await new IridiumClient(node.System, node.Required).Start("login", PythonScript.Compile(Source));
        string token = await program.Call<string>("get");
        Records.Definition stored = (await new ProgramStore(_store.Location).Find("login"))!.Definition;
        Assert.Equal(token, Drawn(new(CrashingWorld.Definition) { RandomKey = stored.RandomKey }));
        Assert.NotEqual(token, Drawn(new(CrashingWorld.Definition) { Id = stored.Id }));

        static string Drawn(Records.Definition definition)
        {
            definition.HeapBytes = 1 << 20;
            var run = new DurableRun(definition, CrashingWorld.ImageOf(Source, new HostFunctions()), null);
            run.Run(Vm.Execution.Interpreter.Instance, 1_000_000, default);
            return $"{run.Output}";
        }
    }

    [Fact]
    public async Task Variables_and_timers_outlive_the_node()
    {
        var once = new CallOptions { Id = "order 1" };
        await using (ClusterNode first = await Start())
        {
            var client = new IridiumClient(first.System, first.Required);
            DurableProgram counter = await client.Start("counter", PythonScript.Compile(Counter, "counter.py"));
            Assert.Equal(5, await counter.Call<int>(once, "add", 5));
            long[] totals = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => counter.Call<long>("add", 1)));
            Assert.Equal(Enumerable.Range(6, 300).Select(total => (long)total), totals);
            DurableProgram clock = await client.Start("clock", PythonScript.Compile(Clock, "clock.py"));
            await clock.Call("begin");
        }
        await using ClusterNode second = await Start();
        var other = new IridiumClient(second.System, second.Required);
        // The same source is the same program, whatever its image is, and wherever it was meant to live.
        await other.Start("counter", PythonScript.Compile(Counter, "another/counter.py"), isDurable: false);
        Assert.Equal(5, await other.Program("counter").Call<int>(once, "add", 5));
        Assert.Equal(307, await other.Program("counter").Call<int>("add", 2));
        Assert.Equal("KeyError",
            (await Assert.ThrowsAsync<UncaughtException>(() => other.Program("counter").Call("fail"))).Type);
        await Assert.ThrowsAsync<MissingFunctionException>(() => other.Program("counter").Call("ad"));
        await Assert.ThrowsAsync<KeyNotFoundException>(() => other.Program("nobody").Call("add", 1));
        var taken = await Assert.ThrowsAsync<ProgramStartException>(
            () => other.Start("counter", PythonScript.Compile("x = 1")));
        Assert.Equal(StartFailure.NameTaken, taken.Reason);
        var failed = await Assert.ThrowsAsync<ProgramStartException>(
            () => other.Start("wrong", PythonScript.Compile("x = 1 / 0")));
        Assert.Contains("ZeroDivisionError", failed.Message);
        await other.Start("wrong", PythonScript.Compile("x = 1"));
        while (await other.Program("clock").Call<int>("count") < 3) await Task.Yield();
        await other.Program("counter").End();
        await Assert.ThrowsAsync<KeyNotFoundException>(() => other.Program("counter").Call("add", 1));
        await Probe.In(second.System).AwaitAssertAsync(
            async () => Assert.Equal(103, await other.Program("clock").Call<int>("count")), TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task The_script_of_a_model_outlives_its_node_while_it_waits_for_an_approval()
    {
        int searches = 0;
        var asked = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        AIFunction search = AIFunctionFactory.Create(() => ++searches, "search");
        AIFunction approve = AIFunctionFactory.Create(async (AIFunctionArguments arguments) =>
        {
            object? key = arguments.Context![typeof(IdempotencyKey)];
            if (asked.TrySetResult(key)) await new TaskCompletionSource().Task;
            return Equals(key, await asked.Task) ? "approved" : "another key";
        }, "approve");
        HostFunctions host = new HostFunctions { Timeout = TimeSpan.FromDays(7) }.Add(search).Add(approve);
        await using (ClusterNode first = await Start(host))
        {
            PythonScript script = new PythonTool([search, approve]).Compile("print(search(), approve())");
            await new IridiumClient(first.System, first.Required).Spawn("run", script.Image!);
            await asked.Task.WaitAsync(TimeSpan.FromSeconds(60));
        }
        await using ClusterNode second = await Start(host);
        Assert.Equal(["1 approved"],
            await new IridiumClient(second.System, second.Required).Program("run").Output.ToArrayAsync());
    }

    private async Task<ClusterNode> Start(HostFunctions? host = null)
    {
        // As if the lease of the cluster before had run out.
        await new ProgramStore(_store.Location).Create();
        _store.Execute("UPDATE iridium_store SET renewed = 0");
        var node = new ClusterNode(
            "node1", $"iridium.store {{ location = \"{_store.Location}\", sleep-after = 100ms }}", host);
        await ClusterNode.Form(node);
        return node;
    }
}
