using Akka.Configuration;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Options;

public sealed class ShellOptionsTests
{
    [Fact]
    public void The_reference_configuration_has_the_defaults_of_the_code()
    {
        Assert.Equivalent(new ShellOptions(), ShellOptions.From(ReferenceConfig.Iridium));
    }

    [Fact]
    public void An_invalid_value_is_named()
    {
        Config config = ConfigurationFactory.ParseString("iridium.shell.foreground-timeout = 0");
        var failure = Assert.Throws<ConfigurationException>(() => ShellOptions.From(config));
        Assert.StartsWith(
            "iridium.shell.foreground-timeout is 0, but must be a duration above zero",
            failure.Message,
            StringComparison.Ordinal
        );
    }
}
