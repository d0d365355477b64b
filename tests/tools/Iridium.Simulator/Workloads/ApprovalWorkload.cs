using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Programs ask for refunds, which need an approval and run at most once. An operator approves or rejects each.
/// </summary>
internal sealed class ApprovalWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "bank";

    private const string Source = """
        import host
        from iridium import HostOutcomeUnknown, HostRejected, call
        async def ask(item):
            try:
                await call(host.refund, item)
                outcome = "refunded"
            except HostRejected:
                outcome = "rejected"
            except HostOutcomeUnknown:
                outcome = "unknown"
            await call(host.report, outcome, item)
        """;

    private readonly List<Refund> _refunds = [];

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "refunds", Source);

    public override async Task RunAsync()
    {
        await WhileBusyAsync(3, RefundAsync);
        await World.FaultsOver;
        foreach (Refund refund in _refunds.Where(refund => World.Items.IsSafe(refund.Item)))
            await World.UntilAsync($"'{refund.Program.Name}' has the decision for {refund.Item}", () =>
                OutcomesOf(refund.Item).Length > 0
            );
    }

    public override Task CheckAsync()
    {
        foreach (
            (ProgramId program, string item, bool isApproved) in _refunds.Where(one => World.Items.IsSafe(one.Item))
        )
        {
            string[] outcomes = OutcomesOf(item);
            int runs = World.Host.Refunds.Count(one => one == item);
            bool isRight = isApproved
                ? (outcomes, runs) is (["refunded"], 1) or (["unknown"], <= 1)
                : (outcomes, runs) is (["rejected"], 0);
            Check(
                isRight,
                program,
                $"The refund {item} has run {runs} times, with the outcome {string.Join(", ", outcomes)}."
            );
        }
        return Task.CompletedTask;
    }

    private static IIridiumPendingCalls PendingCallsOf(SimulatedNode node) =>
        node.Client.ForTenant(Tenant).PendingCalls;

    private string[] OutcomesOf(string item) =>
        Array.FindAll(["refunded", "rejected", "unknown"], outcome => World.Host.Has(outcome, item));

    private async Task RefundAsync()
    {
        var refund = new Refund(
            ProgramId.Create(Tenant, "refunds", $"{Random.Next(3)}"),
            World.Items.Next(),
            Random.Chance(0.7)
        );
        (ProgramId program, string item, _) = refund;
        await Clients.RepeatAsync(program.Name, $"ask({item})", node =>
            Clients.HandleOf(node, program).SendAsync("ask", [item], new() { IdempotencyKey = item })
        );
        _refunds.Add(refund);
        bool isDecided = false;
        while (!isDecided && World.Items.IsSafe(item))
        {
            await World.DelayAsync(0.1, 4);
            isDecided = await Clients.RetryAsync(program.Name, $"the decision of {item}", node =>
                TryDecideAsync(node, refund)
            );
        }
    }

    /// <returns>False if the program has not asked yet.</returns>
    private async Task<bool> TryDecideAsync(SimulatedNode node, Refund refund)
    {
        await foreach (PendingCall call in PendingCallsOf(node).ListAsync(new() { Program = refund.Program.Name }))
        {
            if (call.Arguments.EnumerateObject().Single().Value.GetString() == refund.Item)
                refund.Id = call.Id;
        }
        if (refund.Id is null)
            return false;
        if (refund.IsApproved)
            World.Host.Approved.Add(refund.Item);
        try
        {
            await (
                refund.IsApproved
                    ? PendingCallsOf(node).CompleteAsync(refund.Id)
                    : PendingCallsOf(node).FailAsync(refund.Id, "no")
            );
        }
        catch (IridiumException refusal)
            when (refusal is PendingCallClosedException || !World.Items.IsSafe(refund.Item))
        {
            // An earlier attempt has succeeded without a reply, or a rewind has taken the call back.
        }
        return true;
    }

    private sealed record Refund(ProgramId Program, string Item, bool IsApproved)
    {
        /// <summary>The id of its pending call, once the operator has seen that.</summary>
        public string? Id { get; set; }
    }
}
