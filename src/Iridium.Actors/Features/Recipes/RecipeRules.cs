using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Features.Recipes;

/// <summary>Why a tenant stays behind.</summary>
/// <param name="Problem">In words for the tenant's users, and without any subject's data.</param>
/// <param name="RetryAfter">Null if the same attempt would only fail again.</param>
internal sealed record Setback(string Problem, TimeSpan? RetryAfter);

/// <summary>
/// Decides where a version comes from, when a rollout may run, and what a tenant is told. It is pure.
/// </summary>
internal static class RecipeRules
{
    private const int MaxReasonLength = 1000;

    /// <summary>A tenant can keep its own worker busy. The others of its step wait no longer than this.</summary>
    /// <remarks>It leaves time to compile, even if a plan and a backtest both use their whole budgets.</remarks>
    private static readonly TimeSpan FirstTimeLimit =
        Planner.TimeLimit + Backtester.TimeLimit + TimeSpan.FromSeconds(15);

    /// <summary>Enough for a worker that is busy with the tenant's events.</summary>
    private static readonly TimeSpan LaterTimeLimit = TimeSpan.FromMinutes(2);

    /// <summary>Long enough for the cluster to replace a lost node.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(30);

    /// <summary>What fails twice, such as a full quota, usually waits for a person.</summary>
    private static readonly TimeSpan LaterRetry = TimeSpan.FromHours(1);

    /// <summary>
    /// Releases overlap for minutes or hours. A tenant that has stayed behind for weeks must not get weeks of effects
    /// at once.
    /// </summary>
    private static readonly TimeSpan MaxCatchUp = TimeSpan.FromDays(1);

    /// <summary>A node can publish as soon as it has opened the store, which is just before it registers.</summary>
    private static readonly TimeSpan RegistrationTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns for how long the present release has been running. It has published events all that time, although its
    /// recipes had to wait for the earlier release to end.
    /// </summary>
    /// <param name="nodes">All of them have the version that is rolled out.</param>
    public static TimeSpan AgeOfRelease(IEnumerable<NodeRecipes> nodes)
    {
        TimeSpan age = nodes.Select(node => node.Age).DefaultIfEmpty().Max() + RegistrationTime;
        return age < MaxCatchUp ? age : MaxCatchUp;
    }

    /// <summary>Records in a new version which version of a recipe it has, if any.</summary>
    /// <param name="installed">The version of the recipe that is being installed; null for any other deploy.</param>
    /// <param name="basis">The version that a rollback returns to, and otherwise the latest one.</param>
    /// <param name="latest">Null for a new deployment.</param>
    public static void SetOrigin(Template version, int? installed, Template basis, Template? latest)
    {
        bool isSameCode = version.SourceHash == basis.SourceHash;
        version.RecipeVersion = installed ?? (isSameCode ? basis.RecipeVersion : 0);
        version.WasRecipe = version.RecipeVersion == 0 && (basis.RecipeVersion > 0 || basis.WasRecipe);
        // Without this, the next rollout would undo a rollback at once, or after the next change of a setting.
        int highest = Math.Max(latest?.RecipeVersion ?? 0, latest?.WithdrawnRecipeVersion ?? 0);
        version.WithdrawnRecipeVersion = version.RecipeVersion > 0 && highest > version.RecipeVersion ? highest : 0;
    }

    /// <summary>Says which node a rollout must wait for; null if every node has the version or a later one.</summary>
    /// <remarks>A node with an earlier version runs an earlier release, which may lack a host function.</remarks>
    public static string? FindObstacle(RecipeVersion recipe, IEnumerable<NodeRecipes> nodes)
    {
        if (nodes.FirstOrDefault(node => node.VersionOf(recipe.Name) < recipe.Version) is not { } older)
            return null;
        int version = older.VersionOf(recipe.Name);
        string state = version == 0 ? "does not have the recipe" : $"still has version {version}";
        return $"Version {recipe.Version} waits for node {older.Alias}, which {state}.";
    }

    public static string ExplainWait(Installation due, int version) =>
        due.IsPaused
            ? $"Version {version} follows when its pause ends."
            : $"The rollout of version {version} has not reached it yet.";

    /// <summary>Returns what a rollout counts for an installation that needs no attempt now; otherwise null.</summary>
    public static JobOutcomeStatus? OutcomeOf(Installation installation, int version, DateTimeOffset now)
    {
        if (installation.Offer >= version || installation.RetryAt > now)
            return installation.HasProblem ? JobOutcomeStatus.Failed : JobOutcomeStatus.Succeeded;
        return installation.IsPaused ? JobOutcomeStatus.Skipped : null;
    }

    public static TimeSpan TimeLimitOf(Installation installation) =>
        installation.RetryAt is null ? FirstTimeLimit : LaterTimeLimit;

    public static Setback OfRollback(int version) => new($"The update to version {version} was rolled back.", null);

    /// <summary>Only a verdict on the tenant's own values or history is final. Any other cause can pass.</summary>
    public static Setback OfFailure(Installation installation, int version, Exception failure)
    {
        string problem = Explain(version, failure);
        if (
            failure
            is DeploymentRejectedException { Plan: not null }
                or DeploymentRejectedException { Reason: not null }
        )
            return new Setback(problem, null);
        TimeSpan delay = installation.RetryAt is null ? FirstRetry : LaterRetry;
        return new Setback($"{problem.TrimEnd('.')}. It will be tried again.", delay);
    }

    private static string Explain(int version, Exception failure)
    {
        string reason = failure switch
        {
            DeploymentRejectedException { Plan: { } plan } => Explain(plan),
            DeploymentRejectedException { Reason: { } stated } => stated,
            InvalidScriptException { Errors: [var first, ..] } => $"{first.File}:{first.Line}: {first.Message}",
            OperationCanceledException or IridiumTimeoutException => "Trying it on recent events took too long.",
            NodeUnavailableException => "A worker or a node was unavailable.",
            IridiumException => failure.Message,
            _ => "An internal error occurred.",
        };
        return $"The update to version {version} was not applied. {Excerpt.Of(reason, MaxReasonLength)}";
    }

    private static string Explain(DeploymentPlan plan) =>
        plan switch
        {
            { Rejected: > 0 } =>
                $"It cannot take over the variables of {plan.Rejected:N0} of {plan.Tried:N0} subjects.",
            { StartFailure: { } failure } => $"It fails when it starts: {failure}",
            { NewlyFailingCalls: > 0 } =>
                $"{plan.NewlyFailingCalls:N0} of {plan.ReplayedCalls:N0} recent runs would have failed on it.",
            { UndefinedNames: [var first, ..] } => first,
            { Backtest: { } backtest } =>
                $"{backtest.NewlyFailingRuns:N0} of {backtest.Draft.Runs:N0} recent runs would have failed on it.",
            _ => "Its plan has rejected it.",
        };
}
