using System.Text.RegularExpressions;
using static Iridium.Dashboard.DashboardPages;

namespace Iridium.Dashboard.Web;

/// <summary>Says which routes exist in a dashboard whose host has chosen its pages.</summary>
/// <remarks>
/// A route that is not shown is not mapped. <see cref="Visit"/> gives each link to it the address
/// <see cref="Nowhere"/>, so no page has to know which others exist.
/// </remarks>
internal static partial class SiteMap
{
    public const string Nowhere = "#nowhere";

    /// <summary>The entries of the navigation.</summary>
    private static readonly (string Page, string Title)[] Sections =
    [
        ("", "Overview"),
        ("runs", "Runs"),
        ("events", "Events"),
        ("failures", "Failures"),
        ("programs", "Programs"),
        ("deployments", "Deployments"),
        ("webhooks", "Webhooks"),
        ("pending", "Pending"),
        ("jobs", "Jobs"),
        ("notebooks", "Notebooks"),
        ("tenant", "Usage"),
    ];

    public static IEnumerable<(string Page, string Title)> SectionsOf(IridiumDashboardOptions options) =>
        Sections.Where(section => (PagesOf(section.Page) & options.Pages) != 0);

    /// <remarks>The root always exists. Without the overview, it leads to the first section.</remarks>
    public static bool Has(IridiumDashboardOptions options, string path) =>
        path.Length == 0 || (PagesOf(path) & options.Pages) != 0;

    /// <summary>Turns the links to hidden pages into text, and hides the forms of their actions.</summary>
    /// <remarks>A tenant's text cannot match, because its quotation marks are encoded.</remarks>
    public static string Unlink(string page) =>
        LinkToNowhere.Replace(page, found => found.Value[0] == 'h' ? "role=\"link\" aria-disabled=\"true\"" : "hidden");

    [GeneratedRegex($"(href|action)=\"{Nowhere}\"")]
    private static partial Regex LinkToNowhere { get; }

    /// <summary>Returns the pages that need a route.</summary>
    private static DashboardPages PagesOf(string path) =>
        path switch
        {
            "" => Overview,
            "runs" or "run" => Runs,
            "events" or "discard" => Events,
            "failures" or "failure" or "open-failures" => Failures,
            "programs" or "program" or "names" or "query" or "input" => Programs,
            "move" or "resume" or "terminate" or "delete" or "restore" or "cancel" => Programs,
            "try-retry" or "retry" or "dismiss" => Programs | Runs,
            "variables" => Programs | Debugger,
            "call" => Programs | Deployments,
            "debug" => Debugger,
            "deployments" or "deployment" or "promote" or "rollback-plan" or "rollback" => Deployments,
            "editor" or "check" or "try" or "test" or "plan" or "deploy" => Deployments,
            "pending" or "complete" or "fail" => Pending,
            "jobs" or "job" or "cancel-job" or "batch" or "try-batch" or "start-batch" => Jobs,
            "notebooks" or "notebook" => Notebooks,
            "webhooks" => DashboardPages.Webhooks,
            "tenant" => Usage,
            _ => throw new InvalidOperationException($"The route '{path}' belongs to no page. Add it to SiteMap."),
        };
}
