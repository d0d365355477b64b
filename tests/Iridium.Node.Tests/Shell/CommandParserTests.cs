using FsCheck;
using FsCheck.Fluent;
using Iridium.Node.Shell;

namespace Iridium.Node.Tests.Shell;

[Trait("Category", "Core")]
public sealed class CommandParserTests
{
    [Theory]
    [InlineData("", "nothing")]
    [InlineData(" \t ", "nothing")]
    [InlineData("load $0 #1", "assembly load $0 #1")]
    [InlineData("!PS", "tool ps")]
    [InlineData("  !quit  ", "Quit")]
    [InlineData("!quit now", "invalid Unexpected argument `now`.")]
    [InlineData("!kill node2/3", "Kill program=node2/3")]
    [InlineData("!join_cluster 127.0.0.1 2254", "JoinCluster host=127.0.0.1 port=2254")]
    [InlineData("!join_cluster", "invalid The argument <host> is missing.")]
    [InlineData("!spawn", "Spawn")]
    [InlineData("!spawn 'a b.iasm' --on node2", "Spawn alias=node2 file=a b.iasm")]
    [InlineData("!spawn --on node2 \"a b.iasm\"", "Spawn alias=node2 file=a b.iasm")]
    [InlineData("!spawn O'Hara's.iasm", "Spawn file=O'Hara's.iasm")]
    [InlineData("!spawn 'open to the end", "Spawn file=open to the end")]
    [InlineData("!spawn a --restart", "Spawn file=a restart=")]
    [InlineData("!spawn a --on", "invalid --on needs a value for <alias>.")]
    [InlineData("!spawn a --on x --on y", "invalid --on is specified twice.")]
    [InlineData("!spawn a --off", "invalid There is no option --off.")]
    [InlineData("!spawn a one --on node2 two", "Spawn alias=node2 file=a rest one two")]
    [InlineData("!spawn a -- --on node2", "Spawn file=a rest --on node2")]
    [InlineData("!spawn '--on' x", "Spawn file=--on rest x")]
    [InlineData("!Rollback cart --note 'too slow'", "tool rollback|cart|--note|too slow")]
    [InlineData("!query order/7 'a' +  b", "tool query|--|order/7|'a' +  b")]
    [InlineData("!query order/7 -n - -1 in '--follow'", "tool query|--|order/7|-n - -1 in '--follow'")]
    [InlineData("!query order/7 status --follow", "tool query|order/7|status|--follow")]
    [InlineData("!query --output json order/7 'a + b'", "tool query|--output|json|order/7|a + b")]
    [InlineData("!query --output json order/7 status", "tool query|--output|json|order/7|status")]
    [InlineData("!iridium ps cart", "tool ps|cart")]
    [InlineData("!rolback cart", "unknown !rolback near !rollback")]
    [InlineData("!load_fiel x", "unknown !load_fiel near !load_file")]
    [InlineData("!registers!", "unknown !registers! near !registers")]
    [InlineData("!", "unknown ! near ")]
    public void Lines_are_understood(string line, string expected) =>
        Assert.Equal(expected, Told(CommandParser.Parse(line)));

    [Fact]
    public void Nothing_typed_makes_it_throw() =>
        Check.One(Config.QuickThrowOnFailure, Prop.ForAll(ArbMap.Default.ArbFor<string>(), (string text) =>
            {
                string line = text ?? ""; // FsCheck also generates null.
                _ = CommandParser.Parse(line);
                _ = CommandParser.Parse("!" + line);
                _ = CommandParser.Parse("!spawn " + line);
                return true;
            }));

    [Fact]
    public void Every_command_is_found_by_its_name_and_has_help()
    {
        foreach (CommandEntry entry in CommandTable.Entries)
        {
            Assert.Same(entry, CommandTable.Find(entry.Name));
            Assert.Same(entry, CommandTable.Find(entry.Name[1..].ToUpperInvariant()));
            Assert.EndsWith(".", entry.Summary, StringComparison.Ordinal);
            Assert.True(entry.Arguments.Where(one => one.Option is null).Count(one => one.TakesRest) <= 1);
        }
        Assert.Equal(
            Enum.GetValues<ShellCommand>().Order(),
            CommandTable.Entries.Select(entry => entry.Command).Order()
        );
    }

    [Theory]
    [InlineData("!re", "0: !registers !reset !restore !result !resume !retry")]
    [InlineData(
        "",
        "0: !attach !call !cancel !clear_program !clear_registers !cluster_members !debug !delete !deploy "
            + "!deployments !describe !detach !dismiss !drain !failures !help !history !jobs !join_cluster !kill "
            + "!load_file !logs !move !program !ps !query !quit !registers !reset !restore !result !resume "
            + "!retry !rollback !send !spawn !start !start_cluster !state !symbols !terminate !trace !upgrade"
    )]
    [InlineData("load", "0:")]
    [InlineData("!help sy", "6: symbols")]
    [InlineData("!help !sy", "6: !symbols")]
    [InlineData("!spawn x --o", "9: --on")]
    [InlineData("!spawn x --on ", "14: node1 node2")]
    [InlineData("!spawn --on node2 ", "18:")]
    [InlineData("!spawn x --on node2 -", "20: --durable --name --restart")]
    [InlineData("!quit x", "0:")]
    public void Words_are_completed(string line, string expected)
    {
        CompletionOffer offer = Completion.For(line, line.Length, (_, _) => ["node2", "node1"]);
        Assert.Equal(expected, $"{offer.Start}: {string.Join(' ', offer.Candidates)}".TrimEnd());
    }

    [Fact]
    public void Completion_never_throws() =>
        Check.One(
            Config.QuickThrowOnFailure,
            Prop.ForAll(ArbMap.Default.ArbFor<string>(), ArbMap.Default.ArbFor<int>(), (string text, int cursor) =>
            {
                string line = "!" + text;
                CompletionOffer offer = Completion.For(line, cursor, (_, _) => ["node1"]);
                return offer.Start >= 0 && offer.Start <= line.Length;
            })
        );

    private static string Told(CommandLine line) =>
        line switch
        {
            CommandLine.Empty => "nothing",
            CommandLine.Code assembly => $"assembly {assembly.Text}",
            CommandLine.Tool tool => $"tool {string.Join('|', tool.Words)}",
            CommandLine.Unknown unknown => $"unknown {unknown.Name} near {unknown.Nearest}",
            CommandLine.Invalid invalid => $"invalid {invalid.Problem}",
            CommandLine.Command command => string.Join(
                ' ',
                command
                    .Values.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                    .Select(pair => $"{pair.Key}={pair.Value}")
                    .Prepend(command.Entry.Command.ToString())
                    .Concat(command.Rest.IsEmpty ? [] : command.Rest.Prepend("rest"))
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(line)),
        };
}
