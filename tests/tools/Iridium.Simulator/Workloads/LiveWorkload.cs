using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// One client turns a dial, and others follow it, each through one node for as long as that lives. Nothing repeats a
/// notice of a change that a fault has swallowed, so the followers' nodes must find that out by themselves.
/// </summary>
internal sealed class LiveWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        turns, mark = 0, ""
        def turn(number, item):
            global turns, mark
            if number > turns: turns, mark = number, item
        """;

    private const string Expression = "f'{turns} {mark}'";

    private static readonly ProgramId Dial = ProgramId.Create("dials", "dial");

    /// <summary>The latest value of each follower; null while it has none.</summary>
    private readonly string?[] _latest = new string?[3];

    private readonly List<Task> _followers = [];
    private int _acknowledged;
    private bool _isDeleting;
    private string? _violation;

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Dial.Tenant, Dial.Name, Source);
        await TurnAsync();
    }

    public override async Task RunAsync()
    {
        _followers.AddRange(Enumerable.Range(0, _latest.Length).Select(FollowAsync));
        // The last turn is at any time, so that a fault can swallow its notice.
        for (Task last = SometimeAsync(); !last.IsCompleted; await World.DelayAsync(0.01, 3))
            await TurnAsync();
    }

    public override async Task CheckAsync()
    {
        if (World.Store.MayHaveLost(TimeSpan.Zero))
            await TurnAsync();
        string value = await Clients.RetryAsync(Dial.Name, "a query", node =>
            Clients.HandleOf(node, Dial).QueryAsync<string>(Expression)
        );
        await World.UntilAsync($"each follower of '{Dial.Name}' has {value}", () => _latest.All(one => one == value));
        // A node without the store can only ask the program itself.
        if (!World.HasNodeCutOff)
            await World.Start($"for '{Dial.Name}' to stay passivated while it is followed", WaitForRestAsync);
        _isDeleting = true;
        await Clients.RepeatAsync(Dial.Name, "the deletion", node => Clients.HandleOf(node, Dial).DeleteAsync());
        await World.Start($"for the followers of '{Dial.Name}' to end", () => Task.WhenAll(_followers));
        // A refused port revokes a lease at once, so a node behind a firewall learns of it only at its next renewal.
        if (_violation is not null && !World.Store.MayHaveLost(TimeSpan.Zero) && !World.Network.HasRefused)
            Check(false, Dial, _violation);
    }

    private async Task TurnAsync()
    {
        await Clients.CallOnceAsync<object?>(Dial, "turn", _acknowledged + 1, World.Items.Next());
        _acknowledged++;
    }

    /// <summary>Each activation has an epoch of its own.</summary>
    private async Task WaitForRestAsync()
    {
        const string Epoch =
            "SELECT CASE WHEN owner IS NULL THEN epoch ELSE 0 END FROM iridium_program WHERE name = 'dial'";
        for (long before = 0; before == 0 || before != World.Store.Read(Epoch); )
        {
            before = World.Store.Read(Epoch);
            await World.DelayAsync(5, 6);
        }
    }

    private async Task FollowAsync(int follower)
    {
        for (SimulatedNode? node = null; !_isDeleting; await World.DelayAsync(0.01, 1))
        {
            node = await Clients.PickNodeAsync(failed: node);
            _latest[follower] = null;
            try
            {
                await Clients.OnAsync(node, FollowAsync(follower, node));
                _violation ??= _isDeleting ? null : $"Only a deletion ends a live query, but that of {node} has ended.";
            }
            catch (ProgramNotFoundException) when (_isDeleting || World.Store.MayHaveLost(TimeSpan.Zero)) { }
            catch (Exception failure) when (failure is NodeUnavailableException or StoreUnavailableException) { }
            catch (Exception unexpected)
            {
                World.Log.Fail(Dial.Name, $"A live query has ended with {unexpected}");
            }
        }
    }

    private async Task<bool> FollowAsync(int follower, SimulatedNode node)
    {
        int least = _acknowledged;
        await foreach (string value in Clients.HandleOf(node, Dial).FollowAsync<string>(Expression, NoteError))
        {
            World.Log.Write($"{node}", $"shows {value} to follower {follower}", Dial.Name);
            string[] parts = value.Split(' ');
            int turns = int.Parse(parts[0], provider: null);
            if (turns < least)
                _violation ??= $"A live query only shows later values, but {node} showed {turns} and not {least}.";
            if (!World.Store.HasJournaled(parts[1]))
                _violation ??= $"A live query shows only committed state, but {node} showed {value}.";
            least = turns + 1;
            _latest[follower] = value;
        }
        return true;

        // After an error, the same value is news again.
        void NoteError(Exception error)
        {
            least--;
            _latest[follower] = null;
            if (error is not ProgramFaultedException)
                _violation ??= $"No fault is an error of a live query, but {node} reported: {error.Message}";
        }
    }
}
