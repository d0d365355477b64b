using System.CommandLine;
using System.Net;
using System.Text.Json;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>call</c>, <c>send</c>, <c>result</c>, <c>cancel</c> and <c>query</c>.</summary>
internal static class CallCommands
{
    /// <summary>Proxies commonly close a request that is silent for a minute.</summary>
    private const string PollTime = "30s";

    public static Command[] Create()
    {
        var program = new TextArgument("program", "The instance: deployment, or deployment/key");
        var function = new TextArgument("function", "One of its functions");
        var arguments = new ListArgument("arguments", "JSON, or else strings; name=value is a named argument");
        var id = new TextArgument("id", "The call id that `send` printed");
        var expression = new TextArgument("expression", "A Python expression over the program's variables");
        var key = new TextOption(
            "--idempotency-key",
            "key",
            "Calls with the same key run once, and get the same result"
        );
        var timeout = new TextOption("--timeout", "duration", "How long to wait, such as 10s; the default is no limit");
        var delay = new TextOption("--delay", "duration", "How much later the call runs, such as 90s or 7d");

        string PathOf(ClientSession session) =>
            $"{ApiPath.Of(session.Get(program))}/" + ApiPath.Segment(session.Get(function));
        string BodyOf(ClientSession session) => CallArguments.ToJson(session.Get(arguments) ?? []);
        var calls = new BatchOptions("call", "Called");
        var cancellations = new BatchOptions("cancel", "Cancelled the calls of");
        var cancelled = new TextArgument(
            "id",
            "The call id that `send` printed; a program for all its calls in flight; or a deployment"
        );
        string? KeyOf(ClientSession session) => ApiPath.IdempotencyKey(session.Get(key));
        async Task CallOneAsync(ClientSession session) =>
            session.PrintJson(
                await CallAsync(session, PathOf(session), BodyOf(session), KeyOf(session), session.Get(timeout))
            );
        Task CallBatchAsync(ClientSession session)
        {
            if (session.Get(timeout) is not null)
                throw session.Misuse("a batch has no --timeout", "leave it out, or use --no-wait");
            JsonElement given = ParseArguments(session, BodyOf(session));
            BatchBody WithCall(BatchBody body) => body with { Function = session.Get(function), Arguments = given };
            return calls.RunAsync(session, session.Get(program), WithCall, KeyOf(session));
        }

        return
        [
            new ClientCommand(
                "call",
                "Call a function and print its result: iridium call cart/ada add tea 2",
                [program, function, arguments, key, timeout, .. calls.Options],
                session => calls.AreGiven(session) ? CallBatchAsync(session) : CallOneAsync(session)
            ),
            new ClientCommand(
                "send",
                "Queue a call and print its id",
                [program, function, arguments, key, delay],
                async session =>
                {
                    string path = ApiPath.WithQuery($"/send/{PathOf(session)}", ("delay", session.Get(delay)));
                    string? once = KeyOf(session);
                    session.Print(await session.Api.PostAsync<AcceptedCall>(path, BodyOf(session), once), sent =>
                        sent.CallId
                    );
                }
            ),
            new ClientCommand(
                "result",
                "Wait for the result of a call that was sent, and print it",
                [id, timeout],
                async session => session.PrintJson(await WaitAsync(session, session.Get(id), session.Get(timeout)))
            ),
            new ClientCommand(
                "cancel",
                "Remove a queued call, or raise CancelledError in one that has started",
                [cancelled, .. cancellations.Options],
                session =>
                {
                    string target = session.Get(cancelled);
                    bool isCall = !cancellations.AreGiven(session) && IsCallId(target);
                    return isCall ? CancelAsync(session, target) : cancellations.RunAsync(session, target);
                }
            ),
            new ClientCommand(
                "query",
                "Print the value of an expression, and change nothing: iridium query order/7 status",
                [program, expression],
                async session =>
                {
                    string path = ApiPath.Of(session.Get(program));
                    var body = new QueryBody { Expression = session.Get(expression) };
                    session.PrintJson((await session.Api.PostAsync<JsonElement>($"/query/{path}", body)).Json);
                }
            ),
        ];
    }

    /// <param name="path">The program and the function, as segments.</param>
    /// <param name="timeout">Null to wait without a limit.</param>
    public static async Task<JsonElement> CallAsync(
        ClientSession session,
        string path,
        string body,
        string? idempotencyKey = null,
        string? timeout = null
    )
    {
        try
        {
            string call = ApiPath.WithQuery($"/call/{path}", ("timeout", timeout));
            return (await session.Api.PostAsync<JsonElement>(call, body, idempotencyKey)).Json;
        }
        catch (ApiException late) when (timeout is null && late.Status == 504 && late.Problem.CallId is { } id)
        {
            return await WaitAsync(session, id, null);
        }
    }

    /// <summary>A mistyped id is still an id, and the server says what is wrong with it.</summary>
    private static bool IsCallId(string target) =>
        target.StartsWith("call_", StringComparison.Ordinal) && !target.Contains('/');

    private static JsonElement ParseArguments(ClientSession session, string json)
    {
        try
        {
            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 48, AllowDuplicateProperties = false });
        }
        catch (JsonException invalid)
        {
            throw session.Misuse($"the arguments are invalid: {invalid.Message}", "correct them");
        }
    }

    private static async Task CancelAsync(ClientSession session, string id) =>
        session.Print(
            await session.Api.SendAsync<Cancellation>(HttpMethod.Delete, $"/calls/{ApiPath.Segment(id)}"),
            outcome =>
                outcome.Cancelled ? "Cancelled the call." : "The call had already completed; its result is unchanged."
        );

    private static async Task<JsonElement> WaitAsync(ClientSession session, string id, string? timeout)
    {
        string path = ApiPath.WithQuery($"/calls/{ApiPath.Segment(id)}", ("wait", timeout ?? PollTime));
        do
        {
            if (await session.Api.GetAsync<JsonElement>(path) is { Status: HttpStatusCode.OK } result)
                return result.Json;
        } while (timeout is null);
        throw session.Stopped($"the call is still pending after {timeout}", "run the command again to keep waiting");
    }
}
