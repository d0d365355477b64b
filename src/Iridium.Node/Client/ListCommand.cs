using System.CommandLine;
using Iridium.Actors;
using Iridium.Actors.Engine.Store;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>ps</c>.</summary>
internal sealed class ListCommand
{
    /// <summary>A shell has no pager, and a remote one is closed if it falls far behind its output.</summary>
    private const int RowsInShell = 100;

    private static readonly (string, Func<ProgramDescription, object?>)[] Columns =
    [
        ("PROGRAM", row => row.Id),
        ("STATUS", StatusOf),
        ("NODE", row => row.Node),
        ("VERSION", row => row.Version > 0 ? row.Version : null),
        ("CALLS", row => row.Calls),
        ("FAILURES", row => row.Failures),
        ("CREATED", row => row.CreatedAt),
        ("FILE", row => row.File),
    ];

    private readonly OptionalArgument _deployment = new(
        "deployment",
        "Only the instances of this deployment, and the programs that they have started"
    );

    private readonly FilterOptions _filters = new();

    private readonly TextOption _sort = new(
        "--sort",
        "order",
        "List only named programs, by name, or by their creation: newest or oldest first"
    );

    private readonly TextOption _after = new("--after", "program", "Only named programs that come after this one");

    private readonly FlagOption _count = new("--count", "Print only the number of named programs that match");

    private readonly FlagOption _summary = new(
        "--summary",
        "Print only the number of named programs in each status and at each waiting line"
    );

    public Command Create()
    {
        _sort.CompletionSources.Add(_ => Enum.GetNames<ProgramOrder>().Select(name => name.ToLowerInvariant()));
        return new ClientCommand(
            "ps",
            "List programs",
            [_deployment, .. _filters.All, _sort, _after, _count, _summary],
            RunAsync
        );
    }

    /// <summary>Returns a program's status, with the line at which it waits.</summary>
    public static string StatusOf(ProgramDescription program) =>
        program is { Status: ProgramStatus.Waiting, WaitingAt: { Line: > 0 } place }
            ? $"waiting at {place}"
            : program.Status.ToName();

    /// <summary>Counts the named programs that match one filter.</summary>
    public static async Task<long> CountAsync(ClientSession session, (string Name, object? Value) filter) =>
        (await session.Api.GetAsync<ProgramPage>(ApiPath.WithQuery("/programs", filter, ("limit", 1)))).Value.Total
        ?? 0;

    private static string Describe(ProgramSummary summary)
    {
        IEnumerable<(long Count, string Name)> rows =
        [
            .. summary.Statuses.Select(one => (one.Count, one.Status.ToName())),
            (summary.Total, "in all"),
            .. summary.Lines.Select(one => (one.Count, $"waiting at {one.WaitingAt}")),
        ];
        return string.Join('\n', rows.Select(row => $"{row.Count, 9:N0}  {row.Name}"));
    }

    private async Task RunAsync(ClientSession session)
    {
        string filters = ApiPath.WithQuery(
            _filters.ToQuery(session, session.Get(_deployment)),
            ("order", session.Get(_sort))
        );
        string? after = session.Get(_after);
        if (session.Get(_summary))
        {
            session.Print(await session.Api.GetAsync<ProgramSummary>($"/summary{filters}"), Describe);
            return;
        }
        if (session.Get(_count))
        {
            string first = ApiPath.WithQuery($"/programs{filters}", ("limit", 1));
            session.Output.WriteLine((await session.Api.GetAsync<ProgramPage>(first)).Value.Total);
            return;
        }
        bool isWhole = filters.Length == 0 && after is null;
        Received<ScriptList>? list = isWhole ? await session.Api.GetAsync<ScriptList>("/scripts") : null;
        foreach (string node in list?.Value.UnresponsiveNodes ?? [])
            session.Warn($"The node {node} did not list its scripts in time.");
        IEnumerable<Received<ProgramDescription>> scripts = list?.Items<ProgramDescription>(nameof(ScriptList.Scripts))
            ?? [];
        string path = ApiPath.WithQuery($"/programs{filters}", ("total", "false"));
        IAsyncEnumerable<Received<ProgramDescription>> named = session.ListAsync<ProgramDescription>(path, after);
        string none = isWhole
            ? $"There are no programs in {session.TenantText}. The first call to a deployment creates one."
            : $"No program matches in {session.TenantText}.";
        if (session.OwnsConsole)
        {
            await session.PrintTableAsync(scripts.ToAsyncEnumerable().Concat(named), none, Columns);
            return;
        }

        // Unnamed scripts need no store, so a shell shows them before it waits for one.
        if (scripts.Any())
            await session.PrintTableAsync(scripts, none, Columns);
        List<Received<ProgramDescription>> page = await named.Take(RowsInShell + 1).ToListAsync();
        if (page.Count > 0 || !scripts.Any())
            await session.PrintTableAsync(page.Take(RowsInShell), none, Columns);
        if (page.Count > RowsInShell)
            session.Warn($"Only the first {RowsInShell} named programs are shown. Add a filter, or use `iridium ps`.");
    }
}
