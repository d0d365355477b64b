using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The groups of failures of a period, and one group.</summary>
internal static class FailuresPage
{
    /// <summary>The lines that are shown on each side of the one that fails.</summary>
    private const int ContextLines = 6;

    private const string NoneOpen = "Every failure was seen by its caller, retried or dismissed";

    private static readonly string[] Periods = ["1h", "24h", "7d", "30d"];

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        var period = Period.Of(visit, "24h");
        var query = new FailureQuery { Since = period.Since, Deployment = visit.Text("deployment") };
        IReadOnlyList<FailureGroup> groups = await visit.Client.Failures.ListAsync(query, visit.Cancellation);
        int skip = visit.Count("skip") ?? 0;
        Html rows = await EachAsync(groups.Skip(skip).Take(ShortPageSize), group => RowAsync(visit, group, period));
        Html list = rows.IsEmpty
            ? Empty($"No run has failed {period.Phrase}.")
            : $"""<ul class="list groups">{rows}</ul>""";
        string failures = Count(groups.Sum(group => group.Count), "failure");
        Html total = When(
            groups.Count > 0,
            $"""<p class="muted">{failures} {period.Phrase}, in {Count(groups.Count, "group")}.</p>"""
        );
        Html deployment = query.Deployment is { } name ? FilterChip(visit.LinkWith(("deployment", null)), name) : None;
        Html next = Pager(visit, "skip", groups.Count > skip + ShortPageSize ? skip + ShortPageSize : null);
        Html title = TitleBar("Failures", deployment, period.RenderPicker(visit, Periods));
        Html content = $"""{title}<div class="lead">{total}</div><section class="card">{list}</section>{next}""";
        return Layout.Render(visit, "Failures", "failures", content, isLive: true);
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        var period = Period.Of(visit, "24h");
        FailureGroup group = await FindAsync(visit, period.Since);
        Deployment? current = await DeploymentOfAsync(visit, group);
        Chart chart = Chart.Of("Failures", period, period.Distribute(group.Counts), "failing");
        Html actions = $"{OpenPart(visit, group)}{Buttons(visit, group, current, "")}";
        Html facts = FactCard(
            ("Deployment", current is null ? None : DeploymentLink(visit, group.Deployment)),
            ("Versions", string.Join(", ", group.Versions.Select(version => $"v{version}"))),
            ("First", Time(group.FirstAt)),
            ("Last", Time(group.LastAt)),
            ("Last in", ProgramLink(visit, group.LastProgram)),
            ("Programs", Anchor(ProgramsLink(visit, group), "All that have failed here"))
        );
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "failures", "Failures", TitleOf(group)), FixedBadge(group, current), actions)}
            <div class="notice bad"><strong>{visit.Wording.Of(group)}</strong></div>{facts}
            <div class="columns"><div>{await SourceAsync(visit, group, current)}</div>
            <div>{chart.Render()}<div class="row end">{period.RenderPicker(visit, Periods)}</div></div></div>
            """;
        return Layout.Render(visit, TitleOf(group), "failures", content, isLive: true);
    }

    /// <summary>
    /// Renders how many programs of a group are still failed. That reads each of them, so no page waits for it.
    /// </summary>
    public static async Task<Html> RenderOpenAsync(Visit visit)
    {
        FailureGroup group = await FindAsync(visit, DateTimeOffset.UtcNow);
        var query = new ProgramQuery { FailureGroup = group.Id, Status = ProgramStatus.Failed };
        long open = await visit.Client.CountProgramsAsync(query, visit.Cancellation);
        if (open == 0)
            return $"""<span class="badge" title="{NoneOpen}">None open</span>""";
        string batch = visit.Link(
            "batch",
            ("do", JobAction.Retry),
            ("deployment", group.Deployment),
            ("failure", group.Id),
            ("status", query.Status)
        );
        bool canRetry =
            visit.Can(IridiumRoles.Operate) && await DeploymentOfAsync(visit, group) is { Kind: ProgramKind.Service };
        Html retry = canRetry ? LinkButton(batch, "Retry all", "small") : None;
        string programs = ProgramsLink(visit, group, ProgramStatus.Failed);
        return $"""<a class="badge bad" href="{programs}">{open:N0} open</a>{retry}""";
    }

    /// <summary>Renders a group without its counts over time.</summary>
    public static async Task<Html> BriefRowAsync(Visit visit, FailureGroup group, Period period, bool showsTenant)
    {
        Deployment? current = await DeploymentOfAsync(visit, group);
        Html tenant = showsTenant ? Badge(visit.Caller.Tenant, "info") : None;
        Html summary = await SummaryAsync(visit, group, current, period, tenant);
        Html debug = DebugButton(visit, group, "small");
        return $"""<li class="group">{summary}<strong class="num">{group.Count:N0}</strong> {debug}</li>""";
    }

    public static string ProgramsLink(Visit visit, FailureGroup group, ProgramStatus? status = null) =>
        visit.Link(
            "programs",
            ("deployment", group.Deployment.Length == 0 ? null : group.Deployment),
            ("failure", group.Id),
            ("status", status)
        );

    public static string TitleOf(FailureGroup group) =>
        group.Line > 0 ? Format($"{group.Exception} at {group.File}:{group.Line}") : group.Exception;

    private static async Task<FailureGroup> FindAsync(Visit visit, DateTimeOffset since) =>
        await visit.Client.Failures.GetAsync(visit.Text("id") ?? "", since, visit.Cancellation)
        ?? throw Visit.NotFound(
            "There is no such group of failures. A group is kept for 30 days after its last failure."
        );

    private static async Task<Deployment?> DeploymentOfAsync(Visit visit, FailureGroup group) =>
        group.Deployment.Length == 0
            ? null
            : await visit.Client.GetDeploymentAsync(group.Deployment, visit.Cancellation);

    private static async Task<Html> RowAsync(Visit visit, FailureGroup group, Period period)
    {
        Deployment? current = await DeploymentOfAsync(visit, group);
        FailureGroup? counted = await visit.Client.Failures.GetAsync(group.Id, period.Since, visit.Cancellation);
        Html buttons = Buttons(visit, group, current, "small");
        return $"""
            <li class="group" data-path="{group.Id}">{await SummaryAsync(visit, group, current, period, None)}
              {Chart.Sparkline(period.Distribute(counted?.Counts ?? []))}<strong class="num">{group.Count:N0}</strong>
              <span class="row end actions">{OpenPart(visit, group)}{buttons}</span></li>
            """;
    }

    private static async Task<Html> SummaryAsync(
        Visit visit,
        FailureGroup group,
        Deployment? current,
        Period period,
        Html tenant
    )
    {
        Html settled = await RunView.SettledBadgeAsync(visit, group.LastProgram, group.LastAt);
        Html before = FixedBadge(group, current);
        string link = visit.Link("failure", ("id", group.Id), ("since", period.Text));
        Html last = When(group.LastProgram.Length > 0, $" in {ProgramLink(visit, group.LastProgram)}");
        return $"""
            <span class="grow"><a class="heading" href="{link}">{TitleOf(group)}</a> {tenant} {before}
              <span class="clip {(before.IsEmpty ? "error" : "past")}">{visit.Wording.Of(group)}</span>
              <span class="muted clip">Last {Time(group.LastAt)}{last} {settled}</span></span>
            """;
    }

    /// <summary>Marks a group that has not failed since a later version was deployed.</summary>
    private static Html FixedBadge(FailureGroup group, Deployment? current) =>
        current is { Version: > 1 } && current.DeployedAt > group.LastAt
            ? Badge($"Before v{current.Version}", "")
            : None;

    private static Html OpenPart(Visit visit, FailureGroup group)
    {
        string part = visit.Link("open-failures", ("id", group.Id));
        return $"""<span class="row" data-keep data-path="{group.Id}" data-part="{part}"></span>""";
    }

    private static Html DebugButton(Visit visit, FailureGroup group, string style)
    {
        string debug = visit.Link("debug", ("name", group.LastProgram), ("do", "failure"));
        return When(group.LastProgram.Length > 0, $"""<a class="button {style}" href="{debug}">Debug</a>""");
    }

    private static Html Buttons(Visit visit, FailureGroup group, Deployment? current, string style)
    {
        string editor = visit.Link("editor", ("name", group.Deployment), ("file", group.File), ("line", group.Line));
        bool canEdit = current is not null && group.Line > 0 && visit.Can(IridiumRoles.Deploy);
        return $"{DebugButton(visit, group, style)}{(canEdit ? LinkButton(editor, "Edit", style) : None)}";
    }

    /// <summary>Renders the lines around the failure, in the latest version that has failed there.</summary>
    private static async Task<Html> SourceAsync(Visit visit, FailureGroup group, Deployment? current)
    {
        if (current is null || group.Line == 0 || group.Versions.IsEmpty)
            return None;
        int version = group.Versions[^1];
        DeploymentHandle deployment = visit.Client.GetDeploymentHandle(group.Deployment);
        if (await deployment.FindVersionAsync(version, visit.Cancellation) is null)
            return None;
        IReadOnlyList<PythonModule> modules = await deployment.GetModulesAsync(version, visit.Cancellation);
        var source = new SourceLines(modules.FirstOrDefault(module => module.File == group.File)?.Text);
        Html lines = Each(source.Range(group.Line - 1 - ContextLines, 2 * ContextLines + 1), index =>
        {
            Html number = $"""<span class="number">{index + 1}</span>""";
            string style = index + 1 == group.Line ? "wrong" : "";
            return $"""<div class="line {style}">{number}<code>{source[index]}</code></div>""";
        });
        return Card(
            group.File,
            $"""<div class="source" data-python tabindex="0">{lines}</div>""",
            Muted($"Version {version}")
        );
    }
}
