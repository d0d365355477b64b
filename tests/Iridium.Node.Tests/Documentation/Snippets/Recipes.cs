using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Testing;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The examples of docs/embed/recipes.md.</summary>
public sealed class Recipes
{
    [Fact]
    public async Task The_guides_recipe_is_installed_with_a_setting()
    {
        string page = File.ReadAllText(Path.Combine(Page.Root, "docs/embed/recipes.md"));
        string source = Regex.Match(page, @"(?s)# dunning\.py\n(.*?)```").Groups[1].Value;
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            // begin-snippet: recipe-registration
            services.AddIridium().AddRecipe("dunning", version: 1, source, expireAfter: TimeSpan.FromDays(90));
            // end-snippet
        });
        IIridiumAdmin iridium = host.Client;

        // begin-snippet: recipe-installation
        var settings = new Dictionary<string, object?> { ["DAYS"] = 3 };
        await iridium.ForTenant("acme").InstallRecipeAsync("dunning", new() { Settings = settings });
        // end-snippet

        Deployment installed = (await iridium.ForTenant("acme").GetDeploymentAsync("dunning"))!;
        Assert.Equal((3, TimeSpan.FromDays(90)), (installed.Settings[0].Value.GetInt32(), installed.ExpireAfter));
        Assert.Equal("Remind late payers", Assert.Single(await iridium.ListRecipesAsync()).Title);
    }
}
