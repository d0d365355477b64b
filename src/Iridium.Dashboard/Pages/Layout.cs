namespace Iridium.Dashboard.Pages;

/// <summary>The document around every page.</summary>
internal static class Layout
{
    private static Html Scripts =>
        Each((string[])["python.js", "dashboard.js"], file => $"""<script src="{Assets.Link(file)}"></script>""");

    private static Html ThemeButton =>
        $"""
            <button class="icon" data-theme-toggle aria-label="{T("Switch between the light and dark themes")}"
              title="{T("Switch theme")}">{Parts.Icon("M12 3a9 9 0 1 0 9 9 7 7 0 0 1-9-9z")}</button>
            """;

    /// <param name="section">The page of the navigation that this one belongs to; null for none.</param>
    /// <param name="isLive">Whether the script loads the page again every few seconds.</param>
    public static Html Render(Visit visit, string title, string? section, Html content, bool isLive = false) =>
        Render(visit.Site.Options, visit, title, section, content, isLive);

    /// <param name="visit">Null if the request was not admitted.</param>
    public static Html Render(
        IridiumDashboardOptions options,
        Visit? visit,
        string title,
        string? section,
        Html content,
        bool isLive = false,
        bool hasScript = true
    ) =>
        $"""
            <!doctype html>
            <html lang="{Language}" data-culture="{Culture.Name}" data-texts="{Assets.TranslateTexts()}">
            <head>
              <meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
              <title>{title} · {NameOf(options)}</title><link rel="icon" href="{LogoOf(options)}">
              <link rel="stylesheet" href="{Assets.Link("dashboard.css")}">{AccentOf(options)}
              {(hasScript ? Scripts : None)}
            </head>
            <body class="{(visit?.IsConsole == true ? "console" : "")}">
              <a class="skip" href="#main">{T("Skip to content")}</a>
              <header class="top">
                <a class="brand" href="{visit?.Link("") ?? "./"}"><img src="{LogoOf(options)}" alt=""
                  height="24">{NameOf(options)}</a>
                {(visit is null ? None : Navigation(visit, section))}
                {(hasScript ? ThemeButton : None)}
              </header>
              <div id="offline" role="status" hidden>
                {T("The server does not reply. This page shows what it last knew, and keeps trying.")}</div>
              <main id="main" data-live="{isLive}">{content}</main>
              <dialog id="confirm" aria-labelledby="question"><form method="dialog"><p id="question"></p>
                <div class="row end"><button value="">{T("Cancel")}</button>
                  <button class="danger solid" value="yes">{T("Confirm")}</button></div></form></dialog>
              <dialog class="sheet" aria-label="{T("Next step")}"><div id="sheet"></div>
                <form method="dialog"><button class="icon" aria-label="{T("Close")}">×</button></form></dialog>
            </body>
            </html>
            """;

    private static string NameOf(IridiumDashboardOptions options) => options.ProductName ?? "Iridium";

    private static string LogoOf(IridiumDashboardOptions options) =>
        options.Logo?.OriginalString ?? Assets.Link("icon.svg");

    private static Html AccentOf(IridiumDashboardOptions options) =>
        options.AccentColor is { } color ? $"""<link rel="stylesheet" href="{Assets.AccentLink(color)}">""" : None;

    /// <summary>The user of one tenant has nothing to choose, and need not know that there are others.</summary>
    private static Html TenantChoice(Visit visit)
    {
        Html tenants = Each(visit.Caller.BoundTenants, tenant => $"""<option value="{tenant}"></option>""");
        return visit.Caller.BoundTenants is [var own]
            ? (Html)$"""<strong class="tenant">{own}</strong>"""
            : $"""
                <form class="tenant" action="{visit.Link("").Split('?')[0]}"><label><span>{T("Tenant")}</span>
                  <input name="tenant" value="{visit.Caller.Tenant}" list="tenants"></label></form>
                <datalist id="tenants">{tenants}</datalist>
                """;
    }

    private static Html Navigation(Visit visit, string? section)
    {
        Html links = Each(visit.Site.SectionsOf(visit.Caller), one => $"""
                <a href="{visit.Address(one.Path)}" aria-current="{one.Path == section}">{Translate(one.Title!)}</a>
                """);
        Html signOut = When(
            TokenSignIn.IsSignedIn(visit.Context),
            $"""
            <form method="post" action="sign-in" data-reload>
              <button title="{visit.Caller.Name}">{T("Sign out")}</button></form>
            """
        );
        return $"""
            <nav aria-label="{T("Sections")}">{links}</nav>
            {When(visit.IsReadOnly, $"""<span class="badge">{T("Read-only")}</span>""")}
            {TenantChoice(visit)}
            {signOut}
            """;
    }
}
