using System.Collections.Concurrent;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Archives;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>An event whose runs take several transactions. Its deployments are paused, so they stay queued.</summary>
public sealed class WideEventTests : EventTest
{
    /// <summary>The handlers of each deployment. Two deployments do not fit into one transaction.</summary>
    private const int Width = 40;

    private static readonly string[] Deployments = ["a", "b", "c"];

    private FaultyStore _faults = null!;

    public override async Task InitializeAsync()
    {
        _faults = await RestartWithFaultsAsync();
        foreach (string name in Deployments)
        {
            await DeployAsync(name, HandlersNamed("old"));
            await Client.GetDeploymentHandle(name).SetStateAsync(DeploymentState.Paused);
        }
        await DeployAsync("d", "@on('narrow', per='subject')\ndef narrow(event): pass");
    }

    [Fact]
    public async Task It_is_acknowledged_with_all_its_runs_which_no_transaction_has_added_at_once()
    {
        SortedSet<long> counts = [];
        _faults.Before = operation => IsSweep(operation) ? FaultyStore.Refuse(operation) : Task.CompletedTask;
        _faults.After = operation =>
            Task.FromResult(operation.Name is "publish" or "route" && counts.Add(Runs("queued")));

        EventReceipt receipt = await Client.PublishAsync(Wide("1"));

        Assert.Equal([0, Width, 2 * Width, 3 * Width], counts);
        Assert.Equal(Deployments, receipt.Deployments);
    }

    [Fact]
    public async Task The_sweep_finishes_it_after_its_publisher_has_failed()
    {
        await InterruptAsync();

        await StartNodeAsync();

        await Until(() => Database.Count("iridium_fanout") == 0);
        Assert.Equal(3 * Width, Runs("queued"));
    }

    [Fact]
    public async Task Its_repetition_is_acknowledged_only_with_all_its_runs()
    {
        await InterruptAsync();

        EventReceipt receipt = await Client.PublishAsync(Wide("1"));

        Assert.True(receipt.IsDuplicate);
        Assert.Equal(Deployments, receipt.Deployments);
        Assert.Equal(3 * Width, Runs("queued"));
    }

    [Fact]
    public async Task A_later_event_with_one_handler_does_not_overtake_it()
    {
        await InterruptAsync();
        long mostUnrouted = 0;
        _faults.After = _ => Task.FromResult(mostUnrouted = Math.Max(mostUnrouted, Database.Count("iridium_fanout")));

        await Client.PublishAsync(new IridiumEvent("narrow", null) { Subject = "s" });

        Assert.Equal(1, mostUnrouted);
        Assert.Equal(
            3 * Width,
            Database.Count("iridium_run WHERE number < (SELECT number FROM iridium_run WHERE deployment = 'd')")
        );
    }

    [Fact]
    public async Task Deploys_in_between_give_no_deployment_a_second_set_of_runs()
    {
        await InterruptAsync();

        foreach (string name in (string[])["a", "b"])
            await Client.DeployAsync(name, new(Prelude + HandlersNamed("new"), "app.py"), new() { SkipPlan = true });
        await Client.GetDeploymentHandle("c").SetStateAsync(DeploymentState.Disabled);

        Assert.Equal(["a", "b"], (await Client.PublishAsync(Wide("1"))).Deployments);
        Assert.Equal(2 * Width, Runs("queued"));
        Assert.Equal(Width, Database.Count("iridium_run WHERE deployment = 'b' AND handler LIKE 'new%'"));
    }

    [Fact]
    public async Task An_erasure_in_between_ends_it()
    {
        await InterruptAsync();

        await Client.EraseSubjectAsync("s");

        Assert.Equal((0, 0), (Database.Count("iridium_fanout"), Database.Count("iridium_run")));
    }

    [Fact]
    public async Task A_move_in_between_takes_all_its_runs()
    {
        await InterruptAsync();
        IridiumClient target = Client.ForTenant("target");

        await target.ImportAsync(await Client.ExportAsync(new ExportOptions { Move = true }));

        Assert.Equal(3 * Width, await target.ListRunsAsync(new() { Status = RunStatus.Queued }).CountAsync());
    }

    [Fact]
    public async Task A_redelivery_in_between_does_not_take_it_for_missed()
    {
        await InterruptAsync();

        await Client.GetDeploymentHandle("c").StartRedeliveryAsync(new() { Since = DateTimeOffset.UnixEpoch });
        await Until(() => Database.Count("iridium_job WHERE kind = 'redeliver' AND status = 'completed'") == 1);
        await Client.PublishAsync(Wide("1"));

        Assert.Equal(3 * Width, Runs("queued"));
    }

    [Fact]
    public async Task A_redelivery_to_many_handlers_takes_fewer_events_at_a_time()
    {
        for (int id = 0; id < 10; id++)
            await Client.PublishAsync(new IridiumEvent("missed", null) { Id = $"{id}", Subject = "s" });
        string source = Prelude + HandlersNamed("old").Replace("'go'", "'missed'");
        await Client.DeployAsync("a", new(source, "app.py"), new() { SkipPlan = true });
        ConcurrentQueue<long> counts = [];
        _faults.After = operation =>
        {
            if (operation.Name == "job")
                counts.Enqueue(Runs("queued"));
            return Task.CompletedTask;
        };

        await Client.GetDeploymentHandle("a").StartRedeliveryAsync(new() { Subject = "s" });

        await Until(() => counts.Contains(10 * Width));
        Assert.Contains(6 * Width, counts);
    }

    [Fact]
    public async Task It_does_not_expire_before_it_has_its_runs()
    {
        await InterruptAsync(afterRuns: 0);

        await Host.Services.Session.Store!.Events.SweepAsync(DateTimeOffset.UtcNow.AddYears(1));

        Assert.Equal(1, Database.Count("iridium_event WHERE data IS NOT NULL"));
    }

    [Theory]
    [InlineData("erasure")]
    [InlineData("expiry")]
    public async Task Its_removal_takes_a_page_of_its_runs_at_a_time(string removal)
    {
        await Client.PublishAsync(Wide("1"));
        await Client.PublishAsync(Wide("2"));
        foreach (string name in Deployments)
            await Client.DiscardEventsAsync(new() { Deployment = name });
        // Each doubling stands for more deployments. Each event then has 1,920 runs.
        for (int copy = 1; copy <= 8; copy *= 2)
            Database.Execute(
                $"""
                INSERT INTO iridium_run
                    (tenant, deployment, program, key, retry, status, event, started_at, ended_at, cause)
                SELECT tenant, deployment, program, key, retry + {copy}, status, event, started_at, ended_at, cause
                FROM iridium_run
                """
            );
        ConcurrentQueue<(long Runs, long OfLogged, long Logged)> states = [];
        const string Logged = "iridium_event WHERE data IS NOT NULL AND subject = 's'";
        _faults.After = operation =>
        {
            if (operation.Name == "delete")
                states.Enqueue(
                    (
                        Database.Count("iridium_run"),
                        Database.Count($"iridium_run WHERE event IN (SELECT number FROM {Logged})"),
                        Database.Count(Logged)
                    )
                );
            return Task.CompletedTask;
        };

        // The node's own sweep would help with the last pages.
        var isOfTest = new AsyncLocal<bool> { Value = true };
        _faults.Before = one =>
            !isOfTest.Value && $"{one.Subject}".Contains("FROM iridium_event e WHERE expires_at")
                ? FaultyStore.Refuse(one)
                : Task.CompletedTask;
        int passes = 0;

        if (removal == "erasure")
            await Client.EraseSubjectAsync("s");
        else
        {
            while (await Host.Services.Session.Store!.Events.SweepAsync(DateTimeOffset.UtcNow.AddYears(1)))
                passes++;
            Assert.InRange(passes, 3, 5);
        }

        long[] counts = [3840, .. states.Select(state => state.Runs).OrderDescending(), 0];
        Assert.All(counts.Zip(counts.Skip(1)), step => Assert.InRange(step.First - step.Second, 0, RunPage.MaxRuns));
        // A redelivery would repeat the runs that a logged event has lost.
        Assert.All(states, state => Assert.Equal(1920 * state.Logged, state.OfLogged));
        Assert.Equal(0, Database.Count("iridium_run"));
        Assert.Equal(0, Database.Count(Logged));
    }

    private static string HandlersNamed(string prefix) =>
        string.Concat(Enumerable.Range(0, Width).Select(number => HandlerOf($"{prefix}{number}", Serial)));

    private static IridiumEvent Wide(string id) => new("go", null) { Id = id, Subject = "s" };

    private static bool IsSweep(FaultyStore.Operation operation) => operation.Subject == EventFanout.Sweepable;

    /// <summary>Leaves an event with some of its runs, and keeps the sweep from finishing it.</summary>
    private async Task InterruptAsync(int afterRuns = Width)
    {
        bool isInterrupting = true;
        _faults.Before = operation =>
            IsSweep(operation) || (isInterrupting && operation.Name == "route" && Runs("queued") == afterRuns)
                ? FaultyStore.Refuse(operation)
                : Task.CompletedTask;
        await Assert.ThrowsAsync<StoreUnavailableException>(() => Client.PublishAsync(Wide("1")));
        isInterrupting = false;
    }
}
