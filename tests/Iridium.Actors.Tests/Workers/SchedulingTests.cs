using Iridium.Actors.Engine.Workers;

namespace Iridium.Actors.Tests.Workers;

/// <summary>The decisions about when a worker is ended.</summary>
[Trait("Category", "Core")]
public sealed class SchedulingTests
{
    private const long Heap = 256 << 20;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1, false, false, "iridium.isolation.deadline", 31)]
    [InlineData(1, false, true, "iridium.isolation.deadline", 301)]
    [InlineData(1, true, true, "was cancelled", 3)]
    [InlineData(0, false, true, "without a request", 31)]
    public void A_worker_is_ended_after_the_CPU_time_for_what_it_is_doing(
        long oldest,
        bool isCancelled,
        bool isTools,
        string reason,
        int seconds
    )
    {
        var watch = new WorkerWatch(30 * Second);
        var load = new Worker.Load(oldest, isCancelled, Requests: 1, IsHeldUp: false);
        WorkerRole role = isTools ? WorkerRole.Tools : WorkerRole.Programs;

        Assert.All(Enumerable.Range(0, seconds), second =>
            Assert.Null(watch.Inspect(role, Heap, load, second * Second, 0))
        );
        for (int inspection = 0; inspection < WorkerWatch.Confirmations; inspection++)
            watch.Inspect(role, Heap, load, seconds * Second, 0);
        Assert.Contains(reason, watch.Inspect(role, Heap, load, seconds * Second, 0), StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_node_that_has_stalled_reads_the_answers_that_wait_before_it_ends_a_worker(bool isCancelled)
    {
        var watch = new WorkerWatch(Second);
        var unread = new Worker.Load(Oldest: 1, isCancelled, Requests: 100, IsHeldUp: false);
        watch.Inspect(WorkerRole.Programs, Heap, unread, TimeSpan.Zero, 0);

        // The worker has answered a hundred requests while the node was stopped.
        Assert.Null(watch.Inspect(WorkerRole.Programs, Heap, unread, 60 * Second, 0));
        Assert.All(Enumerable.Range(0, 100), _ =>
            Assert.Null(watch.Inspect(WorkerRole.Programs, Heap, new(0, false, 100, false), 60 * Second, 0))
        );
    }

    [Fact]
    public void A_worker_that_answers_or_is_starved_or_held_up_by_the_node_continues_unless_it_is_too_large()
    {
        var watch = new WorkerWatch(Second);
        for (int tick = 1; tick < 500; tick++)
            Assert.Null(watch.Inspect(WorkerRole.Programs, Heap, new(tick, false, tick, false), tick * Second, 0));
        for (int tick = 0; tick < 500; tick++)
            Assert.Null(
                watch.Inspect(
                    WorkerRole.Programs,
                    Heap,
                    new(500, false, 500, false),
                    500 * Second + tick * Second / 1000,
                    0
                )
            );
        for (int tick = 0; tick < 500; tick++)
            Assert.Null(
                watch.Inspect(WorkerRole.Programs, Heap, new(500, false, 500, IsHeldUp: true), 600 * Second, 0)
            );

        Assert.Contains(
            "MiB of memory",
            watch.Inspect(WorkerRole.Programs, Heap, default, 600 * Second, 3 * Heap),
            StringComparison.Ordinal
        );
    }
}
