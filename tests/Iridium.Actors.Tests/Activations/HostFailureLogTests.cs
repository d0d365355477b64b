using Iridium.Palladium;

namespace Iridium.Actors.Tests.Activations;

public sealed class HostFailureLogTests
{
    [Fact]
    public async Task The_log_names_the_tenant_and_the_program_whose_host_call_has_failed()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("share", (int people) => 100 / people))
        );
        await node.DeployAsync("app", "import host\ndef run(): host.share(0)", "acme");
        IProgramHandle program = node.Client.ForTenant("acme").GetProgram("app", "ada");

        await Assert.ThrowsAsync<UncaughtException>(() => program.Call("run"));

        Assert.Single(node.Log, line => line.Contains("Host function host.share failed for app/ada of tenant acme"));
    }
}
