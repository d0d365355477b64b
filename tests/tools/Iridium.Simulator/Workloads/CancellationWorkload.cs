using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Each trip books a seat under a timeout that may cancel the booking. The seat has a schedule and a background task,
/// and then deletes itself. The trip finally calls the seat's successor, which must not run the booking again.
/// </summary>
internal sealed class CancellationWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "travel";

    private const string Diary = """
        log = []
        def note(what, item): log.append(f"{what} {item}")
        def state(): return log
        """;

    private const string Seat = """
        import asyncio
        from iridium import end, instance, me, schedule, send, until
        ticking, item = False, None
        def note(what): send(instance("diary").note, what, item)
        async def tick():
            global ticking
            if ticking: note("overlapped")
            ticking = True
            try: await asyncio.sleep(1.5)
            finally: ticking = False
        async def _guard():
            try: await until(lambda: False)
            finally: note("cleaned")
        async def book(given, seconds):
            global item
            item = given
            note("started")
            schedule(tick, every=1, overlap="queue")
            asyncio.create_task(_guard())
            try:
                await asyncio.sleep(seconds)
                note("booked")
                return "booked"
            except asyncio.CancelledError:
                note("released")
                raise
            finally:
                end(me(), delete=True)
        def probe(): return item
        """;

    private const string Trip = """
        import asyncio, host
        from iridium import Ended, call, instance, send
        async def _outcome(seat, item, seconds, timeout):
            try: return "got-" + await asyncio.wait_for(call(seat.book, item, seconds), timeout)
            except TimeoutError: return "cancelled"
            except (Ended, RuntimeError): return "gave-up"
        async def run(item, seconds, timeout):
            seat = instance("seat", item.strip("<>"))
            outcome = await _outcome(seat, item, seconds, timeout)
            send(instance("diary").note, outcome, item)
            while outcome == "got-booked":
                try:
                    if await call(seat.probe) is not None: send(instance("diary").note, "remembered", item)
                    break
                except (Ended, RuntimeError):
                    await asyncio.sleep(2)
            await call(host.report, "travelled", item)
        """;

    private readonly List<string> _items = [];

    public override async Task SetUpAsync()
    {
        await Clients.DeployAsync(Tenant, "diary", Diary);
        await Clients.DeployAsync(Tenant, "seat", Seat);
        await Clients.DeployAsync(Tenant, "trip", Trip);
    }

    public override async Task RunAsync()
    {
        await WhileBusyAsync(3, TravelAsync);
        await World.FaultsOver;
        foreach (string item in _items.Where(World.Items.IsSafe))
            await World.UntilAsync($"'{TripOf(item).Name}' has ended", () => World.Host.Has("travelled", item));
    }

    public override async Task CheckAsync()
    {
        string[] log = await Clients.CallOnceAsync<string[]>(ProgramId.Create(Tenant, "diary"), "state");
        foreach (string item in _items.Where(World.Items.IsSafe))
        {
            string[] steps =
            [
                .. log.Where(line => line.EndsWith(item, StringComparison.Ordinal)).Select(line => line.Split(' ')[0]),
            ];
            Require(steps.Distinct().Count() == steps.Length, "Each step happens at most once");
            Require(!(steps.Contains("cancelled") && steps.Contains("booked")), "A cancelled booking is not made");
            Require(!(steps.Contains("got-booked") && steps.Contains("released")), "A booking that returned stands");
            Require(!steps.Contains("overlapped"), "Queued occurrences do not overlap");
            Require(!steps.Contains("remembered"), "A successor starts without state");

            void Require(bool holds, string rule) =>
                Check(holds, TripOf(item), $"{rule}, but the steps are: {string.Join(", ", steps)}.");
        }
    }

    private static ProgramId TripOf(string item) => ProgramId.Create(Tenant, "trip", item.Trim('<', '>'));

    private async Task TravelAsync()
    {
        string item = World.Items.Next();
        object[] arguments = [item, Random.Next(6), Random.Next(6) + 0.01];
        await Clients.RepeatAsync(TripOf(item).Name, $"run({item})", node =>
            Clients.HandleOf(node, TripOf(item)).SendAsync("run", arguments, new() { IdempotencyKey = item })
        );
        _items.Add(item);
    }
}
