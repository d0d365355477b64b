using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Backtests;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>The subjects are in batches of 10, 40 and 2. The time or the fuel runs out with the first.</summary>
public sealed class BacktestBudgetTests
{
    [Theory]
    [InlineData(8, long.MaxValue, false, 52, 52)]
    [InlineData(24, long.MaxValue, false, 52, 10)]
    [InlineData(25, long.MaxValue, false, 10, 10)]
    [InlineData(0, 1, false, 10, 10)]
    [InlineData(25, 1, true, 52, 52)]
    public async Task A_backtest_ends_with_its_budget_and_says_what_it_has_covered(
        int seconds,
        long fuel,
        bool isExhaustive,
        long covered,
        long lookedAhead
    )
    {
        var time = new FakeTimeProvider();
        await using TestNode node = await TestNode.StartAsync(":memory:");
        for (int subject = 0; subject < 52; subject++)
            await node.Client.PublishAsync(new IridiumEvent("issued", 1) { Subject = $"{subject}" });
        ProgramHandle rules = await node.DeployAsync(
            "rules",
            "import time\nfrom iridium import on\n@on('issued')\ndef see(event): time.sleep(86400)\ndef start(): pass"
        );
        await rules.Call("start");
        ProgramStore store = node.Services.Session.Store!;
        string tenant = node.Client.Tenant;
        ProgramRecord instance = (await store.FindProgramAsync(rules.Id))!;
        StoredVersion draft = await node.Services.Catalog.GetVersionAsync(tenant, instance.Origin.Template.Hex);
        ILookup<string, EventOutline> events = await new BacktestQueries(store.Database, tenant)
            .ReadBackwardAsync(new EventQuery { Type = "issued" }, CancellationToken.None)
            .ToLookupAsync(logged => logged.Header.Subject);
        var log = new BacktestLog([.. events.Select(subject => subject.Key)], events);
        SemaphoreSlim batches = node.Services.Tenants[tenant].BacktestBatches;
        using var backtester = new Backtester(
            tenant,
            node.Get<ClientContext>(),
            node.Services,
            store,
            draft,
            current: null,
            CancellationToken.None,
            time
        )
        {
            MaxFuel = fuel,
            IsExhaustive = isExhaustive,
            Progress = done =>
            {
                Assert.InRange(batches.CurrentCount, 0, 1);
                time.Advance(TimeSpan.FromSeconds(done == 10 ? seconds : 0));
            },
        };

        Backtest backtest = await backtester.RunAsync(log, node.Services.Clock.Now);

        Assert.Equal((covered, covered, 52L), (backtest.Subjects, backtest.Draft.Runs, backtest.TotalSubjects));
        Assert.Equal(covered - lookedAhead, backtest.DraftAhead.Inconclusive);
        Assert.Equal(2, batches.CurrentCount);
    }
}
