using Iridium.AspNetCore.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Next">The value of <c>after</c> for the next page; null on the last page.</param>
/// <param name="Total">The number of programs on all pages; null if they were not counted.</param>
internal sealed record ProgramPage(IReadOnlyList<ProgramDescription> Items, string? Next, long? Total);

/// <summary>Lists and counts named programs.</summary>
internal static class ListRoutes
{
    private static readonly ApiParameter Total = new(
        "total",
        "boolean",
        "Whether to count all programs that match. The default is true."
    );

    public static ApiRoute[] All =>
        [
            Get("listPrograms", "/programs", IridiumRoles.Read)
                .WithSummary("Lists named programs, by default ordered by name.")
                .WithParameters([.. ProgramFilters.All, Page.Limit, Total])
                .Returns(ListAsync),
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
        return new ProgramPage(page.Items, page.Next, total);
    }
}
