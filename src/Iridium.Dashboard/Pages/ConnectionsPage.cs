using Iridium.Actors.Features.Secrets;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// How a customer's automations meet other services: secrets, webhooks, and the hosts that they can reach.
/// </summary>
internal static class ConnectionsPage
{
    private const string Bearer = $"Bearer {SecretUse.Placeholder}";

    /// <summary>The places of a secret in a request. A field of the form names those that need it.</summary>
    private static (string Value, string Text)[] Places =>
        [
            ("bearer", T("As a bearer token")),
            ("header", T("In a header")),
            ("basic", T("As the password of Basic authentication")),
            ("query", T("In a query parameter")),
            ("segment", T("In the path")),
            ("oauth", T("As an OAuth client secret")),
            ("sign", T("As a Standard Webhooks signature")),
        ];

    public static async Task<Html> RenderAsync(Visit visit)
    {
        IReadOnlyList<SecretDescription> secrets = await visit.Client.Secrets.ListAsync(visit.Cancellation);
        Grants grants = await visit.Client.GetGrantsAsync(visit.Cancellation);
        Html example = $"""<code>http.get(url, secret="crm")</code>""";
        Html aboutSecrets = H(
            $"Tokens and passwords for other services. A script names one, as in {example}. "
                + $"Nobody can read its value again."
        );
        string aboutHosts = T("A request to any other host fails. Ask your administrator to allow one.");
        Html content = $"""
            <h1>{T("Connections")}</h1>{Outcome}{Heading(T("Secrets"), aboutSecrets)}
            <section class="card" id="secrets"><div>{SecretList(visit, secrets)}</div>
              {SecretForm(visit, secrets.FirstOrDefault(one => one.Name == visit.Text("secret")))}</section>
            {Heading(T("Webhooks"), T("Addresses at which other services send you events."))}
            {await WebhooksView.RenderAsync(visit)}
            {Heading(T("Hosts that scripts can reach"), aboutHosts)}
            <section class="card" id="hosts">{Hosts(grants)}</section>
            """;
        return Layout.Render(visit, T("Connections"), "connections", content, isLive: true);
    }

    public static async Task<Html> SetSecretAsync(Visit visit)
    {
        string place = visit.Field("place");
        string name = visit.Field("secret").Trim();
        string host = visit.Field("host").Trim();
        var use = new SecretUse
        {
            // Many people paste an address. One with a path is refused, because the secret would not be limited to it.
            Host = host.StartsWith("https://", StringComparison.Ordinal)
                ? host["https://".Length..].TrimEnd('/')
                : host,
            Paths = visit.Optional("paths")?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries),
            Header = place == "bearer" ? "Authorization" : FieldOf("header"),
            Template =
                place == "bearer" ? Bearer
                : place == "header" ? visit.Optional("template")
                : null,
            Basic = FieldOf("basic"),
            Query = FieldOf("query"),
            Segment = FieldOf("segment"),
            Sign = place == "sign" ? RequestSigner.Standard : null,
            OAuth =
                place != "oauth"
                    ? null
                    : new OAuthClient
                    {
                        TokenUrl = visit.Field("token-url").Trim(),
                        ClientId = visit.Field("client").Trim(),
                        Scope = visit.Optional("scope"),
                        Audience = visit.Optional("audience"),
                    },
        };
        await visit.Client.Secrets.SetAsync(name, visit.Field("value").Trim(), use, visit.Cancellation);
        return Done(
            H($"""The secret is saved. Scripts can pass <code>secret="{name}"</code> in requests to {use.Host}.""")
        );

        string? FieldOf(string wanted) => place == wanted ? visit.Field(wanted).Trim() : null;
    }

    public static async Task<Html> DeleteSecretAsync(Visit visit)
    {
        await visit.Client.Secrets.DeleteAsync(visit.Name, visit.Cancellation);
        return Done(H($"The secret {visit.Name} was deleted."));
    }

    /// <summary>A field that is shown while the form's choice is one of some values, separated by spaces.</summary>
    public static Html FieldFor(string choices, string label, string name, string? value, string placeholder = "") =>
        $"""
            <label class="grow" data-for="{choices}">{label}
              <input name="{name}" value="{value}" placeholder="{placeholder}"
                autocomplete="off" spellcheck="false"></label>
            """;

    public static Html Choice(
        string label,
        string name,
        IEnumerable<(string Value, string Text)> options,
        string? chosen
    )
    {
        Html all = Each(options, one =>
            $"""<option value="{one.Value}" {When(one.Value == chosen, $"selected")}>{one.Text}</option>"""
        );
        return $"""<label class="grow">{label} <select name="{name}" data-choice>{all}</select></label>""";
    }

    public static Html NameField(string name, string? value, string placeholder) =>
        TextField(
            T("Name"),
            name,
            placeholder,
            $"""
            required pattern="[A-Za-z0-9._\-]+" maxlength="64" title="{T("Letters, digits, and . _ -")}"
              value="{value}" {When(value is not null, $"readonly")}
            """
        );

    /// <summary>A form below a list. It is folded, unless the address names the item that it changes.</summary>
    public static Html FoldedForm(string link, string title, bool isOpen, Html fields, string button) =>
        $"""
            <details class="function add" {(isOpen ? "open" : "")}><summary>{title}</summary>
              <form class="call" method="post" action="{link}" data-reset>{fields}
                <div class="row whole"><button class="primary">{button}</button></div>
                <div class="reply" data-keep aria-live="polite"></div></form></details>
            """;

    private static Html SecretList(Visit visit, IReadOnlyList<SecretDescription> secrets)
    {
        Html rows = Each(secrets, secret =>
        {
            string question = T($"Delete the secret {secret.Name}? Requests that name it will fail.");
            Html buttons = When(
                visit.Can(IridiumRoles.Deploy),
                $"""
                {LinkButton(visit.Link("connections", ("secret", secret.Name)), T("Change"), "small")}
                {Button(visit.Link("delete-secret", ("name", secret.Name)), T("Delete"), question, "small danger")}
                """
            );
            string target = $"{secret.Use.Host} {string.Join(", ", secret.Use.Paths ?? [])}";
            string place = Places.First(one => one.Value == PlaceOf(secret.Use)).Text;
            return $"""
                <li data-path="{secret.Name}"><div class="grow"><strong>{secret.Name}</strong>
                  <div class="muted">{H($"{place}, to {target} · set {Time(secret.UpdatedAt)}")}</div></div>
                  {buttons}</li>
                """;
        });
        return rows.IsEmpty ? Empty(H($"You have no secrets.")) : $"""<ul class="list">{rows}</ul>""";
    }

    private static string PlaceOf(SecretUse use) =>
        use switch
        {
            { Header: "Authorization", Template: Bearer } => "bearer",
            { Header: not null } => "header",
            { Basic: not null } => "basic",
            { Query: not null } => "query",
            { Segment: not null } => "segment",
            { Sign: not null } => "sign",
            _ => "oauth",
        };

    private static Html SecretForm(Visit visit, SecretDescription? changed)
    {
        if (!visit.Can(IridiumRoles.Deploy))
            return None;
        if (visit.Client.Context.Options.Secrets.Keys.Length == 0)
            return $"""<footer class="muted">{T("Secrets are not enabled here. Ask your administrator.")}</footer>""";
        SecretUse? use = changed?.Use;
        Html paths = $"""value="{string.Join(", ", use?.Paths ?? [])}" """;
        Html fields = $"""
            {NameField("secret", changed?.Name, "crm")}
            <label class="grow">{(changed is null ? T("Value") : T("New value"))}
              <input name="value" type="password" required minlength="8" autocomplete="new-password"
                {When(changed is not null, $"autofocus")}></label>
            {TextField(T("Sent only to this host"), "host", "api.example.com", $"""required value="{use?.Host}" """)}
            {Choice(T("How it is sent"), "place", Places, use is null ? null : PlaceOf(use))}
            {FieldFor("header", T("Header"), "header", use?.Header, "X-Api-Token")}
            {FieldFor("header", T("Its text, if more than the value"), "template", use?.Template, "Token {value}")}
            {FieldFor("basic", T("User name"), "basic", use?.Basic)}
            {FieldFor("query", T("Parameter"), "query", use?.Query, "token")}
            {FieldFor("segment", T("Start of the path"), "segment", use?.Segment, "/bot{value}")}
            {FieldFor("oauth", T("Token address"), "token-url", use?.OAuth?.TokenUrl, "https://example.com/token")}
            {FieldFor("oauth", T("Client id"), "client", use?.OAuth?.ClientId)}
            {FieldFor("oauth", T("Scopes (optional)"), "scope", use?.OAuth?.Scope)}
            {FieldFor("oauth", T("Audience (optional)"), "audience", use?.OAuth?.Audience)}
            {TextField(T("Only these paths (optional)"), "paths", "/v1/contacts", paths)}
            """;
        string title = changed is null ? T("Add a secret") : T($"Change {changed.Name}");
        return FoldedForm(visit.Link("set-secret"), title, isOpen: changed is not null, fields, T("Save the secret"));
    }

    private static Html Hosts(Grants grants)
    {
        string[] hosts = [.. grants.HttpHosts ?? [], .. grants.PrivateHosts ?? []];
        Html chips = Each(hosts, host =>
            $"""<span class="chip">{(host == "*" ? T("Any public host") : host)}</span>"""
        );
        return hosts.Length == 0
            ? Empty(H($"Scripts cannot send requests to any host."))
            : $"""<div class="chips">{chips}</div>""";
    }
}
