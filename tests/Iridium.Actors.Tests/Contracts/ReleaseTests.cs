using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>An application is released with other signatures while its programs wait.</summary>
public sealed class ReleaseTests : IDisposable
{
    private const string Source = """
        import asyncio, bank
        from iridium import call, HostError
        go = asyncio.Event()
        def release(): go.set()
        async def later():
            await go.wait()
            try: bank.note("billing", "hello")
            except HostError as error: return [bank.move(1, 2), await call(bank.move, 3, 4), str(error)]
        def blocking(): return bank.pay(5, 6)
        async def awaited(): return await call(bank.pay, 7, 8)
        """;

    private static readonly HostFunctionOptions Approved = new() { RequiresApproval = true };

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    /// <summary>
    /// Leaves a task that will call the host, and an awaited and a blocking call that wait for approval.
    /// </summary>
    private static async Task RunFirstReleaseAsync(string store)
    {
        await using TestNode node = await TestNode.StartAsync(store, build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("bank.move", (int source, int target) => "")
                    .Add("bank.pay", (int source, int target) => "", Approved)
                    .Add("bank.note", (string queue, string text) => "")
            )
        );
        await node.DeployAsync("app", Source);
        foreach (string function in (string[])["later", "blocking", "awaited"])
            await node
                .Client.GetProgram("app", function)
                .SendAsync(function, [], new CallOptions { IdempotencyKey = "k" });
        await node.Client.PendingCalls.WaitAsync("app/blocking").WaitAsync(TestNode.Patience);
        await node.Client.PendingCalls.WaitAsync("app/awaited").WaitAsync(TestNode.Patience);
    }

    [Fact]
    public async Task Waiting_calls_reach_a_renamed_and_reordered_function_by_name()
    {
        await RunFirstReleaseAsync(_store.Location);

        await RunSecondReleaseAsync(_store.Location);
    }

    [Fact]
    public async Task A_module_that_is_supplied_for_one_tenant_can_change_while_its_programs_run()
    {
        var releases = new ConcurrentStack<Delegate>([(int source, int target) => ""]);
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.Services.AddSingleton<ITenantHostFunctions>(
                new Supplier(host => host.Add("hooks.move", releases.First()))
            )
        );
        await node.DeployAsync("app", "from hooks import move\ndef run(): return move(source=1, target=2)");

        releases.Push((int target, int source) => $"{source} to {target}");
        await node.Get<IIridiumTenants>().ReloadHostFunctionsAsync(ProgramId.DefaultTenant);

        Assert.Equal("1 to 2", await node.Client.GetProgram("app").Call<string>("run"));
    }

    /// <summary>The release has lost a parameter of <c>note</c>, so the programs stall at first.</summary>
    private static async Task RunSecondReleaseAsync(string store)
    {
        await using TestNode node = await TestNode.StartAsync(store, build: iridium =>
            iridium.AddHostModule<Bank>("bank", method => method.Name == nameof(Bank.Pay) ? Approved : null)
        );
        Task released = node.Client.GetProgram("app", "later").Call("release");
        Assert.Contains(
            "the missing parameter queue in bank.note()",
            (await StallTests.UntilStalled(node.Client.GetProgram("app", "later"))).Detail
        );
        await TestNode.Until(() => node.Cluster.Status.Warning?.Contains("1 deployment, with 3 instances") == true);
        string corrected = Source.Replace("\"billing\", ", "").Replace("bank.move", "bank.transfer");
        var reversed = await Assert.ThrowsAsync<DeploymentRejectedException>(() => node.DeployAsync("app", corrected));
        Assert.Contains("write call(bank.transfer, source=3, receiver=4)", reversed.Message);
        await node.DeployAsync("app", Regex.Replace(corrected, @"(\d), (\d)", "$2, $1"));
        List<PendingCall> pending = await node.Client.PendingCalls.ListAsync().ToListAsync();
        foreach (PendingCall call in pending)
            await node.Client.PendingCalls.CompleteAsync(call.Id);
        await released;

        Assert.Equal(2, pending.Count);
        Assert.Equal("5 to 6", await ResultAsync<string>("blocking"));
        Assert.Equal("7 to 8", await ResultAsync<string>("awaited"));
        Assert.Equal(
            [
                "1 to 2",
                "3 to 4",
                "note() was not called, because it has changed since this version was compiled: it no longer has the "
                    + "parameter 'queue'. Correct the call, and deploy again",
            ],
            await ResultAsync<string[]>("later")
        );

        Task<T> ResultAsync<T>(string function) =>
            node
                .Client.GetProgram("app", function)
                .CallAsync<T>(function, [], new CallOptions { IdempotencyKey = "k" });
    }

    private sealed class Bank
    {
        [FormerName("MoveAsync")]
        public static string Transfer([FormerName("target")] int receiver, int source, string joint = "to") =>
            $"{source} {joint} {receiver}";

        public static string Pay(int target, int source) => $"{source} to {target}";

        public static string Note(string text) => text;
    }
}
