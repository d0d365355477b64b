namespace Iridium.Node.Tests.Client;

public sealed class EmptyListTests(Daemon node) : IClassFixture<Daemon>
{
    [Theory]
    [InlineData("deployments")]
    [InlineData("events")]
    [InlineData("failures")]
    [InlineData("jobs")]
    [InlineData("pending")]
    [InlineData("ps")]
    [InlineData("ps --status failed")]
    [InlineData("runs")]
    [InlineData("secrets list")]
    [InlineData("webhooks list")]
    public async Task An_empty_list_names_its_tenant(string command)
    {
        string[] words = command.Split(' ');

        Assert.Contains("in the tenant default", (await node.RunAsync(words)).Errors);
        Assert.Contains("in the tenant acme", (await node.RunAsync([.. words, "--tenant", "acme"])).Errors);
    }
}
