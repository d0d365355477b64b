using Akka.Actor;
using Akka.Configuration;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Options;

public sealed class SeedNodesTests
{
    private const string One = "akka.tcp://iridium@127.0.0.1:2551";
    private const string Two = "akka.tcp://iridium@127.0.0.1:2552";
    private const string Three = "akka.tcp://iridium@127.0.0.1:2553";

    [Theory]
    [InlineData(2551, false, "[One,Two]")]
    [InlineData(2551, true, "[One,Two,Three] timeout 30s")]
    [InlineData(2552, false, "[One,Two] timeout 1s")]
    [InlineData(2552, true, "[One,Two,Three] timeout 1s")]
    public void The_first_seed_node_waits_for_former_members_and_the_others_retry_often(
        int port,
        bool hasFormer,
        string expected
    ) => Assert.Equal(expected, Choose($"akka.cluster.seed-nodes = [\"{One}\", \"{Two}\"]", port, hasFormer));

    [Fact]
    public void A_timeout_that_is_explicit_stays() =>
        Assert.Equal(
            "[One,Three]",
            Choose($"akka.cluster {{ seed-nodes = [\"{One}\"], seed-node-timeout = 3s }}", 2551, hasFormer: true)
        );

    [Fact]
    public void A_node_without_seed_nodes_contacts_no_other_node() =>
        Assert.Equal(" timeout 30s", Choose("", 2551, hasFormer: true));

    private static string Choose(string file, int port, bool hasFormer)
    {
        var chosen = SeedNodes.Choose(
            ConfigurationFactory.ParseString(file),
            new Endpoint("127.0.0.1", port),
            hasFormer ? [Address.Parse(Three)] : []
        );
        string seeds = chosen["akka.cluster.seed-nodes"]?.ToJsonString() ?? "";
        string timeout = chosen["akka.cluster.seed-node-timeout"] is { } time ? $" timeout {time}" : "";
        return (seeds + timeout)
            .Replace("\"", "")
            .Replace(One, nameof(One))
            .Replace(Two, nameof(Two))
            .Replace(Three, nameof(Three));
    }
}
