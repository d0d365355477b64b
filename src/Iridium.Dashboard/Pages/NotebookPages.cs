using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of notebooks, and the cells of one.</summary>
internal static class NotebookPages
{
    /// <summary>Each line that is highlighted is an element. The rest of a longer cell is plain text.</summary>
    private const int SeparateLines = 200;

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        var list = visit.Client.Notebooks.ListAsync(visit.Text("after"), visit.Cancellation);
        (List<ProgramDescription> notebooks, Html next) = await ReadPageAsync(visit, list, PageSize, one => one.Id.Key);
        Html empty = $"There are no notebooks. An agent with code mode creates one for each conversation.";
        Html table = Table(
            notebooks,
            empty,
            new("Name", one => Anchor(visit.Link("notebook", ("name", one.Id.Key)), one.Id.Key)),
            new("Status", one => Status(one.Status)),
            new("#Calls", one => one.Calls),
            new("~Created", one => Time(one.CreatedAt))
        );
        Html content = $"""<h1>Notebooks</h1><section class="card">{table}</section>{next}""";
        return Layout.Render(visit, "Notebooks", "notebooks", content, isLive: true);
    }

    /// <remarks>The page is not live, because reading the cells activates the notebook.</remarks>
    public static async Task<Html> RenderAsync(Visit visit)
    {
        INotebook notebook = visit.Client.Notebooks.Get(visit.Text("name") ?? "");
        IReadOnlyList<Cell> cells = await notebook.GetCellsAsync(visit.Cancellation);
        Html cards = Each(cells, cell => CellCard(visit, notebook.Id, cell));
        Html details = LinkButton(visit.Link("program", notebook.Id), "Variables and timeline");
        Html title = TitleBar(Breadcrumb(visit, "notebooks", "Notebooks", notebook.Name), None, details);
        Html content = $"{title}{(cells.Count == 0 ? Empty($"The notebook has run no cell yet.") : cards)}";
        return Layout.Render(visit, notebook.Name, "notebooks", content);
    }

    /// <summary>Returns a link to the cells of a program that is a notebook, and nothing for any other.</summary>
    public static Html LinkFrom(Visit visit, ProgramId program) =>
        When(
            program.Key.Length > 0 && visit.Client.Notebooks.Get(program.Key).Id == program,
            $"""<a class="button" href="{visit.Link("notebook", ("name", program.Key))}">Cells</a>"""
        );

    private static Html CellCard(Visit visit, ProgramId program, Cell cell)
    {
        CellResult result = cell.Result;
        Html status = result.Status switch
        {
            CellStatus.Completed => Badge("Completed", "good"),
            CellStatus.Failed => Badge("Failed", "bad"),
            CellStatus.WaitingForApproval => Badge("Waiting for approval", "warn"),
            _ => Badge("Running", "info"),
        };
        var source = new SourceLines(cell.Code);
        Html lines = Each(source.Range(0, SeparateLines), index =>
            $"<code>{Invisible.Escape($"{source[index]}")}</code>\n"
        );
        Html code = $"{lines}{Invisible.Escape($"{source.From(SeparateLines)}")}";
        Html calls = $"{Each(result.ToolCalls, CallRow)}{Each(result.Pending, PendingRow)}";
        string? error = result.Error?.Traceback is { Length: > 0 } traceback ? traceback : result.Error?.Message;
        Html content = $"""
            <pre class="cell code" tabindex="0" data-python>{code}</pre>
            {When(!calls.IsEmpty, $"""<ul class="list">{calls}</ul>""")}
            {Block(visit.Wording.Of(result.Output), "")}{Block(result.Value, "returned")}
            {Block(visit.Wording.Of(error), "error")}
            """;
        // The debugger runs back from the end of the history to the cell's first statement.
        bool IsStatement(int index) => source[index].Span.TrimStart() is [not ('#' or '`'), ..];
        int line = 1 + source.Range(0, source.Count).FirstOrDefault(IsStatement);
        string debug = visit.Link("debug", program, ("do", "reverse"), ("break", $"<cell {cell.Number}>:{line}"));
        Html aside =
            $"""<span class="row">{Time(cell.StartedAt)}{status}{LinkButton(debug, "Debug", "small")}</span>""";
        return Card($"Cell {cell.Number}", content, aside);
    }

    private static Html Block(string? text, string style) =>
        When(!string.IsNullOrEmpty(text), $"""<pre class="cell {style}" tabindex="0">{text}</pre>""");

    private static Html CallRow(ToolCall call) =>
        $"""
            <li>{Badge($"{call.Status}", "")}<code class="grow clip">{call.Tool} {call.Arguments}</code>
              <code class="muted clip">{call.Result}</code></li>
            """;

    private static Html PendingRow(PendingCall call) =>
        $"""
            <li>{Badge("Needs approval", "warn")}<code class="grow">{call.Function} {call.Arguments}</code>
              <code class="muted clip">{call.Id}</code></li>
            """;
}
