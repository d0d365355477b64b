using Iridium.Actors.Client;
using Iridium.Actors.Features.Deployments;
using Iridium.Simulator.Model;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Operates one tenant. It leaves no attempt that can take effect later.</summary>
/// <param name="name">That of the tenant and of its main deployment.</param>
internal abstract class Operator(Simulation world, Clients clients, string name)
{
    private bool _hasGivenUp;

    protected Simulation World => world;

    protected Clients Clients => clients;

    protected string Name => name;

    protected Random Random => world.Random;

    protected TimeSpan Now => world.Timeline.Now;

    protected virtual string[] Deployments => [name];

    /// <summary>The model says nothing about lost commits, or about an operation that never returns.</summary>
    protected Task GuardAsync(Func<Task> work) => world.Start($"for the customer '{name}'", async () =>
        {
            try
            {
                if (!_hasGivenUp)
                    await work();
            }
            catch (Exception cause) when (cause is OperationCanceledException || world.Store.MayHaveLost(TimeSpan.Zero))
            {
                world.Log.Write("customer", $"gives up: {cause.Message}", name);
                _hasGivenUp = true;
            }
            catch (IridiumException refusal)
            {
                world.Log.Fail(name, $"The model allows the operation, but it has failed: {refusal.Message}");
            }
            // A rewind can bring a pause back, with rows that name owners. Those run them only after a resumption.
            await world.FaultsOver;
            if (!world.Store.MayHaveLost(TimeSpan.Zero) && !_hasGivenUp)
                return;
            await clients.RepeatAsync(name, "the resumption", node => node.Tenants.UnsuspendAsync(name));
            await clients.RepeatAsync(name, "the end of the quota", node => node.Tenants.SetLimitsAsync(name, new()));
            foreach (string deployment in Deployments)
                await clients.RepeatAsync(name, "the activation", node =>
                    DeploymentOn(node, deployment).SetStateAsync(DeploymentState.Active)
                );
        });

    /// <summary>Repeats an operation until it succeeds.</summary>
    protected async Task<(Window At, int Attempts)> PerformAsync(string what, Func<SimulatedNode, Task> operation)
    {
        TimeSpan began = Now;
        SimulatedNode? node = null;
        for (int attempts = 1; ; attempts++)
        {
            node = await PickNodeAsync(failed: node);
            if (await AttemptAsync(node, what, operation) is not { } failure)
                return (new Window(began, Now), attempts);
            // A node that has missed a resumption refuses requests until it renews its lease.
            bool mayPass =
                failure is TenantSuspendedException || clients.IsTransient(failure, began) || world.HasQuarantined;
            if (!mayPass || world.Store.MayHaveLost(TimeSpan.Zero))
                throw failure;
            await world.DelayAsync(0.2, 2);
        }
    }

    protected Task<SimulatedNode> PickNodeAsync(SimulatedNode? failed = null) =>
        clients.PickNodeAsync(world.Nodes.Find(IsCutOff) ?? failed);

    /// <returns>Why it has failed; null if it has succeeded.</returns>
    protected async Task<Exception?> AttemptAsync(SimulatedNode node, string what, Func<SimulatedNode, Task> operation)
    {
        world.Log.Write($"{node}", what, name);
        Task attempt = operation(node);
        while (!attempt.IsCompleted && !node.Process.HasEnded)
        {
            if (IsCutOff(node))
                throw new OperationCanceledException($"{node} has lost the store for good");
            await Task.WhenAny(attempt, world.Timeline.DelayAsync(TimeSpan.FromSeconds(1)));
        }
        await world.Store.DrainAsync(node);
        if (attempt.IsCompletedSuccessfully)
            return null;
        Exception failure = attempt.Exception?.InnerException ?? new NodeUnavailableException($"{node} has ended.");
        world.Log.Write($"{node}", $"has failed: {failure.Message}", name);
        return failure;
    }

    protected IridiumClient ClientOf(SimulatedNode node) => node.Client.ForTenant(name);

    protected DeploymentHandle DeploymentOn(SimulatedNode node, string? deployment = null) =>
        ClientOf(node).GetDeploymentHandle(deployment ?? name);

    private bool IsCutOff(SimulatedNode node) => world.HasNodeCutOff && node.StoreOutage != SimulatedStore.Outage.None;
}
