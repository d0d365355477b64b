using Iridium.Actors.Engine.Store;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The totals of programs by status and by waiting line, as links to their lists.</summary>
/// <param name="Link">Returns the address of the list, given the status and the line to filter by.</param>
internal sealed record SummaryView(
    Visit Visit,
    ProgramQuery Query,
    ProgramSummary Summary,
    Func<ProgramStatus?, SourceLocation?, string> Link
)
{
    /// <summary>Keeps the summary to the source lines at which most programs wait.</summary>
    private const int ShownLines = 4;

    public static async Task<SummaryView> ReadAsync(Visit visit, string? deployment)
    {
        var query = new ProgramQuery { Deployment = deployment };
        ProgramSummary summary = await visit.Client.SummarizeProgramsAsync(query, visit.Cancellation);
        return new SummaryView(visit, query, summary, (status, line) =>
            visit.Link("programs", ("deployment", deployment), ("status", status), ("waiting", line))
        );
    }

    /// <param name="isFilter">Whether the page shows one of the lists, whose link is then marked.</param>
    public Html RenderStatuses(bool isFilter = false)
    {
        IEnumerable<StatusCount> statuses = Summary.Statuses;
        if (Query.Status is { } chosen && statuses.All(one => one.Status != chosen))
            statuses = statuses.Append(new StatusCount(chosen, 0));
        Html all = CountChip(Link(null, Query.WaitingAt), "All", Summary.Total, isFilter && Query.Status is null);
        Html each = Each(statuses, one =>
            CountChip(
                Link(one.Status, Query.WaitingAt),
                one.Status,
                one.Count,
                one.Status == Query.Status,
                ToneOf(one.Status)
            )
        );
        return $"""<div class="chips" role="group" aria-label="Programs by status">{all}{each}</div>""";
    }

    /// <summary>Renders the lines at which most programs wait, as the items of a list.</summary>
    public Task<Html> RenderLinesAsync() => EachAsync(Summary.Lines.Take(ShownLines), LineAsync);

    /// <remarks>
    /// The text comes from a program that waits there, because that may run the code of an old version.
    /// </remarks>
    private async Task<Html> LineAsync(LineCount line)
    {
        ProgramDescription? sample = await Visit
            .Client.ListProgramsAsync(Query with { Status = null, WaitingAt = line.WaitingAt }, Visit.Cancellation)
            .FirstOrDefaultAsync(Visit.Cancellation);
        string? source = sample?.Tasks.FirstOrDefault(task => task.Line == line.WaitingAt.Line)?.Source;
        return $"""
            <li><a href="{Link(null, line.WaitingAt)}"><strong class="tally">{line.Count:N0}</strong>
              <span class="muted">waiting at {line.WaitingAt}</span><code class="grow clip">{source}</code></a></li>
            """;
    }
}
