using Iridium.Actors.Client;
using Iridium.Actors.Features.Links;
using Iridium.Runtime.Execution;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// An instance makes a link for one use, and three people use it through any nodes until they have an answer. Exactly
/// one of them gets through. Some instances are deleted meanwhile, and the link must not open their successors.
/// </summary>
/// <remarks>
/// The route reads the instance's row first. This does not, as if the deletion had come just after that read.
/// </remarks>
internal sealed class LinkWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "doors";

    private const string Source = """
        from iridium import end, link, me
        invited, opened = [], []
        def invite(item):
            invited.append(item)
            return link(enter, item, once=True, expires=10**8)
        def enter(item): opened.append(item)
        def leave(): end(me(), delete=True)
        def state(): return [len(invited), len(opened)]
        """;

    private readonly List<(ProgramId Door, TimeSpan Began, int Accepted, bool IsDeleted)> _doors = [];

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "door", Source);

    public override Task RunAsync() => WhileBusyAsync(2, InviteAsync);

    public override async Task CheckAsync()
    {
        foreach ((ProgramId door, TimeSpan began, int accepted, bool isDeleted) in _doors)
        {
            if (World.Store.MayHaveLost(began - Settings.Lease) || World.HasQuarantined)
                continue;
            int[] state = [];
            await UnlessEndedAsync(async () => state = await Clients.CallOnceAsync<int[]>(door, "state"));
            Check(accepted <= 1, door, $"A link for one use was accepted {accepted} times.");
            Check(state is not [0, > 0], door, "A link has opened the successor of its instance.");
            Check(
                isDeleted || (accepted == 1 && state is [1, 1]),
                door,
                $"A link for one use was accepted {accepted} times, and has run {state.LastOrDefault()} times."
            );
        }
    }

    /// <summary>A call can meet a deletion, or a rewind that has taken its instance back.</summary>
    private static async Task UnlessEndedAsync(Func<Task> operation)
    {
        try
        {
            await operation();
        }
        catch (Exception ended) when (ended is ProgramEndedException or ProgramNotFoundException) { }
    }

    /// <returns>Whether the link's call was accepted.</returns>
    public static async Task<bool> UseAsync(SimulatedNode node, string url, string person)
    {
        ClientContext context = node.Client.Context;
        var links = (await context.Node.GetAsync(CancellationToken.None)).Links;
        if (await links.OpenAsync(url.Split('/')[^1], CancellationToken.None) is not LinkContent link)
            return false;
        try
        {
            await new LinkCalls(context).SendAsync(link, new(default), isForm: false, person, CancellationToken.None);
            return true;
        }
        catch (IridiumException refused)
            when (refused is IdempotencyKeyConflictException or ProgramEndedException or ProgramNotFoundException)
        {
            return false;
        }
    }

    private async Task InviteAsync()
    {
        TimeSpan began = Now;
        string item = World.Items.Next();
        var door = ProgramId.Create(Tenant, "door", item[1..^1]);
        string url = await Clients.CallOnceAsync<string>(door, "invite", item);
        bool isDeleted = Random.Chance(0.4);
        Task deletion = isDeleted ? UnlessEndedAsync(() => ReplaceAsync(door)) : Task.CompletedTask;
        bool[] accepted = await Task.WhenAll(VisitAsync("ada"), VisitAsync("bob"), VisitAsync("eve"));
        await deletion;
        _doors.Add((door, began, accepted.Count(one => one), isDeleted));

        async Task<bool> VisitAsync(string person)
        {
            await World.DelayAsync(0.01, 5);
            return await Clients.RetryAsync(door.Name, $"the use by {person}", node => UseAsync(node, url, person));
        }
    }

    private async Task ReplaceAsync(ProgramId door)
    {
        if (Random.Chance(0.5))
            await Clients.CallOnceAsync<object?>(door, "leave");
        else
            await Clients.RepeatAsync(door.Name, "the deletion", node => Clients.HandleOf(node, door).DeleteAsync());
        await Clients.CallOnceAsync<int[]>(door, "state");
    }
}
