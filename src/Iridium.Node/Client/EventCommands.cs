using System.CommandLine;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Client.Http;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>publish</c>, <c>events</c> and <c>events discard</c>.</summary>
internal static class EventCommands
{
    public static Command[] Create()
    {
        var type = new TextArgument("type", "What has happened, such as ticket.created");
        var data = new OptionalArgument("data", "JSON, or else a string");
        var subject = new TextOption("--subject", "key", "What the event is about: the key of an instance");
        var newId = new TextOption("--id", "id", "Ignore the event if this id has come within seven days");
        var source = new TextOption("--source", "text", "Where the event comes from; each source has its own ids");
        var id = new TextOption("--id", "id", "Only the event with this id");
        var deployment = new TextOption("--deployment", "name", "Only the events for this deployment");
        var program = new TextOption("--program", "name", "Only the events for this instance, such as rules/ticket-7");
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
                Id = session.Get(newId),
                Source = session.Get(source),
            };
            // The data goes as it was written, so that the node judges it.
            string attributes = JsonSerializer.Serialize(body, ClientJson.Options)[..^1];
            string json = session.Get(data) is { } word ? CallArguments.ValueOf(word) : "null";
            var published = await session.Api.PostAsync<Published>("/events", $"{attributes},\"data\":{json}}}");
            session.Print(published, one => one.Id);
        }

        async Task DiscardAsync(ClientSession session)
        {
            if (session.CanAsk && !session.Get(yes))
                await session.ConfirmAsync("Drop these events for good, so that their handlers never get them");
            var discarded = await session.Api.SendAsync<Discarded>(HttpMethod.Delete, PathOf(session));
            session.Print(discarded, all => $"Discarded {ClientSession.Count(all.Count, "event")}.");
        }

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
                [type, data, subject, newId, source],
                PublishAsync
            ),
            new ClientCommand(
                "events",
                "List the events that wait for their handlers, with the reasons",
                [id, deployment, program, discard],
                session =>
                    session.PrintTableAsync(
                        session.ListAsync<WaitingEvent>(PathOf(session)),
                        $"No event waits in {session.TenantText}.",
                        ("ID", row => row.Id),
                        ("TYPE", row => row.Type),
                        ("TIME", row => row.Time),
                        ("PROGRAM", row => row.Program),
                        ("HANDLER", row => row.Handler),
                        ("REASON", row => row.Reason.ReplaceLineEndings(" "))
                    )
            ),
        ];
    }
}
