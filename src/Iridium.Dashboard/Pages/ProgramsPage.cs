using Iridium.Actors.Engine.Store;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of programs with its totals. It reads only indexes.</summary>
internal sealed class ProgramsPage(Visit visit)
{
    /// <summary>Keeps the filter from listing every deployment of a large tenant on each request.</summary>
    private const int MaxDeploymentChoices = 200;

    /// <summary>The filters that the form has fields for.</summary>
    private static readonly string[] Fields = ["deployment", "prefix", "label"];

    private readonly ProgramFilter _filter = new(visit);

    private ProgramQuery Query => _filter.Query;

    private ProgramOrder Order =>
        visit.Text("order") switch
        {
            "newest" => ProgramOrder.Newest,
            "oldest" => ProgramOrder.Oldest,
            _ => ProgramOrder.Name,
        };

    public static Task<Html> RenderAsync(Visit visit) => new ProgramsPage(visit).RenderAsync();

    private async Task<Html> RenderAsync()
    {
        ProgramQuery anyStatus = Query with { Status = null };
        Task<ProgramSummary> counting = visit.Client.SummarizeProgramsAsync(anyStatus, visit.Cancellation);
        Task<Html> listing = PageAsync(Query with { After = visit.Text("after"), Order = Order });
        await Task.WhenAll(counting, listing);
        var summary = new SummaryView(visit, Query, await counting, (status, line) =>
            visit.LinkWith(("status", status), ("waiting", line))
        );
        bool showsLines = Query is { WaitingAt: null, Status: null or ProgramStatus.Waiting };
        Html lines = showsLines ? await summary.RenderLinesAsync() : None;
        Html removable = Each(
            (await _filter.DescribeAsync()).Where(one => one.Name != "status" && !Fields.Contains(one.Name)),
            one => FilterChip(visit.LinkWith((one.Name, null)), one.Text)
        );
        ProgramDescription[] scripts =
            _filter.IsEmpty && visit.Text("after") is null
                ? [.. (await visit.Client.ListScriptsAsync(visit.Cancellation)).Scripts.TakeLast(PageSize)]
                : [];
        Html content = $"""
            <h1>Programs</h1>{await FormAsync()}
            <div class="row totals">{removable}{summary.RenderStatuses(isFilter: true)}</div>
            <div>{When(!lines.IsEmpty, $"""<ul class="card list lines">{lines}</ul>""")}</div>
            <div>{await listing}</div>
            {(scripts.Length > 0 ? Card("Unnamed scripts", Rows(scripts, None, isSelectable: false)) : None)}
            """;
        return Layout.Render(visit, "Programs", "programs", content, isLive: true);
    }

    private async Task<Html> PageAsync(ProgramQuery query)
    {
        IAsyncEnumerable<ProgramDescription> list = visit.Client.ListProgramsAsync(query, visit.Cancellation);
        (List<ProgramDescription> programs, Html pager) = await ReadPageAsync(visit, list, PageSize, query.PositionOf);
        Html empty = _filter.IsEmpty
            ? $"""
                There are no programs yet.
                <a href="{visit.Link("editor")}">Deploy a module</a>; its first call creates an instance.
                """
            : (Html)$"""No program matches. <a href="{visit.Link("programs")}">Clear the filters</a>.""";
        return $"{Listing(programs, empty)}{pager}";
    }

    private Html Listing(List<ProgramDescription> programs, Html empty)
    {
        // A batch acts on one deployment. A complete list that has only one needs no filter for it.
        bool isWhole = visit.Text("after") is null && programs.Count < PageSize;
        string[] listed = [.. programs.Select(program => program.Deployment).Distinct()];
        string? deployment = Query.Deployment ?? (isWhole && listed is [{ Length: > 0 } only] ? only : null);
        Html actions =
            programs.Count > 0 && deployment is not null ? BatchPage.RenderActions(visit, _filter, deployment) : None;
        Html hint = When(
            programs.Count > 0 && deployment is null && visit.Can(IridiumRoles.Operate) && visit.Site.Has("batch"),
            $"""<p class="batch muted">Choose a deployment to act on many of its programs at once.</p>"""
        );
        Html rows = Rows(programs, empty, isSelectable: !actions.IsEmpty);
        return $"""<section class="card" id="programs">{actions}{hint}{rows}</section>""";
    }

    private async Task<Html> FormAsync()
    {
        List<string> deployments = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Take(MaxDeploymentChoices)
            .Select(one => one.Name)
            .ToListAsync(visit.Cancellation);
        Html choices = Each(deployments.Union(Query.Deployment is null ? [] : [Query.Deployment]), name =>
            $"""<option value="{name}" {When(name == Query.Deployment, $"selected")}>{name}</option>"""
        );
        return $"""
            <form class="filters" action="programs" data-filter role="search">
              <label>Deployment <select name="deployment"><option value="">All</option>{choices}</select></label>
              <label>Name <input type="search" name="prefix" value="{Query.NamePrefix}" placeholder="Starts with"
                autocomplete="off"></label>
              <label>Label <input name="label" value="{visit.Text("label")}" placeholder="customer=ada"
                pattern="[\w.\-]+=.*" title="A name and a value, such as customer=ada" autocomplete="off"
                data-manual></label>
              <input type="hidden" name="order" value="{visit.Text("order")}"><button class="primary">Search</button>
              {_filter.HiddenFields(Fields)}
            </form>
            """;
    }

    private Html Rows(IEnumerable<ProgramDescription> programs, Html empty, bool isSelectable)
    {
        Html rows = Each(programs, program => Row(program, isSelectable));
        if (rows.IsEmpty)
            return Empty(empty);
        Html created = Order switch
        {
            ProgramOrder.Newest => SortLink("Created", "oldest", "↓"),
            ProgramOrder.Oldest => SortLink("Created", "newest", "↑"),
            _ => SortLink("Created", "newest", ""),
        };
        Html all = When(
            isSelectable,
            $"""<td class="select"><input type="checkbox" data-select-all aria-label="Select all on this page"></td>"""
        );
        return $"""
            <div class="scroll"><table><thead><tr>{all}
              <th scope="col">{SortLink("Name", null, Order == ProgramOrder.Name ? "↑" : "")}</th>
              <th scope="col">Status</th>
              <th scope="col" class="wide">Version</th>
              {When(visit.SeesCluster, $"""<th scope="col" class="wide">Node</th>""")}
              <th scope="col" class="wide">{created}</th>
              <th scope="col" class="wide">Last failure or labels</th></tr></thead>
            <tbody>{rows}</tbody></table></div>
            """;
    }

    private Html SortLink(string heading, string? order, string arrow) =>
        $"""<a href="{visit.LinkWith(("order", order))}" title="Sort by this column">{heading} {arrow}</a>""";

    private Html Row(ProgramDescription program, bool isSelectable)
    {
        string name = program.Id.Name;
        Html box = When(
            isSelectable,
            $"""
            <td class="select"><input type="checkbox" form="batch" name="program" value="{name}"
              aria-label="Select {name}"></td>
            """
        );
        string tone = program.Status == ProgramStatus.Failed ? "error" : "past";
        IEnumerable<string> labels = program.Labels.Select(label => $"{label.Key}={label.Value}");
        Html detail = program.LastFailure is { } failure
            ? $"""{Time(failure.Time)} <span class="{tone}">{visit.Wording.Of(failure)}</span>"""
            : Muted(string.Join(", ", labels));
        return $"""
            <tr data-path="{name}">{box}<td class="name"><a href="{visit.Link("program", program.Id)}">{name}</a></td>
              <td>{Status(program.Status)} <span class="muted wide">{program.WaitingAt?.ToString()}</span></td>
              <td class="wide">{(program.Version > 0 ? $"v{program.Version}" : "–")}</td>
              {When(visit.SeesCluster, $"""<td class="wide">{program.Node ?? "–"}</td>""")}
              <td class="wide">{Time(program.CreatedAt)}</td><td class="wide grow">{detail}</td></tr>
            """;
    }
}
