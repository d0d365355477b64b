using Iridium.Actors.Client;
using Iridium.Actors.Features.Deployments;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Scenarios;

/// <summary>Rules of order that the model has too, but whose faults need more coincidences than seeds bring.</summary>
internal static class OrderScenarios
{
    private const string PerSubject = ", per='subject'";

    private const string Invoice = """
        import host
        from iridium import on, send
        def remind(): host.charge("reminder")
        @on("issued", per="subject")
        def issued(event): send(remind, after=120)
        @on("paid", per="subject", serial=True)
        def paid(event): PAYMENT

        """;

    private const string Ticket = """
        import asyncio, host
        from iridium import on, upgrading
        @on("ticket.*", per="subject")
        def log(event): host.charge(f"log-{event.id}")

        """;

    private const string Review = """
        @on("ticket.opened", per="subject", serial=True)
        async def review(event):
            host.charge(f"review-{event.id}")
            await asyncio.sleep(20)
        """;

    public static Scenario[] All =>
        [
            new("held-timer", run => HeldTimerAsync(run, PerSubject), "payment reminder"),
            new("held-timer-behind-plain-handler", run => HeldTimerAsync(run, viewForm: ""), "payment reminder"),
            new("two-nodes-on-one-queue", TwoNodesAsync, "log-0 review-0 log-1 review-1 log-2 log-3")
            {
                IsDisturbed = false,
            },
        ];

    /// <summary>
    /// A failed payment has held a reminder. It is redelivered behind an event that had been missed, and a deploy has
    /// the handlers of both chosen again.
    /// </summary>
    /// <param name="viewForm">The form that the missed event's handler has until that deploy.</param>
    private static async Task<string[]> HeldTimerAsync(ScenarioRun run, string viewForm)
    {
        const string Failed = "SELECT COUNT(*) FROM iridium_run WHERE status = 'failed'";
        string repaired = Invoice.Replace("PAYMENT", "host.charge('payment')");
        DeploymentHandle deployment = run.Client.GetDeploymentHandle("invoice");
        await run.DeployAsync("invoice", Invoice.Replace("PAYMENT", "1 / 0"));
        await run.Client.GetProgram("invoice", "a").StartAsync(ScenarioRun.HomeOfPrograms);
        await PublishAllAsync(run, Event("issued", "1"), Event("viewed", "2"), Event("paid", "3"));
        await run.World.UntilAsync("the payment has failed", () => run.World.Store.Read(Failed) > 0);
        await run.SleepAsync(130);

        await deployment.SetStateAsync(DeploymentState.Paused);
        await run.DeployAsync("invoice", $"{repaired}@on('viewed'{viewForm})\ndef viewed(event): pass");
        JobDescription job = await deployment.StartRedeliveryAsync(new() { Subject = "a", Again = true });
        await run.Client.Jobs.WaitAsync(job.Id);
        await run.DeployAsync("invoice", $"{repaired}@on('viewed'{PerSubject})\ndef seen(event): pass");
        await deployment.SetStateAsync(DeploymentState.Active);

        await run.UntilChargedAsync("payment");
        await run.UntilChargedAsync("reminder");
        return [run.Payments.InOrder];
    }

    /// <summary>
    /// An instance stays on a version that has a further handler. One node has read two events when the other gives the
    /// first that handler, which must wait. The second event must not pass it.
    /// </summary>
    private static async Task<string[]> TwoNodesAsync(ScenarioRun run)
    {
        await run.DeployAsync("ticket", Ticket + Review);
        await run.Client.GetProgram("ticket", "a").StartAsync(ScenarioRun.HomeOfPrograms);
        await run.Client.PublishAsync(Event("ticket.opened", "0"));
        await run.UntilChargedAsync("review-0");
        await run.DeployAsync("ticket", $"{Ticket}assert not upgrading()\n@on('other')\ndef other(event): pass");
        await run.SleepAsync(1);

        var cut = new Cut([run.World.Nodes[0].Alias], [ScenarioRun.HomeOfPrograms]) { IsOneWay = true };
        run.World.Network.Cuts.Add(cut);
        // A read starts one position early, so the run of another event must lie between the two.
        await PublishAllAsync(run, Event("ticket.opened", "1"), Event("other", "x"), Event("ticket.seen", "2"));
        await run.SleepAsync(0.1);
        await run.World.Nodes[1].Client.PublishAsync(Event("ticket.seen", "3"));
        await run.UntilChargedAsync("log-1");
        await run.SleepAsync(0.2);
        run.World.Network.Cuts.Remove(cut);

        await run.UntilChargedAsync("review-1");
        await run.UntilChargedAsync("log-3");
        return [run.Payments.InOrder];
    }

    private static Task PublishAllAsync(ScenarioRun run, params IridiumEvent[] events) =>
        run.Client.PublishAllAsync(events, receipts: [], CancellationToken.None);

    private static IridiumEvent Event(string type, string id) => new(type) { Id = id, Subject = "a" };
}
