using System.Diagnostics;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Palladium;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Next">The value of <c>after</c> for the next page; null on the last page.</param>
/// <param name="Total">The number of programs on all pages; null if they were not counted.</param>
/// <param name="Search">How far the search has come; null without <c>where</c>.</param>
internal sealed record ProgramPage(
    IReadOnlyList<ProgramDescription> Items,
    string? Next,
    long? Total,
    SearchProgress? Search
);

/// <summary>Lists, counts and searches named programs.</summary>
internal static class ListRoutes
{
    public static readonly ApiParameter Where = new(
        "where",
        "string",
        "Only programs for whose variables this Python expression is true."
    );
    private static readonly ApiParameter Total = new(
        "total",
        "boolean",
        "Whether to count all programs that match. The default is true."
    );

    private static readonly ApiParameter Show = new(
        "show",
        "string",
        "The names of up to 8 variables, separated by commas, whose values are returned for each match."
    );

    public static ApiRoute[] All =>
        [
            Get("listPrograms", "/programs", IridiumRoles.Read)
                .WithSummary("Lists named programs, by default ordered by name.")
                .WithParameters([.. ProgramFilters.All, Where, Page.Limit, Total])
                .Returns(ListAsync),
            Get("searchPrograms", "/search", IridiumRoles.Read)
                .WithSummary("Streams the programs that match 'where', and the search's progress, as 'update' events.")
                .WithParameters([.. ProgramFilters.All, Where, Show])
                .Streams<SearchUpdate>(StreamAsync),
            Get("summarizePrograms", "/summary", IridiumRoles.Read)
                .WithSummary("Counts named programs by their status, and by the line at which they wait.")
                .WithParameters([.. ProgramFilters.All.Where(filter => filter.Name != "status")])
                .Returns(request =>
                    request.Client.SummarizeProgramsAsync(ProgramFilters.Read(request), request.Cancellation)
                ),
        ];

    private static async Task<ProgramPage> ListAsync(ApiRequest request)
    {
        ProgramQuery query = ProgramFilters.Read(request);
        bool wantsTotal = request.Text(Total) is null || request.Flag(Total);
        if (request.Text(Where) is { } filter)
            return await SearchAsync(request, filter, query, counts: wantsTotal && query.After is null);
        Page<ProgramDescription> page = await Page.TakeAsync(
            request,
            request.Client.ListProgramsAsync(query, request.Cancellation),
            query.PositionOf
        );
        bool isWhole = query.After is null && page.Next is null;
        long? total =
            !wantsTotal ? null
            : isWhole ? page.Items.Count
            : await request.Client.CountProgramsAsync(query with { After = null }, request.Cancellation);
        return new ProgramPage(page.Items, page.Next, total, Search: null);
    }

    /// <summary>A search that would outlast the request returns what it has, and where to continue.</summary>
    /// <param name="counts">Whether to continue after the page is full.</param>
    private static async Task<ProgramPage> SearchAsync(
        ApiRequest request,
        string filter,
        ProgramQuery query,
        bool counts
    )
    {
        int limit = Page.SizeOf(request);
        long began = Stopwatch.GetTimestamp();
        List<ProgramDescription> matches = [];
        var progress = new SearchProgress();
        var updates = request.Client.SearchProgramsAsync(filter, query, options: null, request.Cancellation);
        await foreach (SearchUpdate update in updates)
        {
            matches.AddRange(update.Matches.Take(limit + 1 - matches.Count));
            progress = update.Progress;
            bool isLate = Stopwatch.GetElapsedTime(began) > request.Options.RequestTimeout / 2;
            if (isLate || (matches.Count > limit && !counts))
                break;
        }
        bool isComplete = progress.Status == SearchStatus.Completed;
        string? next =
            matches.Count > limit ? query.PositionOf(matches[limit - 1])
            : isComplete ? null
            : progress.Last;
        long? total = counts && isComplete ? progress.Matched : null;
        return new ProgramPage([.. matches.Take(limit)], next, total, progress);
    }

    private static Task StreamAsync(ApiRequest request)
    {
        ProgramQuery query = ProgramFilters.Read(request);
        string filter = request.Text(Where)
            ?? throw ApiProblem.BadRequest("'where' must be a Python expression, such as cents > 100.");
        var options = new SearchOptions
        {
            Variables = request.Text(Show)?.Split(',', StringSplitOptions.TrimEntries) ?? [],
        };
        return EventStream.WriteAsync(request, "update", cancellation =>
            request.Client.SearchProgramsAsync(filter, query, options, cancellation)
        );
    }
}
