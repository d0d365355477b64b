using Iridium.Actors.Diagnostics;
using Iridium.Actors.Tenants;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Actors.Tenants.RequestTurns;

namespace Iridium.Actors.Tests.Tenants;

[Trait("Category", "Core")]
public sealed class RequestTurnsTests
{
    private const int Capacity = 64;

    private readonly FakeTimeProvider _time = new();
    private readonly RequestTurns _turns;
    private readonly Party _noisy = new();
    private readonly Party _quiet = new();

    public RequestTurnsTests() => _turns = new RequestTurns(_time, cores: 2);

    [Fact]
    public void A_flood_keeps_the_queues_short_beside_another_party_which_never_waits()
    {
        Assert.Equal(8 * Capacity, Started(Flood(_noisy, 1000, out List<Turn> alone)));
        alone.ForEach(_turns.End);
        _turns.NotePresence(_quiet);

        Assert.Equal(Capacity, Started(Flood(_noisy, 1000, out _)));
        Assert.Equal(Capacity / 2, Started(Flood(_quiet, 1000, out _)));
    }

    [Fact]
    public void Two_busy_parties_divide_the_capacity_and_need_no_time_to_pass()
    {
        _turns.NotePresence(_quiet);
        Task[] first = Flood(_noisy, 10_000, out List<Turn> ofFirst);
        Task[] second = Flood(_quiet, 10_000, out List<Turn> ofSecond);

        for (int index = 0; index < 5000; index++)
        {
            Assert.True(first[index].IsCompleted && second[index].IsCompleted);
            _turns.End(ofFirst[index]);
            _turns.End(ofSecond[index]);
        }

        Assert.Equal(5000 + Capacity / 2, Started(first));
        Assert.Equal(5000 + Capacity / 2, Started(second));
    }

    [Fact]
    public void After_a_costly_request_a_party_has_one_at_a_time_until_they_are_cheap_again()
    {
        _turns.NotePresence(_quiet);
        Flood(_noisy, 1, out List<Turn> costly);
        _noisy.Spend(TimeSpan.FromSeconds(1));
        _turns.End(costly[0]);

        Task[] flood = Flood(_noisy, 1000, out List<Turn> turns);

        Assert.Equal(1, Started(flood));
        turns[..100].ForEach(_turns.End);
        Assert.Equal(100 + Capacity, Started(flood));
    }

    [Fact]
    public void The_turn_of_a_request_that_waits_expires_and_that_of_one_that_computes_does_not()
    {
        _turns.NotePresence(_quiet);
        var computing = new Meter();
        Assert.True(_turns.StartAsync(new Turn(_noisy, computing)).IsCompleted);
        Task[] flood = Flood(_noisy, 1000, out _);

        computing.Measure();
        _time.Advance(TimeSpan.FromMilliseconds(100));
        // It keeps its thread meanwhile, which an await would give up.
        Assert.True(SpinWait.SpinUntil(() => flood[2 * Capacity - 3].IsCompleted, TestNode.Patience));
        // This returns only after the others have been started.
        Flood(_noisy, 1, out _);

        Assert.Equal(2 * (Capacity - 1), Started(flood));
    }

    private static int Started(Task[] turns) => turns.Count(turn => turn.IsCompleted);

    private Task[] Flood(Party party, int requests, out List<Turn> turns)
    {
        _turns.NotePresence(party);
        turns = [.. Enumerable.Range(0, requests).Select(_ => new Turn(party, new Meter()))];
        return [.. turns.Select(_turns.StartAsync)];
    }

    private sealed class Meter : RequestMeter
    {
        public override Task<T> ReadAsync<T>(Func<Task<T>> read, int readers, TimeSpan timeout) => read();

        public override Task TakeTurnAsync() => Task.CompletedTask;

        public override void EndTurn() { }

        protected override void Charge(TimeSpan used) { }
    }
}
