using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Variables as a tree, of which the browser loads one page of one level at a time.</summary>
/// <param name="Program">Null for a copy in a backtest.</param>
/// <param name="At">The position in the program's history; null for its latest state.</param>
/// <param name="Frame">The frame of local variables; null for those of the main module.</param>
/// <param name="TaskId">The id of a waiting task, to show its local variables.</param>
internal sealed record VariablesView(
    Visit Visit,
    ProgramDescription? Program,
    long? At = null,
    int? Frame = null,
    string? TaskId = null
)
{
    private const string RewindIcon = "M3 12a9 9 0 1 0 3-6.7L3 8m0-5v5h5m4-1v5l3 2";

    public static async Task<Html> RenderPartAsync(Visit visit)
    {
        ProgramDescription? program = await visit.DescribeDebuggedAsync();
        var view = new VariablesView(visit, program, visit.Number("at"), visit.Count("frame"), visit.Text("task"));
        var query = new VariableQuery(visit.Text("path") ?? "", visit.Count("offset") ?? 0) { TaskId = view.TaskId };
        return view.Items(query, await view.ReadAsync(query));
    }

    private Task<VariablePage> ReadAsync(VariableQuery query)
    {
        if (Program is { IsDurable: false })
            return Visit.Program.BrowseVariablesAsync(query, Visit.Cancellation);
        return Visit.UseHistoryAsync(Program, At, history =>
        {
            history.GoTo(At ?? history.End);
            return history.GetVariables(query, Frame);
        });
    }

    public Html Render(VariablePage roots, string empty) =>
        roots.Total == 0 ? Empty($"{empty}") : $"""<ul class="tree">{Items(new VariableQuery(), roots)}</ul>""";

    /// <summary>Renders a closed node, whose variables are loaded when it is opened.</summary>
    public Html RenderClosed(string label) =>
        $"""
            <ul class="tree"><li data-path="{TaskId}"><details data-source="{PartLink("", 0)}">
              <summary class="muted">{label}</summary><ul data-keep></ul></details></li></ul>
            """;

    private Html Items(VariableQuery query, VariablePage page)
    {
        int next = query.Offset + page.Variables.Length;
        Html none = When(page.Total == 0 && TaskId is not null, $"""<li><div class="leaf muted">None</div></li>""");
        Html more = When(
            next < page.Total,
            $"""
            <li><button class="link"
              data-more="{PartLink(query.Path, next)}">{T($"Show more ({page.Total - next:N0} left)")}</button></li>
            """
        );
        return $"{Each(page.Variables, Item)}{none}{more}";
    }

    private Html Item(ProgramVariable variable)
    {
        Html row = $"""
            <span class="key">{variable.Name}</span><span class="value" title="{variable.Type}">{variable.Value}</span>
            """;
        Html size = When(
            variable.Count > 0,
            $"""<span class="size">{variable.Type}{When(variable.Type != "str", $" · {variable.Count:N0}")}</span>"""
        );
        string rewind = Link("debug", ("do", "change"), ("path", variable.Path));
        Html node =
            variable.Count == 0
                ? (Html)$"""<div class="leaf">{row}</div>"""
                : $"""
                    <details data-source="{PartLink(variable.Path, 0)}">
                      <summary>{row}{size}</summary><ul data-keep></ul></details>
                    """;
        Html clock = When(
            Program is not { IsDurable: false } && TaskId is null,
            $"""
            <a class="rewind" href="{rewind}" title="{T("Run back to its last change")}"
              aria-label="{T($"Run back to the last change of {variable.Path}")}">{Icon(RewindIcon)}</a>
            """
        );
        return $"""<li data-path="{variable.Path}">{node} {clock}</li>""";
    }

    private string PartLink(string path, int offset) =>
        Link("variables", ("task", TaskId), ("path", path), ("offset", offset));

    /// <summary>Returns a link that keeps the debugger's position, frame and breakpoints.</summary>
    private string Link(string page, params (string, object?)[] query) =>
        Visit.LinkInto(page, Program, [("at", At), ("frame", Frame), .. query, .. DebuggerPage.BreakpointsOf(Visit)]);
}
