using System.Collections.Concurrent;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Engine.Tenants;
using Iridium.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Tenants;

public sealed class BackgroundWorkTests
{
    [Fact]
    public async Task The_delivery_of_an_event_is_charged_to_its_tenant()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("rules", "from iridium import on\n@on('paid')\ndef note(event): pass");
        Assert.Equal(0, tenant.Client.Context.RequestsOf(tenant.Client.Tenant).Usage.CpuSeconds);

        await tenant.Client.PublishAsync(new IridiumEvent("paid", null));
        await TestNode.Until(async () =>
            await tenant.Client.ListRunsAsync().AnyAsync(run => run.Status == RunStatus.Succeeded)
        );

        Assert.True(tenant.Client.Context.RequestsOf(tenant.Client.Tenant).Usage.CpuSeconds > 0);
    }

    [Theory, InlineData(""), InlineData(", per='subject'")]
    public async Task An_event_that_is_erased_while_it_waits_for_its_permit_gets_no_instance(string form)
    {
        ConcurrentQueue<string> seen = [];
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("note", (string id) => seen.Enqueue(id)))
        );
        await node.DeployAsync(
            "rules",
            $"from host import note\nfrom iridium import on\n@on('paid'{form})\ndef paid(event): note(event.id)"
        );
        await HandleAsync("first", subject: "bob");
        ClientContext context = node.Client.Context;

        using (var busy = new BusyParty(context.Requests.Permits, context.RequestsOf("default").Background))
        {
            await node.Client.PublishAsync(new IridiumEvent("paid", null) { Id = "erased", Subject = "ada" });
            await TestNode.Until(() => busy.Waiting > 0);
            Task<long> erasing = node.Client.EraseSubjectAsync("ada");
            // The erasure then waits for its notices, which wait for a permit too.
            await TestNode.Until(async () => !await node.Client.ListEventsAsync(new() { Subject = "ada" }).AnyAsync());
            busy.Dispose();
            Assert.Equal(1, await erasing);
        }
        await HandleAsync("second", subject: "bob");

        Assert.Equal(
            0,
            store.Scalar(
                "SELECT COUNT(*) FROM iridium_program WHERE name NOT IN ('rules', 'rules/bob') AND ended_at IS NULL"
            )
        );
        await HandleAsync("third", subject: "ada");
        Assert.Equal(["first", "second", "third"], seen);

        async Task HandleAsync(string id, string subject)
        {
            await node.Client.PublishAsync(new IridiumEvent("paid", null) { Id = id, Subject = subject });
            await TestNode.Until(async () =>
                await node.Client.ListRunsAsync(new() { Event = id }).AnyAsync(run => run.Status == RunStatus.Succeeded)
            );
        }
    }

    [Theory]
    [InlineData("send(note, after=0.05)"), InlineData("send(instance('app', 'other').note)")]
    public async Task Timers_and_messages_of_active_programs_wait_for_a_permit_and_calls_do_not(string start)
    {
        var noted = new TaskCompletionSource();
        await using TestNode node = await TestNode.StartAsync(":memory:", build: iridium =>
            iridium.AddHostFunctions(host => host.Add("report", () => noted.TrySetResult()))
        );
        ProgramHandle app = await node.DeployAsync(
            "app",
            $"import host\nfrom iridium import instance, send\ndef note(): host.report()\n"
                + $"def ping(): pass\ndef start(): {start}"
        );
        ClientContext context = node.Client.Context;

        using (var busy = new BusyParty(context.Requests.Permits, context.RequestsOf("default").Steps))
        {
            await app.SendAsync("start", []);
            await TestNode.Until(() => busy.Waiting > 0 || noted.Task.IsCompleted);
            await node.Client.GetProgram("app", "third").Call("ping");
            Assert.False(noted.Task.IsCompleted);
        }

        await noted.Task.WaitAsync(TestNode.Patience);
    }

    [Fact]
    public async Task A_tenants_burst_of_lookups_delays_another_tenants_by_one_batch()
    {
        var open = new TaskCompletionSource();
        List<string[]> batches = [];
        await using var database = SqlDatabase.Create(StoreLocation.Parse(":memory:"), NullLogger.Instance);
        var batcher = new Batcher<string, string>(database, lanes: 1, async (_, items) =>
        {
            batches.Add(items);
            await open.Task;
            return items;
        });

        Task burst = Task.WhenAll(Enumerable.Range(0, 1000).Select(index => batcher.RunAsync("evil", $"{index}")));
        Task other = batcher.RunAsync("good", "good");
        open.SetResult();
        await Task.WhenAll(burst, other);

        Assert.Contains("good", batches[1]);
        Assert.Equal(
            Enumerable.Range(0, 1000).Select(index => $"{index}"),
            batches.SelectMany(batch => batch).Except(["good"])
        );
    }

    [Fact]
    public async Task The_replays_of_a_restore_are_billed()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location);
        ProgramHandle counter = await node.DeployAsync("counter", "def work():\n    for i in range(20_000): pass");
        await counter.Call("work");
        await counter.Call("work");
        long before = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
        long last = store.Scalar("SELECT MAX(sequence) FROM iridium_journal");

        await counter.RestoreAsync(RestorePoint.Parse($"{last}"));

        long after = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
        Assert.True(after > before * 3 / 2, $"{before} before the restore, and {after} after it");
    }

    /// <summary>Takes all permits of a party, as work that is computing does.</summary>
    private sealed class BusyParty : RequestMeter, IDisposable
    {
        private readonly RequestPermits _node;
        private readonly RequestPermits.Party _party;
        private readonly List<RequestPermits.Permit> _permits = [];

        public BusyParty(RequestPermits node, RequestPermits.Party party)
        {
            (_node, _party) = (node, party);
            IsOnThread = true;
            // More than fit, so that some still wait when other permits of the party end.
            while (Own < 1000)
            {
                _permits.Add(new RequestPermits.Permit(party, this));
                _ = node.StartAsync(_permits[^1]);
            }
        }

        /// <summary>The permits that wait behind its own.</summary>
        public int Waiting => _node.WaitingOf(_party) - Own;

        private int Own => _permits.Count(permit => permit.Waiter is not null);

        public override Task TakePermitAsync() => Task.CompletedTask;

        public override void ReleasePermit() { }

        public void Dispose() => _permits.ForEach(_node.End);

        protected override void Charge(TimeSpan used) { }
    }
}
