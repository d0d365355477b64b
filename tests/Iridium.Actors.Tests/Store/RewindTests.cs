using System.Collections.Concurrent;
using Iridium.Actors.Engine.Routing;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Store;

/// <summary>The store goes back in time, because a replica that lags is promoted or a backup is restored.</summary>
public sealed class RewindTests : IDisposable
{
    private const string Shop = """
        import asyncio, uuid
        import bank
        from iridium import call, instance, send

        total = 0

        def add(amount):
            global total
            total += amount
            return total

        def forward(amount): return instance("shop", "ledger").add(amount)

        def charge(what): bank.charge(what)

        def new_id(): return str(uuid.uuid4())

        async def renew():
            await asyncio.sleep(3600)
            await call(bank.charge, "after a sleep")
            await call(bank.charge, "after a result")
            await call(instance("shop", "ledger").charge, "by a callee")

        def hog(): return "x" * 10**10

        def plan():
            send(charge, "by a timer", after=7200)
            send(instance("shop", "other").charge, "by another program's timer", after=7200)
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly ConcurrentQueue<(string What, IdempotencyKey Key)> _charges = [];

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_running_node_notices_and_loses_nothing_that_it_acknowledges_afterward()
    {
        await using TestNode node = await StartAsync(time: null);
        await node.DeployAsync("shop", Shop);
        ProgramHandle teller = node.Client.GetProgram("shop", "teller");
        Assert.Equal(1, await teller.Call<int>("forward", 1));
        _store.BackUp();
        for (int i = 0; i < 3; i++)
            await teller.Call("forward", 100);
        await node.DeployAsync("lost", Sources.Counter);

        _store.Restore();

        for (int total = 2; total <= 5; total++)
            Assert.Equal(total, await teller.Call<int>("forward", 1));
        Assert.Single(node.Log, line => line.Contains("The latest commits"));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => node.Client.GetProgram("lost", "a").Call("add", 1));
    }

    [Fact]
    public async Task A_request_from_the_lost_history_has_no_effect()
    {
        await using TestNode node = await StartAsync(time: null);
        ProgramHandle shop = await node.DeployAsync("shop", Shop);
        await shop.Call("add", 1);
        var stale = new PendingRequest(shop.Id, new Terminate())
        {
            Generation = node.Services.Session.Generation,
            FailsWhenBusy = true,
        };
        _store.BackUp();
        await shop.Call("add", 100);
        _store.Restore();
        Assert.Equal(2, await shop.Call<int>("add", 1));

        Assert.IsType<Busy>(await node.Services.Transmitter.Submit(stale).Response.WaitAsync(TestNode.Patience));
        Assert.Equal(3, await shop.Call<int>("add", 1));
    }

    [Fact]
    public async Task After_a_restore_that_nobody_notices_new_calls_get_new_keys_and_timers_keep_theirs()
    {
        await using (TestNode node = await StartAsync(_time))
        {
            ProgramHandle shop = await node.DeployAsync("shop", Shop);
            await shop.SendAsync("renew", []);
            await shop.Call("plan");
        }
        _store.BackUp();
        DateTimeOffset backedUpAt = _time.GetUtcNow();

        (string Id, Dictionary<string, IdempotencyKey> Keys) lost = await ContinueAsync(backedUpAt, otherCalls: 0);
        _store.Restore();
        (string Id, Dictionary<string, IdempotencyKey> Keys) kept = await ContinueAsync(
            backedUpAt.AddMinutes(1),
            otherCalls: 2
        );

        Assert.NotEqual(lost.Id, kept.Id);
        Assert.Equal(["by a new call"], kept.Keys.Keys.Where(what => kept.Keys[what] != lost.Keys[what]));
        Assert.Equal(7, lost.Keys.Values.Union(kept.Keys.Values).Count());
    }

    [Fact]
    public async Task A_copy_under_another_tenant_shares_no_key_with_its_original()
    {
        await using TestNode node = await StartAsync(_time);
        await (await node.DeployAsync("shop", Shop)).Call("plan");
        IridiumClient copy = node.Client.ForTenant("copy");
        var archive = new MemoryStream();
        await node.Client.ExportAsync(archive);
        archive.Position = 0;
        await copy.ImportAsync(archive);
        await copy.ResumeImportedAsync();

        _time.Advance(TimeSpan.FromHours(3));
        await TestNode.Until(() => _charges.Count == 4);

        Assert.Distinct(_charges.Select(charge => charge.Key.ToString()));
    }

    [Fact]
    public async Task A_request_for_an_invalid_name_creates_no_program()
    {
        await using TestNode node = await StartAsync(time: null);
        await node.DeployAsync("shop", Shop);
        var request = new PendingRequest(
            new ProgramId(ProgramId.DefaultTenant, "shop/\n"),
            new Invoke("", [], CallMode.Call)
        );

        Assert.IsType<Failed>(await node.Services.Transmitter.Submit(request).Response.WaitAsync(TestNode.Patience));
        Assert.Equal(0, _store.Count("iridium_program"));
    }

    [Fact]
    public async Task A_program_that_goes_back_alone_is_not_taken_for_a_sender_of_duplicates()
    {
        const string Teller = "(SELECT instance FROM backup_iridium_program WHERE name = 'shop/teller')";
        for (int total = 1; total <= 3; total++)
        {
            await using (TestNode node = await StartAsync(time: null))
            {
                if (total == 1)
                    await node.DeployAsync("shop", Shop);
                Assert.Equal(total, await node.Client.GetProgram("shop", "teller").Call<int>("forward", 1));
            }
            if (total == 1)
                _store.BackUp();
            foreach (string table in (string[])["iridium_journal", "iridium_snapshot", "iridium_program"])
            {
                _store.Execute($"DELETE FROM {table} WHERE instance = {Teller}");
                _store.Execute($"INSERT INTO {table} SELECT * FROM backup_{table} WHERE instance = {Teller}");
            }
        }
    }

    /// <summary>Makes new calls, and then lets all timers fire.</summary>
    /// <returns>A random id that the program has made, and the key of each charge.</returns>
    private async Task<(string Id, Dictionary<string, IdempotencyKey> Keys)> ContinueAsync(
        DateTimeOffset now,
        int otherCalls
    )
    {
        var time = new FakeTimeProvider(now);
        _charges.Clear();
        await using TestNode node = await StartAsync(time);
        ProgramHandle shop = node.Client.GetProgram("shop");
        string id = await shop.Call<string>("new_id");
        await shop.Call("charge", "by a new call");
        for (int i = 0; i < otherCalls; i++)
        {
            await shop.Call("forward", 1);
            // A call that is undone must not change the keys either.
            await Assert.ThrowsAnyAsync<LimitException>(() => shop.Call("hog"));
        }
        time.Advance(TimeSpan.FromMinutes(90));
        await TestNode.Until(() => _charges.Count == 4);
        time.Advance(TimeSpan.FromMinutes(90));
        await TestNode.Until(() => _charges.Count == 6);
        return (id, _charges.ToDictionary());
    }

    private Task<TestNode> StartAsync(TimeProvider? time) =>
        TestNode.StartAsync(_store.Location, time: time, build: iridium =>
            iridium.AddHostModule<Bank>("bank").Services.AddSingleton(_charges)
        );

    private sealed class Bank(ConcurrentQueue<(string What, IdempotencyKey Key)> charges)
    {
        public void Charge(string what, IdempotencyKey key) => charges.Enqueue((what, key));
    }
}
