using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The list of programs. It reads one page of an index and counts nothing, so the number of programs does not matter.
/// </summary>
internal static class ProgramsPage
{
    private const int PageSize = 50;

    private const int MaxDeploymentChoices = 200;

    private static readonly string[] Filters = ["prefix", "deployment", "version", "status", "failed"];

    public static async Task<Html> RenderAsync(Visit visit)
    {
        var query = new ProgramQuery
        {
            NamePrefix = visit.Text("prefix"),
            Deployment = visit.Text("deployment"),
            HasFailure = visit.Text("failed") is not null,
            After = visit.Text("after"),
            Version = visit.Text("deployment") is null ? null : visit.Count("version"),
            Status =
                Enum.TryParse(visit.Text("status"), ignoreCase: true, out ProgramStatus status)
                && Enum.IsDefined(status)
                    ? status
                    : null,
        };
        List<ProgramDescription> programs = await visit
            .Client.ListProgramsAsync(query, visit.Cancellation)
            .Take(PageSize + 1)
            .ToListAsync(visit.Cancellation);
        List<string> deployments = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Take(MaxDeploymentChoices)
            .Select(one => one.Name)
            .ToListAsync(visit.Cancellation);
        bool isFiltered = query != new ProgramQuery();
        IEnumerable<ProgramDescription> scripts = isFiltered
            ? []
            : (await visit.Client.ListScriptsAsync(visit.Cancellation)).Scripts.TakeLast(PageSize);
        (string, object?)[] filters = [.. Filters.Select(name => (name, (object?)visit.Text(name)))];
        Html empty = isFiltered
            ? H($"""No program matches. <a href="{visit.Link("programs")}">Clear the filters</a>.""")
            : H(
                $"""There are no programs yet. <a href="{visit.Link("deployments")}">Deploy a module</a>; its first call creates an instance."""
            );
        return Layout.Render(
            visit,
            "Programs",
            "programs",
            H(
                $"""
                <h1>Programs</h1>
                <form class="filters" action="programs" data-filter role="search">{TenantField(visit)}
                  <label class="grow">Name <input type="search" name="prefix" value="{query.NamePrefix}" placeholder="Starts with, such as cart/ada" autocomplete="off"></label>
                  {Choice(
                    "Deployment",
                    "deployment",
                    deployments.Union(query.Deployment is null ? [] : [query.Deployment]),
                    query.Deployment
                )}
                  <label>Version <input type="number" min="1" name="version" value="{query.Version}" placeholder="All" {When(
                    query.Deployment is null,
                    $"disabled"
                )}></label>
                  {Choice("Status", "status", Enum.GetNames<ProgramStatus>(), query.Status?.ToString())}
                  <label class="check"><input type="checkbox" name="failed" value="1" {When(
                    query.HasFailure,
                    $"checked"
                )}> With a failure</label>
                </form>
                <section class="card">{Rows(visit, programs.Take(PageSize), empty)}</section>
                <div class="row end">
                  {When(
                    query.After is not null,
                    $"""<a class="button" href="{visit.Link("programs", filters)}">First page</a>"""
                )}
                  {When(
                    programs.Count > PageSize,
                    $"""<a class="button" rel="next" href="{visit.Link("programs", [.. filters, ("after", programs[PageSize - 1].Id.Name)])}">Next page</a>"""
                )}
                </div>
                {(scripts.Any() ? Card("Unnamed scripts", Rows(visit, scripts, None)) : None)}
                """
            ),
            isLive: true
        );
    }

    private static Html Choice(string label, string name, IEnumerable<string> values, string? chosen) =>
        H(
            $"""
            <label>{label} <select name="{name}"><option value="">All</option>
              {Each(values, value =>
                H($"""<option value="{value}" {When(value == chosen, $"selected")}>{value}</option>""")
            )}</select></label>
            """
        );

    private static Html Rows(Visit visit, IEnumerable<ProgramDescription> programs, Html empty) =>
        Table(
            Each(programs, program =>
                H(
                    $"""
                    <tr><td class="name"><a href="{visit.Link("program", program.Id)}">{program.Id.Name}</a>
                        {When(
                        program.LastFailure is not null,
                        $"""<span class="error clip narrow">{program.LastFailure!.Type}</span>"""
                    )}</td><td>{Status(program.Status)} <span class="muted wide">{program.WaitingAt?.ToString()}</span></td>
                      <td class="wide">{(program.Version > 0 ? $"v{program.Version}" : "–")}</td><td class="wide">{(
                        visit.SeesCluster ? program.Node : null
                    ) ?? "–"}</td>
                      <td class="num">{program.Calls:N0}</td><td class="wide">{Time(program.NextWakeUp)}</td>
                      <td class="wide grow">{When(
                        program.LastFailure is not null,
                        $"""{Time(program.LastFailure!.Time)} <span class="error">{program.LastFailure.Message}</span>"""
                    )}</td></tr>
                    """
                )
            ),
            empty,
            "Name",
            "Status",
            "~Version",
            visit.SeesCluster ? "~Node" : "~Location",
            "#Calls",
            "~Next timer",
            "~Last failure"
        );
}
