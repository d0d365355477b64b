using Iridium.Actors.Features.Runs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What a customer has, and whether it works: the list of automations, and the page of one.</summary>
/// <remarks>
/// They appear at once while the tenant's worker is busy. That only describes the recipes, after the application has
/// supplied functions for this tenant.
/// </remarks>
internal static class AutomationsPage
{
    /// <summary>Keeps the page from growing with every change. The newest versions are shown.</summary>
    private const int ShownVersions = 8;

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        if (visit.Site.Options.FindStartupNotice() is { } notice)
        {
            Html starting = $"{TitleBar(T("Automations"), None, None)}{Notice($"{notice}")}";
            return Layout.Render(visit, T("Automations"), "automations", starting, isLive: true);
        }
        int skip = visit.Count("skip") ?? 0;
        List<Deployment> found = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Skip(skip)
            .Take(ShortPageSize + 1)
            .ToListAsync(visit.Cancellation);
        AutomationView view = await AutomationView.ReadAsync(visit);
        Html cards = await EachAsync(found.Take(ShortPageSize), one => view.RenderAsync(one, isListed: true));
        Html pager = Pager(visit, "skip", found.Count > ShortPageSize ? skip + ShortPageSize : null);
        bool canAdd = visit.CanDraft;
        Html add = canAdd
            ? LinkButton(visit.Link("editor"), T("New automation"), found.Count > 0 ? "primary" : "")
            : None;
        string about = T(
            "You have no automations yet. An automation runs when something happens in your account, or on a schedule."
        );
        Html welcome = When(found.Count == 0, $"""<div class="lead">{Remark(about)}</div>""");
        Html content = $"""
            {TitleBar(T("Automations"), None, add)}{Outcome}<div>{welcome}</div>
            {await ProposalPage.RenderListAsync(visit)}<div id="automations">{cards}</div>{pager}
            <div>{await RecipePage.RenderOffersAsync(visit, view.Recipes)}</div>
              <div>{(canAdd ? FirstScripts(visit) : None)}</div>
            """;
        return Layout.Render(visit, T("Automations"), "automations", content, isLive: true);
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Deployment current = await FindAsync(visit);
        AutomationView view = await AutomationView.ReadAsync(visit);
        IReadOnlyList<Deployment> versions = await visit
            .Client.GetDeploymentHandle(current.Name)
            .ListLatestVersionsAsync(ShownVersions, visit.Cancellation);
        Html settings = SettingsForm.RenderCard(visit, current, view.CountOf(current.Name, RunStatus.Waiting));
        string title = view.TitleOf(current);
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "automations", T("Automations"), title), None, None)}{Outcome}
            {await view.RenderAsync(current, isListed: false)}{await ProposalPage.RenderListAsync(visit, current.Name)}
            <div class="columns"><div><div>{settings}</div>
              {await RecentRunsAsync(visit, current)}</div>
              <div>{SigningKeyView.RenderCard(visit, current)}{Versions(visit, versions)}
                {RedeliveryActions.RenderCard(visit, current)}</div></div>
            """;
        return Layout.Render(visit, title, "automations", content, isLive: true);
    }

    public static async Task<Deployment> FindAsync(Visit visit) =>
        await visit.Client.GetDeploymentAsync(visit.Name, visit.Cancellation)
        ?? throw Visit.NotFound(T($"There is no automation '{visit.Name}'."));

    private static Html FirstScripts(Visit visit)
    {
        Html rows = Each(visit.Client.ListEventTypes(), declared => $"""
                <li><a href="{visit.Link("editor", ("event", declared.Type))}">{RunView.TypeOf(declared.Type)}
                  {When(EventNames.IsAsk(declared.Type), Badge(T("Hook"), ""))}
                  <span class="grow muted clip">{declared.Description}</span>
                    <span class="go">{T("Start a script")}</span></a></li>
                """);
        Html heading = Heading(
            T("Write your own"),
            T("Start with a few lines of Python that react to an event, or answer a hook.")
        );
        return When(!rows.IsEmpty, $"""{heading}<ul class="card list" id="first-scripts">{rows}</ul>""");
    }

    private static async Task<Html> RecentRunsAsync(Visit visit, Deployment current)
    {
        ListedRun[] runs = await visit.Client.Runs.ListAsync(
            new RunSelection(ShownVersions, current.Name),
            visit.Cancellation
        );
        Html rows = Each(runs, run => $"""
                <li data-path="{run.Number}"><a href="{RunView.LinkTo(visit, run)}">
                  <span class="grow clip">{RunView.CauseOf(run)}</span>
                    {Status(run.Run.Status)}{Time(run.Run.StartedAt)}</a></li>
                """);
        return Card(
            T("Recent runs"),
            rows.IsEmpty
                ? Empty($"{T("It has no runs in the log.")} {await ActivityPage.ReachAsync(visit)}")
                : $"""<ul class="list">{rows}</ul>""",
            LinkButton(visit.Link("activity", ("automation", current.Name)), T("Show all"), "small")
        );
    }

    private static Html Versions(Visit visit, IReadOnlyList<Deployment> versions)
    {
        Html rows = Each(versions.Reverse(), one =>
        {
            string? note = one.Note is "From the recipe" ? T("From the recipe") : one.Note;
            note ??= one.RolledBackTo is { } earlier ? T($"Back to version {earlier}") : null;
            Html author = one.Author is null ? None : Muted(T($"by {one.Author}"));
            return $"""
                <li><strong>{T($"v{one.Version}")}</strong><span class="grow">{note} {author}</span>
                  {Time(one.DeployedAt)}</li>
                """;
        });
        string plan = visit.Link("rollback-plan", ("name", visit.Name), ("version", versions[^1].Version));
        bool canUndo = versions.Count > 1 && visit.Can(IridiumRoles.Deploy);
        return Card(
            T("Versions"),
            $"""<ol class="list" id="versions">{rows}</ol>""",
            canUndo ? AskButton(plan, T("Roll back…"), "small") : None
        );
    }
}
