using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Rolls a deployment back in two steps, like a deploy: its plan first, and then the change.</summary>
internal static class RollbackActions
{
    public static async Task<Html> PlanAsync(Visit visit)
    {
        DraftActions.RequireRead(visit);
        DeploymentPlan plan = await visit
            .Client.GetDeploymentHandle(visit.Name)
            .PlanRollbackAsync(DraftActions.OptionsOf(visit), visit.Cancellation);
        return Render(visit, plan);
    }

    public static async Task<Html> RollBackAsync(Visit visit)
    {
        try
        {
            Deployment deployed = await visit
                .Client.GetDeploymentHandle(visit.Name)
                .RollbackAsync(DraftActions.OptionsOf(visit), visit.Cancellation);
            return Done(H($"Version {deployed.Version} has the source of version {deployed.RolledBackTo}."));
        }
        // The instances have changed since the plan was shown. A plan shows their state.
        catch (DeploymentRejectedException rejected) when (rejected.Plan is { } plan && visit.Can(IridiumRoles.Read))
        {
            visit.SetStatus(StatusCodes.Status409Conflict);
            return $"{Problem(T("Nothing was rolled back."))}{Render(visit, plan)}";
        }
    }

    private static Html Render(Visit visit, DeploymentPlan plan)
    {
        int earlier = plan.FromVersion - 1;
        string link = visit.Link(
            "rollback",
            ("name", visit.Name),
            ("version", plan.FromVersion),
            ("allow-failures", plan.HasFailures ? "true" : null)
        );
        string label = plan.HasFailures ? T("Roll back despite the failures") : T($"Roll back to version {earlier}");
        Html button = $"""<button class="danger" formaction="{link}">{label}</button>""";
        Html confirmation = When(!plan.HasRejections, $"{NoteField(T("Why"))}{button}");
        return Card(
            visit.IsConsole
                ? T($"Bring back version {earlier} as version {plan.ToVersion}")
                : $"Plan: deploy the source of version {earlier} as version {plan.ToVersion}",
            $"""
            <form class="call" method="post" data-target="result">
              <div class="reply">{PlanView.Render(visit, plan)}</div>{confirmation}</form>
            """,
            Muted(visit.IsConsole ? T("What runs have done is not undone") : "A rollback does not undo migrations")
        );
    }
}
