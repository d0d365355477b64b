using Iridium.Node.Endpoints;
using Iridium.Node.Tests.Shell;

namespace Iridium.Node.Tests.Endpoints;

/// <summary>A program is started at a prompt, and its functions are called from a command line.</summary>
public sealed class ProgramCallTests
{
    [Fact]
    public async Task Variables_of_a_started_program_live_on_between_calls()
    {
        await using var node = ShellNode.InCluster("node1");
        int shown = await node.Type("!start counter.py", "Deployed counter version 1\nStarted counter.");
        string tenant = "default";
        var endpoint = new PbmCommandHandler(node.System, node.Client, node.Cluster);
        Assert.Equal("5", await Call("counter", "add", "5"));
        Assert.Equal("11", await Call("counter", "add", "2", "times=3"));
        shown = await node.Screen.Shows("counter | now 11", shown);
        Assert.Contains("  TypeError: ", await Call("counter", "add", "text"));
        Assert.Equal("The program has no function 'ad'. Did you mean 'add'?", await Call("counter", "ad", "5"));
        Assert.Contains("There is no program 'nobody'", await Call("nobody", "add", "5"));
        Assert.Equal("7", await Call("counter/ada", "add", "7"));
        tenant = "acme";
        Assert.Contains("There is no program 'counter'", await Call("counter", "add", "5"));

        shown = await node.Type("!start counter.py", "counter is already running.", shown);
        shown = await node.Type("counter.add(5, times=2) + 1", "22", shown);
        shown = await node.Type("counters.add(5)", "NameError: name 'counters' is not defined", shown);
        shown = await node.Type("counter.add('x')", "TypeError: ", shown);
        shown = await node.Type("!start error.py", "KeyError: 'key'", shown);
        shown = await node.Type("!ps", "waiting", shown);
        var list = new List<PbmReply>();
        await endpoint.Answer(new PbmRequest("program show"), reply => { list.Add(reply); return Task.CompletedTask; }, CancellationToken.None);
        Assert.Contains(list, reply => reply is PbmReply.Program { Node: "node1", File: "counter.py", State: "waiting", Code: null });
        await node.Type("!kill counter", "Deleted counter.", shown);

        async Task<string> Call(string program, string function, params string[] words)
        {
            (string positional, string named) = CallWords.Read(words);
            var request = new PbmRequest("program call", new()
            {
                ["program"] = program, ["function"] = function, ["arguments"] = positional, ["named"] = named, ["tenant"] = tenant,
            });
            var replies = new List<PbmReply>();
            await endpoint.Answer(request, reply => { replies.Add(reply); return Task.CompletedTask; }, CancellationToken.None);
            return Assert.Single(replies) is PbmReply.Refused refused ? refused.What : PbmText.Of(replies[0]);
        }
    }
}
