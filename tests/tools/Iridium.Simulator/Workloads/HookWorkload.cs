using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// An application asks a hook on all nodes, while its tenant deploys new rules and erases subjects. A rule is never
/// passed over in silence, a deploy applies at once on its own node, and no ask outlives its subject's erasure.
/// </summary>
internal sealed class HookWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Hook = "order.check";

    private static readonly ProgramId Rule = ProgramId.Create("kiosk", "rule");

    /// <summary>Each is erased once. A second erasure would remove an ask that has slipped past the first.</summary>
    private readonly string[] _subjects = ["ada", "bob", "cy"];

    private readonly List<Ask> _asks = [];
    private readonly List<(SimulatedNode Node, int Version, TimeSpan EndedAt)> _deploys = [];
    private readonly List<(string Subject, TimeSpan BeganAt)> _erasures = [];
    private int _lastEdition;
    private int _lastBuyer;

    private sealed record Order(string Item);

    private sealed record Answer(string Item, int Version);

    /// <param name="Version">The version that has answered; null after a failure.</param>
    private sealed record Ask(
        string Item,
        string Subject,
        SimulatedNode Node,
        int? Version,
        TimeSpan BeganAt,
        TimeSpan EndedAt
    );

    public override Task SetUpAsync() => DeployAsync();

    public override Task RunAsync() =>
        Task.WhenAll(
            WhileBusyAsync(0.3, async () => await AskAsync(await Clients.PickNodeAsync())),
            WhileBusyAsync(2, EraseAsync),
            WhileBusyAsync(5, DeployAsync)
        );

    public override async Task CheckAsync()
    {
        if (World.Store.MayHaveLost(TimeSpan.Zero))
            return;
        foreach ((SimulatedNode node, int version, TimeSpan endedAt) in _deploys)
        foreach (Ask ask in _asks.Where(one => one.Node == node && one.BeganAt > endedAt && one.Version < version))
            Check(
                false,
                Rule,
                $"A deploy applies at once on its node, but version {ask.Version} has answered {ask.Item}."
            );

        int latest = _deploys.Max(one => one.Version);
        await Clients.RepeatAsync(Rule.Name, "an ask of the latest version", async node =>
        {
            if (await AskAsync(node) is not { Version: { } version } || version < latest)
                throw new NodeUnavailableException("It has not answered with that version yet.");
        });

        List<LoggedEvent> logged = await Clients.RetryAsync(Rule.Name, "the list of asks", node =>
            node.Client.ForTenant(Rule.Tenant).ListEventsAsync(new() { Type = $"hook.{Hook}" }).ToListAsync().AsTask()
        );
        HashSet<string?> items = [.. logged.Select(one => one.Data?.GetProperty("item").GetString())];
        foreach (Ask ask in _asks.Where(IsErased))
            Check(
                !items.Contains(ask.Item),
                Rule,
                $"An ask does not outlive the erasure of its subject, but {ask.Item} of {ask.Subject} is logged."
            );
    }

    private bool IsErased(Ask ask) => _erasures.Exists(one => one.Subject == ask.Subject && one.BeganAt > ask.EndedAt);

    private async Task DeployAsync()
    {
        string source = $$"""
            from iridium import hook, info
            EDITION = {{++_lastEdition}}
            @hook("{{Hook}}")
            def check(order):
                return {"item": order["item"], "version": info().version}
            """;
        await Clients.RepeatAsync(Rule.Name, "the deploy of a rule", async node =>
        {
            try
            {
                Deployment deployed = await node
                    .Client.ForTenant(Rule.Tenant)
                    .DeployAsync(Rule.Name, new(source, "rule.py"), new DeployOptions { SkipPlan = true });
                _deploys.Add((node, deployed.Version, Now));
            }
            catch (DeploymentRejectedException) when (_deploys.Count > 0)
            {
                // Another deploy has won the race for the next version.
            }
        });
    }

    private async Task EraseAsync()
    {
        string subject = Random.Pick(_subjects);
        _subjects[Array.IndexOf(_subjects, subject)] = $"buyer-{++_lastBuyer}";
        TimeSpan began = Now;
        await Clients.RepeatAsync(Rule.Name, $"the erasure of {subject}", node =>
            node.Client.ForTenant(Rule.Tenant).EraseSubjectAsync(subject)
        );
        _erasures.Add((subject, began));
    }

    /// <returns>Null if the node has ended.</returns>
    private async Task<Ask?> AskAsync(SimulatedNode node)
    {
        (string item, string subject, TimeSpan began) = (World.Items.Next(), Random.Pick(_subjects), Now);
        var request = new HookRequest(new Order(item)) { Subject = subject, Timeout = Random.Between(0.05, 3) };
        HookResult<Answer> result;
        try
        {
            var asking = node.Client.ForTenant(Rule.Tenant).AskAllAsync<Answer>(Hook, [request]);
            result = (await Clients.OnAsync(node, asking))[0];
        }
        catch (NodeUnavailableException) when (node.Process.HasEnded)
        {
            return null;
        }
        Answer? answer = result.Answers is [var only] ? only.Value : null;
        World.Log.Write($"{node}", $"has asked {item}: {answer}{string.Join(", ", result.Failures)}", Rule.Name);
        Check(
            result.Answers.Count + result.Failures.Count == 1 || World.Store.MayHaveLost(TimeSpan.Zero),
            Rule,
            $"A rule either answers or fails, but not for {item}."
        );
        Check(answer is null || answer.Item == item, Rule, $"An ask gets its own answer, but {item} has got {answer}.");
        _asks.Add(new Ask(item, subject, node, answer?.Version, began, Now));
        return _asks[^1];
    }
}
