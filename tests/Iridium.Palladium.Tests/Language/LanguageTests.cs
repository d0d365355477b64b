using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Iridium.Palladium.Library;
using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Language;

/// <summary>
/// Checks docs/reference/python.md and docs/reference/python-library.md against the implementation.
/// scripts/dev/update-docs regenerates their lists.
/// </summary>
public sealed partial class LanguageTests
{
    private const string All = "all";
    private const string BuiltIns = "builtins";
    private const string Prints = "\n# prints:\n";
    private const string Mark = "<!-- library -->\n";
    private const string EndMark = "<!-- end -->";
    private const int ModulesInLine = 10;

    /// <summary>The number of names that one row lists.</summary>
    private const int MaxNames = 40;

    [GeneratedRegex("```python\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example { get; }

    private static string Page => Path.Combine(Root(), "docs/reference/python.md");

    [Fact]
    public void The_table_of_the_library_is_current()
    {
        string[] rows = [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Language", "cpython-names.txt"))];
        string table =
            "\n| Module or type | Available names |\n|---|---|\n"
            + string.Concat(
                FindMissing(rows)
                    .Select(module => (module.Owner, Text: Describe(module.Names, module.There)))
                    .GroupBy(module => module.Text == All)
                    .OrderBy(group => !group.Key)
                    .SelectMany(group =>
                        group.Key
                            ? [$"| {string.Join(", ", group.Select(module => $"`{module.Owner}`"))} | {All} |\n"]
                            : group.Select(module => $"| `{module.Owner}` | {module.Text} |\n")
                    )
            );
        IEnumerable<string> modules = rows.Select(row => row.Split(": ")[0])
            .Where(owner => owner != BuiltIns && !owner.EndsWith('.'));

        AssertBetweenMarks(Path.Combine(Root(), "docs/reference/python-library.md"), table + "\n");
        AssertBetweenMarks(
            Page,
            string.Join(",\n", modules.Chunk(ModulesInLine).Select(line => string.Join(", ", line))) + "\n"
        );
    }

    [Fact]
    public void The_examples_run() =>
        Assert.All(Example.Matches(File.ReadAllText(Page)), example =>
            Assert.Equal(
                "9000\n",
                ScriptRunner.Run($"{example.Groups[1].Value}\nprint(total([Line('lamp', 5000, 2)], date(2024, 3, 1)))")
            )
        );

    [Fact]
    public void The_samples_print_their_expected_output()
    {
        string[] samples =
        [
            .. Directory
                .GetFiles(Path.Combine(Root(), "src", "samples", "programs"), "*.py")
                .Select(File.ReadAllText)
                .Where(text => text.Contains(Prints, StringComparison.Ordinal)),
        ];
        Assert.NotEmpty(samples);
        Assert.All(samples, text =>
        {
            string[] lines = text[(text.IndexOf(Prints, StringComparison.Ordinal) + Prints.Length)..]
                .TrimEnd('\n')
                .Split('\n');
            Assert.Equal(string.Concat(lines.Select(line => line[2..] + "\n")), ScriptRunner.Run(text));
        });
    }

    private static void AssertBetweenMarks(string file, string wanted)
    {
        string page = File.ReadAllText(file);
        int start = page.IndexOf(Mark, StringComparison.Ordinal) + Mark.Length;
        int end = page.IndexOf(EndMark, start, StringComparison.Ordinal);
        if (Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_LIBRARY") is null)
            Assert.Equal(wanted, page[start..end]);
        else
            File.WriteAllText(file, page[..start] + wanted + page[end..]);
    }

    /// <summary>
    /// Runs a program, because modules are written in two languages and some create their names on demand.
    /// </summary>
    private static IEnumerable<(string Owner, string[] Names, HashSet<string> There)> FindMissing(string[] rows)
    {
        var program = new StringBuilder();
        foreach (string row in rows)
        {
            (string owner, string names) = (row.Split(": ")[0], row.Split(": ")[1]);
            if (owner == BuiltIns)
            {
                program.Append($"print('{owner}:', '{string.Join(' ', names.Split(' ').Where(IsBuiltIn))}')\n");
                continue;
            }
            if (!owner.EndsWith('.'))
                program.Append($"import {owner}\n");
            program.Append(
                $"print('{owner}:', *[name for name in '{names}'.split() if hasattr({owner.TrimEnd('.')}, name)])\n"
            );
        }
        string[] results = ScriptRunner.Run(program.ToString()).TrimEnd('\n').Split('\n');
        Assert.Equal(rows.Length, results.Length);
        return rows.Zip(results, (row, result) =>
            (row.Split(": ")[0].TrimEnd('.'), row.Split(": ")[1].Split(' '), result.Split(' ').Skip(1).ToHashSet())
        );
    }

    private static bool IsBuiltIn(string name) =>
        (
            StandardLibrary.Instance.BuiltIns.ContainsKey(name)
            || name.EndsWith("ExceptionGroup", StringComparison.Ordinal)
        ) && ForbiddenFunctions.MessageFor(name) is null;

    private static string Describe(string[] names, HashSet<string> there)
    {
        string[] missing = [.. names.Where(name => !there.Contains(name))];
        return missing.Length == 0 ? All
            : missing.Length <= there.Count ? $"{All} but {List(missing)}"
            : List([.. names.Where(there.Contains)]);
    }

    private static string List(string[] names) =>
        names.Length <= MaxNames
            ? string.Join(", ", names)
            : $"{string.Join(", ", names.Take(MaxNames))} and {names.Length - MaxNames} more";

    internal static string Root([CallerFilePath] string file = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(file)!, "../../.."));
}
