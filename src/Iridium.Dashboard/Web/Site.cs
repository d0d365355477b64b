using System.Text.RegularExpressions;

namespace Iridium.Dashboard.Web;

internal delegate Task<Html> Renderer(Visit visit);

/// <param name="Pages">The pages that need it.</param>
/// <param name="Role">The role that a caller needs.</param>
/// <param name="Title">Its entry in the navigation; null if it has none.</param>
internal sealed record DashboardRoute(
    string Method,
    string Path,
    DashboardPages Pages,
    Renderer Render,
    IridiumRoles Role,
    string? Title = null,
    bool IsClusterWide = false
)
{
    /// <summary>Whether it only waits for a program. Every other route compiles, replays or renders.</summary>
    public bool IsTraffic => Path is "call" or "query" or "input";
}

/// <summary>One mounted dashboard: the routes of the pages that its host has chosen, and its caches.</summary>
/// <remarks>
/// A route that is not shown is not mapped. <see cref="Visit"/> gives each link to it the address
/// <see cref="Nowhere"/>, so no page has to know which others exist.
/// </remarks>
internal sealed partial class Site(IridiumDashboardOptions options, DashboardRoute[] routes)
{
    public const string Nowhere = "#nowhere";

    private readonly Dictionary<string, DashboardRoute> _routes = routes.ToDictionary(route => route.Path);

    public IridiumDashboardOptions Options => options;

    public HistoryCache Histories { get; } = new();

    public FailedCopies FailedCopies { get; } = new();

    public BackgroundReads Reads { get; } = new();

    public ActivityCache Activity { get; } = new();

    /// <summary>The entries of the navigation.</summary>
    public IEnumerable<DashboardRoute> Sections => routes.Where(route => route.Title is not null && IsShown(route));

    /// <remarks>The root always exists. Without the overview, it leads to the first section.</remarks>
    public bool Has(string path) => path.Length == 0 || IsShown(_routes[path]);

    /// <summary>Turns the links to hidden pages into text, and hides the forms of their actions.</summary>
    /// <remarks>A tenant's text cannot match, because its quotation marks are encoded.</remarks>
    public static string Unlink(string page) =>
        LinkToNowhere.Replace(page, found => found.Value[0] == 'h' ? "role=\"link\" aria-disabled=\"true\"" : "hidden");

    [GeneratedRegex($"(href|action)=\"{Nowhere}\"")]
    private static partial Regex LinkToNowhere { get; }

    private bool IsShown(DashboardRoute route) => (route.Pages & options.Pages) != 0;
}
