using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What an operator needs of a deployment beyond its automation: its source and its instances.</summary>
internal static class DeploymentPage
{
    /// <summary>Keeps the page from growing with every deploy. The newest versions are shown.</summary>
    private const int ShownVersions = 20;

    public static async Task<Html> RenderAsync(Visit visit)
    {
        DeploymentHandle deployment = visit.Client.GetDeploymentHandle(visit.Name);
        Task<SummaryView> counting = SummaryView.ReadAsync(visit, visit.Name);
        RolloutStatus status = await deployment.GetStatusAsync(visit.Cancellation);
        IReadOnlyList<Deployment> versions = await deployment.ListLatestVersionsAsync(
            ShownVersions,
            visit.Cancellation
        );
        Deployment current = status.Current;
        int shown = visit.Count("version") ?? status.Current.Version;
        DeploymentInterface code = await deployment.GetInterfaceAsync(shown, visit.Cancellation);
        IReadOnlyList<PythonModule> modules = await deployment.GetModulesAsync(shown, visit.Cancellation);
        Deployment? opened = await deployment.FindVersionAsync(shown, visit.Cancellation);
        Deployment? previous = await deployment.FindVersionAsync(shown - 1, visit.Cancellation);
        IReadOnlyList<PythonModule>? earlier = previous is not null
            ? await deployment.GetModulesAsync(shown - 1, visit.Cancellation)
            : null;
        SummaryView summary = await counting;
        SourceMap map = await SourceMap.ReadAsync(visit, shown, status, summary.Summary);
        var sources = new VersionSources(visit, shown, modules, earlier, map);
        Html rejections = Each(status.Rejections, one => $"""
                <li><span class="grow"><a href="{visit.Link("program", ("name", one.Program))}">{one.Program}</a>
                  <pre class="error">{visit.Wording.Of(one.Reason)}</pre></span></li>
                """);
        Html history = Each(versions.Reverse(), one => VersionRow(visit, one, status, shown));
        Html rejected = rejections.IsEmpty
            ? None
            : Card("Instances that rejected the upgrade", $"""<ul class="list">{rejections}</ul>""");
        bool canCall = visit.Can(IridiumRoles.Call) && current.Kind == ProgramKind.Service && shown == current.Version;
        Html badges = $"""
            {VersionBadge(current)} {Badge($"{current.Kind}", "")}
            {Badge($"{current.State}", current.State == DeploymentState.Active ? "good" : "warn")}
            """;
        Html heading = Breadcrumb(visit, "automations", "Automations", current.Name);
        Html content = $"""
            {TitleBar(heading, badges, Buttons(visit, current, isPython: modules.Count > 0))}
            {When(code.Documentation is not null, $"""<p class="muted">{code.Documentation}</p>""")}
            <div id="result" data-keep aria-live="polite"></div>
            <div class="totals">{summary.RenderStatuses()}</div>
            <div class="columns">
            <div><div>{Warnings(visit, opened)}</div>
            {sources.Render()}</div>
            <div>{Card("Versions", $"""<ol class="list">{history}</ol>{LagNote(status)}""")}
            <div>{rejected}</div>
            {(canCall ? ProgramActions.CallForms(visit, code, current.Name, asksForKey: true) : None)}
            <div>{sources.RenderList()}</div></div>
            </div>
            """;
        return Layout.Render(visit, current.Name, "automations", content, isLive: true);
    }

    private static Html Warnings(Visit visit, Deployment? version)
    {
        Html rows = Each(version?.Warnings ?? [], warning => $"""
                <li><span class="grow"><code>{warning.File}:{warning.Line}</code>
                  {visit.Wording.Of(warning.Message)}<br>
                  <span class="muted">{visit.Wording.Of(warning.Hint)}</span></span></li>
                """);
        return rows.IsEmpty ? None : Card("Warnings when it was deployed", $"""<ul class="list">{rows}</ul>""");
    }

    private static Html Buttons(Visit visit, Deployment current, bool isPython)
    {
        Html instances = LinkButton(visit.Link("programs", ("deployment", current.Name)), "Instances");
        Html runs = LinkButton(visit.Link("activity", ("automation", current.Name)), "Activity");
        string plan = visit.Link("rollback-plan", ("name", current.Name), ("version", current.Version));
        Html rollBack = current.Version == 1 ? None : Button(plan, "Roll back…");
        Html edit = isPython ? LinkButton(visit.Link("editor", ("name", current.Name)), "Edit", "primary") : None;
        return $"{instances} {runs} {When(visit.Can(IridiumRoles.Deploy), $"{rollBack} {edit}")}";
    }

    private static Html LagNote(RolloutStatus status) =>
        When(
            status.Rejections.IsEmpty
                && status.Versions.Any(usage => usage.Version < status.Current.Version && usage.Instances > 0),
            $"""<footer class="muted">An idle instance is upgraded at its next call or timer.</footer>"""
        );

    private static Html VersionRow(Visit visit, Deployment version, RolloutStatus status, int shown)
    {
        long instances = status.Versions.FirstOrDefault(usage => usage.Version == version.Version)?.Instances ?? 0;
        long total = Math.Max(1, status.Versions.Sum(usage => usage.Instances));
        string link = visit.Link("deployment", ("name", version.Name), ("version", version.Version));
        Html rollback = version.RolledBackTo is { } earlier ? Muted($"rollback to v{earlier}") : None;
        Html author = version.Author is null ? None : Muted($"by {version.Author}");
        Html note = When(
            !author.IsEmpty || version.Note is not null,
            $"""<span class="note">{version.Note} {author}</span>"""
        );
        return $"""
            <li aria-current="{version.Version == shown}"><a href="{link}"><strong>v{version.Version}</strong>
            <meter value="{instances}" max="{total}" aria-label="Share of the instances"></meter>
            <span class="grow">{Count(instances, "instance")} {rollback}</span>
            {Time(version.DeployedAt)}{note}</a></li>
            """;
    }
}
