using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>runs</c> and <c>redeliver</c>.</summary>
internal static class RunCommands
{
    public static Command CreateList()
    {
        var deployment = new TextOption("--deployment", "name", "Only the runs of this deployment");
        var subject = new TextOption("--subject", "key", "Only the runs of this subject");
        var id = new TextOption("--event", "id", "Only the runs of this event");
        var status = new TextOption("--status", "status", "Only the runs with this status, such as failed or queued");
        return new ClientCommand(
            "runs",
            "List what has become of events, calls and timers, the newest first",
            [deployment, subject, id, status],
            ListAsync
        );

        Task ListAsync(ClientSession session)
        {
            string path = ApiPath.WithQuery(
                "/runs",
                ("deployment", session.Get(deployment)),
                ("subject", session.Get(subject)),
                ("event", session.Get(id)),
                ("status", session.Get(status))
            );
            return session.PrintTableAsync(
                session.ListAsync<RunDescription>(path),
                $"There are no such runs in {session.TenantText}.",
                ("STARTED", row => row.StartedAt),
                ("PROGRAM", row => row.Program),
                ("FUNCTION", row => row.Target is null ? row.Function : $"{row.Target}.{row.Function}"),
                ("EVENT", row => row.Event),
                ("STATUS", row => row.Status),
                ("UNTIL", row => row.WaitsUntil),
                ("OUTCOME", row => (row.Result ?? row.Reason)?.ReplaceLineEndings(" "))
            );
        }
    }

    public static Command CreateRedeliver()
    {
        var deployment = new TextArgument("deployment", "The deployment that gets the events");
        var since = new TextOption(
            "--since",
            "time",
            "The events since this time (UTC), or within a duration such as 2h"
        );
        var subject = new TextOption("--subject", "key", "The events with this subject");
        var one = new TextOption("--event", "id", "The event with this id; with --again, even if it has succeeded");
        var again = new FlagOption("--again", "Also start failed and cancelled runs anew, which repeats their effects");
        var rate = new ValueOption<int?>("--rate", "count", "The most events to examine in a second");
        var dryRun = new FlagOption("--dry-run", "Only show what would be delivered");
        var noWait = new FlagOption("--no-wait", "Print the job's id instead of waiting for the job");
        Option<bool> yes = ClientCommand.NewYesOption();
        return new ClientCommand(
            "redeliver",
            "Deliver the logged events that a deployment has missed, as --since, --subject or --event selects them",
            [deployment, since, subject, one, again, rate, dryRun, noWait, yes],
            RedeliverAsync
        );

        async Task RedeliverAsync(ClientSession session)
        {
            string path = $"{RolloutCommands.PathOf(session.Get(deployment))}/redeliver";
            var body = new RedeliveryRequest(
                session.Get(since),
                session.Get(subject),
                session.Get(one),
                session.Get(again),
                session.Get(rate)
            );
            if (session.Get(dryRun) || !session.Get(yes))
            {
                var preview = await session.Api.PostAsync<RedeliveryPreview>($"{path}/preview", body);
                session.Print(preview, Describe);
                if (session.Get(dryRun) || preview.Value is { Count: 0, IsComplete: true })
                    return;
                await session.ConfirmAsync("Deliver these events");
            }
            Received<JobDescription> started = await JobCommands.StartAsync(session, HttpMethod.Post, path, body);
            await JobCommands.FollowAsync(session, started, session.Get(noWait), completed =>
            {
                session.Print(completed, job =>
                    $"Queued {ClientSession.Count(job.Succeeded, "event")}."
                    + (job.Succeeded > 0 || body.Again ? "" : " To start failed runs anew, add --again.")
                );
                return Task.CompletedTask;
            });
        }
    }

    private static string Describe(RedeliveryPreview preview) =>
        ClientSession.Facts(
            ("To deliver", $"{(preview.IsComplete ? "" : "at least ")}{ClientSession.Count(preview.Count, "event")}"),
            ("The log starts", preview.LogStartsAt),
            (
                "Out of order for",
                string.Join(", ", preview.SubjectsWithLaterEvents.DefaultIfEmpty("none of the subjects"))
            )
        );
}
