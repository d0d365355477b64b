using System.Text.Json;
using Iridium.Actors.Diagnostics;
using Iridium.Palladium;
using Iridium.Palladium.Library.Modules.Programs;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.HostModules;

/// <summary>A provider whose tools come from another process, which can be slow to start, or down.</summary>
internal interface IToolServer
{
    /// <summary>Says why a tenant's notebooks cannot use the tools now; null if they can, or never could.</summary>
    string? FindOutage(string tenant);

    /// <summary>Waits for the server's start, for a limited time, if any of these tools could be its own.</summary>
    Task WaitIfNeededAsync(string tenant, IEnumerable<string> tools);
}

/// <summary>
/// The host functions by which notebooks find and call their tools. Only notebooks are granted them, and no stub shows
/// them. Each call asks the providers again, so a notebook cannot keep a tool or skip an approval.
/// </summary>
internal sealed class ToolModule(
    IReadOnlyList<INotebookToolProvider> providers,
    NotebookOptions options,
    ILogger logger
)
{
    /// <summary>Full stubs use up a model's context, so further matches appear only in an index.</summary>
    private const int MaxSearchResults = 8;

    /// <summary>Bounds the cost of a search, which compares every word with every tool.</summary>
    private const int MaxSearchWords = 20;

    /// <summary>Bounds the reply from which a notebook suggests alternatives to an unknown tool.</summary>
    private const int MaxListedNames = 300;

    /// <summary>Keeps the index of tools small in a model's context, however long a description is.</summary>
    private const int MaxSummaryLength = 100;

    private const string Rules =
        "Runs Python 3.13 in a sandboxed notebook, and returns what the code prints and the value of its last "
        + "expression.\n"
        + "Variables, functions, imports and files persist between calls, also after an error. Output is cut when it "
        + "is long, so keep large data in variables and print only what you need.\n"
        + "Tasks end with the call that started them, so await them.\n"
        + "Most of the standard library is available, and json, re, math and asyncio need no import. There is no "
        + "pandas, numpy, matplotlib, sqlite3 or subprocess, no network, no input(), no pip and no % commands.";

    private const string ToolRules =
        "The tools below are functions that need no import. Call them directly, or run several at once with "
        + "`await asyncio.gather(...)`.\n"
        + "They return JSON data; a str may need json.loads. A tool that fails raises HostError. "
        + "Do not repeat a call that has taken effect.";

    /// <summary>A repeated key could show the approver one value, and give the tool another.</summary>
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    /// <summary>What <c>_notebook.py</c> reads, under Python's forms of the names.</summary>
    private sealed record Found(Declaration[] Tools, string[] Names, string Outages);

    private sealed record Declaration(
        string Id,
        string Name,
        string Signature,
        Parameter[] Parameters,
        bool TakesOthers
    );

    private sealed record Parameter(
        string Name,
        string Key,
        string[] FormerKeys,
        bool IsRequired,
        string[] Types,
        JsonElement[] Choices
    );

    public void AddTo(HostFunctions host) =>
        host.Add($"{HostFunctions.ToolsModule}.find", FindAsync)
            .Add($"{HostFunctions.ToolsModule}.search", SearchAsync)
            .Add($"{HostFunctions.ToolsModule}.call", CallAsync);

    /// <inheritdoc cref="INotebook.DescribeAsync"/>
    public async Task<string> DescribeAsync(NotebookContext notebook, CancellationToken cancellationToken)
    {
        NamedTool[] tools = await GetAsync(notebook, cancellationToken).ConfigureAwait(false);
        string rules = Rules + OutagesOf(notebook.Tenant);
        if (tools.Length == 0)
            return rules;
        string stubs = ToolStubs.Write(tools);
        return stubs.Length <= options.MaxStubCharacters
            ? $"{rules}\n{ToolRules}\n\n```python\n{stubs}\n```"
            : $"{rules}\n{ToolRules}\nBefore you use a tool, run search_tools(\"name or words\"), which prints the "
                + $"signatures of those that match.\n\n{IndexOf(tools)}";
    }

    public ToolContract[] ListContracts() =>
        [
            .. providers
                .OfType<CommonTools>()
                .SelectMany(common => common.Tools)
                .OrderBy(tool => tool.Name, StringComparer.Ordinal)
                .Select(tool => new ToolContract(
                    tool.Name,
                    tool.ParameterSchema,
                    tool.FormerNames,
                    tool.FormerParameterNames
                )),
        ];

    /// <summary>Returns why a call that waits would not reach its tool after a release; null if it would.</summary>
    /// <param name="release">The common tools of that release.</param>
    public async Task<string?> FindChangeAsync(
        PendingCall call,
        ToolContract[]? release,
        CancellationToken cancellationToken
    )
    {
        var common = new CommonTools(release?.Select(tool => tool.ToTool()) ?? []);
        var after = new ToolModule([common, .. providers.Where(one => one is not CommonTools)], options, logger);
        try
        {
            NamedTool[] tools = await after
                .GetAsync(call.Tenant, call.Program, cancellationToken)
                .ConfigureAwait(false);
            NamedTool? tool = Array.Find(tools, one => one.Tool.Name == call.Function)
                ?? NamedTool.Find(tools, NamedTool.IdOf(call.Function));
            return tool is null ? "the missing tool"
                : ToolArguments.FindMismatch(tool, ToolArguments.Rename(tool, call.Arguments)) is { } mismatch
                    ? $"the change after which {mismatch}"
                : null;
        }
        catch (HostException unfit)
        {
            return $"the error \"{unfit.Message}\"";
        }
    }

    private static Declaration Declare(NamedTool tool) =>
        new(
            tool.Id,
            tool.Name,
            ToolStubs.SignatureOf(tool),
            Array.ConvertAll(tool.Parameters, parameter => Declare(parameter, tool.Tool)),
            tool.TakesOthers
        );

    private static Parameter Declare(ToolParameter parameter, NotebookTool tool)
    {
        ToolSchema schema = parameter.Schema.Resolve();
        string[] former =
        [
            .. tool.FormerParameterNames.Where(one => one.Value == parameter.Key).Select(one => one.Key),
        ];
        return new Parameter(
            parameter.Name,
            parameter.Key,
            former,
            parameter.IsRequired,
            schema.AllowedTypes,
            schema.Choices
        );
    }

    private static int Score(NamedTool tool, string[] words) =>
        words.Sum(word =>
            tool.Name.Contains(word, StringComparison.OrdinalIgnoreCase) ? 3
            : tool.Tool.Description.Contains(word, StringComparison.OrdinalIgnoreCase) ? 1
            : 0
        );

    private static JsonElement ParseArguments(string json)
    {
        try
        {
            if (JsonElement.Parse(json, Strict) is { ValueKind: JsonValueKind.Object } arguments)
                return arguments;
        }
        catch (JsonException)
        {
            // The message below covers it.
        }
        throw new HostException("the arguments of a tool must be a JSON object that is nested at most 64 deep");
    }

    /// <summary>Has a line for each server whose tools are missing, so that a model can tell its user why.</summary>
    private string OutagesOf(string tenant) =>
        string.Concat(providers.OfType<IToolServer>().Select(one => one.FindOutage(tenant)?.Insert(0, "\n")));

    private Task WaitForServersAsync(string tenant, string[] tools, CancellationToken cancellationToken) =>
        Task.WhenAll(providers.OfType<IToolServer>().Select(server => server.WaitIfNeededAsync(tenant, tools)))
            .WaitAsync(cancellationToken);

    /// <summary>Lists the tools with their summaries, or else as many of their names as fit.</summary>
    private string IndexOf(NamedTool[] tools)
    {
        string summaries = string.Join('\n', tools.Select(tool => $"{tool.Name}: {SummaryOf(tool)}"));
        if (summaries.Length <= options.MaxStubCharacters)
            return summaries;
        string names = string.Join(", ", tools.Select(tool => tool.Name));
        return names.Length <= options.MaxStubCharacters
            ? names
            : $"{names[..names.LastIndexOf(',', options.MaxStubCharacters)]}, and more: {tools.Length} tools in all.";

        static string SummaryOf(NamedTool tool) =>
            string.Concat(
                ToolStubs.OneLine(tool.Tool.Description).Split(". ")[0].EnumerateRunes().Take(MaxSummaryLength)
            );
    }

    private async Task<NamedTool[]> GetAsync(NotebookContext notebook, CancellationToken cancellationToken)
    {
        List<NotebookTool> tools = [];
        foreach (INotebookToolProvider provider in providers)
            tools.AddRange(await provider.GetToolsAsync(notebook, cancellationToken).ConfigureAwait(false));
        return NamedTool.Of(tools);
    }

    private async Task<NamedTool[]> GetAsync(string tenant, string program, CancellationToken cancellationToken)
    {
        var notebook = new NotebookContext { Tenant = tenant, Notebook = new ProgramId(tenant, program).Key };
        try
        {
            return await GetAsync(notebook, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not HostException && !cancellationToken.IsCancellationRequested)
        {
            logger.OperationFailed(failure, $"Supplying the notebook tools of tenant {tenant}");
            throw new HostException(
                "the tools are not available at the moment, so nothing was called; try again later"
            );
        }
    }

    /// <param name="names">Null for all tools.</param>
    private async Task<Found> FindAsync(string[]? names, HostCallContext call, CancellationToken cancellationToken)
    {
        await WaitForServersAsync(call.Tenant, names ?? [], cancellationToken).ConfigureAwait(false);
        NamedTool[] tools = await GetAsync(call.Tenant, call.Program, cancellationToken).ConfigureAwait(false);
        HashSet<string>? wanted = names?.ToHashSet();
        Declaration[] found = [.. tools.Where(tool => wanted?.Contains(tool.Name) ?? true).Select(Declare)];
        bool needsSuggestions = found.Length < wanted?.Count;
        return needsSuggestions
            ? new Found(found, [.. tools.Take(MaxListedNames).Select(tool => tool.Name)], OutagesOf(call.Tenant))
            : new Found(found, [], "");
    }

    private async Task<string> SearchAsync(string query, HostCallContext call, CancellationToken cancellationToken)
    {
        NamedTool[] tools = await GetAsync(call.Tenant, call.Program, cancellationToken).ConfigureAwait(false);
        return Search(tools, query) + OutagesOf(call.Tenant);
    }

    private string Search(NamedTool[] tools, string query)
    {
        if (tools.Length == 0)
            return "This notebook has no tools.";
        if (Array.Find(tools, tool => tool.Name == query) is { } named)
            return ToolStubs.Write([named]);
        string[] words = query.Split([' ', ','], MaxSearchWords, StringSplitOptions.RemoveEmptyEntries);
        NamedTool[] found =
        [
            .. from tool in tools let score = Score(tool, words) where score > 0 orderby score descending select tool,
        ];
        if (found.Length == 0)
            return words.Length == 0 ? IndexOf(tools) : $"No tool matches. These exist:\n{IndexOf(tools)}";
        string more = found.Length > MaxSearchResults ? $"\n\n# Also: {IndexOf(found[MaxSearchResults..])}" : "";
        return ToolStubs.Write(found.Take(MaxSearchResults)) + more;
    }

    /// <summary>Returns the tool of a call, and the arguments as that tool takes them today.</summary>
    private async Task<(NamedTool Tool, JsonElement Arguments)> RequireAsync(
        string id,
        JsonElement arguments,
        HostCallContext call,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await WaitForServersAsync(call.Tenant, [id.Split(':', 2)[^1]], cancellationToken).ConfigureAwait(false);
            NamedTool[] tools = await GetAsync(call.Tenant, call.Program, cancellationToken).ConfigureAwait(false);
            NamedTool named = NamedTool.Find(tools, id)
                ?? throw new HostException(
                    $"call() is no longer available; search_tools() lists the current tools{OutagesOf(call.Tenant)}"
                );
            NotebookTool tool = named.Tool;
            arguments = ToolArguments.Rename(named, arguments);
            if (tool.RequiresApproval || tool.RequiresApprovalWhen is not null)
                DeclaredKeys.Check(named.Name, tool.ParameterSchema, arguments);
            ToolArguments.Check(named, arguments);
            return (named, arguments);
        }
        catch (HostException)
        {
            // The error says that nothing has run, which is wrong if an attempt had started before a crash.
            await call.StartAtMostOnceAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>After an approval, the node calls this again with the arguments that it has stored.</summary>
    private async Task<JsonElement?> CallAsync(
        string id,
        string json,
        HostCallContext call,
        CancellationToken cancellationToken
    )
    {
        var (named, arguments) = await RequireAsync(id, ParseArguments(json), call, cancellationToken)
            .ConfigureAwait(false);
        (_, string name, NotebookTool tool) = named;
        if (tool.RequiresApproval || tool.RequiresApprovalWhen?.Invoke(arguments) == true)
        {
            var approval = new PendingCallOptions
            {
                Function = tool.Name,
                Arguments = arguments,
                Timeout = options.ApprovalTimeout,
            };
            await call.RequireApprovalAsync(approval).ConfigureAwait(false);
        }
        if (!tool.IsIdempotent)
            await call.StartAtMostOnceAsync().ConfigureAwait(false);
        try
        {
            JsonElement result = await tool.Handler(arguments, call, cancellationToken).ConfigureAwait(false);
            return result.ValueKind == JsonValueKind.Undefined ? null : result;
        }
        catch (HostException shown)
        {
            if (shown.InnerException is { } cause)
                logger.HostFunctionFailed(cause, tool.Name, call.Program, call.Tenant);
            throw;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            logger.HostFunctionFailed(failure, tool.Name, call.Program, call.Tenant);
            throw new HostException($"{name}() failed, and the reason is only in the application's log", failure)
            {
                Class = ProgramsModule.HostFailure,
            };
        }
    }
}
