using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Tenants;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Actors.Engine.Tenants.RequestPermits;

namespace Iridium.Actors.Tests.Tenants;

[Trait("Category", "Core")]
public sealed class RequestPermitsTests
{
    private const int Capacity = 64;

    private readonly FakeTimeProvider _time = new();
    private readonly RequestPermits _permits;
    private readonly Party _noisy = new();
    private readonly Party _quiet = new();

    public RequestPermitsTests() => _permits = new RequestPermits(_time, cores: 2);

    [Fact]
    public void A_flood_keeps_the_queues_short_beside_another_party_which_never_waits()
    {
        Assert.Equal(8 * Capacity, Started(Flood(_noisy, 1000, out List<Permit> alone)));
        alone.ForEach(_permits.End);
        _permits.NotePresence(_quiet);

        Assert.Equal(Capacity, Started(Flood(_noisy, 1000, out _)));
        Assert.Equal(Capacity / 2, Started(Flood(_quiet, 1000, out _)));
    }

    [Fact]
    public void Two_busy_parties_divide_the_capacity_and_need_no_time_to_pass()
    {
        _permits.NotePresence(_quiet);
        Task[] first = Flood(_noisy, 10_000, out List<Permit> ofFirst);
        Task[] second = Flood(_quiet, 10_000, out List<Permit> ofSecond);

        for (int index = 0; index < 5000; index++)
        {
            Assert.True(first[index].IsCompleted && second[index].IsCompleted);
            _permits.End(ofFirst[index]);
            _permits.End(ofSecond[index]);
        }

        Assert.Equal(5000 + Capacity / 2, Started(first));
        Assert.Equal(5000 + Capacity / 2, Started(second));
    }

    [Fact]
    public void After_a_costly_request_a_party_has_one_at_a_time_until_they_are_cheap_again()
    {
        _permits.NotePresence(_quiet);
        Flood(_noisy, 1, out List<Permit> costly);
        _noisy.Spend(TimeSpan.FromSeconds(1));
        _permits.End(costly[0]);

        Task[] flood = Flood(_noisy, 1000, out List<Permit> permits);

        Assert.Equal(1, Started(flood));
        permits[..100].ForEach(_permits.End);
        Assert.Equal(100 + Capacity, Started(flood));
    }

    [Fact]
    public void The_permit_of_a_request_that_waits_expires_and_that_of_one_that_computes_does_not()
    {
        _permits.NotePresence(_quiet);
        var computing = new Meter();
        Assert.True(_permits.StartAsync(new Permit(_noisy, computing)).IsCompleted);
        Task[] flood = Flood(_noisy, 1000, out _);

        computing.Measure();
        _time.Advance(TimeSpan.FromMilliseconds(100));
        // It keeps its thread meanwhile, which an await would give up.
        Assert.True(SpinWait.SpinUntil(() => flood[2 * Capacity - 3].IsCompleted, TestNode.Patience));
        // This returns only after the others have been started.
        Flood(_noisy, 1, out _);

        Assert.Equal(2 * (Capacity - 1), Started(flood));
    }

    private static int Started(Task[] permits) => permits.Count(permit => permit.IsCompleted);

    private Task[] Flood(Party party, int requests, out List<Permit> permits)
    {
        _permits.NotePresence(party);
        permits = [.. Enumerable.Range(0, requests).Select(_ => new Permit(party, new Meter()))];
        return [.. permits.Select(_permits.StartAsync)];
    }

    private sealed class Meter : RequestMeter
    {
        public override Task TakePermitAsync() => Task.CompletedTask;

        public override void ReleasePermit() { }

        protected override void Charge(TimeSpan used) { }
    }
}
