using System.Text.RegularExpressions;
using Iridium.AspNetCore;

namespace Iridium.Dashboard.Web;

internal delegate Task<Html> Renderer(Visit visit);

/// <summary>Whom a route is worded for. It grants nothing: roles decide what a caller may do.</summary>
internal enum Audience
{
    Operators,

    /// <summary>The route belongs to the console, which speaks of automations, events and runs.</summary>
    Customers,

    /// <summary>The route follows the page that has led to it.</summary>
    Both,
}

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
    public Audience Audience { get; init; }

    /// <summary>
    /// Whether it takes one of its tenant's few places for requests that compile or replay. A page that needs no
    /// worker must not, or it would wait behind those while the worker is busy.
    /// </summary>
    public bool IsCostly { get; init; } = true;

    /// <summary>Whether it renders a part of a page, and so must not answer an error with a whole one.</summary>
    public bool IsPart => Path is "variables" or "steps" or "event-data";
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

    public IEnumerable<DashboardRoute> Sections => routes.Where(route => route.Title is not null && IsShown(route));

    public DashboardRoute this[string path] => _routes[path];

    public bool HasConsole => Sections.Any(route => route.Audience == Audience.Customers);

    /// <summary>Returns a caller's navigation. A customer's has only the console, if there is one.</summary>
    public IEnumerable<DashboardRoute> SectionsOf(IridiumCaller caller) =>
        caller.IsBound && HasConsole ? Sections.Where(route => route.Audience == Audience.Customers) : Sections;

    /// <summary>Returns the page at which a caller starts.</summary>
    public DashboardRoute HomeOf(IridiumCaller caller) => SectionsOf(caller).First();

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
