namespace Iridium.Actors.Tests;

/// <summary>Durable programs from C#, on a cluster of one with a store of its own.</summary>
public sealed class DurableProgramTests : IAsyncLifetime
{
    private static readonly byte[] Sum = LocalNode.Assemble(DurableSamples.Sum).Image;

    private readonly TestStore _store = new();
    private readonly ClusterNode _node;
    private readonly IridiumClient _client;

    public DurableProgramTests()
    {
        _node = new ClusterNode("node1", $$"""
            iridium.store { location = "{{_store.Location}}", sleep-after = 100ms }
            iridium.vm.restart { max-restarts = 1, within = 1m }
            """);
        _client = new IridiumClient(_node.System, _node.Required);
    }

    public Task InitializeAsync() => ClusterNode.Form(_node);

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_program_reads_what_it_is_sent_and_keeps_name_and_output_until_it_is_ended()
    {
        DurableProgram sum = await _client.Spawn("sum", Sum);
        foreach (string line in new[] { "3", "4", "5", "" }) await sum.Send(line);
        string[] expected = ["Number? 3", "Number? 7", "Number? 12", "Number? "];
        Assert.Equal(expected, await sum.Output.ToArrayAsync());
        Assert.Equal(12, (await sum.Result()).Code);

        // The same program again is the one that has ended; another one is an error until its name is free.
        Assert.Equal(expected, await (await _client.Spawn("sum", Sum)).Output.ToArrayAsync());
        byte[] other = LocalNode.Assemble(DurableSamples.Chance).Image;
        await Assert.ThrowsAsync<InvalidOperationException>(() => _client.Spawn("sum", other));
        await sum.End();
        await Assert.ThrowsAsync<KeyNotFoundException>(() => sum.Send("1"));
        Assert.Equal(8, await (await _client.Spawn("sum", other)).Output.CountAsync());
    }

    [Fact]
    public async Task A_node_that_is_not_there_and_a_line_that_nobody_reads_are_told_of()
    {
        ProgramFile file = new("sum.iasm", Sum);
        Assert.Equal(new DurableMessages.Refused("sum", "there is no node elsewhere"),
            await _node.Ask(new DurableMessages.Spawn("sum", file, "elsewhere")));
        Assert.IsType<DurableMessages.Spawned>(await _node.Ask(new DurableMessages.Spawn("sum", file, _node.Alias)));
        Assert.Equal(new DurableMessages.Refused("sum", "there is no node elsewhere"),
            await _node.Ask(new DurableMessages.Move("sum", "elsewhere")));
        Assert.False(await IsIgnored(1, ""));
        await _client.Program("sum").Result();
        Assert.True(await IsIgnored(2, "3"));

        async Task<bool> IsIgnored(long number, string line) =>
            ((DurableMessages.InputStored)await _node.Ask(new DurableMessages.Input("sum", "test", number, [line])))
                .IsIgnored;
    }

    [Fact]
    public async Task While_the_store_is_gone_full_or_slow_a_program_waits_and_says_why()
    {
        DurableProgram sum = await _client.Spawn("sum", Sum);
        ValueTask<string[]> output = sum.Output.ToArrayAsync();
        await sum.Send("3");
        _store.Execute("ALTER TABLE iridium_journal RENAME TO gone");
        await Waits("iridium_journal", () => _store.Execute("ALTER TABLE gone RENAME TO iridium_journal"));
        _store.Fill();
        await Waits("disk_is_full", _store.MakeRoom);
        await Waits("the store has not answered", _store.Lock().Dispose);
        await sum.Send("");
        Assert.Equal(["Number? 3", "Number? 4", "Number? 5", "Number? 6", "Number? "], await output);

        async Task Waits(string why, Action mend)
        {
            Task sent = sum.Send("1");
            await _node.Listed("sum", row => row.State == ProgramState.Stalled && row.Detail!.Contains(why));
            Assert.False(sent.IsCompleted);
            mend();
            await sent;
        }
    }

    [Fact]
    public async Task A_program_whose_records_cannot_be_read_disturbs_no_other_and_can_be_ended()
    {
        DurableProgram sum = await _client.Spawn("sum", Sum), other = await _client.Spawn("other", Sum);
        await sum.Send("3");
        await _node.Listed("sum", row => row.State == ProgramState.Sleeping);
        _store.Execute("DELETE FROM iridium_snapshot WHERE persistence_id LIKE 'sum/%'");
        _store.Execute("UPDATE iridium_journal SET message = @bytes WHERE persistence_id LIKE 'sum/%'", new byte[100]);
        Task sent = sum.Send("4");
        await _node.Listed("sum", row => row.Detail?.StartsWith("record 1 is damaged") == true);
        await other.Send("1");

        await sum.End();
        await Assert.ThrowsAnyAsync<Exception>(() => sent);
        sum = await _client.Spawn("sum", Sum);
        await sum.Send("5");
        await sum.Send("");
        Assert.Equal(["Number? 5", "Number? "], await sum.Output.ToArrayAsync());
    }

    [Fact]
    public async Task A_program_that_has_crashed_stays_so_and_says_why()
    {
        byte[] image = Palladium.PythonScript.Compile("order = {}\norder['country']").Image!;
        await _client.Spawn("wrong", image);
        await _node.Listed("wrong", row => row.Pid.Node == NodePrograms.NoNode);
        DurableProgram again = await _client.Spawn("wrong", image);
        Assert.Single(await again.Output.ToArrayAsync(), line => line.Contains("KeyError: 'country'"));
        Assert.Equal(ProgramState.Crashed, (await again.Result()).State);
        await Assert.ThrowsAsync<InvalidOperationException>(() => again.Move(_node.Alias));
    }

    [Fact]
    public async Task A_program_that_has_used_up_its_restarts_stays_down()
    {
        var file = new ProgramFile("again.py",
            Palladium.PythonScript.Compile("print('up')\n1 / 0").Image!) { Restart = RestartPolicy.OnCrash };
        await _node.Ask(new DurableMessages.Spawn("again", file));
        await _node.Listed("again", row => row is { Pid.Node: NodePrograms.NoNode, State: ProgramState.Crashed });
        Assert.Equal(2, await _client.Program("again").Output.CountAsync(line => line == "up"));
    }

    [Fact]
    public async Task A_program_that_sleeps_for_a_day_leaves_the_memory_and_the_store_knows_when_to_wake_it()
    {
        await _client.Spawn(
            "night", Palladium.PythonScript.Compile("import time\ntime.sleep(0.01)\ntime.sleep(86400)").Image!);
        await _node.Listed("night", row => row.State == ProgramState.Sleeping);
        Assert.Equal(
            1, _store.Execute("UPDATE iridium_program SET due = due WHERE due - since BETWEEN 86400000 AND 86460000"));
    }
}
