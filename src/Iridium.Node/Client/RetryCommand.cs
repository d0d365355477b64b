using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>retry</c>.</summary>
internal static class RetryCommand
{
    private const string AfterFailure =
        "Deploy a fix, and retry again. If the code is right, --again sends the call anew, and repeats its effects; "
        + "`iridium dismiss` closes the failure.";

    public static Command Create(ClientCommands commands)
    {
        var target = new Argument<string>("call")
        {
            Description =
                "A call's id, or a program for its latest failure; with a filter, --all or --waiting, a deployment",
        };
        var waiting = new Option<bool>("--waiting")
        {
            Description = "Move calls that still wait to the current version, with their deadlines and steps in flight",
        };
        var repeatStep = new Option<bool>("--repeat-step")
        {
            Description =
                "Make a step anew even if it has changed variables or had an effect, which then happens again",
        };
        var again = new Option<bool>("--again")
        {
            Description = "Send the same call anew, on today's variables, which repeats its effects",
        };
        var batch = new BatchOptions("retry", "Retried");
        return commands.Define(
            "retry",
            "Resume a failed, cancelled or waiting call on the current version, without repeating its effects",
            [target, waiting, repeatStep, again, .. batch.Options],
            RunAsync
        );

        Task RunAsync(ParseResult words, ClientSession session)
        {
            string name = words.GetRequiredValue(target);
            bool isWaiting = words.GetValue(waiting);
            var how = new JsonObject { ["waiting"] = isWaiting, ["repeatStep"] = words.GetValue(repeatStep) };
            bool movesAll = isWaiting && !name.Contains('/') && !CallId.TryParse(name, out _);
            return (movesAll || batch.AreGivenBesideDryRun(words), words.GetValue(again)) switch
            {
                (_, true) when isWaiting || words.GetValue(repeatStep) => throw new UserErrorException(
                    new(
                        "--again repeats the whole call",
                        "iridium retry",
                        "leave out --waiting and --repeat-step, or --again"
                    )
                ),
                (true, true) => throw new UserErrorException(
                    new("--again takes one call", "iridium retry", "to call many programs anew, use `iridium call`")
                ),
                (true, false) => batch.RunAsync(words, session, name, how, impliesAll: movesAll),
                (false, true) => SendAgainAsync(session, name, batch.IsDryRun(words), batch.IsConfirmed(words)),
                (false, false) => ResumeAsync(session, name, how, batch.IsDryRun(words)),
            };
        }
    }

    /// <summary>Returns the commands that can follow a retry that has been rejected for a reason of the API.</summary>
    public static string AdviceFor(string reason) =>
        reason switch
        {
            "noFailure" => "`iridium describe PROGRAM` shows its status; --waiting moves a call that waits to new code",
            "notRetryable" => "`iridium describe PROGRAM` shows its status and its last failure",
            "stepWouldRepeat" => "add --repeat-step to allow that",
            "effectNotRepeated" or "argumentsChanged" or "upgradeRejected" =>
                "after `iridium deploy`, --dry-run shows whether the retry is accepted",
            "historyGone" => "use `iridium call` or `iridium dismiss`",
            _ => "--again sends the call anew, and repeats its effects; `iridium dismiss` closes the failure",
        };

    private static async Task ResumeAsync(ClientSession session, string target, JsonObject how, bool isDryRun)
    {
        JsonElement retry = await PostAsync(session, target, how, isDryRun);
        bool failsAgain = retry.Flag("failsAgain");
        string? outcome = retry.TextOrNull("outcome");
        string verb = isDryRun ? "A retry would resume" : "Resumed";
        // A call that waits is not resumed, and an earlier retry may have moved it already.
        string heading =
            how["waiting"]!.GetValue<bool>() && retry.Text("failure").Length == 0
                ? $"{NameOf(retry)} {(isDryRun ? "would be" : "is now")}"
                : $"{verb} {NameOf(retry)}";
        string[] lines =
        [
            $"{heading} on version {retry.Number("version")}.",
            .. Rows("Had raised", retry.Text("failure") is { Length: > 0 } failure ? [failure] : []),
            .. Rows("Not repeated", retry.Texts("effects")),
            .. Rows("Also retried", retry.Texts("callees")),
            .. Rows("Made anew", retry.Texts("repeatedSteps")),
            .. Rows("Repeats", retry.Texts("repeatedEffects")),
            .. Rows("Continues at", retry.Texts("next")),
            .. Rows(failsAgain ? "Fails again" : "Returns", outcome is null ? [] : [outcome]),
            .. failsAgain ? [AfterFailure] : (string[])[],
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
        JsonElement attempt = await PostAsync(session, target, new JsonObject { ["again"] = true }, isDryRun: true);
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
            new JsonObject { ["again"] = true },
            isDryRun: false
        );
        session.Print(sent, string.Join('\n', [$"Sent {NameOf(sent)} again.", .. WaitHint(sent)]));
    }

    private static async Task<JsonElement> PostAsync(
        ClientSession session,
        string target,
        JsonObject body,
        bool isDryRun
    )
    {
        body["dryRun"] = isDryRun;
        if (CallId.TryParse(target, out CallId? call))
            body["call"] = target;
        try
        {
            return await session.Api.PostAsync($"/programs/{ApiClient.PathOf(call?.Program ?? target)}/-/retry", body);
        }
        catch (ApiException missing) when (missing.Status == 404 && call is null && !target.Contains('/'))
        {
            missing.Advice = $"name one program, as in {target}/KEY, or add a filter such as --status failed";
            throw;
        }
    }

    private static string NameOf(JsonElement retry) => $"{retry.Text("function")}() of {retry.Text("program")}";

    private static string[] WaitHint(JsonElement retry) =>
        retry.TextOrNull("call") is { } call ? [$"To wait for its result: iridium result {call}"] : [];

    private static IEnumerable<string> Rows(string label, string[] values) =>
        values.Select((value, index) => $"{(index == 0 ? $"{label}:" : ""), -14}{value}");
}
