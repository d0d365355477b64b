using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Client.Http;

/// <summary>A call that has been committed and has no result yet.</summary>
internal sealed record AcceptedCall([property: JsonRequired] string CallId);

/// <param name="Cancelled">False if the call had already completed.</param>
internal sealed record Cancellation([property: JsonRequired] bool Cancelled);

internal sealed record QueryBody
{
    public required string Expression { get; init; }
}

/// <summary>Asks for a link to a function.</summary>
internal sealed record LinkRequest
{
    public required string Program { get; init; }

    public required string Function { get; init; }

    /// <summary>Those that the link fixes, as in the body of a call.</summary>
    public JsonElement? Arguments { get; init; }

    public bool Once { get; init; }

    public string? Title { get; init; }

    public string? Text { get; init; }

    public string? Button { get; init; }

    /// <summary>A duration such as <c>2h</c>, or a number of seconds.</summary>
    public JsonElement? ExpiresIn { get; init; }

    public static LinkRequest Of(ProgramId id, string function, IReadOnlyList<object?> arguments, LinkOptions? options)
    {
        CallOptions.Validate(function, arguments, options: null);
        return new LinkRequest
        {
            Program = id.Name,
            Function = function,
            Arguments = JsonElement.Parse(JsonArguments.Write(arguments, options?.NamedArguments) ?? "[]"),
            Once = options?.Once ?? false,
            Title = options?.Title,
            Text = options?.Text,
            Button = options?.Button,
        };
    }
}

internal sealed record CreatedLink([property: JsonRequired] string Url);

/// <summary>The properties of <see cref="DeployOptions"/> that deploys, rollbacks, settings and plans share.</summary>
internal record RolloutRequest
{
    public bool Prune { get; init; }

    public bool Force { get; init; }

    public bool AllowFailures { get; init; }

    public bool SkipPlan { get; init; }

    public int? PlanInstances { get; init; }

    public int? ReplayCalls { get; init; }

    public int? ExpectedVersion { get; init; }

    public string? Note { get; init; }

    public Dictionary<string, object?>? Settings { get; init; }

    /// <param name="author">The caller's name. A request cannot choose it.</param>
    public virtual DeployOptions ToOptions(string author)
    {
        var options = new DeployOptions
        {
            Author = author,
            Note = Note,
            Settings = Settings,
            Prune = Prune,
            Force = Force,
            AllowFailures = AllowFailures,
            SkipPlan = SkipPlan,
            ExpectedVersion = ExpectedVersion,
        };
        return options with
        {
            PlanInstances = PlanInstances ?? options.PlanInstances,
            ReplayCalls = ReplayCalls ?? options.ReplayCalls,
        };
    }
}

/// <param name="Source">The main module.</param>
/// <param name="File">The main module's name in tracebacks. The default is made from the deployment's name.</param>
/// <param name="Modules">
/// The source of the imported modules by their relative paths, such as <c>shop/orders.py</c>.
/// </param>
/// <param name="Files">
/// The packages and data files by their relative paths, in Base64. Modules can be imported from these too.
/// </param>
internal record DeployRequest(
    string Source,
    string? File = null,
    Dictionary<string, string>? Modules = null,
    Dictionary<string, byte[]>? Files = null,
    string[]? Arguments = null,
    Grants? Grants = null
) : RolloutRequest
{
    /// <summary>Room for any file's name, yet short enough for the lists and tracebacks that repeat it.</summary>
    private const int MaxFileNameLength = 300;

    /// <summary>A duration such as <c>30d</c> after which idle instances end, or 0 for never.</summary>
    public string? ExpireAfter { get; init; }

    /// <summary>Whether the source replaces only the main module of the current version, if there is one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepFiles { get; init; }

    public static DeployRequest Of(ProgramSource source, DeployOptions options) =>
        new(source.Text, source.File, Arguments: options.Arguments?.ToArray(), Grants: options.Grants)
        {
            Modules = source.Modules.ToDictionary(
                module => module.Key.Replace('.', '/') + (module.Value.IsPackage ? "/__init__.py" : ".py"),
                module => module.Value.Text
            ),
            Files = source.Files.ToDictionary(file => file.Key, file => file.Value.ToArray()),
            ExpireAfter = options.ExpireAfter is { } idle ? $"{(long)Math.Ceiling(idle.TotalMilliseconds)}ms" : null,
            Prune = options.Prune,
            Force = options.Force,
            AllowFailures = options.AllowFailures,
            SkipPlan = options.SkipPlan,
            PlanInstances = options.PlanInstances,
            ReplayCalls = options.ReplayCalls,
            ExpectedVersion = options.ExpectedVersion,
            Note = options.Note,
            Settings = options.Settings?.ToDictionary(),
        };

    /// <exception cref="ArgumentException">A file has an invalid name.</exception>
    public static ProgramSource SourceOf(
        string text,
        string file,
        Dictionary<string, string> modules,
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files
    ) => new(text, CheckFileName(file)) { Modules = ModulesOf(modules), Files = files };

    public override DeployOptions ToOptions(string author) =>
        base.ToOptions(author) with
        {
            Arguments = Arguments,
            Grants = Grants,
        };

    private static Dictionary<string, PythonModule> ModulesOf(Dictionary<string, string> sources)
    {
        const string Package = "/__init__";
        Dictionary<string, PythonModule> modules = [];
        foreach ((string path, string? text) in sources)
        {
            string stem = CheckFileName(path)[..^".py".Length];
            if (text is null || stem is [] or ['/', ..] or [.., '/'] || stem.Contains("//") || stem.Contains('.'))
                throw new ArgumentException(
                    $"'modules' must map relative paths such as 'shop/orders.py' to source code; '{path}' does not."
                );
            bool isPackage = stem.EndsWith(Package, StringComparison.Ordinal);
            string name = (isPackage ? stem[..^Package.Length] : stem).Replace('/', '.');
            modules[name] = new PythonModule(text, path, isPackage);
        }
        return modules;
    }

    /// <summary>
    /// The compiler takes a .pyi file for a description of host functions, which only the host may declare.
    /// </summary>
    private static string CheckFileName(string file) =>
        file.EndsWith(".py", StringComparison.Ordinal) && file.Length <= MaxFileNameLength && !file.Any(char.IsControl)
            ? file
            : throw new ArgumentException(
                $"The file name '{Excerpt.Of(file, 80, "...")}' must end in .py, and have at most "
                    + $"{MaxFileNameLength} characters and no control characters."
            );
}

internal sealed record DeployResult(
    [property: JsonRequired] Deployment Deployment,
    [property: JsonRequired] IReadOnlyList<SourceProblem> Warnings
);
