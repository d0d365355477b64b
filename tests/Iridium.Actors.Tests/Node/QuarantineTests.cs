using Iridium.Actors.Node;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Tests.Node;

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
    public void Deaths_far_apart_make_no_suspect()
    {
        CrashRecord first = Quarantine.OnActivation(null, hasNodeDied: true, Now)!;

        Assert.False(Quarantine.OnActivation(first, hasNodeDied: true, Now.AddHours(1))!.IsOnProbation);
    }

    [Fact]
    public void An_exception_is_a_strike_until_a_probation_is_passed()
    {
        CrashRecord next = Quarantine.OnActivation(Quarantine.OnException(null, Now), hasNodeDied: false, Now)!;

        Assert.Equal((true, 1), (next.IsOnProbation, next.Strikes));
        Assert.Equal(2, Quarantine.OnException(next, Now).Strikes);
        Assert.Equal(1, Quarantine.OnException(Quarantine.OnProbationPassed(next), Now).Strikes);
    }
}
