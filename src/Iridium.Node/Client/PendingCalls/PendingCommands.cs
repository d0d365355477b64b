using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Client;

/// <summary><c>pending</c>, and <c>pending show</c>, <c>complete</c> and <c>fail</c>.</summary>
internal static class PendingCommands
{
    /// <summary>Keeps one long description from widening the whole table.</summary>
    private const int MaxListedDescription = 100;

    public static Command Create()
    {
        var id = new TextArgument("id", "The id that `iridium pending` shows");
        var program = new TextOption("--program", "name", "Only the calls of this program, such as order/17");
        var result = new OptionalArgument(
            "result",
            "The result of a callback, as JSON or else as text. An approval takes none"
        );
        var message = new OptionalArgument("message", "The message of the exception that the program gets");
        string PathOf(ClientSession session) => $"/pending/{ApiPath.Segment(session.Get(id))}";

        Command show = new ClientCommand(
            "show",
            "Show a pending call with all its arguments, and who has decided it",
            [id],
            async session => session.Print(await session.Api.GetAsync<PendingCall>(PathOf(session)), Describe)
        );
        Command complete = new ClientCommand(
            "complete",
            "Approve a call, or supply the result of a callback",
            [id, result],
            async session =>
            {
                string json = session.Get(result) is { } word ? CallArguments.ValueOf(word) : "null";
                await DecideAsync(
                    session,
                    $"{PathOf(session)}/complete",
                    $"{{\"result\":{json}}}",
                    "Approved",
                    "Completed"
                );
            }
        );
        Command fail = new ClientCommand("fail", "Reject a call, or fail a callback", [id, message], async session =>
        {
            var body = new PendingFailure { Message = session.Get(message) ?? "" };
            await DecideAsync(session, $"{PathOf(session)}/fail", body, "Rejected", "Failed");
        });
        return new ClientCommand(
            "pending",
            "List the host calls that wait for an approval or a callback",
            [program, show, complete, fail],
            session => ListAsync(session.Get(program), session)
        );
    }

    private static async Task DecideAsync(
        ClientSession session,
        string path,
        object body,
        string approval,
        string callback
    ) =>
        session.Print(await session.Api.PostAsync<PendingCall>(path, body), call =>
            $"{(call.Kind == PendingCallKind.Approval ? approval : callback)} {call.Function}() of {call.Program}."
        );

    private static Task ListAsync(string? program, ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<PendingCall>(ApiPath.WithQuery("/pending", ("program", program))),
            $"No call is pending in {session.TenantText}.",
            ("ID", row => row.Id),
            ("PROGRAM", row => row.Program),
            ("KIND", row => row.Kind),
            ("EXPIRES", row => row.ExpiresAt),
            ("DESCRIPTION", row => Shorten(row.Description.ReplaceLineEndings(" ")))
        );

    private static string Shorten(string text) => Excerpt.Of(text, MaxListedDescription);

    private static string Describe(PendingCall call)
    {
        string decision = call.DecidedAt is { } time ? $" by {call.DecidedBy} at {ClientSession.Format(time)}" : "";
        (string Name, string? Value)[] facts =
        [
            ("Program", call.Program),
            ("Kind", call.Kind.ToName()),
            ("Status", call.Status.ToName() + decision),
            ("Message", call.Message),
            ("Created", ClientSession.Format(call.CreatedAt)),
            ("Expires", ClientSession.Format(call.ExpiresAt)),
            ("Description", call.Description),
            ("Function", call.Function),
            ("Arguments", $"{call.Arguments}"),
        ];
        // A line break in a program's text must not be able to pass for another fact.
        IEnumerable<string> lines = facts
            .Where(fact => fact.Value is not null)
            .Select(fact => $"{fact.Name, -13}{fact.Value!.ReplaceLineEndings(" ")}");
        return string.Join('\n', lines);
    }
}
