using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of deployments, and one deployment with its versions and rollout.</summary>
internal static class DeploymentsPage
{
    private const int PageSize = 100;

    private const int ShownVersions = 20;

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        List<Deployment> deployments = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Skip(visit.Count("skip") ?? 0)
            .Take(PageSize + 1)
            .ToListAsync(visit.Cancellation);
        Html rows = Each(deployments.Take(PageSize), deployment =>
            H(
                $"""
                <tr><td class="name"><a href="{visit.Link(
                    "deployment",
                    ("name", deployment.Name)
                )}">{deployment.Name}</a></td><td>{VersionBadge(deployment)}</td>
                  <td class="wide">{deployment.Kind}</td>
                  <td class="wide grow"><code class="muted">{deployment.File}</code></td>
                  <td>{Time(deployment.DeployedAt)}</td><td class="num"><a class="button small" href="{visit.Link(
                    "programs",
                    ("deployment", deployment.Name)
                )}">Instances</a></td></tr>
                """
            )
        );
        string nextPage = visit.Link("deployments", ("skip", (visit.Count("skip") ?? 0) + PageSize));
        return Layout.Render(
            visit,
            "Deployments",
            "deployments",
            H(
                $"""
                <div class="title"><h1>Deployments</h1>
                  <div class="row end grow">{When(
                    visit.Can(IridiumRoles.Deploy),
                    $"""<a class="button primary" href="{visit.Link("editor")}">New deployment</a>"""
                )}</div></div>
                <section class="card">{Table(
                    rows,
                    EmptyHint(visit),
                    "Name",
                    "Version",
                    "~Kind",
                    "~File",
                    "Deployed",
                    ""
                )}</section>
                {Pager(null, deployments.Count > PageSize ? nextPage : null)}
                """
            ),
            isLive: true
        );
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        DeploymentHandle deployment = visit.Client.GetDeploymentHandle(visit.Name);
        Task<SummaryView> counting = SummaryView.ReadAsync(visit, visit.Name);
        RolloutStatus status = await deployment.GetStatusAsync(visit.Cancellation);
        IReadOnlyList<Deployment> versions = await deployment.ListVersionsAsync(visit.Cancellation);
        Deployment current = status.Current;
        int shown = visit.Count("version") ?? status.Current.Version;
        DeploymentInterface code = await deployment.GetInterfaceAsync(shown, visit.Cancellation);
        IReadOnlyList<PythonModule> modules = await deployment.GetModulesAsync(shown, visit.Cancellation);
        IReadOnlyList<PythonModule>? earlier = versions.Any(version => version.Version == shown - 1)
            ? await deployment.GetModulesAsync(shown - 1, visit.Cancellation)
            : null;
        SummaryView summary = await counting;
        SourceMap map = await SourceMap.ReadAsync(visit, shown, status, summary.Summary);
        var sources = new VersionSources(visit, shown, modules, earlier, map);
        Html rejections = Each(status.Rejections, one => H(
                $"""
                <li><span class="grow"><a href="{visit.Link("program", ("name", one.Program))}">{one.Program}</a>
                  <pre class="error">{visit.Wording.Of(one.Reason)}</pre></span></li>
                """
            ));
        Html history = Each(versions.Reverse().Take(ShownVersions), one => VersionRow(visit, one, status, shown));
        return Layout.Render(
            visit,
            current.Name,
            "deployments",
            H(
                $"""
                <div class="title"><h1><span class="muted wide"><a class="muted" href="{visit.Link(
                    "deployments"
                )}">Deployments</a> / </span>{current.Name}</h1>
                  {VersionBadge(current)}
                  <div class="row end grow"><a class="button" href="{visit.Link(
                    "programs",
                    ("deployment", current.Name)
                )}">Instances</a>
                    <a class="button" href="{visit.Link("runs", ("deployment", current.Name))}">Runs</a>
                    {(visit.Can(IridiumRoles.Deploy) ? Buttons(visit, current, modules.Count > 0) : None)}</div></div>
                {When(code.Documentation is not null, $"""<p class="muted">{code.Documentation}</p>""")}
                <div id="result" data-keep aria-live="polite"></div>
                <div class="totals">{summary.RenderStatuses()}</div>
                <div class="columns">
                  <div>{sources.Render()}</div>
                  <div>{Card("Versions", H($"""<ol class="list">{history}</ol>{LagNote(status)}"""))}
                    <div>{(
                    rejections.IsEmpty
                        ? None
                        : Card("Instances that rejected the upgrade", H($"""<ul class="list">{rejections}</ul>"""))
                )}</div>
                    {(
                    visit.Can(IridiumRoles.Call) && current.Kind == ProgramKind.Service && shown == current.Version
                        ? ProgramActions.CallForms(visit, code, current.Name, asksForKey: true)
                        : None
                )}
                    <div>{sources.RenderList()}</div></div>
                </div>
                """
            ),
            isLive: true
        );
    }

    public static async Task<Html> PromoteAsync(Visit visit)
    {
        Deployment promoted = await visit.Client.GetDeploymentHandle(visit.Name).PromoteAsync(visit.Cancellation);
        return Done(H($"All keys now get version {promoted.Version}."));
    }

    private static Html EmptyHint(Visit visit)
    {
        Html command = When(visit.SeesCluster, $", or run <code>iridium deploy cart.py</code>");
        return H(
            $"Nothing is deployed yet.{When(visit.Can(IridiumRoles.Deploy), $" Choose New deployment{command}.")}"
        );
    }

    private static Html Buttons(Visit visit, Deployment current, bool isPython) =>
        H(
            $"""
            {(
                current.Canary is null
                    ? None
                    : Button(
                        visit.Link("promote", ("name", current.Name)),
                        "Promote",
                        $"Give version {current.Version} to all keys?"
                    )
            )}
            {(current.Version == 1 ? None : RollbackActions.PlanButton(visit, current))}
            {When(
                isPython,
                $"""<a class="button primary" href="{visit.Link("editor", ("name", current.Name))}">Edit</a>"""
            )}
            """
        );

    private static Html LagNote(RolloutStatus status) =>
        When(
            status.Current.Canary is null
                && status.Rejections.IsEmpty
                && status.Versions.Any(usage => usage.Version < status.Current.Version && usage.Instances > 0),
            $"""<footer class="muted">An idle instance is upgraded at its next call or timer.</footer>"""
        );

    private static Html VersionRow(Visit visit, Deployment version, RolloutStatus status, int shown)
    {
        long instances = status.Versions.FirstOrDefault(usage => usage.Version == version.Version)?.Instances ?? 0;
        Html author = When(version.Author is not null, $"""<span class="muted">by {version.Author}</span>""");
        Html note = When(
            !author.IsEmpty || version.Note is not null,
            $"""<span class="note">{version.Note} {author}</span>"""
        );
        return H(
            $"""
            <li aria-current="{version.Version == shown}"><a href="{visit.Link(
                "deployment",
                ("name", version.Name),
                ("version", version.Version)
            )}"><strong>v{version.Version}</strong>
              <meter value="{instances}" max="{Math.Max(
                1,
                status.Versions.Sum(usage => usage.Instances)
            )}" aria-label="Share of the instances"></meter>
              <span class="grow">{instances:N0} {(instances == 1 ? "instance" : "instances")} {When(
                version.RolledBackTo is not null,
                $"""<span class="muted">rollback to v{version.RolledBackTo}</span>"""
            )}</span>
              {Time(version.DeployedAt)}{note}</a></li>
            """
        );
    }
}
