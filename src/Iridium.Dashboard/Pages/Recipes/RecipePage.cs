using System.Text.Json;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The recipes that a customer can add, and the form that turns one on with its settings.</summary>
internal static class RecipePage
{
    /// <summary>Renders the recipes whose names are free.</summary>
    public static async Task<Html> RenderOffersAsync(Visit visit, IReadOnlyList<Recipe> recipes)
    {
        Html cards = await EachAsync(recipes, async recipe =>
        {
            if (await visit.Client.GetDeploymentAsync(recipe.Name, visit.Cancellation) is not null)
                return None;
            string action = visit.Can(IridiumRoles.Deploy) ? T("Set up") : T("Details");
            return $"""
                <a class="card recipe" data-path="{recipe.Name}" href="{visit.Link("recipe", ("name", recipe.Name))}">
                  <h3>{recipe.Title}</h3><p class="muted">{recipe.Description.Split("\n\n")[0]}</p>
                  <div class="row"><div class="grow muted">{AutomationView.Triggers(recipe.Triggers)}</div>
                    <span class="button small">{action}</span></div></a>
                """;
        });
        Html heading = Heading(
            T("Recipes"),
            T("Ready to use. Choose your settings and turn one on, without any code.")
        );
        return When(!cards.IsEmpty, $"""{heading}<div class="recipes">{cards}</div>""");
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Recipe recipe = await FindAsync(visit);
        Deployment? current = await visit.Client.GetDeploymentAsync(recipe.Name, visit.Cancellation);
        string install = visit.Link("install", ("name", recipe.Name), ("version", current?.Version));
        (string effect, string action) = current switch
        {
            null => (
                T("It handles what happens from now on. You can change it or turn it off at any time."),
                T("Turn on")
            ),
            { Recipe: null } => (
                T("This replaces your own code, which a rollback can bring back."),
                T("Use the recipe")
            ),
            _ => (T("This installs the recipe's latest update with these settings."), T("Update")),
        };
        DeploymentSetting[] settings = [.. recipe.Settings.Select(one => WithValueOf(current, one))];
        Html form = $"""
            <form class="call settings" method="post" action="{install}">
              {Each(settings, one => LostValue(current, one))}{SettingsForm.Fields(settings)}
              <p class="muted">{effect}</p>
              <button class="primary">{action}</button>{LinkButton(visit.Link("automations"), T("Cancel"))}
              <div class="reply" aria-live="polite"></div></form>
            """;
        Html facts = $"""<dl class="facts">{Fact(T("Runs"), AutomationView.Triggers(recipe.Triggers))}</dl>""";
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "automations", T("Automations"), recipe.Title), None, None)}
            <section class="card setup">{When(recipe.Description.Length > 0, $"<p>{recipe.Description}</p>")}{facts}
              {(visit.Can(IridiumRoles.Deploy) ? form : SettingsForm.Values(recipe.Settings))}</section>
            """;
        return Layout.Render(visit, recipe.Title, "automations", content);
    }

    public static async Task<Html> InstallAsync(Visit visit)
    {
        Recipe recipe = await FindAsync(visit);
        DeployOptions options = DraftActions.OptionsOf(visit) with { Note = null };
        Deployment? current = await visit.Client.GetDeploymentAsync(recipe.Name, visit.Cancellation);
        if (current is { Recipe: null } && options.ExpectedVersion is null or 0)
            throw new DeploymentRejectedException(
                T($"You have your own automation '{recipe.Name}', which this would replace. Nothing was changed.")
            );
        // The form has shown every value, so none may carry over from the current version unseen.
        Dictionary<string, object?> values = SettingsForm.Read(visit, recipe.Settings);
        foreach (DeploymentSetting setting in recipe.Settings)
            values.TryAdd(setting.Name, null);
        options = options with { Settings = values };
        Deployment installed = await SettingsForm.WithLabelsAsync(
            visit.Client.InstallRecipeAsync(recipe.Name, options, visit.Cancellation),
            recipe.Settings
        );
        if (installed is { IsNew: true, Version: 1 } && await SigningKeyView.MakeAsync(visit, installed) is { } key)
            return key;
        visit.SetLocation(visit.Link("automations"));
        return None;
    }

    /// <summary>Returns a recipe's setting with the value that an automation has for it, if that still fits.</summary>
    private static DeploymentSetting WithValueOf(Deployment? current, DeploymentSetting setting)
    {
        DeploymentSetting? own = current?.Settings.FirstOrDefault(one => one.Name == setting.Name);
        if (own is null || (own.Type, own.IsList) != (setting.Type, setting.IsList))
            return setting;
        JsonElement[] items = own.IsList ? [.. own.Value.EnumerateArray()] : [own.Value];
        bool fits =
            setting.Choices.IsEmpty || SettingsForm.SetOf(items).IsSubsetOf(SettingsForm.SetOf(setting.Choices));
        return fits ? setting with { Value = own.Value } : setting;
    }

    /// <summary>Points out a field that shows its default, because the automation's own value does not fit.</summary>
    private static Html LostValue(Deployment? current, DeploymentSetting shown)
    {
        DeploymentSetting? own = current?.Settings.FirstOrDefault(one => one.Name == shown.Name);
        if (own is null || JsonElement.DeepEquals(own.Value, shown.Value))
            return None;
        return Notice(
            H(
                $"<strong>Choose a new value for “{SettingsForm.LabelOf(shown)}”.</strong> "
                    + $"Yours is {SettingsForm.TextOf(own.Value)}, which the recipe does not offer."
            ),
            "warn whole"
        );
    }

    private static async Task<Recipe> FindAsync(Visit visit) =>
        (await visit.Client.ListRecipesAsync(visit.Cancellation)).FirstOrDefault(one => one.Name == visit.Name)
        ?? throw Visit.NotFound(T($"There is no recipe '{visit.Name}'."));
}
