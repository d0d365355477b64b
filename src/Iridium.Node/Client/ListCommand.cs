using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;

namespace Iridium.Node.Client;

/// <summary><c>ps</c>, and its filters.</summary>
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
        Description = "Only the instances of this deployment",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string> _where = new("--where")
    {
        Description = "Only named programs for whose variables this Python expression is true",
        HelpName = "expression",
    };

    private readonly Option<string> _after = new("--after")
    {
        Description = "Only named programs whose names come after this one",
        HelpName = "program",
    };

    private readonly Option<string> _status = new("--status")
    {
        Description = "Only named programs in this status",
        HelpName = "status",
    };

    private readonly Option<string> _waitingAt = new("--waiting-at")
    {
        Description = "Only named programs that wait at this line, such as order.py:12",
        HelpName = "file:line",
    };

    private readonly Option<string[]> _labels = new("--label")
    {
        Description = "Only programs that have this label; can be repeated",
        HelpName = "name=value",
    };

    private readonly Option<string> _failure = new("--failure")
    {
        Description = "Only programs that have failed in this group of `iridium failures`",
        HelpName = "group",
    };

    private readonly Option<string> _createdSince = new("--created-since")
    {
        Description = "Only named programs that were created since this time (UTC), or within a duration such as 2h",
        HelpName = "time",
    };

    private readonly Option<string> _createdBefore = new("--created-before")
    {
        Description = "Only named programs that were created before this time (UTC), or longer ago than a duration",
        HelpName = "time",
    };

    private readonly Option<bool> _withFailures = new("--with-failures")
    {
        Description = "Only named programs that have a last failure",
    };

    private readonly Option<bool> _count = new("--count")
    {
        Description = "Print only the number of named programs that match",
    };

    public Command Create(ClientCommands commands)
    {
        _status.CompletionSources.Add(_ => Enum.GetNames<ProgramStatus>().Select(name => name.ToLowerInvariant()));
        return commands.Define(
            "ps",
            "List programs",
            [
                _deployment,
                _where,
                _status,
                _waitingAt,
                _labels,
                _failure,
                _createdSince,
                _createdBefore,
                _withFailures,
                _after,
                _count,
            ],
            RunAsync
        );
    }

    /// <summary>Returns a program's status, with the line at which it waits.</summary>
    public static string StatusOf(JsonElement program)
    {
        JsonElement place = program.Field("waitingAt");
        return program.Text("status") == "waiting" && place.Number("line") > 0
            ? $"waiting at {place.Text("file")}:{place.Number("line")}"
            : program.Text("status");
    }

    private async Task RunAsync(ParseResult words, ClientSession session)
    {
        string filters = ApiClient.WithQuery(
            "",
            ("deployment", words.GetValue(_deployment)),
            ("status", words.GetValue(_status)),
            ("waitingAt", words.GetValue(_waitingAt)),
            ("failure", words.GetValue(_failure)),
            ("createdSince", words.GetValue(_createdSince)),
            ("createdBefore", words.GetValue(_createdBefore)),
            ("hasFailure", words.GetValue(_withFailures) ? "true" : null)
        );
        foreach (string label in words.GetValue(_labels) ?? [])
            filters = ApiClient.WithQuery(filters, ("label", label));
        string? after = words.GetValue(_after);
        if (words.GetValue(_where) is { } where)
        {
            string search = ApiClient.WithQuery($"/search{filters}", ("where", where), ("after", after));
            await new SearchPrinter(session, Columns).RunAsync(search, words.GetValue(_count));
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
