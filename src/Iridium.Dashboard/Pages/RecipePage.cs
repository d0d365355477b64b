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
            string action = visit.Can(IridiumRoles.Deploy) ? "Set up" : "Details";
            return $"""
                <a class="card recipe" data-path="{recipe.Name}" href="{visit.Link("recipe", ("name", recipe.Name))}">
                  <h3>{recipe.Title}</h3><p class="muted">{recipe.Description.Split("\n\n")[0]}</p>
                  <div class="row"><div class="grow muted">{AutomationView.Triggers(recipe.Triggers)}</div>
                    <span class="button small">{action}</span></div></a>
                """;
        });
        return When(
            !cards.IsEmpty,
            $"""
            <div class="heading"><h2>Recipes</h2>
              <p class="muted">Ready to use. Choose your settings and turn one on, without any code.</p></div>
            <div class="recipes">{cards}</div>
            """
        );
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Recipe recipe = await FindAsync(visit);
        string install = visit.Link("install", ("name", recipe.Name));
        Html form = $"""
            <form class="call settings" method="post" action="{install}">{SettingsForm.Fields(recipe.Settings)}
              <p class="muted">It handles what happens from now on. You can change it or turn it off at any time.</p>
              <button class="primary">Turn on</button>{LinkButton(visit.Link("automations"), "Cancel")}
              <div class="reply" aria-live="polite"></div></form>
            """;
        Html facts = $"""<dl class="facts">{Fact("Runs", AutomationView.Triggers(recipe.Triggers))}</dl>""";
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "automations", "Automations", recipe.Title), None, None)}
            <section class="card setup">{When(recipe.Description.Length > 0, $"<p>{recipe.Description}</p>")}{facts}
              {(visit.Can(IridiumRoles.Deploy) ? form : SettingsForm.Values(recipe.Settings))}</section>
            """;
        return Layout.Render(visit, recipe.Title, "automations", content);
    }

    public static async Task<Html> InstallAsync(Visit visit)
    {
        Recipe recipe = await FindAsync(visit);
        if (await visit.Client.GetDeploymentAsync(recipe.Name, visit.Cancellation) is { Recipe: null })
            throw new DeploymentRejectedException(
                $"You have your own automation '{recipe.Name}', which this would replace. Nothing was changed."
            );
        DeployOptions options = DraftActions.OptionsOf(visit) with
        {
            Settings = SettingsForm.Read(visit, recipe.Settings),
            Note = null,
        };
        await visit.Client.InstallRecipeAsync(recipe.Name, options, visit.Cancellation);
        visit.SetLocation(visit.Link("automations"));
        return None;
    }

    private static async Task<Recipe> FindAsync(Visit visit) =>
        (await visit.Client.ListRecipesAsync(visit.Cancellation)).FirstOrDefault(one => one.Name == visit.Name)
        ?? throw Visit.NotFound($"There is no recipe '{visit.Name}'.");
}
