using Iridium.Palladium;
using Iridium.Runtime.Debugger;
using Iridium.Vm.Assembly;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>Scripts and prompts: input, output, exits and restarts.</summary>
public sealed class ScriptTests : IDisposable
{
    private readonly TestStore _store = new();

    public static TheoryData<string?> Names => [null, "script"];

    public void Dispose() => _store.Dispose();

    [Theory, MemberData(nameof(Names))]
    public async Task A_script_reads_its_lines_and_its_output_can_be_read_from_any_offset(string? name)
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle till = await tenant.SpawnAsync(Sources.Till, new SpawnOptions { Name = name });

        await Task.WhenAll(till.WriteLineAsync("3"), till.WriteLineAsync("40"), till.WriteLineAsync(""));

        Assert.Equal("3\n43\ndone\n", await till.OutputAsync());
        Assert.Equal(
            "3\ndone\n",
            string.Concat(await till.ReadOutputAsync(offset: 3).Select(chunk => chunk.Text).ToListAsync())
        );
        Assert.Equal(
            (ProgramStatus.Completed, 0),
            await till.WaitForExitAsync() is var exit ? (exit.Status, exit.Code) : default
        );
        await Assert.ThrowsAsync<ProgramEndedException>(() => till.WriteLineAsync("1"));
    }

    [Theory, MemberData(nameof(Names))]
    public async Task Assembly_runs_too(string? name)
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        byte[] image = Assembler.Assemble(".data\ntext: .asciiz 'Hello'\n.code\nprts @text\nhlt\n").Image!;

        Assert.Equal(
            "Hello",
            await (
                await tenant.Client.SpawnAsync(new ProgramImage("hello.iasm", image), new SpawnOptions { Name = name })
            ).OutputAsync()
        );
    }

    [Theory, MemberData(nameof(Names))]
    public async Task A_script_that_crashes_is_restarted_within_the_limits(string? name)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.Restart.MaxRestarts, options.Vm.Restart.MinBackoff, options.Vm.Restart.Within) = (
                2,
                TimeSpan.FromMilliseconds(1),
                TimeSpan.FromHours(1)
            )
        );
        ProgramHandle script = await node.SpawnAsync(
            "input()\nprint('up')\nraise ValueError('down')",
            new SpawnOptions { Name = name, Restart = RestartPolicy.OnCrash }
        );

        var story = new List<string>();
        await foreach (IProgramUpdate update in script.SubscribeAsync())
        {
            if (update is InputRequested)
                await script.WriteLineAsync("");
            else if (update is OutputChunk chunk)
                story.Add(chunk.Text.Trim());
            else if (update is ProgramRestarted restarted)
                story.Add($"run {restarted.Run}");
            else if (update is ProgramExited { Exit: var exit })
                story.Add(
                    $"{exit.Status} {exit.RestartsIn?.TotalMilliseconds} "
                        + $"{exit.Crash!.Traceback!.Contains("down", StringComparison.Ordinal)}"
                );
        }

        Assert.Equal(["up", "Failed 1 True", "run 2", "up", "Failed 2 True", "run 3", "up", "Failed  True"], story);
        Assert.Equal(
            (2, 3, "ValueError"),
            await script.DescribeAsync() is var described
                ? (described.Restarts, described.Failures, described.LastFailure!.Type)
                : default
        );
    }

    [Theory, MemberData(nameof(Names))]
    public async Task An_endless_script_can_be_traced_and_terminated(string? name)
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle script = await tenant.SpawnAsync(
            "count = 0\nwhile True: count += 1",
            new SpawnOptions { Name = name }
        );

        Assert.Equal(7, (await script.InspectAsync(traceInstructions: 7)).Trace.Length);
        await script.TerminateAsync();

        Assert.Equal(ProgramStatus.Terminated, (await script.WaitForExitAsync()).Status);
    }

    [Theory, MemberData(nameof(Names))]
    public async Task A_slow_subscriber_slows_the_script_and_misses_nothing(string? name)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Vm.Output.Rate = options.Vm.Output.Burst = int.MaxValue
        );
        ProgramHandle script = await node.SpawnAsync(
            "input()\nfor i in range(2000): print(str(i % 10) * 999)",
            new SpawnOptions { Name = name }
        );
        long read = 0;

        await foreach (IProgramUpdate update in script.SubscribeAsync())
        {
            if (update is InputRequested)
            {
                await script.WriteLineAsync("");
                await TestNode.Until(script, described => described.Status == ProgramStatus.Throttled);
            }
            if (update is not OutputChunk chunk)
                continue;
            Assert.Equal(read, chunk.Offset);
            read = chunk.End;
        }

        Assert.Equal(2_000_000, read);
    }

    [Theory, MemberData(nameof(Names))]
    public async Task The_timers_of_a_completed_script_fire_however_late(string? name)
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(20),
            time: time
        );
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        ProgramHandle script = await node.SpawnAsync(
            "from iridium import instance, send\nsend(instance('counter').add, 7, after=30 * 86400)",
            new SpawnOptions { Name = name }
        );
        await script.WaitForExitAsync();
        if (name is not null)
            await TestNode.Until(script, described => described.Node is null);

        time.Advance(TimeSpan.FromDays(29));
        while (await node.Services.Session.Store!.Sweeper.SweepAsync(time.GetUtcNow()))
            continue;
        Assert.Equal(0, await counter.Call<int>("add", 0));
        time.Advance(TimeSpan.FromDays(1));

        await TestNode.Until(async () => await counter.Call<int>("add", 0) == 7);
    }

    [Fact]
    public async Task A_prompt_evaluates_one_text_after_another_and_can_be_interrupted()
    {
        await using TestNode node = await TestNode.StartAsync(store: null);
        await using InteractiveSession session = await node.Client.OpenSessionAsync();
        await using IAsyncEnumerator<IProgramUpdate> updates = session.Program.SubscribeAsync().GetAsyncEnumerator();

        await EvaluateAsync("x = 6");
        Assert.Equal("Completed", await NextExitAsync());
        await EvaluateAsync("while True: pass\n");
        await Assert.ThrowsAsync<InvalidOperationException>(() => EvaluateAsync("1"));
        await session.AskAsync<Done>(new PromptRequest.Interrupt());
        Assert.Equal("Terminated", await NextExitAsync());
        await EvaluateAsync("x * 7");
        Assert.Equal("42\nCompleted", await NextExitAsync());
        Assert.Empty((await node.Client.ListScriptsAsync()).Scripts);

        Task EvaluateAsync(string text) =>
            session.AskAsync<PromptEvaluated>(
                new PromptRequest.Evaluate(new PromptSource.Typed(text, IsComplete: true), [])
            );

        async Task<string> NextExitAsync()
        {
            string output = "";
            while (await updates.MoveNextAsync() && updates.Current is not ProgramExited)
                output += (updates.Current as OutputChunk)?.Text;
            return $"{output}{((ProgramExited)updates.Current).Exit.Status}";
        }
    }

    [Fact]
    public async Task The_history_of_a_durable_script_can_be_stepped_through_backward()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle till = await tenant.SpawnAsync(
            $"import time\nbegan = time.time()\nfor i in range(100_000): pass\n{Sources.Till}",
            new SpawnOptions { Name = "till" }
        );
        await Task.WhenAll(till.WriteLineAsync("3"), till.WriteLineAsync("4"));
        await till.ReadOutputAsync(follow: true)
            .FirstAsync(chunk => chunk.Text.Contains('7', StringComparison.Ordinal));

        HistoryHandle history = await till.OpenHistoryAsync();
        Assert.Contains(history.GetVariables().Variables, variable => variable is { Name: "total", Value: "7" });
        Assert.True(history.Step(StepKind.Into, -3));
        Assert.Contains(history.GetVariables().Variables, variable => variable is { Name: "total", Value: "3" });
        history.GoTo(0);
        Assert.Equal("", history.Output);
        history.GoTo(history.End);
        Assert.Equal("3\n7\n", history.Output);
    }
}
