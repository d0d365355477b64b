using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// An operator deletes an instance again and again while calls wait in it, and the next call creates another. The
/// top-level code of some fails. An instance that has been deleted must never answer again.
/// </summary>
internal sealed class RecreationWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        import asyncio, random
        identity = random.randrange(1 << 40)
        if identity % 3 == 0: raise ValueError("it does not start")
        async def wait(item, seconds):
            await asyncio.sleep(seconds)
            return {"item": item, "identity": identity}
        """;

    private static readonly ProgramId Room = ProgramId.Create("hotel", "room");

    private readonly List<(Answer Answer, TimeSpan CalledAt)> _answers = [];
    private readonly List<Deletion> _deletions = [];

    private sealed record Answer(string Item, long Identity);

    /// <param name="Identities">The instances that had answered before it began.</param>
    private sealed record Deletion(long[] Identities, TimeSpan BeganAt, TimeSpan EndedAt);

    public override Task SetUpAsync() =>
        Clients.DeployAsync(Room.Tenant, Room.Name, Source, new DeployOptions { SkipPlan = true });

    public override Task RunAsync() => Task.WhenAll(WhileBusyAsync(1, CallAsync), WhileBusyAsync(6, DeleteAsync));

    public override Task CheckAsync()
    {
        foreach (Deletion deletion in _deletions.Where(one => !World.Store.MayHaveLost(one.BeganAt, one.EndedAt)))
        {
            foreach ((Answer answer, _) in _answers.Where(one => one.CalledAt > deletion.EndedAt))
                Check(
                    !deletion.Identities.Contains(answer.Identity),
                    Room,
                    $"A deleted instance never answers again, but one has answered {answer.Item}."
                );
        }
        return Task.CompletedTask;
    }

    private async Task CallAsync()
    {
        SimulatedNode node = await Clients.PickNodeAsync();
        string item = World.Items.Next();
        TimeSpan began = Now;
        World.Log.Write($"{node}", $"calls wait({item})", Room.Name);
        try
        {
            Task<Answer> call = Clients.HandleOf(node, Room).CallAsync<Answer>("wait", [item, Random.Pick(0, 0, 2, 8)]);
            Answer answer = await Clients.OnAsync(node, call);
            Check(answer.Item == item, Room, $"A call gets its own result, but {item} has got that of {answer.Item}.");
            _answers.Add((answer, began));
        }
        catch (Exception failure)
            when (failure is ProgramEndedException or UncaughtException || Clients.IsTransient(failure, began))
        {
            World.Log.Write($"{node}", $"fails wait({item}): {failure.Message}", Room.Name);
        }
    }

    private async Task DeleteAsync()
    {
        SimulatedNode node = await Clients.PickNodeAsync();
        long[] identities = [.. _answers.Select(one => one.Answer.Identity).Distinct()];
        TimeSpan began = Now;
        World.Log.Write($"{node}", "deletes it", Room.Name);
        try
        {
            await Clients.OnAsync(node, Clients.HandleOf(node, Room).DeleteAsync());
            World.Log.Write($"{node}", "has deleted it", Room.Name);
            _deletions.Add(new Deletion(identities, began, Now));
        }
        catch (Exception failure) when (Clients.IsTransient(failure, began))
        {
            World.Log.Write($"{node}", $"fails to delete it: {failure.GetType().Name}", Room.Name);
        }
    }
}
