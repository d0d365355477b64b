using System.CommandLine;
using Iridium.Node.Commands;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Commands;

[Trait("Category", "Core")]
public sealed class IridiumCommandTests
{
    private static Invocation Read(string words, params (string Name, string Value)[] environment) =>
        new IridiumCommand(name => environment.FirstOrDefault(e => e.Name == name).Value).Parse(
            words.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            TextWriter.Null,
            TextWriter.Null
        );

    private static NodeSettings OptionsOf(string words, params (string Name, string Value)[] environment) =>
        Read(words, environment).Settings;

    private static UserError[] ErrorsOf(string words, params (string Name, string Value)[] environment) =>
        [.. Assert.Throws<UserErrorException>(() => OptionsOf(words, environment)).Errors];

    [Fact]
    public void Without_arguments_the_defaults_of_the_original_apply()
    {
        static ListenOptions Default(int port) => new(new("127.0.0.1", port), false, "default", "default");

        NodeSettings options = OptionsOf("");
        Assert.Equal(new NodeSettings { DataRoot = "/var/lib/iridium", LogLevel = "WARNING" }, options);
        Assert.Equal(
            [Default(2254), Default(2244), Default(9110)],
            [options.Server, options.RemoteShell, options.Http]
        );
    }

    [Theory]
    [InlineData("--node-alias=node1")]
    [InlineData("--node-alias node1")]
    public void An_alias_is_taken_with_or_without_the_equals_sign(string words) =>
        Assert.Equal("node1", OptionsOf(words).Alias);

    [Fact]
    public void Every_short_option_of_the_original_works()
    {
        NodeSettings options = OptionsOf("-t 4 -r -p 3000 -P 4000 -H localhost");
        Assert.Equal(4, options.Threads);
        Assert.True(options.RemoteAccess);
        Assert.Equal(
            new ListenOptions(new("127.0.0.1", 3000), true, "default", "option --bind-port"),
            options.RemoteShell
        );
        Assert.Equal(
            new ListenOptions(new("localhost", 4000), true, "option --server-bind-host", "option --server-bind-port"),
            options.Server
        );
    }

    [Fact]
    public void Every_setting_can_come_from_its_environment_variable()
    {
        Dictionary<SettingKind, string> samples = new()
        {
            [SettingKind.Text] = "text",
            [SettingKind.Alias] = "a-1",
            [SettingKind.Flag] = "on",
            [SettingKind.Host] = "10.0.0.1",
            [SettingKind.Port] = "1234",
            [SettingKind.Count] = "7",
            [SettingKind.Peer] = "10.0.0.2:99",
            [SettingKind.Level] = "debug",

            [SettingKind.Location] = "programs.db",
            [SettingKind.Format] = "json",
            [SettingKind.Isolation] = "shared:free",
            [SettingKind.Confinement] = "required",
            [SettingKind.Url] = "https://iridium.example.com",
        };
        using var folder = new TemporaryFolder();
        samples[SettingKind.Path] = folder.File("empty.conf", "");
        foreach (SettingAttribute setting in SettingAttribute.All)
        {
            NodeSettings settings = OptionsOf("", (setting.Variable, samples[setting.Kind]));
            string expected = setting.Kind == SettingKind.Flag ? "true" : samples[setting.Kind];
            Assert.Equal(expected, $"{setting.Property.GetValue(settings)}", ignoreCase: true);
            Assert.Equal($"environment variable {setting.Variable}", Assert.Single(settings.Sources).Value);
        }
    }

    [Fact]
    public void An_option_beats_the_environment_which_beats_the_file_which_beats_the_default()
    {
        using var folder = new TemporaryFolder();
        (string, string) file = ("IRIDIUM_CONFIG", folder.File("some.conf", "iridium.http.port = 3"));

        Assert.Equal(1, OptionsOf("--http-port 1", ("IRIDIUM_HTTP_PORT", "2"), file).HttpPort);
        Assert.Equal(2, OptionsOf("", ("IRIDIUM_HTTP_PORT", "2"), file).HttpPort);
        Assert.Equal(3, OptionsOf("", file).HttpPort);
        Assert.Equal(9110, OptionsOf("").HttpPort);
        Assert.Equal(3, OptionsOf("", ("IRIDIUM_HTTP_PORT", ""), file).HttpPort);
    }

    [Fact]
    public void Flags_can_be_switched_off_where_a_weaker_source_switched_them_on()
    {
        Assert.True(OptionsOf("", ("IRIDIUM_START_CLUSTER", "yes")).StartCluster);
        Assert.False(OptionsOf("--start-cluster=false", ("IRIDIUM_START_CLUSTER", "yes")).StartCluster);
    }

    [Theory]
    [InlineData("--node-alis=x", "`--node-alis` is not an option", "did you mean --node-alias?")]
    [InlineData("--joni 1.2.3.4:5", "`--joni` is not an option", "did you mean --join?")]
    [InlineData("-x", "`-x` is not an option", "iridium help node")]
    [InlineData("help delpoy", "`iridium` has no command `delpoy`", "did you mean `deploy`?")]
    [InlineData("help store everything", "`iridium store` has no command", "iridium store --help")]
    [InlineData("--fuel 100 a.py", "`--fuel` is not an option here", "iridium run --fuel")]
    [InlineData("deploy a.py --in-memory", "every deployment is durable", "remove the option")]
    [InlineData("test --tb=short", "`--tb` is not an option", "iridium test --help")]
    [InlineData("check a.py --strict", "`--strict` is not an option", "iridium check --help")]
    [InlineData("test -k (a", "`(a` is not a valid test filter", "and not")]
    [InlineData("dev --nodes 0", "`0` is not a number of nodes", "from 1 to 16")]
    [InlineData("dev --nodes many", "`many` is not a number of nodes", "from 1 to 16")]
    [InlineData("pbm", "no node is specified", "cluster show")]
    [InlineData("jobs sho 7", "unexpected argument `sho`", "did you mean `jobs show`?")]
    [InlineData("completion csh", "'csh'", "iridium completion --help")]
    [InlineData("run", "<program> is missing", "iridium run --help")]
    [InlineData("call counter", "<function> is missing", "iridium call --help")]
    public async Task A_wrong_command_line_is_reported_with_what_where_and_next(string words, string what, string next)
    {
        var rejected = await Assert.ThrowsAsync<UserErrorException>(() =>
            new IridiumCommand(_ => null).RunAsync(words.Split(' '), TextWriter.Null, TextWriter.Null)
        );
        UserError error = Assert.Single(rejected.Errors);
        Assert.Equal(ExitCode.Usage, error.Code);
        Assert.Contains(what, error.What);
        Assert.Contains(next, error.Next);
    }

    [Theory]
    [InlineData("--bind-port 70000", "`70000` is not a port", "option --bind-port")]
    [InlineData("--bind-port -1", "`-1` is not a port", "option --bind-port")]
    [InlineData("--http-port x", "`x` is not a port", "option --http-port")]
    [InlineData("-t 0", "`0` is not a count", "option --threads")]
    [InlineData("--join 2254", "`2254` is not a node's address", "option --join")]
    [InlineData("--join a:b", "`a:b` is not a node's address", "option --join")]
    [InlineData("--join ::1:2254", "`::1:2254` is not a node's address", "option --join")]
    [InlineData("--node-alias=a/b", "`a/b` is not an alias", "option --node-alias")]
    [InlineData("--confinement always", "`always` is not a rule for confinement", "option --confinement")]
    [InlineData("--default-isolation none", "`none` is not an isolation", "option --default-isolation")]
    [InlineData("--log-level loud", "`loud` is not a log level", "option --log-level")]
    [InlineData("--output xml", "`xml` is not an output format", "option --output")]
    [InlineData("--server-bind-host ho/st", "`ho/st` is not a host", "option --server-bind-host")]
    public void A_wrong_value_is_an_error_that_names_its_option(string words, string what, string where)
    {
        UserError error = Assert.Single(ErrorsOf(words));
        Assert.Equal((what, where), (error.What, error.Where));
    }

    [Fact]
    public void All_wrong_values_are_reported_at_once_and_their_sources_named()
    {
        UserError[] errors = ErrorsOf("--bind-port x", ("IRIDIUM_HTTP_PORT", "y"), ("IRIDIUM_DAEMON_MODE", "perhaps"));
        Assert.Equal(
            [
                "option --bind-port",
                "environment variable IRIDIUM_HTTP_PORT",
                "environment variable IRIDIUM_DAEMON_MODE",
            ],
            errors.Select(e => e.Where)
        );
    }

    [Fact]
    public void An_error_reads_as_what_where_next() =>
        Assert.Equal(
            """
            iridium: `70000` is not a port
              where: option --bind-port
              next:  specify a number from 1 to 65535, or 0 for any free port

            """,
            ErrorsOf("--bind-port 70000")[0].ToText()
        );

    [Fact]
    public void A_hostile_value_cannot_control_the_terminal()
    {
        string text = Assert.Single(ErrorsOf("--node-alias \e[2J" + new string('x', 500))).ToText();
        Assert.DoesNotContain('\e', text);
        Assert.True(text.Length < 400, text);
    }

    [Theory]
    [InlineData("127.0.0.1:2254", "127.0.0.1", 2254)]
    [InlineData("node.example:1", "node.example", 1)]
    [InlineData("[::1]:2254", "::1", 2254)]
    public void A_peer_is_a_host_and_a_port(string text, string host, int port)
    {
        Assert.Equal(new Endpoint(host, port), Endpoint.Parse(text));
        Assert.Equal(text, Endpoint.Parse(text).ToString());
    }

    [Fact]
    public void A_program_file_and_the_subcommands_are_distinguished()
    {
        Invocation program = Read("hello.iasm dev --nodes=5");
        Assert.Equal("hello.iasm", program.Words.GetValue<string>("program"));
        Assert.Equal<string>(["dev", "--nodes=5"], program.Arguments);
        Assert.Equal("3", Read("dev").Words.GetValue<string>("--nodes"));
        Assert.Equal("5", Read("dev --nodes=5").Words.GetValue<string>("--nodes"));
        ParseResult pbm = Read("pbm 127.0.0.1:9110 cluster down -a 127.0.0.1:2255").Words;
        Assert.Equal(
            ("127.0.0.1:9110", "down", "127.0.0.1:2255"),
            (pbm.GetValue<string>("server"), pbm.CommandResult.Command.Name, pbm.GetValue<string>("-a"))
        );
    }

    [Theory]
    [InlineData("pbm h:1 cluster show --output json")]
    [InlineData("pbm h:1 cluster --output json show")]
    [InlineData("pbm --output json h:1 cluster show")]
    public void Pbm_takes_the_output_option_anywhere(string words)
    {
        Invocation pbm = Read(words);
        Assert.Empty(pbm.Words.Errors);
        Assert.Equal("show", pbm.Words.CommandResult.Command.Name);
        Assert.True(pbm.Settings.Json);
    }

    [Fact]
    public void No_two_settings_share_a_name_a_letter_a_variable_or_a_key()
    {
        Assert.Distinct(SettingAttribute.All.Select(s => s.Option));
        Assert.Distinct(SettingAttribute.All.Where(s => s.Letter != default).Select(s => s.Letter));
        Assert.Distinct(SettingAttribute.All.Select(s => s.Variable));
        Assert.Distinct(SettingAttribute.All.Where(s => s.Key is not null).Select(s => s.Key));
        Assert.DoesNotContain(SettingAttribute.All, s => s.Letter == 'h');
    }
}
