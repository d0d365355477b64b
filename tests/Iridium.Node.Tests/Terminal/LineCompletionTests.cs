using Iridium.Node.Hosting;
using Iridium.Node.Terminal;

namespace Iridium.Node.Tests.Terminal;

public sealed class LineCompletionTests
{
    [Fact]
    public async Task Tab_knows_the_programs_that_another_session_has_made_and_their_functions()
    {
        using var folder = new TemporaryFolder();
        await using var node = ShellNode.InCluster("node1", $"iridium.store.location = \"{folder.Path}/programs.db\"");
        await node.Type("!start_cluster", "Started cluster server!");
        await node.Type("!spawn sum.py --durable --name sum", "Spawned sum");
        await node.Type("!send sum 3", "sum | 3");
        await node.Type($"!start '{node.Save("counter.py")}'", "Started counter.");
        await node.Type("!spawn hello.iasm", "hello.iasm finished");
        await node.Type("!spawn forever.iasm", "Spawned node1/2");
        var sessions = new Sessions(node.System, node.Client, node.Cluster, node.Services)
        {
            CompletionTimeout = TimeSpan.FromSeconds(60),
        };
        sessions.Open(new PlainScreen(input: null, TextWriter.Null, echo: false));
        var completion = new LineCompletion(sessions.Known, sessions.Complete);

        foreach (
            string command in new[]
            {
                "!move",
                "!send",
                "!attach",
                "!detach",
                "!debug",
                "!rollback",
                "!iridium history",
            }
        )
            Assert.Equal("counter sum", Offered($"{command} "));
        Assert.Equal("counter node1/2 sum", Offered("!kill "));
        Assert.Equal("--allow-failures", Offered("!rollback counter --allo"));
        Assert.Equal("show", Offered("!deployments sh"));
        Assert.Equal("", Offered("!deploy a.py --dat"));
        Assert.Equal("counter", Offered("1 + coun"));
        Assert.Equal("counter.add", Offered("counter.a"));
        await node.Type("!delete sum", "Deleted sum");

        string Offered(string typed) => string.Join(' ', completion.For(typed).Words);
    }
}
