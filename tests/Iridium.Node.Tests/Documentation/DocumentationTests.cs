using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Tests.Documentation.Snippets;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Documentation;

/// <summary>Keeps the documentation true: its links, its generated sections, and its code.</summary>
public sealed class DocumentationTests
{
    private const string Samples = "src/samples/programs",
        HelpdeskScripts = "src/samples/Helpdesk/Scripts",
        Stubs = "tests/Iridium.Node.Tests/Documentation/Snippets";

    private static IEnumerable<string> PagesBesideTheIndex =>
        Page.FilesIn("docs", "*.md").Select(name => Path.GetRelativePath("docs", name)).Except(["README.md"]);

    [Fact]
    public void Links_lead_to_existing_files_and_headings() =>
        Assert.Empty(
            from page in Page.All
            from link in page.Links
            where !link.StartsWith("http", StringComparison.Ordinal)
            let parts = link.Split('#')
            let target = parts[0].Length == 0
                ? page
                : new Page(Path.Combine(Path.GetDirectoryName(page.Name)!, parts[0]))
            where !Path.Exists(target.Path) || (parts.Length > 1 && !target.Anchors.Contains(parts[1]))
            select $"{page.Name}: {link}"
        );

    /// <summary>These are the only relative links that <c>dotnet pack</c> rewrites for NuGet.</summary>
    [Fact]
    public void Package_readmes_link_only_through_the_root_of_the_repository() =>
        Assert.Empty(
            from page in Page.All
            where page.Name.StartsWith("src/Iridium.", StringComparison.Ordinal)
            from link in page.Links
            where
                !link.StartsWith("../../", StringComparison.Ordinal)
                && !link.StartsWith("https://", StringComparison.Ordinal)
            select $"{page.Name}: {link}"
        );

    /// <summary>GitHub has no sidebar, so a reader there must find each page from the index or a section.</summary>
    [Fact]
    public void The_index_and_its_sections_list_every_page()
    {
        IEnumerable<string> listed =
            from index in Page.FilesIn("docs", "README.md")
            from link in new Page(index).Links
            select Path.GetRelativePath("docs", Path.Combine(Path.GetDirectoryName(index)!, link));
        Assert.Empty(PagesBesideTheIndex.Except(listed));
    }

    [Fact]
    public void The_sidebar_of_the_site_lists_every_page()
    {
        string sidebar = File.ReadAllText(Path.Combine(Page.Root, "docs/site/toc.yml"));
        Assert.All(PagesBesideTheIndex, name => Assert.Contains($": ../{name}\n", sidebar));
    }

    [Fact]
    public void The_readme_has_fewer_than_150_lines_of_at_most_120_columns()
    {
        string[] lines = File.ReadAllLines(new Page("README.md").Path);
        Assert.InRange(lines.Length, 1, 149);
        Assert.DoesNotContain(lines, line => line.Length > 120);
    }

    /// <summary>Each test in the table is a link to its file, with the method's name as its text.</summary>
    [Fact]
    public void Each_promise_of_the_readme_names_tests_that_exist()
    {
        string[] rows =
        [
            .. File.ReadLines(new Page("docs/CONTRIBUTING.md").Path)
                .SkipWhile(line => line != "| The README promises | Shown by |")
                .TakeWhile(line => line.StartsWith('|'))
                .Skip(2),
        ];

        Assert.NotEmpty(rows);
        Assert.All(rows, row =>
        {
            MatchCollection tests = Regex.Matches(row, @"\[`(?<method>\w+)`\]\((?<file>[^)]+\.cs)\)");
            Assert.NotEmpty(tests);
            foreach (Match test in tests)
            {
                string source = File.ReadAllText(Path.Combine(Page.Root, "docs", test.Groups["file"].Value));
                Assert.Matches($@"public (async )?(void|Task) {test.Groups["method"].Value}\(", source);
            }
        });
    }

    [Fact]
    public void Every_exit_code_is_documented() =>
        Assert.All(Enum.GetValues<ExitCode>(), code =>
            Assert.Contains($"\n| {(int)code} | ", new Page("docs/reference/cli.md").Text)
        );

    [Fact]
    public void Every_CSharp_block_is_a_compiled_snippet() =>
        Assert.Empty(
            from page in Page.All
            from block in page.Blocks
            where block is { Language: "csharp", Snippet: "" }
            select $"{page.Name}: {block.Text}"
        );

    /// <summary>
    /// A block can import the named blocks of its page, the samples, and the fake host functions of the samples.
    /// </summary>
    [Fact]
    public void Every_Python_block_compiles_without_a_warning() =>
        Assert.All(
            from page in Page.All
            // ReleasingTests deploys the scripts of this page, each against another release of its host.
            where page.Name != "docs/embed/releasing-your-application.md"
            // AutomationToolTests runs those of this one.
            where page.Name != "src/Iridium.Mcp/Tools/Guide.md"
            let blocks = page.Blocks.Where(block => block.Language == "python").ToArray()
            from block in blocks
            from finding in Check(block.Text, page.Name, name => FindModule(name, blocks))
            select finding,
            Assert.Fail
        );

    [Fact]
    public void The_samples_get_no_warning()
    {
        string[] folders = [Samples, HelpdeskScripts];
        using var output = new StringWriter();

        new CheckCommand(output, output, json: false).Run([.. folders.Select(one => Path.Combine(Page.Root, one))]);

        Assert.Matches(@"^\d+ programs, no errors\.", output.ToString());
    }

    [Fact]
    public async Task Snippets_and_generated_sections_are_current()
    {
        await using TutorialApplication application = await TutorialApplication.StartAsync();
        JsonElement api = await application.Http.GetFromJsonAsync<JsonElement>("iridium/openapi/v1.json");
        var snippets = new SnippetIndex();
        foreach (Page page in Page.All)
        {
            string current = page.Refresh(snippets.Read, section => section switch
                {
                    "module" => References.Module(),
                    "node-options" => References.NodeOptions(),
                    "commands" => References.Commands(),
                    "pbm" => References.PbmHelp(),
                    "shell" => References.ShellCommands(),
                    "routes" => References.Routes(api),
                    "configuration" => References.Configuration(),
                    _ => throw new InvalidOperationException($"{page.Name} asks for the unknown section {section}."),
                });
            if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
                File.WriteAllText(page.Path, current);
            Assert.True(
                current == page.Text,
                $"{page.Name} is out of date. Run scripts/dev/update-docs, and review the difference."
            );
        }
        string hocon = Path.Combine(Page.Root, "hocon/iridium.conf");
        string written = File.ReadAllText(hocon).ReplaceLineEndings("\n");
        string generated = SettingsReference.Refresh(written);
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(hocon, generated);
        else
            Assert.True(generated == written, "hocon/iridium.conf is out of date. Run scripts/dev/update-docs.");
    }

    [Fact]
    public void The_Python_tests_of_the_Helpdesk_sample_pass()
    {
        var output = new StringWriter();
        new TestCommand(output, output, false, Limits.Default).Run(
            [Path.Combine(Page.Root, HelpdeskScripts)],
            CancellationToken.None
        );
        Assert.Equal("2 passed, 0 failed.\n", output.ToString());
    }

    [Fact]
    public void The_sandbox_example_runs() => Assert.Equal(["we do not deliver to CH"], Embedding.CheckOrder());

    private static IEnumerable<string> Check(string source, string file, Func<string, PythonModule?> find)
    {
        var node = new HostFunctions { MissingGrants = new Dictionary<string, string>() };
        PythonScript script = PythonScript.Compile(source, file, find, node);
        return script.Errors.Concat(script.Warnings).Select(finding => finding.ToText());
    }

    private static PythonModule? FindModule(string name, CodeBlock[] blocks) =>
        blocks.LastOrDefault(block => Path.GetFileNameWithoutExtension(block.File) == name) is { } named
            ? new PythonModule(named.Text, named.File)
        : new[] { $"{Samples}/{name}.py", $"{HelpdeskScripts}/{name}.pyi", $"{Stubs}/{name}.pyi" }
            .Select(file => Path.Combine(Page.Root, file))
            .FirstOrDefault(File.Exists)
            is { } path
            ? new PythonModule(File.ReadAllText(path), Path.GetFileName(path))
        : null;
}
