using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>retry</c>.</summary>
internal static class RetryCommand
{
    public static Command Create(ClientCommands commands)
    {
        var target = new Argument<string>("call")
        {
            Description =
                "A failed call's id, or a program for its latest failure; with a filter or --all, a deployment",
        };
        var again = new Option<bool>("--again")
        {
            Description = "Send the same call anew, on today's variables, which repeats its effects",
        };
        var batch = new BatchOptions("retry", "Retried");
        return commands.Define(
            "retry",
            "Resume a failed call on the current version, without repeating its effects",
            [target, again, .. batch.Options],
            RunAsync
        );

        Task RunAsync(ParseResult words, ClientSession session)
        {
            string name = words.GetRequiredValue(target);
            return (batch.AreGivenBesideDryRun(words), words.GetValue(again)) switch
            {
                (true, true) => throw new UserErrorException(
                    new("--again takes one call", "iridium retry", "to call many programs anew, use `iridium call`")
                ),
                (true, false) => batch.RunAsync(words, session, name),
                (false, true) => SendAgainAsync(session, name, batch.IsDryRun(words), batch.IsConfirmed(words)),
                (false, false) => ResumeAsync(session, name, batch.IsDryRun(words)),
            };
        }
    }

    /// <summary>Returns what to do after a retry has been rejected for a reason of the API.</summary>
    public static string AdviceFor(string reason) =>
        reason switch
        {
            "noFailure" or "notRetryable" => "`iridium describe PROGRAM` shows its status and its last failure",
            "effectNotRepeated" or "argumentsChanged" or "upgradeRejected" =>
                "deploy a fix that keeps the earlier steps, send the call anew with --again, or use `iridium dismiss`",
            "historyGone" => "call the function anew, or use `iridium dismiss`",
            _ => "send the call anew with --again, or use `iridium dismiss`",
        };

    private static async Task ResumeAsync(ClientSession session, string target, bool isDryRun)
    {
        JsonElement retry = await PostAsync(session, target, isAgain: false, isDryRun);
        bool failsAgain = retry.Flag("failsAgain");
        string? outcome = retry.TextOrNull("outcome");
        string[] lines =
        [
            $"{(isDryRun ? "A retry would resume" : "Resumed")} {NameOf(retry)} on version {retry.Number("version")}.",
            .. Rows("Had raised", [retry.Text("failure")]),
            .. Rows("Not repeated", retry.Texts("effects")),
            .. Rows("Also retried", retry.Texts("callees")),
            .. Rows("Continues at", retry.Texts("next")),
            .. Rows(failsAgain ? "Fails again" : "Returns", outcome is null ? [] : [outcome]),
            .. isDryRun ? ["Nothing was changed."]
            : outcome is null ? WaitHint(retry)
            : [],
        ];
        session.Print(retry, string.Join('\n', lines));
        if (failsAgain)
            throw new CommandFailedException();
    }

    private static async Task SendAgainAsync(ClientSession session, string target, bool isDryRun, bool isConfirmed)
    {
        JsonElement attempt = await PostAsync(session, target, isAgain: true, isDryRun: true);
        string[] lines =
        [
            $"{NameOf(attempt)} has failed with {attempt.Text("failure")}",
            .. Rows("Had changed", attempt.Texts("changes")),
            .. Rows("Had called", attempt.Texts("effects")),
            .. isDryRun ? (string[])["Nothing was changed."] : [],
        ];
        if (isDryRun || !session.Json)
            session.Print(attempt, string.Join('\n', lines));
        if (isDryRun)
            return;
        if (!isConfirmed && attempt.Texts("changes").Length + attempt.Texts("effects").Length > 0)
            await Confirmation.RequireAsync(session, "Send the call again, and repeat all of that");
        // The program may have failed again since, and only the call that was shown is sent.
        JsonElement sent = await PostAsync(
            session,
            attempt.TextOrNull("call") ?? target,
            isAgain: true,
            isDryRun: false
        );
        session.Print(sent, string.Join('\n', [$"Sent {NameOf(sent)} again.", .. WaitHint(sent)]));
    }

    private static Task<JsonElement> PostAsync(ClientSession session, string target, bool isAgain, bool isDryRun)
    {
        var body = new JsonObject { ["again"] = isAgain, ["dryRun"] = isDryRun };
        if (CallId.TryParse(target, out CallId? call))
            body["call"] = target;
        return session.Api.PostAsync($"/programs/{ApiClient.PathOf(call?.Program ?? target)}/-/retry", body);
    }

    private static string NameOf(JsonElement retry) => $"{retry.Text("function")}() of {retry.Text("program")}";

    private static string[] WaitHint(JsonElement retry) =>
        retry.TextOrNull("call") is { } call ? [$"To wait for its result: iridium result {call}"] : [];

    private static IEnumerable<string> Rows(string label, string[] values) =>
        values.Select((value, index) => $"{(index == 0 ? $"{label}:" : ""), -14}{value}");
}
