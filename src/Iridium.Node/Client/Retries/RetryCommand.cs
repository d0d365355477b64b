using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>retry</c>.</summary>
internal static class RetryCommand
{
    private const string AfterFailure =
        "Deploy a fix, and retry again. To give up on the failure, use `iridium dismiss`.";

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
        var batch = new BatchOptions("retry", "Retried");
        return new ClientCommand(
            "retry",
            "Resume a failed, cancelled or waiting call on the current version, without repeating its effects",
            [target, waiting, repeatStep, .. batch.Options],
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
            return movesAll || batch.AreGivenBesideDryRun(session)
                ? batch.RunAsync(session, name, WithHow, impliesAll: movesAll)
                : ResumeAsync(session, name, how);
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
            _ => "`iridium redeliver --again` starts the run anew with its effects; `iridium dismiss` closes it",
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
