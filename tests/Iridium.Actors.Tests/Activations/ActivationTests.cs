using Iridium.Actors.Engine.Activations;

namespace Iridium.Actors.Tests.Activations;

/// <summary>What a node reports about an active program.</summary>
public sealed class ActivationTests
{
    [Fact]
    public async Task A_script_shows_its_node_before_its_first_step()
    {
        await using TestNode node = await TestNode.StartAsync(store: null);
        ProgramId id = ProgramId.ForScript(ProgramId.DefaultTenant, "node1", 1);

        var script = Activation.OfNewProgram(
            id,
            new() { File = "script.py" },
            templateHash: "",
            image: null,
            node.Services.Tenants[id.Tenant],
            node.Services.Clock
        );

        Assert.Equal("node1", script.Description.Node);
    }
}
