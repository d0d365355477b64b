using System.Reflection;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Demo;
using Iridium.Node.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The story of the demo without a browser. <see cref="DemoBrowserTests"/> clicks through it.</summary>
public sealed class DemoShopTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    [Fact]
    public async Task The_orders_that_failed_after_their_charge_ship_after_a_fix_and_nobody_pays_twice()
    {
        IIridiumAdmin shop = host.Acme.ForTenant("shop");
        using var patience = new CancellationTokenSource(3 * Daemon.Patience);
        IIridiumAdmin busy = LateReplies.Of(shop);
        await new DemoShop(
            busy,
            host.Services.GetRequiredService<Iridium.Actors.Operations.IridiumCluster>(),
            patience.Token
        ).OpenAsync();
        var orders = host.Acme.ForTenant("shop").GetDeploymentHandle("order");
        IProgramAdmin bank = shop.GetProgram("bank");
        var failed = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Failing };
        await Poll.UntilAsync(async () => await shop.CountProgramsAsync(failed) == 40);
        string charges = (await bank.QueryAsync<JsonElement>("charges")).GetRawText();
        Assert.Equal(216, await bank.QueryAsync<int>("len(charges)"));

        ProgramSource source = (await orders.GetSourceAsync())!;
        ProgramSource corrected = source with { Text = source.Text.Replace("[2]", "[-1]") };
        Assert.Equal([true, false], (await orders.RunTestsAsync(source)).Select(test => test.HasPassed));
        Assert.Equal([true, true], (await orders.RunTestsAsync(corrected)).Select(test => test.HasPassed));
        await shop.DeployAsync("order", corrected);
        JobDescription job = await shop.Jobs.StartAsync(new Batch(JobAction.Retry, failed));
        job = await shop.Jobs.WaitAsync(job.Id, null, patience.Token);

        Assert.Equal((40, 0), (job.Succeeded, job.Failed));
        for (int number = 1006; number <= 1240; number += 6)
            await Poll.UntilAsync(() => shop.GetProgram("order", $"{number}").QueryAsync<bool>("status == 'shipped'"));
        Assert.Equal(charges, (await bank.QueryAsync<JsonElement>("charges")).GetRawText());
        Assert.Empty(await bank.QueryAsync<string[]>("charged_twice"));
    }

    /// <summary>
    /// A busy machine: the first deploy through a client, and the first send through each of its handles, take effect
    /// and then time out.
    /// </summary>
    public class LateReplies : DispatchProxy
    {
        private object _target = null!;
        private bool _hasTimedOut;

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
            if (result is IProgramAdmin program)
                return Of(program);
            bool isChange = targetMethod.Name is nameof(IIridiumAdmin.DeployAsync) or nameof(IProgramAdmin.SendAsync);
            if (_hasTimedOut || !isChange)
                return result;
            _hasTimedOut = true;
            return TimeOutAsync((dynamic)result!);
        }

        private static async Task<T> TimeOutAsync<T>(Task<T> request)
        {
            await request;
            throw new IridiumTimeoutException("The node did not reply within 30 s.");
        }
    }
}
