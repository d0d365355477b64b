using System.Text.RegularExpressions;

namespace Iridium.Node.Tests.Documentation;

/// <summary>
/// The code that pages include: a whole file by its path, or the lines between <c>// begin-snippet: NAME</c> and
/// <c>// end-snippet</c>. Regions with the same name are joined. The markers are those of MarkdownSnippets, which is
/// not used because it rewrites pages in every build.
/// </summary>
internal sealed partial class SnippetIndex
{
    private readonly ILookup<string, string> _regions = (
        from file in Page.FilesIn("src/samples", "*.cs")
            .Concat(Page.FilesIn("tests/Iridium.Node.Tests/Documentation/Snippets", "*.cs"))
            .Concat(Page.FilesIn("tests/Iridium.MultiNode/Specs", "*.cs"))
            .Append("tests/Iridium.Actors.Tests/TestTenantTests.cs")
            .Append("tests/Iridium.Integrations.Tests/EntityFrameworkCore/CallerContextTests.cs")
        from Match region in Region.Matches(File.ReadAllText(Path.Combine(Page.Root, file)))
        select region
    ).ToLookup(
        region => region.Groups["name"].Value,
        region => Regex.Replace(region.Groups["code"].Value, $"(?m)^{region.Groups["indent"]}", "")
    );

    [GeneratedRegex(
        @"^(?<indent> *)// begin-snippet: (?<name>\S+)\n(?<code>.*?)^ *// end-snippet",
        RegexOptions.Multiline | RegexOptions.Singleline
    )]
    private static partial Regex Region { get; }

    public string Read(string name) =>
        name.Contains('/') ? File.ReadAllText(Path.Combine(Page.Root, name))
        : _regions.Contains(name) ? string.Join('\n', _regions[name].Select(code => code.TrimEnd() + '\n'))
        : throw new InvalidOperationException($"There is no snippet {name}.");
}
