using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// An instance ends after every few calls and frees its name, while clients retry their calls to it. A call must run in
/// exactly one of the instances that have the name in turn.
/// </summary>
internal sealed class EndingWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "sessions";

    private const string Source = """
        import host
        from iridium import end, me
        taken = []
        def take(item):
            taken.append(item)
            host.report("taken", item)
            if len(taken) == 3:
                end(me(), delete=True)
            return item
        """;

    private static readonly ProgramId Session = ProgramId.Create(Tenant, "session");

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "session", Source);

    public override Task RunAsync() => WhileBusyAsync(2, TakeAsync);

    /// <remarks>The host notices a call that runs in two instances, because its host call then has two keys.</remarks>
    public override Task CheckAsync() => Task.CompletedTask;

    private async Task TakeAsync()
    {
        string item = World.Items.Next();
        var options = new CallOptions { IdempotencyKey = item, Timeout = Random.Between(2, 15) };
        string? result = await Clients.RetryAsync(Session.Name, $"take({item})", AttemptAsync);
        Check(result is null || result == item, Session, $"A call gets its own result, but {item} has got {result}.");

        async Task<string?> AttemptAsync(SimulatedNode node)
        {
            try
            {
                return await Clients.HandleOf(node, Session).CallAsync<string>("take", [item], options);
            }
            catch (ProgramEndedException)
            {
                // The instance was ending. That is the outcome of this key for good, so it is not tried again.
                return null;
            }
        }
    }
}
