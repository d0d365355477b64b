using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Users run cells that would never end, and press Stop, perhaps at another node and before the cell has arrived. No
/// tool may run after that, and the next cell must.
/// </summary>
internal sealed class NotebookWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "agents";

    /// <summary>Each calls <c>leak</c> only if it continues after its cancellation.</summary>
    private static readonly string[] Cells =
    [
        "import time\ntime.sleep(1e6)\nleak()",
        "import time\nwhile True:\n    try: time.sleep(1e6)\n    except BaseException: pass",
        "import time\ntry: time.sleep(1e6)\nexcept BaseException: pass\nleak()",
        "import time\ntry: time.sleep(1e6)\nfinally:\n    while True: pass",
        "import time\ntry: time.sleep(1e6)\nfinally: leak()",
    ];

    /// <summary>Each worker has to load the large image of notebooks, which makes a seed slow.</summary>
    protected override double Share => 0.05;

    public override Task SetUpAsync() =>
        Clients.RepeatAsync(null, "the first cell", node =>
            node.Client.ForTenant(Tenant).Notebooks.Get("first").RunAsync("1")
        );

    public override Task RunAsync() => WhileBusyAsync(10, StopAsync);

    public override Task CheckAsync() => Task.CompletedTask;

    private async Task StopAsync()
    {
        string item = World.Items.Next();
        string name = item.Trim('<', '>');
        string program = Actors.Names.NotebookPrefix + name;
        string code = Random.Pick(Cells);
        Task sent = World.Start($"for the cell {item}", SendAsync);
        await World.DelayAsync(0.001, 5);
        await Clients.RetryAsync(program, $"the cancellation of {item}", node => NotebookOf(node).CancelAsync(item));
        await sent;
        await World.FaultsOver;
        if (!World.Items.IsSafe(item) || World.HasClockJumped || World.HasQuarantined)
            return;
        var once = new CellOptions { IdempotencyKey = $"after {item}", Timeout = TimeSpan.FromSeconds(15) };
        // A notebook that stays blocked fails the run, because all work must finish.
        CellResult next = await Clients.RetryAsync(program, $"the cell after {item}", async node =>
            await NotebookOf(node).RunAsync("6 * 7", once) is { HasEnded: true } ended
                ? ended
                : throw new IridiumTimeoutException("The cell has not ended.")
        );
        World.Log.Check(next.Value == "42", program, $"A cell runs after Stop, but it says: {next.ToText()}");
        World.Log.Check(!World.Host.Leaks.Contains(program), program, $"A tool has run after Stop of: {code}");

        INotebook NotebookOf(SimulatedNode node) => node.Client.ForTenant(Tenant).Notebooks.Get(name);

        async Task SendAsync()
        {
            try
            {
                var keyed = new CellOptions { IdempotencyKey = item, Timeout = TimeSpan.Zero };
                await Clients.RetryAsync(program, $"the cell {item}", node => NotebookOf(node).RunAsync(code, keyed));
            }
            catch (IdempotencyKeyConflictException)
            {
                // The cancellation has arrived first.
            }
        }
    }
}
