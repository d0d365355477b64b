using System.Runtime.CompilerServices;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Options;

public sealed class ConfigFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private string ErrorText(string text)
    {
        string path = _folder.File("node.conf", text);
        UserErrorException error = Assert.Throws<UserErrorException>(() => ConfigFile.Open(path, _ => null));
        Assert.Equal(ExitCode.Usage, error.Code);
        return string.Concat(error.Errors.Select(e => e.ToText()))
            .Replace(_folder.Path + "/", "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_misspelled_key_is_reported_with_file_line_and_the_nearest_key() =>
        Assert.Equal(
            """
            iridium: `iridium.http.prot` is not a key
              where: node.conf, line 4, column 5
              next:  did you mean iridium.http.port? hocon/iridium.conf has every key

            """,
            ErrorText(
                """
                # A comment, and a brace in it: {
                iridium {
                  http { host = "::1" } // { more
                    http.prot = 9110
                }
                """
            )
        );

    [Fact]
    public void A_misspelled_section_is_reported_once() =>
        Assert.Equal(
            """
            iridium: `iridium.htpp` is not a key
              where: node.conf, line 1, column 1
              next:  did you mean iridium.http? hocon/iridium.conf has every key

            """,
            ErrorText("iridium.htpp { port = 1, host = a }")
        );

    [Fact]
    public void A_key_in_the_wrong_section_is_found_where_it_belongs() =>
        Assert.Contains("did you mean iridium.vm.slice-fuel?", ErrorText("iridium.node.slice-fuel = 1"));

    [Theory]
    [InlineData("iridium.http.port = \"many\"", "`iridium.http.port` is `many`, but must be a whole number")]
    [InlineData("iridium.http.port { }", "`iridium.http.port` is an object, but must be a whole number")]
    [InlineData("iridium.http = 9110", "`iridium.http` is `9110`, but must be an object in braces")]
    [InlineData("iridium.node.daemon-mode = maybe", "`iridium.node.daemon-mode` is `maybe`, but must be on or off")]
    [InlineData(
        "iridium.node.join-timeout = soon",
        "`iridium.node.join-timeout` is `soon`, but must be a duration such as 5s"
    )]
    [InlineData("iridium.vm.slice-fuel = -1", "iridium.vm.slice-fuel is -1, but must be")]
    [InlineData("iridium.shell.request-timeout = -1s", "iridium.shell.request-timeout is -1s, but must be")]
    [InlineData("iridium.shell.remote.max-connections = 99999999999", "max-connections is 99999999999, but must be")]
    [InlineData("iridium.vm.max-heap-bytes = 64 lots", "is `64 lots`, but must be a size such as 64KiB")]
    [InlineData("iridium.node.join-timeout = 5 weeks", "is `5 weeks`, but must be a duration such as 5s")]
    [InlineData("iridium = 1", "`iridium` is `1`, but must be an object in braces")]
    public void A_value_of_the_wrong_kind_is_an_error(string text, string what) =>
        Assert.Contains(what, ErrorText(text));

    [Fact]
    public void All_errors_of_a_file_are_reported_at_once()
    {
        string text = ErrorText("iridium.http.port = x\niridium.nodes.alias = a\niridium.shell.histery-lines = 1");
        Assert.Equal(3, text.Split("iridium: ").Length - 1);
    }

    [Fact]
    public void Errors_of_an_included_file_name_that_file()
    {
        _folder.File("more.conf", "\n  prot = 1");
        Assert.Contains("where: more.conf, line 2, column 3", ErrorText("iridium { http { include \"more.conf\" } }"));
    }

    [Theory]
    [InlineData(
        "akka.cluster.seed-node = [\"akka.tcp://iridium@127.0.0.1:1\"]",
        "did you mean akka.cluster.seed-nodes?"
    )]
    [InlineData("akka.clutser { roles = [a] }", "did you mean akka.cluster?")]
    [InlineData("akka.cluster.sharding.distributed-data.gosip-interval = 1s", "distributed-data.gossip-interval?")]
    [InlineData("akak.loglevel = DEBUG", "did you mean akka?")]
    [InlineData("loglevel = DEBUG", "did you mean akka.loglevel?")]
    [InlineData("port = 9110", "`port` is not a key")]
    [InlineData("akka.cluster.min-nr-of-members = two", "is `two`, but must be a whole number")]
    [InlineData("akka.cluster.roles = a", "is `a`, but must be a list in brackets")]
    [InlineData("akka.cluster.gossip-interval = soon", "is `soon`, but must be a duration such as 5s")]
    [InlineData("akka.loglevel { DEBUG = on }", "is an object, but must be a word or a quoted string")]
    [InlineData("akka.cluster.seed-nodes = [\"127.0.0.1:1\"]", "`127.0.0.1:1` is not the address of a node")]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://other@127.0.0.1:1\"]", "write it as \"akka.tcp://iridium@")]
    [InlineData("akka { cluster { roles = [a] }", "this `{` is never closed")]
    [InlineData("akka.loglevel = ${LEVEL}", "`${LEVEL}` is neither an environment variable nor a key in this file")]
    public void What_Akka_would_ignore_or_fail_at_later_is_an_error(string text, string reported) =>
        Assert.Contains(reported, ErrorText(text));

    [Theory]
    [InlineData("level = DEBUG\nakka.loglevel = ${level}")]
    [InlineData(
        "akka.actor { mine { type = ForkJoinDispatcher }, deployment { /a { dispatcher = akka.actor.mine } } }"
    )]
    [InlineData(
        "akka.log-dead-letters = 3\nakka.cluster.allow-weakly-up-members = 5s\n"
            + "akka.cluster.role.shop.min-nr-of-members = 2"
    )]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 1 MiB")]
    public void Valid_Akka_settings_are_accepted(string text) =>
        ConfigFile.Open(_folder.File("node.conf", text), _ => null);

    [Theory]
    [InlineData("iridium.limits.max-memory-bytes-per-tenant")]
    [InlineData("iridium.limits.max-unclaimed-result-bytes")]
    [InlineData("iridium.shell.max-file-bytes")]
    public void A_size_can_have_a_unit(string key) =>
        Assert.Equal(
            8 << 20,
            ConfigFile.Open(_folder.File("node.conf", $"{key} = 8MiB"), _ => null).Config.GetByteSize(key)
        );

    [Fact]
    public void A_node_takes_only_the_defaults_for_Akka_from_the_reference()
    {
        Config config = NodeHocon.Of(new NodeSettings(), "a", 0, Config.Empty, []);
        Assert.Equal("off", config.GetString("akka.log-dead-letters"));
        Assert.False(config.HasPath("iridium.vm.slice-fuel"));
        Assert.True(ClusterFeatures.From(config).FastFailover);
    }

    [Fact]
    public void Every_key_of_fast_failover_can_be_overridden()
    {
        using var settings = new StreamReader(
            typeof(IridiumOptions).Assembly.GetManifestResourceStream("fast-failover.conf")!
        );
        ConfigFile.Open(_folder.File("node.conf", settings.ReadToEnd()), _ => null);
    }

    [Fact]
    public void A_value_can_come_from_the_environment()
    {
        ConfigFile file = ConfigFile.Open(_folder.File("node.conf", "iridium.node.alias = ${?ALIAS}"), name =>
            name == "ALIAS" ? "n" : null
        );
        Assert.Equal("n", file.Find(KeyOf(nameof(NodeSettings.Alias)))!.Value.Text);
        Assert.Null(ConfigFile.Open(_folder.File("node.conf"), _ => null).Find(KeyOf(nameof(NodeSettings.Alias))));
    }

    [Fact]
    public void A_missing_file_is_reported()
    {
        UserErrorException error = Assert.Throws<UserErrorException>(() =>
            ConfigFile.Open(_folder.File("no.conf"), _ => null)
        );
        Assert.StartsWith("there is no configuration file", error.Errors[0].What);
    }

    [Fact]
    public void Files_that_include_one_another_do_not_loop()
    {
        _folder.File("b.conf", "include \"node.conf\"");
        Assert.Contains("form a cycle", ErrorText("include \"b.conf\""));
    }

    [Fact]
    public void Values_reach_the_settings_under_their_keys()
    {
        ConfigFile file = ConfigFile.Open(
            _folder.File(
                "node.conf",
                """
                iridium.http.port = 9999
                iridium.node.daemon-mode = on
                akka.remote.dot-netty.tcp { hostname = "10.1.2.3", port = 1 }
                """
            ),
            _ => null
        );
        Assert.Equal("9999", file.Find(KeyOf(nameof(NodeSettings.HttpPort)))!.Value.Text);
        Assert.Equal("on", file.Find(KeyOf(nameof(NodeSettings.DaemonMode)))!.Value.Text);
        Assert.Equal("10.1.2.3", file.Find(KeyOf(nameof(NodeSettings.ServerHost)))!.Value.Text);
        Assert.EndsWith(
            "node.conf: akka.remote.dot-netty.tcp.port",
            file.Find(KeyOf(nameof(NodeSettings.ServerPort)))!.Value.Where
        );
        Assert.Null(file.Find(KeyOf(nameof(NodeSettings.Alias))));
    }

    [Fact]
    public void The_reference_configuration_matches_the_defaults_of_options_and_code()
    {
        var defaults = new IridiumOptions { Vm = { Threads = 1 } };
        Assert.Equivalent(defaults, new IridiumOptions().ReadHocon(ReferenceConfig.Iridium));
        // The default number of threads depends on the machine.
        IEnumerable<SettingAttribute> ours = SettingAttribute.All.Where(s => s.Option != "--threads");
        foreach (
            SettingAttribute setting in ours.Where(s => s.Key?.StartsWith("iridium.", StringComparison.Ordinal) == true)
        )
            Assert.Equal(setting.Default, ReferenceConfig.Iridium.GetString(setting.Key));
    }

    [Fact]
    public void The_reference_and_the_presets_pass_their_own_check()
    {
        ConfigFile.Open(Path.Combine(Presets(), "iridium.conf"), _ => null);
        foreach (string preset in new[] { "seed.conf", "node.conf" })
        {
            ConfigFile file = ConfigFile.Open(Path.Combine(Presets(), preset), _ => null);
            Assert.Equal(["akka.tcp://iridium@127.0.0.1:2254"], file.Config.GetStringList("akka.cluster.seed-nodes"));
        }
    }

    [Theory]
    [InlineData("akka.cluster.sharding.distributed-data.notify-subscribers-interval", "1s")]
    [InlineData("akka.cluster.sharding.distributed-data.durable.pruning-marker-time-to-live", "1d")]
    [InlineData("akka.remote.default-remote-dispatcher.throughput-deadline-time", "1s")]
    public void A_section_has_the_keys_of_the_one_that_it_falls_back_on(string key, string value)
    {
        Assert.Equal(
            value,
            ConfigFile.Open(_folder.File("node.conf", $"{key} = {value}"), _ => null).Config.GetString(key)
        );
        Assert.Contains("must be a duration", ErrorText($"{key} = soon"));
        Assert.Contains($"did you mean {key}?", ErrorText($"{key}s = {value}"));
    }

    private static string KeyOf(string property) => SettingAttribute.Of(property).Key!;

    private static string Presets([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "../../../hocon"));
}
