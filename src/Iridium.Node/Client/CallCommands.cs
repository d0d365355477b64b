using System.CommandLine;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>call</c>, <c>send</c>, <c>result</c>, <c>cancel</c> and <c>query</c>.</summary>
internal static class CallCommands
{
    /// <summary>Proxies commonly close a request that is silent for a minute.</summary>
    private const string PollTime = "30s";

    public static Command[] Create(ClientCommands commands)
    {
        var program = new Argument<string>("program") { Description = "The instance: deployment, or deployment/key" };
        var function = new Argument<string>("function") { Description = "One of its functions" };
        var arguments = new Argument<string[]>("arguments")
        {
            Description = "JSON, or else strings; name=value is a named argument",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var id = new Argument<string>("id") { Description = "The call id that `send` printed" };
        var expression = new Argument<string>("expression")
        {
            Description = "A Python expression over the program's variables",
        };
        var key = new Option<string>("--idempotency-key")
        {
            Description = "Calls with the same key run once, and get the same result",
            HelpName = "key",
        };
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long to wait, such as 10s; the default is no limit",
            HelpName = "duration",
        };
        var delay = new Option<string>("--delay")
        {
            Description = "How much later the call runs, such as 90s or 7d",
            HelpName = "duration",
        };

        string PathOf(ParseResult words) =>
            $"{ApiClient.PathOf(words.GetRequiredValue(program))}/"
            + ApiClient.Segment(words.GetRequiredValue(function));
        string BodyOf(ParseResult words) => CallArguments.ToJson(words.GetValue(arguments) ?? []);
        var calls = new BatchOptions("call", "Called");
        var cancellations = new BatchOptions("cancel", "Cancelled the calls of");
        var cancelled = new Argument<string>("id")
        {
            Description = "The call id that `send` printed; a program for all its calls in flight; or a deployment",
        };
        Task CallBatchAsync(ParseResult words, ClientSession session)
        {
            if (words.GetValue(timeout) is not null)
                throw new UserErrorException(
                    new("a batch has no --timeout", "iridium call", "leave it out, or use --no-wait")
                );
            var details = new JsonObject
            {
                ["function"] = words.GetRequiredValue(function),
                ["arguments"] = ParseArguments(BodyOf(words)),
            };
            return calls.RunAsync(words, session, words.GetRequiredValue(program), details, words.GetValue(key));
        }

        return
        [
            commands.Define(
                "call",
                "Call a function and print its result: iridium call cart/ada add tea 2",
                [program, function, arguments, key, timeout, .. calls.Options],
                async (words, session) =>
                {
                    if (calls.AreGiven(words))
                        await CallBatchAsync(words, session);
                    else
                        session.PrintValue(
                            await CallAsync(
                                session.Api,
                                PathOf(words),
                                BodyOf(words),
                                words.GetValue(key),
                                words.GetValue(timeout)
                            )
                        );
                }
            ),
            commands.Define(
                "send",
                "Queue a call and print its id",
                [program, function, arguments, key, delay],
                async (words, session) =>
                {
                    string path = ApiClient.WithQuery($"/send/{PathOf(words)}", ("delay", words.GetValue(delay)));
                    (_, JsonElement sent) = await session.Api.SendAsync(
                        HttpMethod.Post,
                        path,
                        BodyOf(words),
                        words.GetValue(key)
                    );
                    session.Print(sent, sent.Text("callId"));
                }
            ),
            commands.Define(
                "result",
                "Wait for the result of a call that was sent, and print it",
                [id, timeout],
                async (words, session) =>
                    session.PrintValue(
                        await WaitAsync(session.Api, words.GetRequiredValue(id), words.GetValue(timeout))
                    )
            ),
            commands.Define(
                "cancel",
                "Remove a queued call, or raise CancelledError in one that has started",
                [cancelled, .. cancellations.Options],
                (words, session) =>
                {
                    string target = words.GetRequiredValue(cancelled);
                    bool isCall = !cancellations.AreGiven(words) && IsCallId(target);
                    return isCall ? CancelAsync(session, target) : cancellations.RunAsync(words, session, target);
                }
            ),
            commands.Define(
                "query",
                "Print the value of an expression, and change nothing: iridium query order/7 status",
                [program, expression],
                async (words, session) =>
                {
                    string body = new JsonObject { ["expression"] = words.GetRequiredValue(expression) }.ToJsonString();
                    session.PrintValue(
                        (
                            await session.Api.SendAsync(
                                HttpMethod.Post,
                                $"/query/{ApiClient.PathOf(words.GetRequiredValue(program))}",
                                body
                            )
                        ).Body
                    );
                }
            ),
        ];
    }

    /// <param name="path">The program and the function, as segments.</param>
    /// <param name="timeout">Null to wait without a limit.</param>
    public static async Task<JsonElement> CallAsync(
        ApiClient api,
        string path,
        string body,
        string? idempotencyKey = null,
        string? timeout = null
    )
    {
        try
        {
            return (
                await api.SendAsync(
                    HttpMethod.Post,
                    ApiClient.WithQuery($"/call/{path}", ("timeout", timeout)),
                    body,
                    idempotencyKey
                )
            ).Body;
        }
        catch (ApiException late)
            when (timeout is null && late.Status == 504 && late.Problem.TextOrNull("callId") is { } id)
        {
            return await WaitAsync(api, id, null);
        }
    }

    /// <summary>A mistyped id is still an id, and the server says what is wrong with it.</summary>
    private static bool IsCallId(string target) =>
        target.StartsWith("call_", StringComparison.Ordinal) && !target.Contains('/');

    private static JsonNode? ParseArguments(string json)
    {
        try
        {
            return JsonNode.Parse(
                json,
                null,
                new JsonDocumentOptions { MaxDepth = 48, AllowDuplicateProperties = false }
            );
        }
        catch (JsonException invalid)
        {
            throw new UserErrorException(
                new($"the arguments are invalid: {invalid.Message}", "iridium call", "correct them")
            );
        }
    }

    private static async Task CancelAsync(ClientSession session, string id)
    {
        (_, JsonElement outcome) = await session.Api.SendAsync(HttpMethod.Delete, $"/calls/{ApiClient.Segment(id)}");
        session.Print(
            outcome,
            outcome.Flag("cancelled")
                ? "Cancelled the call."
                : "The call had already completed; its result is unchanged."
        );
    }

    private static async Task<JsonElement> WaitAsync(ApiClient api, string id, string? timeout)
    {
        do
        {
            (HttpStatusCode status, JsonElement result) = await api.SendAsync(
                HttpMethod.Get,
                ApiClient.WithQuery($"/calls/{ApiClient.Segment(id)}", ("wait", timeout ?? PollTime))
            );
            if (status == HttpStatusCode.OK)
                return result;
        } while (timeout is null);
        throw new UserErrorException(
            new(
                $"the call is still pending after {timeout}",
                api.Address,
                "run the command again to keep waiting",
                ExitCode.Stopped
            )
        );
    }
}
