using System.CommandLine;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>recipes</c>, with <c>list</c>, <c>install</c> and <c>behind</c>.</summary>
internal sealed class RecipeCommands
{
    private readonly TextArgument _name = new("recipe", "The recipe's name");
    private readonly ValueOption<string[]> _set = new(
        "--set",
        "name=value",
        "Choose the value of a setting; repeat it for each"
    );
    private readonly FlagOption _replace = new("--replace", "Replace the tenant's own code of that name");
    private readonly FlagOption _allowFailures = new(
        "--allow-failures",
        "Update even if recent events would newly fail"
    );

    public Command Create() =>
        new ClientCommand("recipes", "List and install the scripts that the application offers", [], ListAsync)
        {
            new ClientCommand("list", "List the recipes that the tenant can install", [], ListAsync),
            new ClientCommand(
                "install",
                "Install a recipe, or update a deployment that has stayed behind it",
                [_name, _set, _replace, _allowFailures],
                InstallAsync
            ),
            new ClientCommand(
                "behind",
                "List the tenants that have an earlier version, and why",
                [_name],
                ListBehindAsync
            ),
        };

    private static Task ListAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<Recipe>("/recipes"),
            $"There are no recipes for {session.TenantText}. An application registers them with AddRecipe.",
            ("NAME", row => row.Name),
            ("VERSION", row => row.Version),
            ("TITLE", row => row.Title),
            ("SETTINGS", row => row.Settings.IsEmpty ? null : string.Join(' ', row.Settings.Select(one => one.Name)))
        );

    private static string Describe(Deployment installed) =>
        installed.IsNew
            ? $"Deployed {installed.Name} version {installed.Version}, "
                + $"with version {installed.RecipeVersion} of the recipe"
            : $"{installed.Name} already has version {installed.RecipeVersion} of the recipe";

    private string PathOf(ClientSession session) => $"/recipes/{ApiPath.Segment(session.Get(_name))}";

    private async Task InstallAsync(ClientSession session)
    {
        var body = new RolloutRequest
        {
            Settings = session.Get(_set) is [_, ..] words
                ? SettingArguments.Parse(words, await ReadSettingsAsync(session))
                : null,
            AllowFailures = session.Get(_allowFailures),
            ExpectedVersion = session.Get(_replace) ? await ReadVersionAsync(session) : null,
        };
        session.Print(await session.Api.PostAsync<Deployment>($"{PathOf(session)}/install", body), Describe);
    }

    private async Task<List<DeploymentSetting>> ReadSettingsAsync(ClientSession session) =>
        await session
            .ListAsync<Recipe>("/recipes")
            .Where(row => row.Value.Name == session.Get(_name))
            .SelectMany(row => row.Value.Settings)
            .ToListAsync();

    private async Task<int> ReadVersionAsync(ClientSession session) =>
        await session
            .ListAsync<Deployment>("/deployments")
            .Where(row => row.Value.Name == session.Get(_name))
            .Select(row => row.Value.Version)
            .FirstOrDefaultAsync();

    private Task ListBehindAsync(ClientSession session) =>
        session.PrintTableAsync(
            session.ListAsync<Deployment>($"{PathOf(session)}/behind"),
            $"No tenant has an earlier version of {session.Get(_name)}.",
            ("TENANT", row => row.Tenant),
            ("VERSION", row => row.RecipeVersion),
            ("REASON", row => row.RecipeProblem)
        );
}
