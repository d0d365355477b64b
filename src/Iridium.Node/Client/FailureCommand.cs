using System.CommandLine;
using System.Text.Json;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Client;

/// <summary><c>failures</c>, which lists the groups of failures, shows one, or follows new ones.</summary>
internal static class FailureCommand
{
    private const int MaxMessageWidth = 60;

    private const int MaxIntervals = 20;

    public static Command Create(ClientCommands commands)
    {
        var group = new Argument<string?>("group")
        {
            Description = "Show only the group with this id, with its counts over time",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var since = new Option<string>("--since")
        {
            Description = "Only failures since this time (UTC), or within a duration such as 2h",
            HelpName = "time",
        };
        var deployment = new Option<string>("--deployment")
        {
            Description = "Only failures of this deployment",
            HelpName = "name",
        };
        var follow = new Option<bool>("--follow", "-f") { Description = "After the list, wait for new groups" };
        return commands.Define(
            "failures",
            "List failures in groups by deployment, exception and line, the most frequent first",
            [group, since, deployment, follow],
            (words, session) =>
                words.GetValue(group) is { } id
                    ? ShowAsync(session, id, words.GetValue(since))
                    : ListAsync(session, words.GetValue(since), words.GetValue(deployment), words.GetValue(follow))
        );
    }

    private static async Task ListAsync(ClientSession session, string? since, string? deployment, bool follows)
    {
        // Groups that appear while the list is read are printed twice rather than never.
        JsonElement[] known = follows ? (await session.Api.GetAsync("/failures")).Items("items") : [];
        JsonElement list = await session.Api.GetAsync(
            ApiClient.WithQuery("/failures", ("since", since), ("deployment", deployment))
        );
        await session.PrintTableAsync(
            list.Items("items").ToAsyncEnumerable(),
            since is null ? "Nothing has failed." : "Nothing has failed in that period.",
            ("GROUP", row => row.Text("id")),
            ("DEPLOYMENT", row => row.Text("deployment")),
            ("EXCEPTION", row => row.Text("exception")),
            ("AT", PlaceOf),
            ("COUNT", row => row.Text("count")),
            ("LAST", row => ClientSession.Format(row.Time("lastAt"))),
            ("MESSAGE", SummaryOf)
        );
        if (!follows)
            return;
        session.Output.Flush();
        long after = known.Select(one => one.Number("number")).DefaultIfEmpty().Max();
        await foreach (JsonElement added in session.Api.ReadEventsAsync($"/failures/events?after={after}"))
        {
            string text =
                $"{added.Text("id")}  {added.Text("deployment")}  {added.Text("exception")}  {PlaceOf(added)}";
            if (deployment is null || added.Text("deployment") == deployment)
                session.Print(added, $"{text}  {SummaryOf(added)}");
        }
    }

    private static async Task ShowAsync(ClientSession session, string id, string? since)
    {
        JsonElement group = await session.Api.GetAsync(
            ApiClient.WithQuery($"/failures/{ApiClient.Segment(id)}", ("since", since))
        );
        JsonElement programs = await session.Api.GetAsync(
            ApiClient.WithQuery("/programs", ("failure", id), ("limit", "1"))
        );
        (string Label, string Value)[] rows =
        [
            ("Group", id),
            ("Deployment", group.Text("deployment")),
            ("Versions", string.Join(", ", group.Texts("versions"))),
            ("Exception", $"{group.Text("exception")} at {PlaceOf(group)}"),
            ("Message", group.Text("message")),
            ("Count", $"{group.Number("count"):N0}"),
            ("First", ClientSession.Format(group.Time("firstAt"))),
            ("Last", $"{ClientSession.Format(group.Time("lastAt"))} in {group.Text("lastProgram")}"),
            ("Programs", $"{programs.Number("total"):N0}; `iridium ps --failure {id}` lists them"),
        ];
        IEnumerable<string> counts = group
            .Items("counts")
            .TakeLast(MaxIntervals)
            .Select(count => $"  {ClientSession.Format(count.Time("start"))}  {count.Number("count"), 9:N0}");
        session.Print(
            group,
            string.Join('\n', rows.Select(row => $"{row.Label + ":", -12}{row.Value}").Concat(counts))
        );
    }

    private static string PlaceOf(JsonElement group) =>
        group.Number("line") > 0 ? $"{group.Text("file")}:{group.Number("line")}" : "-";

    private static string SummaryOf(JsonElement group)
    {
        string message = group.Text("message").Split('\n')[0];
        string type = $"{group.Text("exception")}: ";
        if (message.StartsWith(type, StringComparison.Ordinal))
            message = message[type.Length..];
        return Excerpt.Of(message, MaxMessageWidth, "...");
    }
}
