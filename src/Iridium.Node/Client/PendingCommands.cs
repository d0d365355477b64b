using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Client;

/// <summary><c>pending</c>, and <c>pending show</c>, <c>complete</c> and <c>fail</c>.</summary>
internal static class PendingCommands
{
    private const int MaxListedDescription = 100;

    public static Command Create(ClientCommands commands)
    {
        var id = new Argument<string>("id") { Description = "The id that `iridium pending` shows" };
        var program = new Option<string>("--program")
        {
            Description = "Only the calls of this program, such as order/17",
            HelpName = "name",
        };
        var result = new Argument<string?>("result")
        {
            Description = "The result of a callback, as JSON or else as text. An approval takes none",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var message = new Argument<string?>("message")
        {
            Description = "The message of the exception that the program gets",
            Arity = ArgumentArity.ZeroOrOne,
        };
        string PathOf(ParseResult words) => $"/pending/{ApiClient.Segment(words.GetRequiredValue(id))}";

        Command show = commands.Define(
            "show",
            "Show a pending call with all its arguments, and who has decided it",
            [id],
            async (words, session) => Show(await session.Api.GetAsync(PathOf(words)), session)
        );
        Command complete = commands.Define(
            "complete",
            "Approve a call, or supply the result of a callback",
            [id, result],
            async (words, session) =>
            {
                string json = words.GetValue(result) is { } word ? CallArguments.ValueOf(word) : "null";
                string body = $"{{\"result\":{json}}}";
                (_, JsonElement call) = await session.Api.SendAsync(HttpMethod.Post, $"{PathOf(words)}/complete", body);
                Confirm(call, IsApproval(call) ? "Approved" : "Completed", session);
            }
        );
        Command fail = commands.Define(
            "fail",
            "Reject a call, or fail a callback",
            [id, message],
            async (words, session) =>
            {
                var body = new JsonObject { ["message"] = words.GetValue(message) ?? "" };
                JsonElement call = await session.Api.PostAsync($"{PathOf(words)}/fail", body);
                Confirm(call, IsApproval(call) ? "Rejected" : "Failed", session);
            }
        );
        return commands.Define(
            "pending",
            "List the host calls that wait for an approval or a callback",
            [program, show, complete, fail],
            (words, session) => ListAsync(words.GetValue(program), session)
        );
    }

    private static bool IsApproval(JsonElement call) => call.Text("kind") == "approval";

    private static void Confirm(JsonElement call, string verb, ClientSession session) =>
        session.Print(call, $"{verb} {call.Text("function")}() of {call.Text("program")}.");

    private static Task ListAsync(string? program, ClientSession session) =>
        session.PrintTableAsync(
            session.Api.ListAsync(ApiClient.WithQuery("/pending", ("program", program))),
            "No call is pending.",
            ("ID", row => row.Text("id")),
            ("PROGRAM", row => row.Text("program")),
            ("KIND", row => row.Text("kind")),
            ("EXPIRES", row => ClientSession.Format(row.Time("expiresAt"))),
            ("DESCRIPTION", row => Shorten(row.Text("description").ReplaceLineEndings(" ")))
        );

    private static string Shorten(string text) => Excerpt.Of(text, MaxListedDescription);

    private static void Show(JsonElement call, ClientSession session)
    {
        string decision = call.Time("decidedAt") is { } time
            ? $" by {call.Text("decidedBy")} at {ClientSession.Format(time)}"
            : "";
        (string Name, string? Value)[] facts =
        [
            ("Program", call.Text("program")),
            ("Kind", call.Text("kind")),
            ("Status", call.Text("status") + decision),
            ("Message", call.TextOrNull("message")),
            ("Created", ClientSession.Format(call.Time("createdAt"))),
            ("Expires", ClientSession.Format(call.Time("expiresAt"))),
            ("Description", call.Text("description")),
            ("Function", call.Text("function")),
            ("Arguments", call.Text("arguments")),
        ];
        // A line break in a program's text must not be able to pass for another fact.
        IEnumerable<string> lines = facts
            .Where(fact => fact.Value is not null)
            .Select(fact => $"{fact.Name, -13}{fact.Value!.ReplaceLineEndings(" ")}");
        session.Print(call, string.Join('\n', lines));
    }
}
