using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>What programs print, and what nodes log.</summary>
public sealed class OutputStories(ITestOutputHelper output) : NodeStories(output)
{
    private protected override string HeartbeatPause => LongTimeout;

    [Trait("Category", "Long")]
    [Fact]
    public async Task Ten_thousand_lines_of_a_program_elsewhere_arrive_whole_and_in_order()
    {
        string counter = File(
            "counter.iasm",
            """
            .data
            line: .asciiz '\n'
            .code
            load $1 #10000
            again: inc $0
            prti $0
            prts @line
            neq $0 $1
            djmpe @again
            hlt
            """
        );
        string fast = File(
            "fast.conf",
            """
            include "timeouts.conf"
            iridium { shell.max-lines-per-second = 100000, vm.output { rate = 1000000, burst = 1000000 } }
            """
        );
        NodeProcess node1 = Start("node1", "--start-cluster", "--config", fast);
        Start("node2", "--config", fast, $"--join=127.0.0.1:{await node1.Port()}");
        await node1.Says("Hello from node2");
        await node1.Type($"!spawn {counter} --on node2");
        await node1.Says("counter.iasm finished with code 0");
        Assert.Equal(Enumerable.Range(1, 10_000).Select(n => $"{n}"), node1.All(@"^node2/1 \| (\d+)$"));
    }

    /// <summary>On Linux every write to this device fails with ENOSPC.</summary>
    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_full_disk_under_the_log_is_reported_once_and_harms_nothing()
    {
        NodeProcess node = Start("node1", "--log-file=/dev/full", "--log-level=DEBUG", "--start-cluster");
        await node.SaysAll("stderr: iridium: the log cannot be written: No space left on device", "node1 joined");
        string hello = File("hello.iasm", ".data\ntext: .asciiz 'Hello!\\n'\n.code\nprts @text\nhlt\n");
        await node.Type($"!spawn {hello}");
        await node.Says("hello.iasm finished with code 0");
        Assert.Equal(0, await node.EndInput());
        Assert.Equal(1, node.Count("the log cannot be written"));
    }
}
