using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// The nodes move to a release with a new version of a recipe, while tenants pause, resume and edit theirs. Each that
/// can follow must get the version exactly once, and none while a node of the earlier release holds a lease.
/// </summary>
internal sealed class RecipeWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Name = "greeting";

    private const string Versions = """
        SELECT COUNT(*) FROM iridium_deployment d JOIN iridium_tenant t ON t.id = d.tenant
        WHERE d.name = 'greeting' AND t.name = $1
        """;

    private const string Paused = "recipe-paused";
    private const string Misfit = "recipe-misfit";
    private const string Editor = "recipe-editor";

    private static readonly string[] Followers = ["recipe-a", "recipe-b", "recipe-c", Paused];

    private TimeSpan _began;

    /// <summary>The first process of the first node runs the earlier release, and all others the later one.</summary>
    public static void AddTo(IIridiumBuilder builder, string alias, int life)
    {
        int version = alias == "node1" && life == 1 ? 1 : 2;
        builder.AddRecipe(Name, version, SourceOf(version));
    }

    public override async Task SetUpAsync()
    {
        // Until the first node has registered, the others would rightly roll out.
        await World.UntilAsync("the first node is settled", () => World.AllNodes[0].IsSettled);
        foreach (string tenant in (string[])[.. Followers, Misfit, Editor])
        {
            var settings = new Dictionary<string, object?> { ["TONE"] = tenant == Misfit ? "curt" : "warm" };
            var options = new DeployOptions { Settings = settings, RecipeVersion = 1 };
            await Clients.DeployAsync(tenant, Name, SourceOf(1), options);
        }
    }

    public override async Task RunAsync()
    {
        _began = Now;
        SimulatedNode earlier = World.AllNodes[0];
        Task pause = World.Start("for the pause of a recipe", PauseAsync);
        Task edit = World.Start("for the edit of a recipe", EditAsync);
        bool wasRevoked = false;
        World.Store.Revoked += id => wasRevoked |= id == earlier.Id;
        await SometimeAsync();
        bool hasStarted = World.Store.Read("SELECT COUNT(*) FROM iridium_deployment WHERE recipe_offer = 2") > 0;
        World.Log.Check(
            !hasStarted || wasRevoked || !HasLease(earlier) || World.Store.MayHaveLost(_began),
            null,
            $"A rollout waits for the earlier release, but it has begun while {earlier} holds its lease."
        );
        if (!earlier.Process.HasEnded && !earlier.IsStopping)
            await earlier.StopAsync();
        await Task.WhenAll(pause, edit);
    }

    public override async Task CheckAsync()
    {
        // A rewind can take back the edit or the end of the pause.
        if (World.Store.MayHaveLost(_began))
            return;
        const string Due = "SELECT COUNT(*) FROM iridium_deployment WHERE recipe_offer = 1 AND recipe_retry_at IS NULL";
        await World.UntilAsync("the recipe is rolled out", () => World.Store.Read(Due) == 0);
        foreach (string tenant in Followers)
        {
            Deployment deployment = await ReadAsync(tenant);
            // After a fault of its worker or its node, a tenant is told, and waits for a later attempt.
            bool isExcused =
                deployment.RecipeProblem?.EndsWith("It will be tried again.", StringComparison.Ordinal) == true;
            bool hasFollowed = deployment is { RecipeVersion: 2, Version: 2, RecipeProblem: null };
            World.Log.Check(
                isExcused || (hasFollowed && deployment.Settings[0].Value.GetString() == "warm"),
                null,
                $"Tenant {tenant} gets the recipe once, and keeps its setting, but it has {deployment}."
            );
        }
        Deployment misfit = await ReadAsync(Misfit);
        World.Log.Check(
            misfit is { RecipeVersion: 1, RecipeProblem: not null } && World.Store.Read(Versions, Misfit) == 1,
            null,
            $"A tenant whose value no longer fits stays behind with a reason, but it has {misfit}."
        );
        Deployment edited = await ReadAsync(Editor);
        World.Log.Check(edited.Recipe is null, null, $"A rollout never replaces a tenant's edit, but it has {edited}.");
    }

    private static string SourceOf(int version) =>
        $"""
            from typing import Literal
            from iridium import setting
            TONE: Literal["plain", "warm"{(version == 1 ? ", \"curt\"" : "")}] = setting("plain", "The tone")
            def greet(): return TONE
            """;

    private bool HasLease(SimulatedNode node) =>
        World.Store.Read("SELECT COUNT(*) FROM iridium_node WHERE id = $1 AND is_revoked = FALSE", node.Id) == 1;

    private async Task<Deployment> ReadAsync(string tenant) =>
        (await Clients.RetryAsync(null, "a recipe", node => node.Client.ForTenant(tenant).GetDeploymentAsync(Name)))!;

    private async Task PauseAsync()
    {
        await SetStateAsync(DeploymentState.Paused);
        await SometimeAsync();
        await SetStateAsync(DeploymentState.Active);

        Task SetStateAsync(DeploymentState state) =>
            Clients.RepeatAsync(null, $"the state {state} of a recipe", node =>
                node.Client.ForTenant(Paused).GetDeploymentHandle(Name).SetStateAsync(state)
            );
    }

    private async Task EditAsync()
    {
        await SometimeAsync();
        await Clients.RepeatAsync(null, "the edit of a recipe", async node =>
        {
            var source = new ProgramSource("def greet(): return 'own'", $"{Name}.py");
            try
            {
                await node.Client.ForTenant(Editor).DeployAsync(Name, source);
            }
            catch (DeploymentRejectedException)
            {
                // The rollout came first, and it deploys only once.
                await node.Client.ForTenant(Editor).DeployAsync(Name, source);
            }
        });
    }
}
