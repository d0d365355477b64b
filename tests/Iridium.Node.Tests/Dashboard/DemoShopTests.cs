using System.Collections.Concurrent;
using System.Reflection;
using Iridium.Actors;
using Iridium.Node.Demo;
using Iridium.Node.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The story of the demo without a browser. <see cref="DemoBrowserTests"/> clicks through it.</summary>
public sealed class DemoShopTests : IAsyncLifetime
{
    private readonly ShopLog _log = new();
    private readonly DashboardHost _host;

    public DemoShopTests() =>
        _host = new DashboardHost
        {
            AddProduct = iridium =>
            {
                DemoShop.AddTo(iridium);
                iridium.Services.AddSingleton<ILogger<ShopModule>>(_log);
            },
        };

    public Task InitializeAsync() => _host.InitializeAsync();

    public Task DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task A_lower_minimum_is_backtested_and_the_failed_orders_ship_after_a_fix_without_a_second_charge()
    {
        IridiumClient shop = _host.Acme.ForTenant("shop");
        using var patience = new CancellationTokenSource(3 * Daemon.Patience);
        var cluster = _host.Services.GetRequiredService<Iridium.Actors.Client.IridiumCluster>();
        Assert.Equal(120, await new DemoShop(LateReplies.Of<IIridiumAdmin>(shop), cluster, patience.Token).OpenAsync());
        var failed = new ProgramQuery { Deployment = "shipping", Status = ProgramStatus.Failed };
        // The shop is open only when its history is complete, so nothing here waits.
        Assert.Equal((100, 20), (_log.Count("Shipped"), await shop.CountProgramsAsync(failed)));
        Assert.Empty(await shop.ListRunsAsync(new RunQuery { Status = RunStatus.Queued }).ToListAsync());
        Assert.All(await shop.ListDeploymentsAsync().ToListAsync(), automation => Assert.Empty(automation.Warnings));
        await shop.Context.Node.Current!.Asks.FlushAsync();
        var lower = new DeployOptions { Settings = new Dictionary<string, object?> { ["MAXIMUM"] = 95 } };
        IDeploymentHandle checkout = shop.GetDeploymentHandle("checkout");
        Backtest refused = (await checkout.PlanAsync((await checkout.GetSourceAsync())!, lower)).Backtest!;
        Assert.NotEmpty(refused.ChangedSubjects);
        Assert.All(refused.ChangedSubjects, order =>
            Assert.True(12.50m + (int.Parse(order[6..]) - 1000) * 37 % 90 > 95)
        );

        // An order below the minimum has not reached the line that sends the voucher, which is the function's last.
        var small = new RunQuery
        {
            Deployment = "vouchers",
            Subject = "order-1006",
            Status = RunStatus.Succeeded,
        };
        IReadOnlyList<RunStep> steps = await shop.ListRunStepsAsync(
            (await shop.ListRunsAsync(small).SingleAsync()).Number
        );
        Assert.Equal(["if event.data.total >= MINIMUM:"], steps.Select(step => step.Text.Trim()));

        Deployment vouchers = await shop.GetDeploymentHandle("vouchers")
            .SetSettingsAsync(new Dictionary<string, object?> { ["MINIMUM"] = 50 });
        Backtest backtest = vouchers.Plan!.Backtest!;
        Assert.Equal(
            (30, 69),
            (backtest.Current!.Effects["shop.send_voucher"], backtest.Draft.Effects["shop.send_voucher"])
        );

        var shipping = shop.GetDeploymentHandle("shipping");
        ProgramSource source = (await shipping.GetSourceAsync())!;
        ProgramSource corrected = source with { Text = source.Text.Replace("[2]", "[-1]") };
        Assert.Equal([true, false], (await shipping.GetRunner(source).RunTestsAsync()).Select(test => test.HasPassed));
        Assert.Equal(
            [true, true],
            (await shipping.GetRunner(corrected).RunTestsAsync()).Select(test => test.HasPassed)
        );
        await shop.DeployAsync("shipping", corrected);
        JobDescription job = await shop.Jobs.StartAsync(new Batch(JobAction.Retry, failed));
        job = await shop.Jobs.WaitAsync(job.Id, null, patience.Token);

        Assert.Equal((20, 0), (job.Succeeded, job.Failed));
        await Poll.UntilAsync(() => Task.FromResult(_log.Count("Shipped") == 120));
        Assert.Equal(120, _log.Count("Charged"));
        Deployment recipe = await shop.InstallRecipeAsync("large_orders");
        Assert.Empty(recipe.Warnings);
        Assert.NotEqual(0, recipe.Plan!.Backtest!.Draft.Effects["shop.send_mail"]);
        // A shop that opens again keeps the visitor's changes.
        Assert.Equal(120, await new DemoShop(shop, cluster, patience.Token).OpenAsync());
        Assert.Equal(2, (await shop.GetDeploymentAsync("shipping"))!.Version);
    }

    private sealed class ShopLog : ILogger<ShopModule>
    {
        private readonly ConcurrentQueue<string> _lines = [];

        public int Count(string verb) => _lines.Count(line => line.StartsWith(verb, StringComparison.Ordinal));

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => _lines.Enqueue(formatter(state, exception));
    }

    /// <summary>A busy machine: the first deploy and the first event take effect, and then time out.</summary>
    public class LateReplies : DispatchProxy
    {
        private readonly ConcurrentDictionary<string, bool> _timedOut = [];
        private object _target = null!;

        public static T Of<T>(T target)
            where T : class
        {
            T proxy = Create<T, LateReplies>();
            ((LateReplies)(object)proxy)._target = target;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            object? result = targetMethod!.Invoke(_target, args);
            bool isChange =
                targetMethod.Name is nameof(IIridiumAdmin.DeployAsync) or nameof(IIridiumAdmin.PublishAsync);
            return isChange && _timedOut.TryAdd(targetMethod.Name, true) ? TimeOutAsync((dynamic)result!) : result;
        }

        private static async Task<T> TimeOutAsync<T>(Task<T> request)
        {
            await request;
            throw new IridiumTimeoutException("The node did not reply within 30 s.");
        }
    }
}
