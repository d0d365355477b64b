using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Hosting;

public sealed class TicklessSchedulerTests : IDisposable
{
    private readonly CountingTime _time = new();
    private readonly List<string> _ran = [];
    private readonly TicklessScheduler _scheduler;

    public TicklessSchedulerTests() => _scheduler = new(Config.Empty, NoLogger.Instance, _time);

    private IAdvancedScheduler Tasks => ((IScheduler)_scheduler).Advanced;

    [Fact]
    public void Tasks_run_in_their_order_never_early_and_within_a_tick()
    {
        Once("late", 60_000);
        Once("first", 25);
        Once("second", 25);

        Advance(24);
        Assert.Empty(_ran);
        Advance(12);
        Assert.Equal(["first", "second"], _ran);
        Advance(60_000);
        Assert.Equal(["first", "second", "late"], _ran);
    }

    [Fact]
    public void It_wakes_only_for_tasks_and_keeps_their_rate_until_they_are_cancelled()
    {
        var cancelable = new Cancelable(Tasks);
        TimeSpan interval = TimeSpan.FromMilliseconds(250);
        Tasks.ScheduleRepeatedly(interval, interval, () => _ran.Add("tick"), cancelable);

        Advance(10_020);
        Assert.Equal((40, 40), (_ran.Count, _time.Wakes));

        cancelable.Cancel();
        Advance(10_000);
        Assert.Equal((40, 41), (_ran.Count, _time.Wakes));
    }

    [Fact]
    public void Its_end_runs_each_task_once_and_rejects_new_ones()
    {
        Tasks.ScheduleRepeatedly(TimeSpan.FromHours(1), TimeSpan.FromHours(1), () => _ran.Add("tick"));

        _scheduler.Dispose();
        _scheduler.Dispose();

        Assert.Equal(["tick"], _ran);
        Assert.Throws<SchedulerException>(() => Once("late", 0));
    }

    [Fact]
    public void A_task_that_throws_stops_no_other()
    {
        Tasks.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException());
        Once("same tick", 0);
        Once("later", 100);

        Advance(200);

        Assert.Equal(["same tick", "later"], _ran);
    }

    [Fact]
    public void The_remaining_tasks_run_once_when_it_is_disposed()
    {
        Tasks.ScheduleRepeatedly(TimeSpan.FromDays(100), TimeSpan.FromSeconds(1), () => _ran.Add("tick"));

        _scheduler.Dispose();

        Assert.Equal(["tick"], _ran);
    }

    public void Dispose() => _scheduler.Dispose();

    private void Once(string name, int milliseconds) =>
        Tasks.ScheduleOnce(TimeSpan.FromMilliseconds(milliseconds), () => _ran.Add(name));

    private void Advance(int milliseconds)
    {
        for (int step = 0; step < milliseconds; step++)
            _time.Advance(TimeSpan.FromMilliseconds(1));
    }

    private sealed class CountingTime : FakeTimeProvider
    {
        public int Wakes { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            return base.CreateTimer(Wake, state, dueTime, period);

            void Wake(object? given)
            {
                Wakes++;
                callback(given);
            }
        }
    }
}
