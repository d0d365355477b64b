using Akka.Configuration;
using Iridium.Node.Hosting;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Hosting;

/// <summary>A node must not start with an endpoint that is open to others.</summary>
public sealed class RemotingSecurityTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private static UserError? Check(string hocon) =>
        RemotingSecurity.Check(ConfigurationFactory.ParseString(hocon), host => host == "127.0.0.1");

    [Theory]
    [InlineData("hostname = \"10.0.0.1\"")]
    [InlineData("hostname = \"127.0.0.1\", public-hostname = \"10.0.0.1\"")]
    [InlineData("port = 1")]
    [InlineData("hostname = \"10.0.0.1\", enable-ssl = on, ssl.suppress-validation = on")]
    [InlineData("hostname = \"10.0.0.1\", enable-ssl = on, ssl.require-mutual-authentication = off")]
    public void An_insecure_endpoint_that_others_can_reach_is_rejected(string tcp) =>
        Assert.Contains("may not be at", Check($"{Tcp} {{ {tcp} }}")?.What, StringComparison.Ordinal);

    [Theory]
    [InlineData("hostname = \"127.0.0.1\"")]
    [InlineData("hostname = \"10.0.0.1\", enable-ssl = on")]
    [InlineData("hostname = \"10.0.0.1\"", "on")]
    public void A_secure_endpoint_and_an_explicitly_insecure_one_may_start(string tcp, string insecure = "off") =>
        Assert.Null(Check($"{Tcp} {{ {tcp} }}\niridium.node.insecure = {insecure}"));
}
