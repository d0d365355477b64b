using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>When a deploy has returned on any node, no call starts on the earlier version.</summary>
internal sealed class VersionWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "signs";

    private static readonly ProgramId Sign = ProgramId.Create(Tenant, "sign", "a");

    /// <summary>What each call has returned, and the edition whose deploy had returned before it.</summary>
    private readonly List<(int Seen, int Deployed)> _calls = [];

    private TimeSpan _began;

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "sign", SourceOf(1));

    public override async Task RunAsync()
    {
        _began = Now;
        for (int edition = 2; World.IsBusy && edition <= 5; edition++)
        {
            // Only an active program can miss a deploy.
            await Clients.CallOnceAsync<int>(Sign, "edition");
            // An attempt that has failed can still take effect after a later one.
            if (!await TryDeployAsync(edition))
                return;
            _calls.Add((await Clients.CallOnceAsync<int>(Sign, "edition"), edition));
            await World.DelayAsync(0.1, 5);
        }
    }

    public override Task CheckAsync()
    {
        foreach ((int seen, int deployed) in World.Store.MayHaveLost(_began) ? [] : _calls)
            Check(seen == deployed, Sign, $"A call runs the deployed edition {deployed}, but has run {seen}.");
        return Task.CompletedTask;
    }

    private static string SourceOf(int edition) => $"def edition(): return {edition}";

    private async Task<bool> TryDeployAsync(int edition)
    {
        SimulatedNode node = await Clients.PickNodeAsync();
        var source = new ProgramSource(SourceOf(edition), "sign.py");
        Task deploy = node.Client.ForTenant(Tenant).DeployAsync("sign", source, new DeployOptions { SkipPlan = true });
        await Task.WhenAny(deploy, node.Process.Ended, World.Timeline.DelayAsync(TimeSpan.FromSeconds(20)));
        return deploy.IsCompletedSuccessfully && !node.Process.HasEnded;
    }
}
