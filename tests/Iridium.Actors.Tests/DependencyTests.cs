using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Iridium.Actors.Tests;

/// <summary>
/// Dependencies point in one direction, between the packages and between the folders of Iridium.Actors.
/// </summary>
public sealed class DependencyTests
{
    /// <summary>Each may use only those after it, and the public types at the root.</summary>
    private static readonly string[] Folders =
    [
        "Hosting",
        "Client",
        "HostModules",
        "Sharding",
        "Node",
        "Workers",
        "Delivery",
        "Archives",
        "Persistence",
        "Cluster",
        "Protocol",
        "Diagnostics",
    ];

    /// <summary>What each package may reference, directly or not.</summary>
    private static readonly Dictionary<string, string[]> Packages = new()
    {
        ["Iridium.Analyzers"] = [],
        ["Iridium.Vm"] = ["Iridium.Analyzers"],
        ["Iridium.Palladium"] = ["Iridium.Vm", "Iridium.Analyzers"],
        ["Iridium.AI"] = ["Iridium.Actors", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Runtime"] = ["Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Actors"] = ["Iridium.Runtime", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.AspNetCore"] = ["Iridium.Actors", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Dashboard"] = ["Iridium.AspNetCore", "Iridium.Actors", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Mcp"] = ["Iridium.AspNetCore", "Iridium.Actors", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Node"] =
        [
            "Iridium.Mcp",
            "Iridium.Dashboard",
            "Iridium.AspNetCore",
            "Iridium.Actors",
            "Iridium.Palladium",
            "Iridium.Vm",
        ],
    };

    private static readonly string Sources = FindSources();

    [Fact]
    public void Each_folder_uses_only_the_folders_after_it()
    {
        Assert.Equal(
            Folders.Order(),
            Directory
                .GetDirectories(Path.Combine(Sources, "Iridium.Actors"))
                .Select(Path.GetFileName)
                .Except(["bin", "obj"])
                .Order()
        );
        for (int index = 1; index < Folders.Length; index++)
        {
            // Within the root namespace, a type of another folder can also be named without a using directive.
            IEnumerable<string> types = typeof(IridiumOptions)
                .Assembly.GetTypes()
                .Where(type =>
                    !type.IsNested && Folders[..index].Any(folder => type.Namespace == $"Iridium.Actors.{folder}")
                )
                .Select(type => Regex.Escape($"{type.Namespace!.Split('.')[^1]}.{type.Name.Split('`')[0]}"));
            Assert.Empty(
                Uses(
                    Folders[index],
                    $@"\bIridium\.Actors\.({string.Join('|', Folders[..index])})\b|(?<!Akka\.)\b({string.Join('|', types)})\b"
                )
            );
        }
    }

    [Fact]
    public void Each_folder_is_a_namespace() =>
        Assert.Empty(
            Folders.Skip(1).SelectMany(folder => Uses(folder, $@"^namespace (?!Iridium\.Actors\.{folder}[.;]).*"))
        );

    [Fact]
    public void The_runtime_uses_no_actors_clocks_threads_randomness_or_io() =>
        Assert.Empty(
            Uses(
                "../Iridium.Runtime/Programs",
                string.Join(
                    '|',
                    @"\bAkka\b",
                    @"\bMicrosoft\.",
                    @"\bSystem\.(Net|Threading|Diagnostics;)",
                    @"\b(async|await|lock|volatile|Task|ValueTask|Thread|ThreadPool|Interlocked|TimeProvider|Stopwatch|RandomNumberGenerator)\b",
                    @"(?<![.\w])(File|Directory|Console|Random)\.|\bnew (Random|FileStream)\b",
                    @"\bDateTime(Offset)?\.(Now|UtcNow|Today)\b|\bEnvironment\.(Tick|Process|Get|Machine)|\bGuid\.(NewGuid|CreateVersion7)\b"
                )
            )
        );

    [Fact]
    public void Each_package_references_only_the_packages_below_it()
    {
        string[] projects =
        [
            .. Directory
                .GetDirectories(Sources, "Iridium.*")
                .SelectMany(folder => Directory.GetFiles(folder, "*.csproj")),
        ];
        Assert.Contains(projects, project => project.EndsWith("Iridium.Vm.csproj", StringComparison.Ordinal));
        foreach (string project in projects)
        {
            string[] allowed = Assert.Contains(Path.GetFileNameWithoutExtension(project), Packages);
            Assert.Empty(References("ProjectReference").Select(Path.GetFileNameWithoutExtension).Except(allowed));
            bool mayUseAkka =
                allowed.Contains("Iridium.Actors")
                || project.EndsWith("Iridium.Actors.csproj", StringComparison.Ordinal);
            Assert.True(
                mayUseAkka
                    || !References("PackageReference").Any(name => name.StartsWith("Akka", StringComparison.Ordinal)),
                $"{project} references Akka.NET."
            );

            IEnumerable<string> References(string kind) =>
                XDocument.Load(project).Descendants(kind).Select(item => (string?)item.Attribute("Include") ?? "");
        }
    }

    /// <summary>Returns the places in a folder's code, apart from comments and strings, that match a pattern.</summary>
    private static List<string> Uses(string folder, string pattern)
    {
        var forbidden = new Regex(pattern);
        return
        [
            .. from file in Directory.GetFiles(
                Path.Combine(Sources, "Iridium.Actors", folder),
                "*.cs",
                SearchOption.AllDirectories
            )
            from line in File.ReadLines(file).Index()
            let match = forbidden.Match(Regex.Replace(line.Item, "(?<!\\$)\"[^\"]*\"|//.*", ""))
            where match.Success
            select $"{Path.GetFileName(file)}:{line.Index + 1} {match.Value}",
        ];
    }

    private static string FindSources()
    {
        DirectoryInfo folder = new(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Directory.Packages.props")))
            folder = folder.Parent!;
        return Path.Combine(folder.FullName, "src");
    }
}
