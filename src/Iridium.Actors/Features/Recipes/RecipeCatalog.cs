using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Recipes;

/// <summary>What <c>AddRecipe</c> has registered.</summary>
/// <param name="ExpireAfter">The <see cref="DeployOptions.ExpireAfter"/> of a new installation.</param>
internal sealed record RegisteredRecipe(RecipeVersion Id, ProgramSource Source, TimeSpan? ExpireAfter);

/// <summary>A recipe, and what a worker has read from its code.</summary>
internal sealed record CompiledRecipe(Recipe Description, ImageSummary Summary);

/// <summary>The recipes of this node's application. It is thread-safe.</summary>
/// <remarks>
/// All tenants see the same descriptions. So these come from a worker that belongs to no tenant, which none can keep
/// busy or make lie. Functions that are supplied for one tenant can come from that tenant, so its own worker gets them.
/// </remarks>
internal sealed class RecipeCatalog(IReadOnlyList<RegisteredRecipe> recipes)
{
    /// <summary>Tenants share their host functions, unless the application supplies some for each.</summary>
    private readonly ConditionalWeakTable<HostFunctions, Task<CompiledRecipe[]>> _compiled = [];
    private readonly Lock _lock = new();
    private TenantTools? _tools;

    public IReadOnlyList<RecipeVersion> Versions { get; } = [.. recipes.Select(recipe => recipe.Id)];

    public RegisteredRecipe? Find(string name) => recipes.FirstOrDefault(recipe => recipe.Id.Name == name);

    /// <exception cref="ProgramNotFoundException">There is no such recipe.</exception>
    public RegisteredRecipe Get(string name)
    {
        Names.ValidateDeployment(name, nameof(name));
        string advice =
            recipes.Count == 0
                ? "An application registers recipes with AddRecipe."
                : $"The recipes are {string.Join(", ", Versions.Select(recipe => recipe.Name))}.";
        return Find(name) ?? throw new ProgramNotFoundException($"There is no recipe '{name}'. {advice}");
    }

    /// <summary>Returns the recipes whose host functions a tenant has been granted, in their order.</summary>
    public async Task<IReadOnlyList<Recipe>> ListAsync(NodeServices node, string tenant)
    {
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        var grants = new GrantCheck(tenant, owner.Grants, new Grants());
        CompiledRecipe[] compiled = await CompileAsync(node, tenant).ConfigureAwait(false);
        return [.. compiled.Where(IsGranted).Select(recipe => recipe.Description)];

        bool IsGranted(CompiledRecipe recipe) =>
            recipe.Summary.HostFunctions.All(function => grants.DenyFunction(function.Name) is null);
    }

    /// <summary>
    /// Returns whether no tenant can compile a recipe. That is unknown if each has its own functions.
    /// </summary>
    public async Task<bool> HasErrorsAsync(NodeServices node, string name)
    {
        Tenant any = node.Tenants[ProgramId.DefaultTenant];
        if (await node.Hosts.GetAsync(any).ConfigureAwait(false) != node.Host)
            return false;
        CompiledRecipe[] compiled = await CompileAsync(node, any.Name).ConfigureAwait(false);
        return compiled.All(recipe => recipe.Description.Name != name);
    }

    /// <summary>Returns the recipes that compile with a tenant's host functions, whatever its grants are.</summary>
    public async Task<CompiledRecipe[]> CompileAsync(NodeServices node, string tenant)
    {
        if (recipes.Count == 0)
            return [];
        HostFunctions host = await node.Hosts.GetAsync(node.Tenants[tenant]).ConfigureAwait(false);
        TenantTools tools = host == node.Host ? ToolsOf(node) : await node.ToolsOfAsync(tenant).ConfigureAwait(false);
        Task<CompiledRecipe[]>? compiling;
        lock (_lock)
        {
            if (!_compiled.TryGetValue(host, out compiling) || compiling.IsFaulted || compiling.IsCanceled)
            {
                compiling = CompileAllAsync(node, tools, host);
                _compiled.AddOrUpdate(host, compiling);
            }
        }
        return await compiling.ConfigureAwait(false);
    }

    /// <summary>Returns the worker that belongs to no tenant.</summary>
    public TenantTools ToolsOf(NodeServices node)
    {
        lock (_lock)
            return _tools ??= new(node.Workers, Tenant.CreateNeutral(node.Options, node.Environment), deployment: "");
    }

    private async Task<CompiledRecipe[]> CompileAllAsync(NodeServices node, TenantTools tools, HostFunctions host)
    {
        List<CompiledRecipe> all = [];
        foreach ((RecipeVersion id, ProgramSource source, _) in recipes)
        {
            CompilationResult compiled = await tools.CompileAsync(source, host, default).ConfigureAwait(false);
            if (compiled.Image is null)
            {
                // With functions of its own, a tenant may simply lack a module that the recipe imports.
                if (host == node.Host)
                    node.Logger.RecipeInvalid(id.Name, id.Version, compiled.Errors[0].ToText());
                continue;
            }
            Blob image = Blob.Of(compiled.Image.Bytes);
            Examined examined = await tools.AskAsync<Examined>(new Examine(image), default).ConfigureAwait(false);
            var read = await tools.AskAsync<InterfaceRead>(new ReadInterface(image), default).ConfigureAwait(false);
            all.Add(new CompiledRecipe(Describe(id, examined.Summary, read.Interface.Documentation), examined.Summary));
        }
        return [.. all];
    }

    private static Recipe Describe(RecipeVersion id, ImageSummary summary, string? docstring)
    {
        string[] parts = (docstring ?? "").Trim().Split('\n', 2, StringSplitOptions.TrimEntries);
        return new Recipe
        {
            Name = id.Name,
            Version = id.Version,
            Title = parts[0].Length > 0 ? parts[0].TrimEnd('.') : id.Name,
            Description = parts.ElementAtOrDefault(1) ?? "",
            Settings = DeploymentSettings.Of(summary.Settings),
            Triggers = [.. Handler.Parse(summary.Handlers).Select(ProgramCatalog.Describe)],
        };
    }
}
