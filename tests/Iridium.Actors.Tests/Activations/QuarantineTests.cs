using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

[Trait("Category", "Core")]
public sealed class QuarantineTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);

    [Fact]
    public void Only_deaths_on_probation_count_against_a_program()
    {
        Assert.Null(Quarantine.OnActivation(null, hasNodeDied: false, Now));
        CrashRecord? record = null;
        List<(bool, int)> activations = [];

        while (activations.Count < 5)
        {
            record = Quarantine.OnActivation(record, hasNodeDied: true, Now)!;
            activations.Add((record.IsOnProbation, record.Strikes));
        }

        Assert.Equal([(false, 0), (true, 0), (true, 1), (true, 2), (true, Quarantine.MaxStrikes)], activations);
    }

    [Fact]
    public void A_program_that_passes_its_probations_survives_any_number_of_deaths()
    {
        CrashRecord? record = null;
        for (int death = 0; death < 20; death++)
        {
            record = Quarantine.OnActivation(record, hasNodeDied: true, Now.AddSeconds(death))!;
            Assert.Equal(0, record.Strikes);
            if (record.IsOnProbation)
                record = Quarantine.OnProbationPassed(record);
        }
    }

    [Fact]
    public void A_program_that_was_at_rest_is_no_suspect_until_it_runs_at_a_death()
    {
        CrashRecord first = Quarantine.OnActivation(null, hasNodeDied: true, Now)!;
        CrashRecord second = Quarantine.OnActivation(first with { IsAtRest = true }, hasNodeDied: true, Now)!;

        Assert.False(second.IsOnProbation);
        Assert.True(Quarantine.OnActivation(second, hasNodeDied: true, Now)!.IsOnProbation);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(37)]
    [InlineData(99)]
    public async Task Bisection_finds_one_culprit_among_a_hundred_suspects_and_blames_no_other(int culprit)
    {
        CrashRecord[] rows = [.. Enumerable.Repeat(Quarantine.OnActivation(null, hasNodeDied: true, Now)!, 100)];
        for (int deaths = 2; ; deaths++)
        {
            CrashRecord[] next = Array.ConvertAll(rows, row => Quarantine.OnActivation(row, hasNodeDied: true, Now)!);
            if (next[culprit].Strikes == Quarantine.MaxStrikes)
                return;
            Assert.InRange(deaths, 2, 10);
            Assert.All(next.Where((_, index) => index != culprit), row => Assert.Equal(0, row.Strikes));
            await RunUntilDeathAsync(next);
        }

        // The others stay busy after they have passed, so they are suspects again after each death.
        async Task RunUntilDeathAsync(CrashRecord[] next)
        {
            var turns = new ProbationTurns(new FakeTimeProvider());
            CancellationTokenSource[] passed = Array.ConvertAll(next, _ => new CancellationTokenSource());
            Dictionary<int, Task<int>> waiting = next.Index()
                .ToDictionary(
                    one => one.Index,
                    one =>
                        turns.TakeAsync(
                            $"tenant{one.Index % 3}",
                            Quarantine.MaxGroupOf(one.Item),
                            passed[one.Index].Token
                        )
                );
            while (true)
            {
                int[] group = [.. waiting.Keys.Where(index => waiting[index].IsCompleted)];
                Assert.NotEmpty(group);
                foreach (int member in group)
                    rows[member] = next[member] with { Group = await waiting[member] };
                if (group.Contains(culprit))
                    return;
                foreach (int member in group)
                {
                    rows[member] = Quarantine.OnProbationPassed(rows[member]);
                    waiting.Remove(member);
                    await passed[member].CancelAsync();
                }
            }
        }
    }

    [Fact]
    public void A_tenant_whose_suspects_keep_their_turns_holds_up_another_for_a_limited_time()
    {
        var time = new FakeTimeProvider();
        var turns = new ProbationTurns(time);
        for (int suspect = 0; suspect < 10; suspect++)
            _ = turns.TakeAsync("hostile", maxGroup: 1, CancellationToken.None);
        Task<int> turn = turns.TakeAsync("other", maxGroup: 1, CancellationToken.None);

        time.Advance(3 * Quarantine.MaxProbation);
        Assert.False(turn.IsCompleted);
        time.Advance(3 * Quarantine.MaxProbation);
        Assert.True(turn.IsCompleted);
    }

    [Fact]
    public void Deaths_far_apart_make_no_suspect()
    {
        CrashRecord first = Quarantine.OnActivation(null, hasNodeDied: true, Now)!;

        Assert.False(Quarantine.OnActivation(first, hasNodeDied: true, Now.AddHours(1))!.IsOnProbation);
    }

    [Fact]
    public void An_exception_is_a_strike_until_a_probation_is_passed()
    {
        CrashRecord next = Quarantine.OnActivation(
            Quarantine.OnException(Quarantine.Clean(Now)),
            hasNodeDied: false,
            Now
        )!;

        Assert.Equal((true, 1), (next.IsOnProbation, next.Strikes));
        Assert.Equal(2, Quarantine.OnException(next).Strikes);
        Assert.Equal(1, Quarantine.OnException(Quarantine.OnProbationPassed(next)).Strikes);
    }
}
