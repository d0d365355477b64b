using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>publish</c>, <c>events</c> and its subcommands, and the commands of <see cref="RunCommands"/>.</summary>
internal static class EventCommands
{
    public static Command[] Create()
    {
        var type = new TextArgument("type", "What has happened, such as ticket.created");
        var data = new OptionalArgument("data", "JSON, or else a string");
        var subject = new TextOption("--subject", "key", "What the event is about: the key of an instance");
        var newId = new TextOption("--id", "id", "Ignore the event if this id has come within seven days");
        var source = new TextOption("--source", "text", "Where the event comes from; each source has its own ids");
        var only = new TextOption("--deployment", "name", "Give it only to this deployment");
        var id = new TextOption("--id", "id", "Only the event with this id");
        var deployment = new TextOption("--deployment", "name", "Only the events for this deployment");
        var program = new TextOption("--program", "name", "Only the events for this instance, such as rules/ticket-7");
        var about = new TextOption("--subject", "key", "Only the events with this subject");
        var ofType = new TextOption("--type", "type", "Only the events of this type");
        var since = new TextOption(
            "--since",
            "time",
            "Only those since this time (UTC), or within a duration such as 2h"
        );
        var waiting = new FlagOption("--waiting", "Only the events that a handler has yet to get");
        var erased = new TextArgument("subject", "What the events are about, such as ticket-7");
        Option<bool> yes = ClientCommand.NewYesOption();

        string PathOf(ClientSession session) =>
            ApiPath.WithQuery(
                "/events",
                ("id", session.Get(id)),
                ("deployment", session.Get(deployment)),
                ("program", session.Get(program))
            );

        async Task PublishAsync(ClientSession session)
        {
            var body = new EventBody
            {
                Type = session.Get(type),
                Subject = session.Get(subject),
                Deployment = session.Get(only),
                Id = session.Get(newId),
                Source = session.Get(source),
            };
            // The data goes as it was written, so that the node judges it.
            string attributes = JsonSerializer.Serialize(body, ClientJson.Options)[..^1];
            string json = session.Get(data) is { } word ? CallArguments.ValueOf(word) : "null";
            var published = await session.Api.PostAsync<EventReceipt>("/events", $"{attributes},\"data\":{json}}}");
            session.Print(published, one => one.Id);
            if (session.Json)
                return;
            if (published.Value.IsDuplicate)
                session.Warn("This id was published before. No handler gets the event twice.");
            else if (published.Value.Deployments.Count == 0 && body.Deployment is { } name)
                session.Warn($"The event is stored, but '{name}' is missing, disabled or no subscriber of its type.");
            else if (published.Value.Deployments.Count == 0)
                session.Warn($"The event is stored, but no deployment in {session.TenantText} subscribes to it.");
        }

        async Task DiscardAsync(ClientSession session)
        {
            if (session.CanAsk && !session.Get(yes))
                await session.ConfirmAsync("Discard these events, so that their handlers do not get them");
            var discarded = await session.Api.SendAsync<Discarded>(HttpMethod.Delete, PathOf(session));
            session.Print(discarded, all => $"Discarded {ClientSession.Count(all.Count, "event")}.");
        }

        async Task EraseAsync(ClientSession session)
        {
            string name = session.Get(erased);
            if (!session.Get(yes))
                await session.ConfirmAsync($"Erase the events, runs and instances of {name} for good");
            var erasure = await session.Api.SendAsync<Erasure>(HttpMethod.Delete, $"/subjects/{ApiPath.Segment(name)}");
            session.Print(erasure, all => $"Erased {name}, with {ClientSession.Count(all.Events, "event")}.");
        }

        Task ListAsync(ClientSession session)
        {
            string path = ApiPath.WithQuery(
                PathOf(session),
                ("subject", session.Get(about)),
                ("type", session.Get(ofType)),
                ("since", session.Get(since)),
                ("waiting", session.Get(waiting))
            );
            return session.PrintTableAsync(
                session.ListAsync<LoggedEvent>(path),
                $"No such event {(session.Get(waiting) ? "waits" : "is logged")} in {session.TenantText}.",
                ("ID", row => row.Id),
                ("TYPE", row => row.Type),
                ("SUBJECT", row => row.Subject),
                ("TIME", row => row.Time),
                ("WAITS FOR", row => row.Program),
                ("HANDLER", row => row.Handler),
                ("REASON", row => row.Reason?.ReplaceLineEndings(" "))
            );
        }

        Command erase = new ClientCommand(
            "erase",
            "Remove a subject's events, runs and instances",
            [erased, yes],
            EraseAsync
        );
        Command discard = new ClientCommand(
            "discard",
            "Drop waiting events, chosen by id, deployment or instance",
            [id, deployment, program, yes],
            DiscardAsync
        );
        return
        [
            new ClientCommand(
                "publish",
                "Publish an event, and print its id",
                [type, data, subject, only, newId, source],
                PublishAsync
            ),
            new ClientCommand(
                "events",
                "List the logged events, and why any of them wait",
                [about, ofType, id, since, waiting, deployment, program, discard, erase],
                ListAsync
            ),
            AskCommand.Create(),
            RunCommands.CreateList(),
            RunCommands.CreateRedeliver(),
        ];
    }

    /// <summary>Passes on what the response to a deletion says about waiting events.</summary>
    public static void NoteCancelled(ClientSession session, HttpResponseMessage response)
    {
        if (response.Headers.TryGetValues(EventRoutes.CancelledHeader, out IEnumerable<string>? count))
            NoteCancelled(session, count.First());
    }

    public static void NoteCancelled(ClientSession session, string count) =>
        session.Warn($"Waiting events that were cancelled: {count}.");
}
