using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;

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
        Description = "Only the instances of this deployment",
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

    public Command Create(ClientCommands commands)
    {
        _sort.CompletionSources.Add(_ => Enum.GetNames<ProgramOrder>().Select(name => name.ToLowerInvariant()));
        return commands.Define("ps", "List programs", [_deployment, .. _filters.All, _sort, _after, _count], RunAsync);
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
            _filters.ToQuery(words, words.GetValue(_deployment)),
            ("order", words.GetValue(_sort))
        );
        string? after = words.GetValue(_after);
        if (_filters.WhereOf(words) is { } where)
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
