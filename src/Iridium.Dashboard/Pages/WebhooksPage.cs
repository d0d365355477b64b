using Iridium.Actors.Store;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>A tenant's webhooks, with what has arrived. It shows no URL, which can be a credential.</summary>
internal static class WebhooksPage
{
    public static async Task<Html> RenderAsync(Visit visit)
    {
        var webhooks = await visit.Client.Context.Webhooks.ListAsync(visit.Client.Tenant, visit.Cancellation);
        Html cards = Each(webhooks, one => Render(one.Webhook, one.Activity));
        Html empty = $"There are no webhooks. The URLs at which other services deliver events appear here.";
        Html list = cards.IsEmpty ? $"""<section class="card">{Empty(empty)}</section>""" : cards;
        Html content = $"""<div class="single"><div class="title"><h1>Webhooks</h1></div>{list}</div>""";
        return Layout.Render(visit, "Webhooks", "webhooks", content, isLive: true);
    }

    private static Html Render(Webhook webhook, WebhookActivity activity)
    {
        Html rows = Each(activity.Recent, one => $"""
                <tr><td>{Time(one.Time)}</td><td><code>{one.Id}</code>{(one.IsDuplicate ? " (duplicate)" : "")}</td>
                  <td class="num">{Bytes(one.Bytes)}</td></tr>
                """);
        Html content = $"""
            <dl class="facts">{Fact("Accepted", activity.Accepted)}{Fact("Duplicates", activity.Duplicates)}
              {Fact("Rejected", activity.Rejected)}{Fact("Latest rejection", activity.LastRejection)}</dl>
            {Table(rows, $"No delivery has been accepted yet.", "Received", "Event", "#Size")}
            """;
        return Card(
            webhook.Name,
            content,
            Badge(webhook.Scheme.Verify, webhook.Scheme.Verify == "none" ? "warn" : "info")
        );
    }
}
