using Iridium.Actors.Features.Recipes;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Makes the key of the recipe that sends events to a URL. Only that one response has the key.</summary>
internal static class SigningKeyView
{
    public static Html RenderCard(Visit visit, Deployment automation)
    {
        if (
            !visit.Can(IridiumRoles.Deploy)
            || new UrlRecipe(visit.Client).FindUse(automation.Name, automation.Settings) is null
        )
            return None;
        Html form = $"""
            <form class="call" method="post" action="{visit.Link("signing-key", ("name", automation.Name))}"
              data-target="sheet" {Confirmation(T("Replace the secret? The new one signs requests at once."))}>
              {Remark(T("Your server checks each request with this secret. It cannot be shown again."))}
              <button>{T("Make a new secret")}</button></form>
            """;
        return Card(T("Signing secret"), form);
    }

    public static async Task<Html> ReplaceAsync(Visit visit) =>
        await MakeAsync(visit, await AutomationsPage.FindAsync(visit))
        ?? throw Visit.NotFound(T("This automation has no signing secret."));

    /// <returns>Null if the automation needs no key.</returns>
    public static async Task<Html?> MakeAsync(Visit visit, Deployment automation)
    {
        if (await new UrlRecipe(visit.Client).MakeKeyAsync(automation, visit.Cancellation) is not { } key)
            return null;
        return $"""
            <h2>{T("Copy your signing secret")}</h2>
            <p>{T("It is shown only this once. Your server passes it to a Standard Webhooks library, to check that a "
                + "request comes from us.")}</p>
            <div class="row address"><code class="grow">{key}</code>
              <button class="small" type="button" data-copy="{key}">{T("Copy")}</button></div>
            <div class="row end">
              {LinkButton(visit.Link("automation", ("name", automation.Name)), T("Continue"), "primary")}</div>
            """;
    }
}
