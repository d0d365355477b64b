using Iridium.Actors.Client;
using Iridium.Actors.Features.Deployments;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Scenarios;

/// <summary>Rules of order that the model has too, but whose faults need more coincidences than seeds bring.</summary>
internal static class OrderScenarios
{
    private const string PerSubject = ", per='subject'";

    private const string Failed = "SELECT COUNT(*) FROM iridium_run WHERE status = 'failed'";

    private const string Invoice = """
        import host
        from iridium import on, send
        def remind(): host.charge("reminder")
        @on("issued", per="subject")
        def issued(event): send(remind, after=120)
        @on("paid", per="subject", serial=True)
        def paid(event): PAYMENT
        @on("paid")
        def booked(event): BOOKING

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

    private static string Repaired => Invoice.Replace("PAYMENT", "host.charge('payment')").Replace("BOOKING", "pass");

    public static Scenario[] All =>
        [
            new("held-timer", HeldTimerAsync, "payment reminder"),
            new("held-timer-behind-plain-handler", BehindPlainHandlerAsync, "payment reminder") { IsDisturbed = false },
            new("stale-delivery", StaleDeliveryAsync, "payment reminder view")
            {
                IsDisturbed = false,
                Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(20),
            },
            new("withdrawn-delivery", WithdrawnDeliveryAsync, "1|log-2") { IsDisturbed = false },
            new("two-nodes-on-one-queue", TwoNodesAsync, "log-0 review-0 log-1 review-1 log-2 log-3|prompt")
            {
                IsDisturbed = false,
            },
        ];

    /// <summary>The payment's handlers are chosen again for its plain one, while missed events are before it.</summary>
    private static async Task<string[]> HeldTimerAsync(ScenarioRun run)
    {
        await RedeliverDuringPauseAsync(run, PerSubject);
        await run.Client.GetDeploymentHandle("invoice").SetStateAsync(DeploymentState.Active);
        return await InvoiceOutcomeAsync(run);
    }

    /// <summary>The instance asks for its first event while the missed ones still wait for a plain handler.</summary>
    private static async Task<string[]> BehindPlainHandlerAsync(ScenarioRun run)
    {
        await RedeliverDuringPauseAsync(run, viewForm: "");
        Cut cut = CutOffFirstNode(run);
        Task resumption = run.Client.GetDeploymentHandle("invoice").SetStateAsync(DeploymentState.Active);
        // The second node learns of the resumption when it renews its lease.
        await run.SleepAsync(3);
        Task start = run.World.Nodes[1].Client.GetProgram("invoice", "a").StartAsync(ScenarioRun.HomeOfPrograms);
        await run.SleepAsync(1);
        run.World.Network.Cuts.Remove(cut);
        await Task.WhenAll(resumption, start);
        return await InvoiceOutcomeAsync(run);
    }

    /// <summary>An event that is later than the reminder is on its way while the payment is redelivered.</summary>
    private static async Task<string[]> StaleDeliveryAsync(ScenarioRun run)
    {
        await HoldReminderAsync(run, Event("issued", "1"), Event("paid", "2"));
        await run.DeployAsync("invoice", $"{Repaired}@on('viewed'{PerSubject})\ndef viewed(e): host.charge('view')");
        await run.SleepAsync(1);

        Cut cut = CutOffFirstNode(run);
        await run.Client.PublishAsync(Event("viewed", "3"));
        await run.SleepAsync(0.1);
        Task redelivery = RedeliverAsync(run);
        await run.World.UntilAsync("it is redelivered", () => run.World.Store.Read(Failed) == 0);
        run.World.Network.Cuts.Remove(cut);
        await redelivery;

        await run.UntilChargedAsync("view");
        return [run.Payments.InOrder];
    }

    /// <summary>An event leaves the inbox while it is on its way, as it also does when a deploy reroutes it.</summary>
    private static async Task<string[]> WithdrawnDeliveryAsync(ScenarioRun run)
    {
        await run.DeployAsync("ticket", Ticket);
        await run.Client.GetProgram("ticket", "a").StartAsync(ScenarioRun.HomeOfPrograms);

        Cut cut = CutOffFirstNode(run);
        await run.Client.PublishAsync(Event("ticket.seen", "1"));
        await run.SleepAsync(0.1);
        long discarded = await run.World.Nodes[1].Client.DiscardEventsAsync(new EventQuery { Id = "1" });
        run.World.Network.Cuts.Remove(cut);

        await run.Client.PublishAsync(Event("ticket.seen", "2"));
        await run.UntilChargedAsync("log-2");
        return [$"{discarded}", run.Payments.InOrder];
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
        TimeSpan deadline = run.World.Timeline.Now + TimeSpan.FromSeconds(22);
        await run.DeployAsync("ticket", $"{Ticket}assert not upgrading()\n@on('other')\ndef other(event): pass");
        await run.SleepAsync(1);

        Cut cut = CutOffFirstNode(run);
        // A read starts one position early, so the run of another event must lie between the two.
        await PublishAllAsync(run, Event("ticket.opened", "1"), Event("other", "x"), Event("ticket.seen", "2"));
        await run.SleepAsync(0.1);
        await run.World.Nodes[1].Client.PublishAsync(Event("ticket.seen", "3"));
        await run.UntilChargedAsync("log-1");
        await run.SleepAsync(0.2);
        run.World.Network.Cuts.Remove(cut);

        await run.UntilChargedAsync("review-1");
        bool isPrompt = run.World.Timeline.Now < deadline;
        await run.UntilChargedAsync("log-3");
        return [run.Payments.InOrder, isPrompt ? "prompt" : "late"];
    }

    /// <summary>Redelivers a failed payment behind two missed events, and then changes the handlers.</summary>
    /// <param name="viewForm">The form that the handler of the missed events has until that change.</param>
    private static async Task RedeliverDuringPauseAsync(ScenarioRun run, string viewForm)
    {
        const string Seen = $"@on('viewed'{PerSubject})\ndef seen(event): host.stubborn(event.id, 2)";
        IridiumEvent[] views = [Event("viewed", "2"), Event("viewed", "3")];
        await HoldReminderAsync(run, [Event("issued", "1"), .. views, Event("paid", "4")]);
        await run.Client.GetDeploymentHandle("invoice").SetStateAsync(DeploymentState.Paused);
        await run.DeployAsync("invoice", $"{Repaired}@on('viewed'{viewForm})\ndef viewed(event): pass");
        await RedeliverAsync(run);
        await run.DeployAsync("invoice", Repaired + Seen);
    }

    private static async Task<string[]> InvoiceOutcomeAsync(ScenarioRun run)
    {
        await run.UntilChargedAsync("payment");
        await run.UntilChargedAsync("reminder");
        return [run.Payments.InOrder];
    }

    /// <summary>Publishes events among which a payment fails, and waits until the reminder is overdue.</summary>
    private static async Task HoldReminderAsync(ScenarioRun run, params IridiumEvent[] events)
    {
        await run.DeployAsync("invoice", Invoice.Replace("PAYMENT", "1 / 0").Replace("BOOKING", "1 / 0"));
        await run.Client.GetProgram("invoice", "a").StartAsync(ScenarioRun.HomeOfPrograms);
        await PublishAllAsync(run, events);
        await run.World.UntilAsync("the payment has failed", () => run.World.Store.Read(Failed) == 2);
        await run.SleepAsync(130);
    }

    private static async Task RedeliverAsync(ScenarioRun run)
    {
        var options = new RedeliveryOptions { Subject = "a", Again = true };
        JobDescription job = await run.Client.GetDeploymentHandle("invoice").StartRedeliveryAsync(options);
        await run.Client.Jobs.WaitAsync(job.Id);
    }

    /// <summary>Drops what the first node sends. It repeats its deliveries, which meanwhile become stale.</summary>
    private static Cut CutOffFirstNode(ScenarioRun run)
    {
        var cut = new Cut([run.World.Nodes[0].Alias], [ScenarioRun.HomeOfPrograms]) { IsOneWay = true };
        run.World.Network.Cuts.Add(cut);
        return cut;
    }

    private static Task PublishAllAsync(ScenarioRun run, params IridiumEvent[] events) =>
        run.Client.PublishAllAsync(events, receipts: [], CancellationToken.None);

    private static IridiumEvent Event(string type, string id) => new(type) { Id = id, Subject = "a" };
}
