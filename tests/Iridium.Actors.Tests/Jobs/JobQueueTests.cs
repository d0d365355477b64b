using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Jobs;

[Trait("Category", "Core")]
public sealed class JobQueueTests
{
    private readonly JobQueue _queue = new();

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100)]
    [InlineData(5000)]
    public void A_job_keeps_its_rate(int rate)
    {
        _queue.Update([Job(1, "a", rate)]);
        long programs = 0;
        while (_queue.NextDue is { TotalSeconds: < 60 } now)
        {
            JobQueue.Step step = _queue.Take(now)!.Value;
            Assert.Null(_queue.Take(now));
            programs += step.MaxPrograms;
            _queue.Advanced(1, step.MaxPrograms);
            Assert.Null(_queue.Take(_queue.NextDue!.Value - TimeSpan.FromTicks(1)));
        }
        Assert.InRange(programs, 60L * rate, 61L * rate);
    }

    [Fact]
    public void Tenants_get_equal_turns_however_many_jobs_they_have()
    {
        // There are more tenants than steps in flight, so they compete. Tenant 0 has the jobs up to 0.
        const int Tenants = 40;
        _queue.Update(Enumerable.Range(-99, 99 + Tenants).Select(id => Job(id, $"t{Math.Max(id, 0)}")));
        Queue<long> inFlight = [];
        List<long> served = [];
        for (int round = 0; round < 200 * Tenants; round++)
        {
            while (_queue.Take(TimeSpan.Zero) is { } step)
                inFlight.Enqueue(step.Job);
            Assert.Equal(JobQueue.MaxSteps, inFlight.Count);
            served.Add(inFlight.Dequeue());
            _queue.Advanced(served[^1], 1);
        }
        Assert.All(served.CountBy(job => Math.Max(job, 0)), tenant => Assert.InRange(tenant.Value, 199, 201));
        Assert.Equal(99 + Tenants, served.Distinct().Count());
    }

    [Fact]
    public void A_tenant_whose_steps_hang_leaves_room_for_others()
    {
        JobRecord[] hanging = [.. Enumerable.Range(1, 50).Select(id => Job(id, "slow"))];
        _queue.Update(hanging);
        while (_queue.Take(TimeSpan.Zero) is not null)
            continue;
        Assert.Null(_queue.NextDue);

        _queue.Update([.. hanging, Job(51, "other")]);

        Assert.Equal(51, _queue.Take(TimeSpan.Zero)?.Job);
    }

    [Fact]
    public void Many_tenants_whose_steps_hang_delay_another_only_briefly()
    {
        JobRecord[] hanging = [.. Enumerable.Range(1, 50).Select(id => Job(id, $"t{id % 8}"))];
        _queue.Update(hanging);
        while (_queue.Take(TimeSpan.Zero) is not null)
            continue;

        _queue.Update([.. hanging, Job(51, "other")]);

        Assert.Null(_queue.Take(TimeSpan.Zero));
        Assert.InRange(_queue.NextDue ?? TimeSpan.MaxValue, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        Assert.Equal(51, _queue.Take(_queue.NextDue!.Value)?.Job);
    }

    [Fact]
    public void Upgrades_that_hang_hold_back_no_deletion()
    {
        JobRecord[] hanging = [.. Enumerable.Range(1, 50).Select(id => Job(id, $"t{id % 8}"))];
        _queue.Update(hanging);
        while (_queue.Take(TimeSpan.Zero) is not null)
            continue;

        _queue.Update([
            .. hanging,
            JobRecord.New(
                NodeEnvironment.Default.NewAscendingId(),
                JobAction.DeleteDeployment,
                "t0",
                "d",
                null,
                0,
                default
            ) with
            {
                Id = 51,
            },
        ]);

        Assert.Equal(51, _queue.Take(TimeSpan.Zero)?.Job);
    }

    [Fact]
    public void Failed_steps_back_off_until_one_succeeds()
    {
        _queue.Update([Job(1, "a")]);
        List<double> waits = [];
        TimeSpan now = TimeSpan.Zero;
        for (int failures = 0; failures < 6; failures++)
        {
            Assert.Equal(failures, _queue.Take(now)!.Value.Failures);
            _queue.Failed(1, now);
            waits.Add((_queue.NextDue!.Value - now).TotalSeconds);
            now = _queue.NextDue!.Value;
        }
        Assert.Equal([0.25, 0.5, 1, 2, 4, 4], waits);
        _queue.Take(now);
        _queue.Advanced(1, 256);
        Assert.Equal(0, _queue.Take(now)!.Value.Failures);
    }

    [Fact]
    public void A_job_that_leaves_and_returns_during_a_step_does_not_get_a_second_one()
    {
        _queue.Update([Job(1, "a")]);
        _queue.Take(TimeSpan.Zero);
        _queue.Update([]);
        _queue.Update([Job(1, "a")]);
        Assert.Null(_queue.Take(TimeSpan.Zero));
        _queue.Ended(1);
        Assert.Null(_queue.NextDue);
    }

    private static JobRecord Job(long id, string tenant, int? rate = null) =>
        JobRecord.New(NodeEnvironment.Default.NewAscendingId(), JobAction.Upgrade, tenant, "d", rate, 0, default) with
        {
            Id = id,
        };
}
