using Iridium.Actors.Features.Webhooks;
using static Iridium.Dashboard.Pages.ConnectionsPage;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>A tenant's webhooks with what has arrived, as a part of Connections.</summary>
internal static class WebhooksView
{
    public static async Task<Html> RenderAsync(Visit visit)
    {
        string? api = await FindApiAsync(visit);
        IReadOnlyList<WebhookDescription> webhooks = await visit.Client.ListWebhooksAsync(
            api,
            visit.Can(IridiumRoles.Deploy),
            visit.Cancellation
        );
        Html rows = Each(webhooks, one => Row(visit, one));
        Html form =
            !visit.Can(IridiumRoles.Deploy) ? None
            : api is null
                ? $"""<footer class="muted">{T("Webhooks are not enabled here. Ask your administrator.")}</footer>"""
            : Form(visit, webhooks.FirstOrDefault(one => one.Name == visit.Text("webhook")));
        Html list = rows.IsEmpty ? Empty(H($"You have no webhooks.")) : $"<ul>{rows}</ul>";
        return $"""<section class="card" id="webhooks"><div>{list}</div>{form}</section>""";
    }

    public static async Task<Html> SetAsync(Visit visit)
    {
        string verify = visit.Field("verify");
        var options = new WebhookOptions
        {
            Verify = verify,
            Keys = !WebhookScheme.Signed.Contains(verify)
                ? []
                : [.. new[] { visit.Optional("signing"), visit.Optional("previous") }.OfType<string>()],
            VerifyToken = FieldOf("meta", "token"),
            Header = FieldOf("hmac", "header"),
            Prefix = FieldOf("hmac", "prefix"),
            Encoding = FieldOf("hmac", "encoding"),
            Algorithm = FieldOf("hmac", "algorithm"),
            TimestampPrefix = FieldOf("hmac", "timestamp"),
        };
        WebhookDescription saved = await visit.Client.SetWebhookAsync(
            visit.Field("webhook").Trim(),
            options,
            api: null,
            visit.Cancellation
        );
        return Done(H($"The webhook {saved.Name} is saved. Copy its address above, and give it to the sender."));

        string? FieldOf(string scheme, string name) => verify == scheme ? visit.Optional(name) : null;
    }

    public static async Task<Html> DeleteAsync(Visit visit)
    {
        await visit.Client.DeleteWebhookAsync(visit.Name, visit.Cancellation);
        return Done(H($"The webhook {visit.Name} was deleted."));
    }

    /// <summary>
    /// Returns the API's URL as the outside knows it, or else as this browser would; null without an API.
    /// </summary>
    private static async Task<string?> FindApiAsync(Visit visit)
    {
        ApiAddress api = visit.Client.Context.Options.Node.Api;
        HttpRequest request = visit.Context.Request;
        return await api.FindAsync(visit.Cancellation)
            ?? (api.Prefix is { } prefix ? $"{request.Scheme}://{request.Host}{request.PathBase}{prefix}" : null);
    }

    private static string NameOf(string scheme) =>
        scheme switch
        {
            "standard" => T("Standard Webhooks or Svix"),
            "github" => "GitHub",
            "gitlab" => "GitLab",
            "microsoft-graph" => "Microsoft Graph",
            "hmac" => T("Another, with an HMAC signature"),
            "none" => T("Anyone who knows the address"),
            "monday" => T("monday.com (app)"),
            "monday-board" => T("monday.com (board)"),
            _ => char.ToUpperInvariant(scheme[0]) + scheme[1..],
        };

    private static Html Row(Visit visit, WebhookDescription webhook)
    {
        (string name, WebhookActivity activity) = (webhook.Name, webhook.Activity!);
        string type = EventNames.WebhookPrefix + name;
        string question = T($"Delete the webhook {name}? Its address stops working, and a new one gets another.");
        Html buttons = When(
            visit.Can(IridiumRoles.Deploy),
            $"""
            {LinkButton(visit.Link("editor", ("event", type)), T("Start a script"), "small")}
            {LinkButton(visit.Link("connections", ("webhook", name)), T("Change"), "small")}
            {Button(visit.Link("delete-webhook", ("name", name)), T("Delete"), question, "small danger")}
            """
        );
        Html address = When(
            webhook.Url is not null,
            $"""
            <div class="row address"><code class="grow">{webhook.Url}</code>
              <button class="small" data-copy="{webhook.Url}">{T("Copy")}</button></div>
            """
        );
        Html deliveries = Each(activity.Recent, one => $"""
                <li><a class="grow clip" href="{visit.Link("activity", ("event", one.Id))}"><code>{one.Id}</code></a>
                  {Muted(one.IsDuplicate ? T("(duplicate)") : null)}{Muted(Bytes(one.Bytes))}{Time(one.Time)}</li>
                """);
        Html recent = $"""
            <details><summary>{T("Latest deliveries")}</summary><ul class="list">{deliveries}</ul></details>
            """;
        Html rejection = When(
            activity.LastRejection is not null,
            Fact(T("Latest rejection"), English(visit.Wording.OfService(activity.LastRejection)))
        );
        return $"""
            <li class="webhook" data-path="{name}"><div class="row"><strong>{name}</strong>
              {Badge(NameOf(webhook.Verify), WebhookScheme.Signed.Contains(webhook.Verify) ? "info" : "warn")}
              <div class="row end grow">{buttons}</div></div>
              {address}
              <dl class="facts">{Fact(T("Event"), RunView.TypeOf(type))}
                {Fact(T("Accepted"), activity.Accepted.ToString("N0", Culture))}
                {Fact(T("Duplicates"), activity.Duplicates.ToString("N0", Culture))}
                {Fact(T("Rejected"), activity.Rejected.ToString("N0", Culture))}{rejection}</dl>
              {When(!deliveries.IsEmpty, recent)}</li>
            """;
    }

    private static Html Form(Visit visit, WebhookDescription? changed)
    {
        string signed = string.Join(' ', WebhookScheme.Signed);
        WebhookDescription? hmac = changed is { Verify: "hmac" } ? changed : null;
        Html previous = When(
            changed is not null,
            $"""
            <label class="grow" data-for="{signed}">{T("Also accept this one (optional)")}
              <input name="previous" type="password" autocomplete="new-password"></label>
            """
        );
        Html fields = $"""
            {NameField("webhook", changed?.Name, "payments")}
            {Choice(T("Sender"), "verify", WebhookScheme.All.Select(one => (one, NameOf(one))), changed?.Verify)}
            <label class="grow" data-for="{signed}">{T("The sender's signing secret")}
              <input name="signing" type="password" autocomplete="new-password"
                {When(changed is not null, $"autofocus")}></label>{previous}
            {FieldFor("meta", T("Verify token, which you also give to Meta"), "token", null)}
            {FieldFor("hmac", T("Header of the signature"), "header", hmac?.Header, "X-Signature")}
            {FieldFor("hmac", T("Text before the signature"), "prefix", hmac?.Prefix)}
            {FieldFor("hmac", T("Encoding: hex or base64"), "encoding", hmac?.Encoding, "hex")}
            {FieldFor("hmac", T("Hash: sha256, sha1 or sha512"), "algorithm", hmac?.Algorithm, "sha256")}
            {FieldFor("hmac", T("Text before a signed time"), "timestamp", hmac?.TimestampPrefix)}
            """;
        string title = changed is null ? T("Add a webhook") : T($"Change {changed.Name}");
        return FoldedForm(visit.Link("set-webhook"), title, isOpen: changed is not null, fields, T("Save the webhook"));
    }
}
