using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Iridium.Actors.Tests;

/// <summary>
/// Dependencies point in one direction, between the packages and between their folders. No library affects its whole
/// process, and none knows the code that it runs.
/// </summary>
[Trait("Category", "Core")]
public sealed class DependencyTests
{
    /// <summary>
    /// Each folder may use only those after it, and the public types, unless <see cref="UpwardUses"/> lists the pair. A
    /// folder can have subfolders by topic.
    /// </summary>
    private static readonly Dictionary<string, string[]> Layers = new()
    {
        ["Iridium.Actors"] =
        [
            "Hosting",
            "Features/Archives",
            "Features/Batches",
            "Features/Recipes",
            "Features/Backtests",
            "Features/Contracts",
            "Features/Retries",
            "Features/Restores",
            "Features/Debugger",
            "Features/Deployments",
            "Features/Hooks",
            "Features/Webhooks",
            "Features/Links",
            "Features/HttpRequests",
            "Features/Secrets",
            "Features/KeyValue",
            "Features/RateLimits",
            "Features/PendingCalls",
            "Features/Failures",
            "Features/Schedules",
            "Features/Events",
            "Features/Runs",
            "Features/Pauses",
            "Features/Tokens",
            "Client",
            "Engine/Node",
            "Engine/Activations",
            "Engine/Jobs",
            "Engine/Tenants",
            "Engine/Workers",
            "Engine/Routing",
            "Engine/Store",
            "Engine/Membership",
            "Engine/Protocol",
            "Engine/Diagnostics",
        ],
        ["Iridium.Vm"] = ["Linking", "Values", "Interactive", "Jit", "Execution", "Assembly", "Image", "Isa"],
        ["Iridium.Palladium"] =
        [
            "Upgrades",
            "Queries",
            "Debugging",
            "Packages",
            "Signatures",
            "Tracebacks",
            "Exchange",
            "Host",
            "Analysis",
            "Code",
            "Names",
            "Syntax",
            "Library",
            "Linkage",
            "Errors",
        ],
        ["Iridium.Runtime"] =
        [
            "Wire",
            "Backtests",
            "Testing",
            "Batches",
            "Hooks",
            "Retries",
            "Debugger",
            "Restores",
            "Deployments",
            "Webhooks",
            "Events",
            "Schedules",
            "Failures",
            "Runs",
            "Workers",
            "Prompt",
            "Execution",
            "Protocol",
            "Model",
            "Confinement",
        ],
        ["Iridium.Abstractions"] = [],
        ["Iridium.Client"] = ["Http"],
        ["Iridium.Testing"] = [],
        ["Iridium.EntityFrameworkCore"] = [],
        ["Iridium.AspNetCore"] = ["Routes", "OpenApi", "Http", "Access", "Responses"],
        ["Iridium.Dashboard"] = ["Pages", "Web"],
        ["Iridium.Mcp"] = ["Server", "Tools"],
        ["Iridium.Node"] =
        [
            "Commands",
            "Operations",
            "Hosting",
            "Client",
            "Demo",
            "Endpoints",
            "Programs",
            "Terminal",
            "Shell",
            "Options",
            "Text",
        ],
        ["Iridium.Analyzers"] = [],
    };

    /// <summary>The folders of the runtime that are its engine. Its other folders are features.</summary>
    private static readonly string[] RuntimeEngine =
    [
        "Wire",
        "Workers",
        "Prompt",
        "Execution",
        "Protocol",
        "Model",
        "Confinement",
    ];

    /// <summary>What each package may reference, directly or not.</summary>
    private static readonly Dictionary<string, string[]> Packages = new()
    {
        ["Iridium.Analyzers"] = [],
        ["Iridium.Vm"] = ["Iridium.Analyzers"],
        ["Iridium.Abstractions"] = [],
        ["Iridium.Client"] = ["Iridium.Abstractions"],
        ["Iridium.EntityFrameworkCore"] = ["Iridium.Client"],
        ["Iridium.Palladium"] = ["Iridium.Vm", "Iridium.Abstractions", "Iridium.Analyzers"],
        ["Iridium.Testing"] = ["Iridium.Actors", "Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Runtime"] = ["Iridium.Palladium", "Iridium.Vm"],
        ["Iridium.Actors"] = ["Iridium.Client", "Iridium.Runtime", "Iridium.Palladium", "Iridium.Vm"],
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

    /// <summary>Matches the use of a clock, a thread, randomness or I/O.</summary>
    private static readonly string Impurities = string.Join(
        '|',
        @"\bSystem\.(Net|Threading|Diagnostics;)",
        @"\b(async|await|lock|volatile|Task|ValueTask|Thread|ThreadPool|Interlocked|TimeProvider|Stopwatch|RandomNumberGenerator)\b",
        @"(?<![.\w])(File|Directory|Console|Random)\.|\bnew (Random|FileStream)\b",
        @"\bDateTime(Offset)?\.(Now|UtcNow|Today)\b|\bEnvironment\.(Tick|Process|Get|Machine)|\bGuid\.(NewGuid|CreateVersion7)\b"
    );

    private static readonly string Sources = FindSources();

    /// <summary>The packages that run inside someone else's application.</summary>
    private static IEnumerable<string> Libraries => Packages.Keys.Except(["Iridium.Node", "Iridium.Analyzers"]);

    public static TheoryData<string> AllPackages => [.. Packages.Keys];

    /// <summary>The features that each folder names although they are above it. The list may only shrink.</summary>
    private static IEnumerable<(string Package, string Folder, string Feature)> UpwardUses =>
        from line in File.ReadLines(Path.Combine(Sources, "../tests/Iridium.Actors.Tests/upward-uses.txt"))
        where line.Length > 0 && !line.StartsWith('#')
        let words = line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries)
        from feature in words[2..]
        select (words[0], words[1], feature);

    [Theory]
    [MemberData(nameof(AllPackages))]
    public void Each_folder_is_a_namespace_and_has_a_place_among_the_layers(string package)
    {
        string[] layers = Layers[package];
        IEnumerable<string> folders =
            from file in SourceFiles($"../{package}", "*.cs")
            let parts = Path.GetRelativePath(Path.Combine(Sources, package), file).Split(Path.DirectorySeparatorChar)
            where parts is [not "Api", _, ..]
            select parts[0] is "Engine" or "Features" ? $"{parts[0]}/{parts[1]}" : parts[0];

        Assert.Equal(layers.Order(), folders.Distinct().Order());
        foreach (string layer in layers)
        {
            string name = (package, layer) switch
            {
                // These two have public types of the API's namespace.
                ("Iridium.Runtime", "Model") or ("Iridium.Actors", "Hosting") => "Iridium.Actors",
                _ => NamespaceOf(package, layer),
            };
            Assert.Empty(Uses($"../{package}/{layer}", $@"^namespace (?!{name}[.;]).*"));
        }
        // A global using directive would let a folder use those above it without naming them.
        IEnumerable<string?> imported = XDocument
            .Load(Path.Combine(Sources, package, $"{package}.csproj"))
            .Descendants("Using")
            .Select(item => (string?)item.Attribute("Include"));
        Assert.Empty(imported.Intersect(layers.SkipLast(1).Select(layer => NamespaceOf(package, layer))));
        Assert.Empty(Uses($"../{package}", "^global using "));
    }

    [Theory]
    [MemberData(nameof(AllPackages))]
    public void A_folder_names_no_folder_above_it_but_the_features_that_are_listed(string package)
    {
        string[] layers = Layers[package];
        HashSet<(string Folder, string Feature)> listed =
        [
            .. UpwardUses.Where(use => use.Package == package).Select(use => (use.Folder, use.Feature)),
        ];
        List<string> faults = [];

        foreach ((int index, string above) in layers.Index())
        {
            string types = string.Join('|', TypesIn(package, above));
            string pattern = $@"\b{NamespaceOf(package, above)}\b|(?<![.\w])((Engine|Features)\.)?({types})\b";
            bool isFeature =
                above.StartsWith("Features/") || (package == "Iridium.Runtime" && !RuntimeEngine.Contains(above));
            foreach (string folder in layers[(index + 1)..])
            {
                bool isListed = isFeature && listed.Contains((folder, Path.GetFileName(above)));
                if (Uses($"../{package}/{folder}", pattern) is not [var first, ..])
                    continue;
                if (isListed)
                    listed.Remove((folder, Path.GetFileName(above)));
                else
                    faults.Add($"{folder} must not use {above}, which is above it: {first}");
            }
        }

        faults.AddRange(listed.Select(use => $"Remove {use.Feature} from {use.Folder} in upward-uses.txt."));
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Theory]
    [InlineData("Iridium.Actors")]
    [InlineData("Iridium.Runtime")]
    public void No_folder_but_the_public_API_has_more_than_30_files(string package) =>
        Assert.Empty(
            from file in SourceFiles($"../{package}", "*")
            group file by Path.GetDirectoryName(file) into folder
            where folder.Count() > 30 && Path.GetFileName(folder.Key) != "Api"
            select folder.Key
        );

    [Theory]
    [InlineData("Iridium.Actors")]
    [InlineData("Iridium.AspNetCore")]
    [InlineData("Iridium.Dashboard")]
    [InlineData("Iridium.Mcp")]
    public void Only_a_worker_compiles_or_runs_a_program(string package)
    {
        string[] engines =
        [
            nameof(Palladium.PythonScript),
            nameof(Palladium.PythonProgram),
            nameof(Vm.Assembly.Assembler),
            nameof(Vm.Execution.Interpreter),
            nameof(Vm.Execution.AssemblyMachine),
            nameof(Vm.Values.PythonMachine),
            nameof(Vm.Values.ValueMachine),
            nameof(Iridium.Runtime.Execution.ProgramRuntime),
            nameof(Iridium.Runtime.Workers.RuntimeServer),
        ];
        // The direct transport is the worker of tenants that run in the node's process.
        string[] exempt = package == "Iridium.Actors" ? ["DirectTransport.cs"] : [];

        List<string> uses = Uses(
            $"../{package}",
            $@"\b({string.Join('|', engines)}|Machine\.Create|Snapshot\.Restore)\b"
        );

        Assert.Equal(exempt, uses.Select(use => use.Split(':')[0]).Distinct());
    }

    [Fact]
    public void No_library_has_an_effect_on_its_whole_process()
    {
        // A worker owns its process. BlockingThreads queues a call only for a thread that is already idle.
        string[] exempt = ["WorkerProgram.cs", "StartupHook.cs", "BlockingThreads.cs"];
        string pattern = string.Join(
            '|',
            @"\bGC\.(Collect|WaitForPendingFinalizers|TryStartNoGCRegion)\b|\bGCSettings\.\w+ =",
            @"\b(ThreadPool|AppContext|Console|Environment|Directory)\.Set[A-Z]|\bEnvironment\.(Exit|FailFast)\(",
            @"\bCultureInfo\.DefaultThread|\.UnhandledException\b",
            @"\bstatic (readonly )?(Lock|SemaphoreSlim|Mutex|(\w*Queue|BlockingCollection|Channel)<.*>) \w+( =|;)"
        );

        IEnumerable<string> uses = Libraries.SelectMany(package => Uses($"../{package}", pattern));

        Assert.Equal(exempt.Order(), uses.Select(use => use.Split(':')[0]).Distinct().Order());
    }

    [Fact]
    public void No_code_knows_a_third_party_package_or_a_benchmark()
    {
        const string PackageNames =
            "attrs|babel|dateutil|jinja2|markupsafe|networkx|phonenumbers|pydantic|pytz|six|slugify|sympy|tenacity"
            + "|typing_extensions|yaml";
        string[] benchmarks = Directory.GetFiles(
            Path.Combine(Sources, "../tests/tools/Iridium.Benchmarks/Palladium/Programs"),
            "*.py",
            SearchOption.AllDirectories
        );
        string names = $"{PackageNames}|{string.Join('|', benchmarks.Select(Path.GetFileNameWithoutExtension))}";
        var mention = new Regex($"(\"|'|\\bimport |\\bfrom )({names})(\"|'|\\.\\w| import|$)");

        Assert.NotEmpty(benchmarks);
        Assert.Empty(
            from package in Libraries
            from file in SourceFiles($"../{package}", "*.cs").Concat(SourceFiles($"../{package}", "*.py"))
            from line in File.ReadLines(file)
            where mention.IsMatch(line)
            select $"{Path.GetFileName(file)}: {line}"
        );
    }

    [Fact]
    public void The_runtime_uses_no_actors_clocks_threads_randomness_or_io()
    {
        IEnumerable<string> uses = Layers["Iridium.Runtime"]
            .Except([.. RuntimeEngine, "Backtests", "Testing"])
            .Append("Execution")
            .SelectMany(folder => Uses($"../Iridium.Runtime/{folder}", $@"\bAkka\b|\bMicrosoft\.|{Impurities}"));

        Assert.Empty(uses);
    }

    [Theory]
    [InlineData(".", "*Machine.cs")]
    [InlineData(".", "*Policy.cs")]
    [InlineData(".", "*Rule*.cs")]
    [InlineData("../Iridium.Node/Shell", "Session*.cs")]
    public void Decisions_are_made_without_clocks_threads_randomness_or_io(string folder, string files)
    {
        Assert.NotEmpty(SourceFiles(folder, files));
        Assert.Empty(Uses(folder, Impurities, files));
    }

    [Fact]
    public void Each_package_references_only_the_packages_below_it()
    {
        string[] projects =
        [
            .. Directory
                .GetDirectories(Sources, "Iridium.*")
                .Where(folder => Path.GetFileName(folder) != "Iridium.Templates") // It has no code of its own.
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

    private static string NamespaceOf(string package, string folder) => $"{package}.{folder.Replace('/', '.')}";

    /// <summary>
    /// Returns patterns for a folder's types, as another folder can name them without a using directive.
    /// </summary>
    private static IEnumerable<string> TypesIn(string package, string folder) =>
        from file in SourceFiles($"../{package}/{folder}", "*.cs")
        let text = File.ReadAllText(file)
        let name = Regex.Match(text, $@"(?m)^namespace ({package}\.(?:Engine\.|Features\.)?)?([\w.]+)").Groups[2].Value
        from type in Regex.Matches(text, @"(?m)^(?:[a-z]+ )+([A-Z]\w*)").AsEnumerable()
        where !Regex.IsMatch(type.Value, "^(using|namespace) ")
        select Regex.Escape($"{name}.{type.Groups[1].Value}");

    /// <summary>Returns the places in a folder's code, apart from comments and strings, that match a pattern.</summary>
    private static List<string> Uses(string folder, string pattern, string files = "*.cs")
    {
        var forbidden = new Regex(pattern);
        return
        [
            .. from file in SourceFiles(folder, files)
            from line in File.ReadLines(file).Index()
            let match = forbidden.Match(Regex.Replace(line.Item, "(?<!\\$)\"[^\"]*\"|//.*", ""))
            where match.Success
            select $"{Path.GetFileName(file)}:{line.Index + 1} {match.Value}",
        ];
    }

    /// <param name="folder">A path relative to Iridium.Actors.</param>
    private static IEnumerable<string> SourceFiles(string folder, string pattern)
    {
        string root = Path.Combine(Sources, "Iridium.Actors", folder);
        return Directory
            .GetFiles(root, pattern, SearchOption.AllDirectories)
            .Where(file =>
                Path.GetRelativePath(root, file).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj")
            );
    }

    private static string FindSources()
    {
        DirectoryInfo folder = new(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Directory.Packages.props")))
            folder = folder.Parent!;
        return Path.Combine(folder.FullName, "src");
    }
}
