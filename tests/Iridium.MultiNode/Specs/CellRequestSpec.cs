using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>A load balancer can send the cancellation of a request to another node than the request.</summary>
public sealed class CellRequestSpec : MultiNodeSpec
{
    [Fact, Trait("Category", "Long")]
    public async Task Another_node_cancels_the_cell_of_a_request()
    {
        using var store = new TestStore();
        await using TestNode serving = await TestNode.StartAsync(store.Location, "serving");
        await using TestNode other = await TestNode.StartAsync(store.Location, "other");
        await TestNode.JoinAsync(serving, other);
        INotebook notebook = serving.Client.Notebooks.Get("n");
        var options = new CellOptions { RequestId = "request", Timeout = TimeSpan.Zero };
        CellResult cell = await notebook.RunAsync("import time\ntime.sleep(86400)", options);

        await other.Client.Notebooks.CancelRequestAsync("request");

        var patient = new CellOptions { Timeout = TestNode.Patience };
        Assert.Equal("CancelledError", (await other.Client.Notebooks.WaitAsync(cell.CallId, patient)).Error?.Type);
        Assert.Equal("2", (await notebook.RunAsync("1 + 1", patient)).Value);
    }
}
