using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// The timers of a program fail while no caller waits. Each must become exactly one open failure, although replays
/// repeat it.
/// </summary>
internal sealed class SilentFailureWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Source = """
        from iridium import send
        armed, failed = 0, 0
        def arm(item, seconds):
            global armed
            armed += 1
            send(_fail, item, after=seconds)
        def _fail(item):
            global failed
            failed += 1
            raise ValueError(item)
        def count(): return failed if failed == armed else None
        """;

    private static readonly ProgramId Alarm = ProgramId.Create("alarms", "alarm");

    public override Task SetUpAsync() => Clients.DeployAsync(Alarm.Tenant, Alarm.Name, Source);

    public override Task RunAsync() =>
        WhileBusyAsync(3, () => Clients.CallOnceAsync<object?>(Alarm, "arm", World.Items.Next(), Random.Next(1, 9)));

    public override async Task CheckAsync()
    {
        long? failed = null;
        while (failed is null)
        {
            await World.DelayAsync(1, 3);
            failed = await Clients.CallOnceAsync<long?>(Alarm, "count");
        }
        ProgramDescription description = await Clients.RetryAsync(Alarm.Name, "the description", node =>
            Clients.HandleOf(node, Alarm).DescribeAsync()
        );
        Check(
            description.OpenFailures == failed,
            Alarm,
            $"No failure is silent, and each counts once, but {failed} count as {description.OpenFailures}."
        );
    }
}
