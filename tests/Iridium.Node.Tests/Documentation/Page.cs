using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Iridium.Node.Tests.Documentation;

/// <param name="Snippet">The name in the <c>snippet:</c> comment above the block; empty without one.</param>
internal sealed record CodeBlock(string Snippet, string Language, string Text)
{
    /// <summary>
    /// The file name that the block's first line gives as a comment, as in <c># cart.py</c>; empty without one.
    /// </summary>
    public string File => Regex.Match(Text, @"\A# (\w+\.pyi?)\n").Groups[1].Value;
}

/// <summary>A Markdown file of the repository.</summary>
/// <param name="Name">Its path from the repository's root.</param>
internal sealed partial record Page(string Name)
{
    public static string Root { get; } = FindRoot();

    public static IEnumerable<Page> All =>
        FilesIn("docs", "*.md").Concat(FilesIn("src", "*.md")).Prepend("README.md").Select(name => new Page(name));

    public string Path => System.IO.Path.Combine(Root, Name);

    public string Text => File.ReadAllText(Path);

    public IEnumerable<CodeBlock> Blocks =>
        Fence
            .Matches(Text)
            .Select(block => new CodeBlock(
                block.Groups["snippet"].Value,
                block.Groups["language"].Value,
                block.Groups["code"].Value
            ));

    public IEnumerable<string> Links =>
        Link.Matches(Regex.Replace(Prose, "`[^`\n]*`", "")).Select(link => link.Groups[1].Value);

    /// <summary>The anchors of the headings, as GitHub forms them.</summary>
    public IEnumerable<string> Anchors => Heading.Matches(Prose).Select(heading => AnchorOf(heading.Groups[1].Value));

    private string Prose => Fence.Replace(Text, "");

    [GeneratedRegex(
        @"^(<!-- snippet: (?<snippet>\S+) -->\n)?(?<indent> *)```(?<language>\w*)\n(?<code>.*?)^\k<indent>```$",
        RegexOptions.Multiline | RegexOptions.Singleline
    )]
    private static partial Regex Fence { get; }

    [GeneratedRegex(
        @"(?<=^<!-- generated: (?<name>\S+) -->\n).*?(?=^<!-- end -->)",
        RegexOptions.Multiline | RegexOptions.Singleline
    )]
    private static partial Regex Generated { get; }

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link { get; }

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading { get; }

    /// <summary>Lists source files by their paths from the root, without build output.</summary>
    public static IEnumerable<string> FilesIn(string folder, string pattern) =>
        Directory
            .GetFiles(System.IO.Path.Combine(Root, folder), pattern)
            .Select(path => System.IO.Path.GetRelativePath(Root, path))
            .Order(StringComparer.Ordinal)
            .Concat(
                new DirectoryInfo(System.IO.Path.Combine(Root, folder))
                    .GetDirectories()
                    .Where(inner => inner.Name is not ("bin" or "obj"))
                    .OrderBy(inner => inner.Name, StringComparer.Ordinal)
                    .SelectMany(inner => FilesIn($"{folder}/{inner.Name}", pattern))
            );

    public static string AnchorOf(string heading) =>
        Regex.Replace(heading.ToLowerInvariant(), @"[^\w -]", "").Replace(' ', '-');

    /// <summary>Returns the page's text with current snippets and generated sections.</summary>
    public string Refresh(Func<string, string> snippet, Func<string, string> section) =>
        Generated.Replace(
            Fence.Replace(Text, block =>
                block.Groups["snippet"] is { Success: true, Value: var name }
                    ? $"<!-- snippet: {name} -->\n```{block.Groups["language"]}\n{snippet(name)}```"
                    : block.Value
            ),
            generated => $"\n{section(generated.Groups["name"].Value).TrimEnd()}\n\n"
        );

    private static string FindRoot([CallerFilePath] string here = "") =>
        System.IO.Path.GetFullPath($"{System.IO.Path.GetDirectoryName(here)}/../../..");
}
