using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Client;

/// <summary><c>failures</c>, which lists the groups of failures, or shows one.</summary>
internal static class FailureCommand
{
    /// <summary>Leaves room on the line for the other columns of the table.</summary>
    private const int MaxMessageWidth = 60;

    /// <summary>Each interval takes a line, so a long period would scroll the failure off the screen.</summary>
    private const int MaxIntervals = 20;

    public static Command Create()
    {
        var group = new OptionalArgument("group", "Show only the group with this id, with its counts over time");
        var since = new TextOption(
            "--since",
            "time",
            "Only failures since this time (UTC), or within a duration such as 2h"
        );
        var deployment = new TextOption("--deployment", "name", "Only failures of this deployment");
        return new ClientCommand(
            "failures",
            "List failures in groups by deployment, exception and line, the most frequent first",
            [group, since, deployment],
            session =>
                session.Get(group) is { } id
                    ? ShowAsync(session, id, session.Get(since))
                    : ListAsync(session, session.Get(since), session.Get(deployment))
        );
    }

    private static async Task ListAsync(ClientSession session, string? since, string? deployment)
    {
        string path = ApiPath.WithQuery("/failures", ("since", since), ("deployment", deployment));
        await session.PrintTableAsync(
            (await session.Api.GetAsync<FailureList>(path)).Items<FailureGroup>(nameof(FailureList.Items)),
            $"No run has failed in {session.TenantText}{(since is null ? "" : " in that period")}. "
                + "`iridium events --waiting` lists waiting events.",
            ("GROUP", row => row.Id),
            ("DEPLOYMENT", row => row.Deployment),
            ("EXCEPTION", row => row.Exception),
            ("AT", PlaceOf),
            ("COUNT", row => row.Count),
            ("STATE", StateOf),
            ("LAST", row => row.LastAt),
            ("MESSAGE", SummaryOf)
        );
    }

    private static async Task ShowAsync(ClientSession session, string id, string? since)
    {
        string path = ApiPath.WithQuery($"/failures/{ApiPath.Segment(id)}", ("since", since));
        Received<FailureGroup> found = await session.Api.GetAsync<FailureGroup>(path);
        long programs = await ListCommand.CountAsync(session, ("failure", id));
        session.Print(found, group => Describe(group, programs));
    }

    private static string Describe(FailureGroup group, long programs) =>
        ClientSession.Facts(
            ("Group", group.Id),
            ("Deployment", group.Deployment),
            ("Versions", string.Join(", ", group.Versions)),
            ("Exception", $"{group.Exception} at {PlaceOf(group)}"),
            ("Message", group.Message),
            ("Count", $"{group.Count:N0}"),
            ("State", StateOf(group)),
            ("First", group.FirstAt),
            ("Last", $"{ClientSession.Format(group.LastAt)} in {group.LastProgram}"),
            ("Programs", $"{programs:N0}; `iridium ps --failure {group.Id}` lists them")
        )
        + string.Concat(
            group
                .Counts.TakeLast(MaxIntervals)
                .Select(count => $"\n  {ClientSession.Format(count.Start)}  {count.Count, 9:N0}")
        );

    private static string StateOf(FailureGroup group) => group.IsOpen ? "open" : "closed";

    private static string PlaceOf(FailureGroup group) => group.Line > 0 ? $"{group.File}:{group.Line}" : "-";

    private static string SummaryOf(FailureGroup group)
    {
        string message = group.Message.Split('\n')[0];
        string type = $"{group.Exception}: ";
        if (message.StartsWith(type, StringComparison.Ordinal))
            message = message[type.Length..];
        return Excerpt.Of(message, MaxMessageWidth, "...");
    }
}
