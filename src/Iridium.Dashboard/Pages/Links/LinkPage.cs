namespace Iridium.Dashboard.Pages;

/// <summary>
/// What a link from another site shows: a form with the link's parameters, and nothing of any tenant.
/// </summary>
internal static class LinkPage
{
    /// <summary>Anyone can ask for this page, so it must stay small.</summary>
    private const int MaxFields = 64;

    public static Html Render(HttpContext context, IridiumDashboardOptions options, DashboardRoute route)
    {
        Html fields = Each(
            context.Request.Query.SelectMany(one => one.Value.Select(value => (one.Key, value))).Take(MaxFields),
            one => $"""<label>{one.Key} <input class="code" name="{one.Key}" value="{one.value}"></label>"""
        );
        Html form = $"""
            <form class="card centered" action="./{route.Path}">
              <h1>{(route.Path.Length == 0 ? T("Open the dashboard?") : T($"Open {route.Path}?"))}</h1>
              <p class="muted">{T("You have come from another site. Continue only if you meant to open this page.")}</p>
              {fields}<button class="primary">{T("Open")}</button>
            </form>
            """;
        // The script loads the page again when the address's fragment changes, which the other site could cause.
        return Layout.Render(options, null, T("Open a link"), null, form, hasScript: false);
    }
}
