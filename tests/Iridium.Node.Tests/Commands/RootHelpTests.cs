using System.CommandLine;
using System.Text.RegularExpressions;
using Iridium.Node.Commands;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Commands;

[Trait("Category", "Core")]
public sealed class RootHelpTests
{
    private readonly IridiumCommand _tool = new(_ => null);

    [Theory]
    [InlineData("--help")]
    [InlineData("-h")]
    [InlineData("help")]
    public async Task The_overview_fits_on_two_screens_of_80_by_24(string words)
    {
        string[] lines = (await RunAsync(words)).Split('\n');

        Assert.Contains("Commands:", lines);
        Assert.InRange(lines.Length, 1, 48);
        Assert.DoesNotContain(lines, line => line.Length > 80);
    }

    [Fact]
    public async Task The_overview_names_each_command_once()
    {
        string groups = (await RunAsync("--help")).Split("Commands:\n")[1].Split("\n\n")[0];

        IEnumerable<string> listed = groups.Split('\n').SelectMany(line => line.Split("  ")[^1].Trim().Split(", "));

        Assert.Equal(_tool.Root.Subcommands.Select(command => command.Name).Order(), listed.Order());
    }

    [Fact]
    public async Task The_overview_names_only_options_that_exist()
    {
        MatchCollection listed = Regex.Matches(await RunAsync("--help"), @"(?m)(?<=^  )--\S+");

        Assert.NotEmpty(listed);
        Assert.Empty(listed.Select(match => match.Value).Except(_tool.Root.Options.Select(option => option.Name)));
    }

    [Fact]
    public async Task The_topics_have_what_the_overview_leaves_out()
    {
        string node = await RunAsync("help node");
        string commands = await RunAsync("help commands");

        Assert.All(SettingAttribute.All, setting => Assert.Contains($"{setting.Option} ", node));
        Assert.All(_tool.Root.Subcommands, command => Assert.Contains(command.Description!, commands));
    }

    [Fact]
    public async Task Every_command_has_the_same_help_in_both_forms()
    {
        foreach (Command command in _tool.Root.Subcommands)
        {
            string help = await RunAsync($"{command.Name} --help");
            Assert.StartsWith("Description:", help);
            Assert.Equal(help, await RunAsync($"help {command.Name}"));
        }
        Assert.Contains("--repair", await RunAsync("help store verify"));
    }

    private async Task<string> RunAsync(string words)
    {
        using var output = new StringWriter();
        Assert.Equal(ExitCode.Ok, await _tool.RunAsync(words.Split(' '), output, TextWriter.Null));
        return $"{output}".ReplaceLineEndings("\n");
    }
}
