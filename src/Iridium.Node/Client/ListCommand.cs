using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>ps</c>.</summary>
internal sealed class ListCommand
{
    private static readonly (string, Func<JsonElement, string>)[] Columns =
    [
        ("PROGRAM", row => row.Text("id")),
        ("STATUS", StatusOf),
        ("NODE", row => row.TextOrNull("node") ?? "-"),
        ("VERSION", row => row.Number("version") > 0 ? row.Text("version") : "-"),
        ("CALLS", row => row.Text("calls")),
        ("FAILURES", row => row.Text("failures")),
        ("CREATED", row => ClientSession.Format(row.Time("createdAt"))),
    ];

    private readonly Argument<string?> _deployment = new("deployment")
    {
        Description = "Only the instances of this deployment, and the programs that they have started",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly FilterOptions _filters = new();

    private readonly Option<string> _sort = new("--sort")
    {
        Description = "List only named programs, by name, or by their creation: newest or oldest first",
        HelpName = "order",
    };

    private readonly Option<string> _after = new("--after")
    {
        Description = "Only named programs that come after this one",
        HelpName = "program",
    };

    private readonly Option<bool> _count = new("--count")
    {
        Description = "Print only the number of named programs that match",
    };

    private readonly Option<bool> _summary = new("--summary")
    {
        Description = "Print only the number of named programs in each status and at each waiting line",
    };

    private readonly Option<string> _show = new("--show")
    {
        Description = "Also print these variables of each named program, such as status,cents",
        HelpName = "variables",
    };

    public Command Create(ClientCommands commands)
    {
        _sort.CompletionSources.Add(_ => Enum.GetNames<ProgramOrder>().Select(name => name.ToLowerInvariant()));
        return commands.Define(
            "ps",
            "List programs",
            [_deployment, .. _filters.All, _sort, _after, _count, _summary, _show],
            RunAsync
        );
    }

    /// <summary>Returns a program's status, with the line at which it waits.</summary>
    public static string StatusOf(JsonElement program)
    {
        JsonElement place = program.Field("waitingAt");
        return program.Text("status") == "waiting" && place.Number("line") > 0
            ? $"waiting at {PlaceOf(place)}"
            : program.Text("status");
    }

    private static (string, Func<JsonElement, string>) ColumnOf(string variable) =>
        (variable, row => row.Field("variables").Text(variable));

    private static async Task SummarizeAsync(ClientSession session, string filters, bool isSearch)
    {
        if (isSearch)
            throw new UserErrorException(
                new(
                    "a summary does not read variables",
                    "--summary",
                    "leave out --where and --show, or use --count",
                    ExitCode.Usage
                )
            );
        JsonElement summary = await session.Api.GetAsync($"/summary{filters}");
        IEnumerable<(long Count, string Name)> rows =
        [
            .. summary.Items("statuses").Select(one => (one.Number("count"), one.Text("status"))),
            (summary.Number("total"), "in all"),
            .. summary
                .Items("lines")
                .Select(one => (one.Number("count"), $"waiting at {PlaceOf(one.Field("waitingAt"))}")),
        ];
        session.Print(summary, string.Join('\n', rows.Select(row => $"{row.Count, 9:N0}  {row.Name}")));
    }

    private static string PlaceOf(JsonElement place) => $"{place.Text("file")}:{place.Number("line")}";

    private async Task RunAsync(ParseResult words, ClientSession session)
    {
        string filters = ApiClient.WithQuery(
            _filters.ToQuery(words, words.GetValue(_deployment)),
            ("order", words.GetValue(_sort))
        );
        string? after = words.GetValue(_after);
        string[] variables = words.GetValue(_show)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        string? where = _filters.WhereOf(words) ?? (variables.Length > 0 ? "True" : null);
        if (words.GetValue(_summary))
        {
            await SummarizeAsync(session, filters, isSearch: where is not null);
            return;
        }
        if (where is not null)
        {
            string search = ApiClient.WithQuery(
                $"/search{filters}",
                ("where", where),
                ("after", after),
                ("show", words.GetValue(_show))
            );
            (string, Func<JsonElement, string>)[] columns =
                variables.Length == 0 ? Columns : [.. Columns[..2], .. variables.Select(ColumnOf)];
            await new SearchPrinter(session, columns) { Variables = variables }.RunAsync(
                search,
                words.GetValue(_count)
            );
            return;
        }
        if (words.GetValue(_count))
        {
            JsonElement page = await session.Api.GetAsync(ApiClient.WithQuery($"/programs{filters}", ("limit", "1")));
            session.PrintValue(page.Field("total"));
            return;
        }
        bool isWhole = filters.Length == 0 && after is null;
        JsonElement scripts = isWhole ? await session.Api.GetAsync("/scripts") : default;
        foreach (string node in scripts.Texts("unresponsiveNodes"))
            session.Errors.WriteLine(ClientSession.Sanitize($"The node {node} did not list its scripts in time."));
        string path = ApiClient.WithQuery($"/programs{filters}", ("total", "false"));
        await session.PrintTableAsync(
            scripts.Items("scripts").ToAsyncEnumerable().Concat(session.Api.ListAsync(path, after)),
            isWhole ? "There are no programs. The first call to a deployment creates one." : "No program matches.",
            Columns
        );
    }
}
