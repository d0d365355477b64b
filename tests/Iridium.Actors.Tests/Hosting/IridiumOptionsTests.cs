using System.Runtime.CompilerServices;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Iridium.Actors.Hosting;

namespace Iridium.Actors.Tests.Hosting;

public sealed class IridiumOptionsTests
{
    [Fact]
    public void Options_without_a_key_keep_their_values()
    {
        IridiumOptions options = new IridiumOptions { Node = { Alias = "node1" } }.ReadHocon(
            """
            iridium.node { hello-interval = 50ms, memory-budget-bytes = 8GiB }
            iridium.vm { jit = off, max-call-fuel = 5000000000 }
            iridium.http.port = 1
            """
        );
        Assert.Equal(
            ("node1", 8L << 30, TimeSpan.FromMilliseconds(50)),
            (options.Node.Alias, options.Node.MemoryBudgetBytes, options.Node.HelloInterval)
        );
        Assert.Equal(
            (false, 5_000_000_000, 3),
            (options.Vm.Jit, options.Vm.MaxCallFuel, options.Vm.Restart.MaxRestarts)
        );
    }

    [Theory]
    [InlineData("vm.slice-fuel = 0", "vm.slice-fuel is 0, but must be a whole number of at least 1.")]
    [InlineData("vm.slice-fuel = many", "vm.slice-fuel is many, but must be a whole number of")]
    [InlineData("vm.max-call-fuel = 0", "vm.max-call-fuel is 0, but must be a whole number of at least 1.")]
    [InlineData("vm.threads = 2000", "vm.threads is 2000, but must be a whole number from 1 to 1024.")]
    [InlineData("vm.max-heap-bytes = 1", "vm.max-heap-bytes is 1, but must be a number of bytes from")]
    [InlineData("vm.max-heap-bytes = 8GiB", "vm.max-heap-bytes is 8GiB, but must be a number of bytes from")]
    [InlineData(
        "node.memory-budget-bytes = lots",
        "node.memory-budget-bytes is lots, but must be a number of bytes of at least 0."
    )]
    [InlineData("vm.restart.within = 0s", "vm.restart.within is 0s, but must be a duration above zero")]
    [InlineData("vm.jit = perhaps", "vm.jit is perhaps, but must be on or off.")]
    [InlineData("node.alias = \"a b\"", "node.alias is a b, but must be 1 to 64 of")]
    [InlineData("store.location { password = secret }", "store.location is an object or a list, but must be a string.")]
    public void An_invalid_value_is_reported_with_its_key(string hocon, string message) =>
        Assert.StartsWith(
            $"iridium.{message}",
            Assert.Throws<ConfigurationException>(() => new IridiumOptions().ReadHocon($"iridium.{hocon}")).Message
        );

    [Fact]
    public void The_validator_reports_every_invalid_option()
    {
        var validator = new IridiumOptionsValidator();
        Assert.True(validator.Validate(null, new IridiumOptions()).Succeeded);
        Assert.Equal(
            [
                "IridiumOptions.Vm.Output.Rate is 0, but must be a whole number of at least 1.",
                "IridiumOptions.Limits is null, but must be set.",
                "IridiumOptions.Store.Location is null, but must be a string.",
            ],
            validator
                .Validate(
                    null,
                    new IridiumOptions
                    {
                        Vm = { Output = { Rate = 0 } },
                        Limits = null!,
                        Store = { Location = null! },
                    }
                )
                .Failures!
        );
    }

    [Fact]
    public void The_reference_file_has_the_same_keys_and_defaults_as_the_classes()
    {
        Config reference = ConfigurationFactory.ParseString(File.ReadAllText(ReferenceFile()));
        // The tool chooses the data folder itself, and has three more keys in the section `node`.
        IEnumerable<string> keys = (
            (string[])
                [
                    "iridium.node",
                    "iridium.membership",
                    "iridium.vm",
                    "iridium.isolation",
                    "iridium.limits",
                    "iridium.store",
                    "iridium.modules",
                    "iridium.secrets",
                ]
        )
            .SelectMany(section => KeysOf(reference.GetValue(section), section))
            .Except(["iridium.node.data-root-dir", "iridium.node.insecure", "iridium.node.daemon-mode"])
            .Append("iridium.node.data-folder");
        Assert.Equal(Setting.All(new IridiumOptions()).Select(setting => setting.Key).Order(), keys.Order());

        // The default number of threads depends on the machine.
        Assert.Equal(
            ValuesOf(new IridiumOptions { Vm = { Threads = 1 } }),
            ValuesOf(new IridiumOptions().ReadHocon(reference))
        );

        static IEnumerable<(string, object?)> ValuesOf(IridiumOptions options) =>
            Setting.All(options).Select(setting => (setting.Key, setting.Value));
    }

    private static IEnumerable<string> KeysOf(HoconValue value, string path) =>
        value.IsObject()
            ? value.GetObject().Items.SelectMany(item => KeysOf(item.Value, $"{path}.{item.Key}"))
            : [path];

    private static string ReferenceFile([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../../hocon/iridium.conf");
}
