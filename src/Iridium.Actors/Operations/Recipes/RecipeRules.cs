using Iridium.Actors.Store;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Operations;

/// <summary>
/// Decides where a version comes from, when a rollout may run, and what a tenant is told. It is pure.
/// </summary>
internal static class RecipeRules
{
    private const int MaxReasonLength = 1000;

    /// <summary>Records in a new version which version of a recipe it has, if any.</summary>
    /// <param name="installed">The version of the recipe that is being installed; null for any other deploy.</param>
    /// <param name="basis">The version that a rollback returns to, and otherwise the latest one.</param>
    /// <param name="latest">Null for a new deployment.</param>
    public static void SetOrigin(Template version, int? installed, Template basis, Template? latest)
    {
        bool isSameCode = version.SourceHash == basis.SourceHash;
        version.RecipeVersion = installed ?? (isSameCode ? basis.RecipeVersion : 0);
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
            ? $"Version {version} follows when its pause or canary ends."
            : $"The rollout of version {version} has not reached it yet.";

    public static string ExplainRollback(int version) => $"The update to version {version} was rolled back.";

    /// <summary>
    /// Says why an update has failed, in words for the tenant's users, and without any subject's data.
    /// </summary>
    public static string Explain(int version, Exception failure)
    {
        string reason = failure switch
        {
            DeploymentRejectedException { Plan: { } plan } => Explain(plan),
            DeploymentRejectedException { Reason: { } stated } => stated,
            InvalidScriptException { Errors: [var first, ..] } => $"{first.File}:{first.Line}: {first.Message}",
            OperationCanceledException or IridiumTimeoutException => "Trying it on recent events took too long.",
            NodeUnavailableException => "It could not be tried.",
            IridiumException or ArgumentException => failure.Message,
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
