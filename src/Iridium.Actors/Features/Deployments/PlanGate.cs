namespace Iridium.Actors.Features.Deployments;

/// <summary>Decides whether a plan lets its version be deployed.</summary>
internal static class PlanGate
{
    /// <exception cref="DeploymentRejectedException">
    /// The plan has found something that the options do not allow.
    /// </exception>
    public static void Check(DeploymentPlan plan, DeployOptions options)
    {
        string? reason = options.Force ? null : RejectionOf(plan);
        reason ??= options.AllowFailures ? null : FailureOf(plan);
        if (reason is not null)
            throw new DeploymentRejectedException(reason, plan);
    }

    private static string? RejectionOf(DeploymentPlan plan) =>
        plan switch
        {
            { Rejections: [var first, ..] } =>
                $"{plan.Rejected:N0} of {plan.Tried:N0} instances would reject version {plan.ToVersion} of "
                    + $"'{plan.Deployment}', so nothing was deployed. {first.Program}: {first.Reason}",
            { StartFailure: { } failure } =>
                $"A new instance of '{plan.Deployment}' could not start, so nothing was deployed. {failure}",
            _ => null,
        };

    private static string? FailureOf(DeploymentPlan plan)
    {
        const string Advice =
            "Correct the source, or deploy it anyway with --allow-failures (AllowFailures in the API).";
        return plan switch
        {
            { NewFailures: [var first, ..] } =>
                $"{plan.NewlyFailingCalls:N0} of {plan.ReplayedCalls:N0} recent calls would newly fail on version "
                    + $"{plan.ToVersion} of '{plan.Deployment}', so nothing was deployed. {Advice} "
                    + $"{first.Program} {first.Call}: {first.Error}",
            { UndefinedNames: [var first, ..] } =>
                $"Version {plan.ToVersion} of '{plan.Deployment}' uses an undefined name, so nothing was deployed. "
                    + $"{Advice} {first}",
            { Backtest: { NewlyFailingRuns: > 0, Failures: [var first, ..] } backtest } =>
                $"{backtest.NewlyFailingRuns:N0} of {backtest.Draft.Runs:N0} runs of recent events would newly fail on "
                    + $"version {plan.ToVersion} of '{plan.Deployment}', so nothing was deployed. {Advice} "
                    + $"Subject {first.Subject}: {first.Location}  {first.Error}",
            _ => null,
        };
    }
}
