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
        using var folder = new TemporaryFolder();
        string path = folder.File("dunning.py", source);
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            // begin-snippet: recipe-registration
            services.AddIridium().AddRecipeFile("dunning", version: 1, path, expireAfter: TimeSpan.FromDays(90));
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

    [Fact]
    public async Task A_relative_path_starts_at_the_output_folder_and_brings_the_modules_beside_it()
    {
        using var folder = new TemporaryFolder();
        folder.File("rates.py", "VAT = 19");
        string file = folder.File("taxes.py", "from rates import VAT\ndef vat(): return VAT");
        string path = Path.GetRelativePath(AppContext.BaseDirectory, file);
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            IIridiumBuilder iridium = services.AddIridium().AddRecipeFile("taxes", version: 1, path);
            var missing = Assert.Throws<FileNotFoundException>(() => iridium.AddRecipeFile("fees", 1, "fees.py"));
            Assert.Equal(Path.Combine(AppContext.BaseDirectory, "fees.py"), missing.FileName);
        });

        await host.Client.InstallRecipeAsync("taxes");

        Assert.Equal(19, await host.Client.GetProgram("taxes", "a").CallAsync<int>("vat", []));
    }
}
