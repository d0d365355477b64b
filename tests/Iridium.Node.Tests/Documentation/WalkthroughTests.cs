using System.Text.RegularExpressions;
using Iridium.Node.Programs;
using Iridium.Node.Tests.Client;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Documentation;

/// <summary>
/// Follows a page as a reader does: saves its named Python blocks as files, runs the commands of its <c>console</c>
/// blocks, and compares their output.
/// </summary>
public sealed class WalkthroughTests : IAsyncLifetime
{
    private const string ApplicationAddress = "localhost:5000/";

    private readonly Daemon _tool = new();
    private TutorialApplication? _application;

    [Theory]
    [InlineData("docs/get-started/demo.md")]
    [InlineData("docs/get-started/tutorial.md")]
    [Trait("Category", "Long")]
    public async Task Commands_print_what_the_page_shows(string page)
    {
        int commands = 0;
        foreach (CodeBlock block in new Page(page).Blocks)
        {
            if (block.File.Length > 0)
                _tool.Folder.File(block.File, block.Text);
            if (block.Language != "console")
                continue;
            foreach (Match step in Regex.Matches(block.Text, @"^\$ (.*)\n((?:(?!\$ ).*\n)*)", RegexOptions.Multiline))
            {
                string[] words =
                [
                    .. Regex
                        .Matches(step.Groups[1].Value, @"'([^']*)'|(\S+)")
                        .Select(word => word.Groups[1].Value + word.Groups[2].Value),
                ];
                Assert.Equal(WithoutIds(step.Groups[2].Value), WithoutIds(await RunAsync(words)));
                commands++;
            }
        }
        Assert.NotEqual(0, commands);
    }

    /// <summary>
    /// The tutorial's application also stands in for the tool's node, because it serves the same API.
    /// </summary>
    public async Task InitializeAsync()
    {
        if (_application is not null)
            await _application.DisposeAsync();
        _application = await TutorialApplication.StartAsync();
        _tool.Variables["IRIDIUM_SERVER"] = $"{_application.Http.BaseAddress}iridium";
    }

    public async Task DisposeAsync()
    {
        await _application!.DisposeAsync();
        await _tool.DisposeAsync();
    }

    /// <summary>The ids of calls and jobs differ in each run.</summary>
    private static string WithoutIds(string output) =>
        Regex.Replace(output.TrimEnd(), @"\bcall_[\w-]{20,}|(?<=\(job )[0-9a-f]+", "ID");

    /// <summary>A command reports progress only if it takes several seconds, which depends on the machine.</summary>
    private static string WithoutProgress(string errors) =>
        Regex.Replace(errors, @"(?m)^.+: [\d,]+ of [\d,]+ \w+(, \d+ \w+ left)?\n", "");

    private async Task<string> RunAsync(string[] words)
    {
        switch (words)
        {
            case ["export", $"IRIDIUM_SERVER=http://{ApplicationAddress}iridium"]:
                await InitializeAsync();
                return "";
            case ["curl", "-X", "POST", var address]:
                return await (
                    await _application!.Http.PostAsync(address[ApplicationAddress.Length..], null)
                ).Content.ReadAsStringAsync();
            case ["iridium", "test"]:
                var output = new StringWriter();
                new TestCommand(output, output, false, Limits.Default).Run([_tool.Folder.Path], CancellationToken.None);
                return output.ToString();
            case ["iridium" or "scripts/iridium", .. var arguments]:
                Outcome outcome = await _tool.RunAsync([
                    .. arguments.Select(word =>
                        word.EndsWith(".py", StringComparison.Ordinal) ? _tool.Folder.File(word) : word
                    ),
                ]);
                return outcome.Output + WithoutProgress(outcome.Errors);
            default:
                throw new InvalidOperationException(
                    $"A test cannot run `{string.Join(' ', words)}`. Put it in an `sh` block."
                );
        }
    }
}
