using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>retry</c>.</summary>
internal static class RetryCommand
{
    private const string AfterFailure =
        "Deploy a fix, and retry again. If the code is right, --again sends the call anew, and repeats its effects; "
        + "`iridium dismiss` closes the failure.";

    public static Command Create()
    {
        var target = new TextArgument(
            "call",
            "A call's id, or a program for its latest failure; with a filter, --all or --waiting, a deployment"
        );
        var waiting = new FlagOption(
            "--waiting",
            "Move calls that still wait to the current version, with their deadlines and steps in flight"
        );
        var repeatStep = new FlagOption(
            "--repeat-step",
            "Make a step anew even if it has changed variables or had an effect, which then happens again"
        );
        var again = new FlagOption(
            "--again",
            "Send the same call anew, on today's variables, which repeats its effects"
        );
        var batch = new BatchOptions("retry", "Retried");
        return new ClientCommand(
            "retry",
            "Resume a failed, cancelled or waiting call on the current version, without repeating its effects",
            [target, waiting, repeatStep, again, .. batch.Options],
            RunAsync
        );

        Task RunAsync(ClientSession session)
        {
            string name = session.Get(target);
            bool isWaiting = session.Get(waiting);
            var how = new RetryRequest(
                Waiting: isWaiting,
                RepeatStep: session.Get(repeatStep),
                DryRun: batch.IsDryRun(session)
            );
            BatchBody WithHow(BatchBody body) => body with { Waiting = how.Waiting, RepeatStep = how.RepeatStep };
            bool movesAll = isWaiting && !name.Contains('/') && !CallId.TryParse(name, out _);
            return (movesAll || batch.AreGivenBesideDryRun(session), session.Get(again)) switch
            {
                (_, true) when isWaiting || session.Get(repeatStep) => throw session.Misuse(
                    "--again repeats the whole call",
                    "leave out --waiting and --repeat-step, or --again"
                ),
                (true, true) => throw session.Misuse(
                    "--again takes one call",
                    "to call many programs anew, use `iridium call`"
                ),
                (true, false) => batch.RunAsync(session, name, WithHow, impliesAll: movesAll),
                (false, true) => SendAgainAsync(session, name, how.DryRun, batch.IsConfirmed(session)),
                (false, false) => ResumeAsync(session, name, how),
            };
        }
    }

    /// <summary>Returns the commands that can follow a retry that has been rejected for a reason of the API.</summary>
    public static string AdviceFor(RetryRejection reason) =>
        reason switch
        {
            RetryRejection.NoFailure =>
                "`iridium describe PROGRAM` shows its status; --waiting moves a call that waits to new code",
            RetryRejection.NotRetryable => "`iridium describe PROGRAM` shows its status and its last failure",
            RetryRejection.StepWouldRepeat => "add --repeat-step to allow that",
            RetryRejection.EffectNotRepeated or RetryRejection.ArgumentsChanged or RetryRejection.UpgradeRejected =>
                "after `iridium deploy`, --dry-run shows whether the retry is accepted",
            RetryRejection.HistoryGone => "use `iridium call` or `iridium dismiss`",
            _ => "--again sends the call anew, and repeats its effects; `iridium dismiss` closes the failure",
        };

    private static async Task ResumeAsync(ClientSession session, string target, RetryRequest how)
    {
        Received<RetryResult> result = await PostAsync(session, target, how);
        session.Print(result, retry => DescribeRetry(retry, how));
        if (result.Value.FailsAgain)
            throw new CommandFailedException();
    }

    private static string DescribeRetry(RetryResult retry, RetryRequest how)
    {
        string verb = how.DryRun ? "A retry would resume" : "Resumed";
        // A call that waits is not resumed, and an earlier retry may have moved it already.
        string heading =
            how.Waiting && retry.Failure.Length == 0
                ? $"{NameOf(retry)} {(how.DryRun ? "would be" : "is now")}"
                : $"{verb} {NameOf(retry)}";
        string[] lines =
        [
            $"{heading} on version {retry.Version}.",
            .. Rows("Had raised", retry.Failure is { Length: > 0 } failure ? [failure] : []),
            .. Rows("Not repeated", retry.Effects),
            .. Rows("Old answer", retry.Answers),
            .. Rows("Also retried", retry.Callees),
            .. Rows("Made anew", retry.RepeatedSteps),
            .. Rows("Repeats", retry.RepeatedEffects),
            .. Rows("Continues at", retry.Next),
            .. Rows(retry.FailsAgain ? "Fails again" : "Returns", retry.Outcome is null ? [] : [retry.Outcome]),
            .. retry.FailsAgain ? [AfterFailure] : (string[])[],
            .. how.DryRun ? ["Nothing was changed."]
            : retry.Outcome is null ? WaitHint(retry)
            : [],
        ];
        return string.Join('\n', lines);
    }

    private static async Task SendAgainAsync(ClientSession session, string target, bool isDryRun, bool isConfirmed)
    {
        Received<RetryResult> tried = await PostAsync(session, target, new RetryRequest(Again: true, DryRun: true));
        RetryResult attempt = tried.Value;
        string[] lines =
        [
            $"{NameOf(attempt)} has failed with {attempt.Failure}",
            .. Rows("Had called", attempt.Effects),
            // These are all changes since the call began, including those of later calls and upgrades.
            .. Rows("Now differs", attempt.Changes),
            .. isDryRun ? (string[])["Nothing was changed."] : [],
        ];
        if (isDryRun || !session.Json)
            session.Print(tried, _ => string.Join('\n', lines));
        if (isDryRun)
            return;
        if (!isConfirmed && attempt.Changes.Length + attempt.Effects.Length > 0)
            await session.ConfirmAsync("Send the call again, and repeat its effects");
        // The program may have failed again since, and only the call that was shown is sent.
        Received<RetryResult> sent = await PostAsync(
            session,
            attempt.Call?.ToString() ?? target,
            new RetryRequest(Again: true)
        );
        session.Print(sent, call => string.Join('\n', [$"Sent {NameOf(call)} again.", .. WaitHint(call)]));
    }

    private static async Task<Received<RetryResult>> PostAsync(ClientSession session, string target, RetryRequest body)
    {
        if (CallId.TryParse(target, out CallId? call))
            body = body with { Call = target };
        try
        {
            return await session.Api.PostAsync<RetryResult>(
                $"/programs/{ApiPath.Of(call?.Program ?? target)}/-/retry",
                body
            );
        }
        catch (ApiException missing) when (missing.Status == 404 && call is null && !target.Contains('/'))
        {
            missing.Advice = $"name one program, as in {target}/KEY, or add a filter such as --status failed";
            throw;
        }
    }

    private static string NameOf(RetryResult retry) => $"{retry.Function}() of {retry.Program}";

    private static string[] WaitHint(RetryResult retry) =>
        retry.Call is { } call ? [$"To wait for its result: iridium result {call}"] : [];

    private static IEnumerable<string> Rows(string label, IEnumerable<string> values) =>
        values.Select((value, index) => $"{(index == 0 ? $"{label}:" : ""), -14}{value}");
}
