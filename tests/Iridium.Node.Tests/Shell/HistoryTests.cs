namespace Iridium.Node.Tests.Shell;

/// <summary>The <c>!debug</c> command.</summary>
public sealed class HistoryTests
{
    [Fact]
    public async Task A_program_is_stepped_backward_and_keeps_running()
    {
        using var folder = new TemporaryFolder();
        await using (
            ShellNode node = ShellNode.InCluster("node1", $"iridium.store.location = \"{folder.Path}/programs.db\"")
        )
        {
            int at = await node.Type("!start_cluster", "Started cluster server!");
            at = await node.Type("!spawn sum.py --name sum --durable", "Spawned sum", at);
            foreach ((string line, string total) in new[] { ("3", "3"), ("4", "7"), ("5", "12") })
            {
                // If inspecting cost fuel, the history would diverge from the journal.
                at = await node.Type("!state sum", "sum is ", at);
                at = await node.Type($"!send sum {line}", $"sum | {total}\n", at);
            }

            at = await node.Type("!debug sum", "Debugging a copy of sum", at);
            at = await node.Screen.Shows("sum.py:2  while line := input():  (waiting for input)\n[(sum) ]", at);
            at = await node.Type("back lines", "sum.py:2  while line := input():\n", at);
            at = await node.Type("back", "sum.py:4  print(total)\n", at);
            at = await node.Type("back 3 lines", "sum.py:4  print(total)\n", at);
            at = await node.Type("variables", "total = 7\nline = '4'\n", at);
            at = await node.Type("output", "\n3\n[(sum) ]", at);
            at = await node.Type("step 2", "[(sum) ]", at);
            at = await node.Type("back 1000", "No earlier history is retained.\n0: sum.py:1  total = 0\n", at);
            at = await node.Type("gato 5", "did you mean goto?", at);
            at = await node.Type("quit", "[>>> ]", at);

            at = await node.Type("!send sum 6", "sum | 18\n", at);
            await node.Type("!debug none", "There is no program 'none'", at);
        }
    }
}
