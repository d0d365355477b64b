using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Iridium.Actors.Tests.Stories;

/// <summary>The versions of a deployment, and the steps that <see cref="StoryRunner"/> takes with them.</summary>
/// <remarks>
/// In the text files beside this one, <c>=== title</c> begins a story with its main module, <c>--- name.py</c> another
/// module, and <c>--- steps</c> the steps. A line that ends in <c>#2</c>, <c>#1-3</c> or <c>#2-</c> exists only in
/// those versions.
/// </remarks>
/// <param name="Read">Returns a module of a version, or null. The main module's name is <c>main</c>.</param>
internal sealed partial record Story(string Title, string[] Steps, Func<string, string, string?> Read)
{
    private static readonly string Folder = FindFolder();

    private static readonly string SampleFolder = Path.Combine(Folder, "../../../src/samples/programs");

    public static IEnumerable<Story> All =>
        Directory
            .GetFiles(Folder, "*.txt")
            .Order()
            .SelectMany(file => $"\n{File.ReadAllText(file)}".Split("\n=== ").Skip(1))
            .Select(Parse);

    /// <summary>Each sample as a script. Stories in <c>samples.txt</c> call those that are services.</summary>
    public static IEnumerable<Story> SampleScripts =>
        Directory
            .GetFiles(SampleFolder, "*.py")
            .Order()
            .Select(file => new Story(
                Path.GetFileName(file),
                [$"spawn {Path.GetFileName(file)}", "line tea 3.50", "line jam 2.25", "line", "sleep 8000000"],
                ReadSample
            ));

    /// <summary>
    /// Reads folders that each have a <c>steps.txt</c>, and their versions as files or as folders with a
    /// <c>main.py</c>.
    /// </summary>
    public static IEnumerable<Story> InFolders(string root) =>
        from steps in Directory.GetFiles(root, "steps.txt", SearchOption.AllDirectories).Order()
        let folder = Path.GetDirectoryName(steps)!
        select new Story(Path.GetFileName(folder), File.ReadAllLines(steps), (version, module) =>
            ReadFile(
                version.EndsWith(".py", StringComparison.Ordinal) && module == "main"
                    ? Path.Combine(folder, version)
                    : Path.Combine(folder, version, $"{module.Replace('.', '/')}.py")
            )
        );

    private static string FindFolder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;

    private static string? ReadFile(string path) => File.Exists(path) ? File.ReadAllText(path) : null;

    private static string? ReadSample(string version, string module) =>
        ReadFile(Path.Combine(SampleFolder, module == "main" ? version : $"{module}.py"));

    private static Story Parse(string text)
    {
        string[] title = text.Split('\n', 2),
            parts = ["main.py", .. Section().Split(title[1])];
        Dictionary<string, string> files = parts.Chunk(2).ToDictionary(part => part[0], part => part[1]);
        return new Story(title[0], files["steps"].Split('\n'), (version, module) => !int.TryParse(
                version,
                out int number
            )
                ? ReadSample(version, module)
            : files.GetValueOrDefault($"{module.Replace('.', '/')}.py") is { } source
                ? Versioned().Replace(source, line => IsIn(number, line) ? $"{line.Groups["code"]}\n" : "")
            : null);

        static bool IsIn(int version, Match line) =>
            version >= int.Parse(line.Groups["from"].Value)
            && line.Groups["to"] is var to
            && (
                to is { Success: true, Length: 0 }
                || version <= int.Parse((to.Success ? to : line.Groups["from"]).Value)
            );
    }

    [GeneratedRegex(@"^--- (\S+)\n", RegexOptions.Multiline)]
    private static partial Regex Section();

    [GeneratedRegex(@"^(?<code>.*) #(?<from>\d+)(-(?<to>\d*))?\n", RegexOptions.Multiline)]
    private static partial Regex Versioned();
}
