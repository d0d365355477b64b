using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Nodes with the heap limit of a 512 MB container, and programs that together need far more.</summary>
[Trait("Category", "Long")]
public sealed class MemoryStories : NodeStories
{
    private const int BallastPrograms = 8;

    /// <summary>Each call, and so each replay of it, needs 48 MB for a moment.</summary>
    private const string Ledger = """
        booked = []

        def book(number):
            report = "x" * 12_000_000 + str(number)
            booked.append(number)
            return len(booked)

        def show(): return booked
        """;

    public MemoryStories(ITestOutputHelper output)
        : base(output) => LimitHeap();

    [Fact]
    [Trait("Category", "Promise")]
    public async Task No_acknowledged_call_is_lost_when_a_program_fails_over_to_a_full_node()
    {
        Application[] nodes = await FormApplications(2);
        await nodes[0].Deploy("ledger", File("ledger.py", Ledger));
        await nodes[0].Start("ledger", nodes[1]);
        await Fill(nodes[0]);
        for (int number = 1; number <= 5; number++)
            Assert.Equal(number, await nodes[0].Call<int>("ledger", "book", number));
        Assert.Equal("node2", (await nodes[0].Execute("describe ledger")).GetProperty("Node").GetString());

        await nodes[1].Process.Kill();

        Assert.Equal(Enumerable.Range(1, 5), await nodes[0].Call<int[]>("ledger", "show"));
        await Fill(nodes[0]);
    }

    [Fact]
    public async Task A_full_node_runs_and_replays_every_call_exactly_once()
    {
        Application node = await StartApplication("node1");
        await node.Deploy("ledger", File("ledger.py", Ledger));
        await Fill(node);
        for (int number = 1; number <= BallastPrograms; number++)
        {
            Assert.Equal(number, await node.Call<int>("ledger", "book", number));
            Assert.Equal(500, await node.Call<int>($"ballast/{number}", "grow"));
        }

        await node.Process.Kill();
        node = await StartApplication("node1");
        await Fill(node);

        Assert.Equal(Enumerable.Range(1, BallastPrograms), await node.Call<int[]>("ledger", "show"));
    }

    [Fact]
    public async Task A_program_that_starts_many_large_ones_cannot_push_its_node_over_the_budget()
    {
        const int Children = 20;
        File(
            "child.py",
            """
            from host import report
            from iridium import send
            held = []

            def grow(number):
                send(grow, number, after=5)
                while len(held) < 500: held.append(str(len(held)) + "x" * 50_000)
                report(f"grown {number}.")
            """
        );
        Application node = await StartApplication("node1");
        await node.Deploy("counter", File("counter.py", Services.Counter));
        await node.Deploy(
            "poison",
            File(
                "poison.py",
                """
                import child
                from iridium import send, start

                def go(count):
                    for number, one in enumerate([start(child) for i in range(count)]): send(one.grow, number, after=2)
                """
            )
        );
        await node.Call<object>("poison", "go", Children);

        // The second round shows that the node also stays within its budget while it recovers them all.
        for (int round = 1; round <= 2; round++)
        {
            if (round == 2)
                node = await StartApplication("node1");
            await node.Process.SaysAll([.. Enumerable.Range(0, Children).Select(number => $@"grown {number}\.")]);
            Assert.Equal(round, await node.Call<int>("counter", "add", 1));
            Output.WriteLine($"Peak resident memory: {node.Process.PeakMemoryBytes >> 20} MiB");
            Assert.InRange(node.Process.PeakMemoryBytes, 1, 512L << 20);
            await node.Process.Kill();
        }
    }

    private async Task Fill(Application node)
    {
        await node.Deploy("ballast", File("ballast.py", Services.Ballast));
        for (int key = 1; key <= BallastPrograms; key++)
        {
            await node.Start($"ballast/{key}", node);
            Assert.Equal(500, await node.Call<int>($"ballast/{key}", "grow"));
        }
    }
}
