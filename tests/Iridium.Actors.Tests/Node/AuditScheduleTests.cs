using Iridium.Actors.Engine.Node;

namespace Iridium.Actors.Tests.Node;

[Trait("Category", "Core")]
public sealed class AuditScheduleTests
{
    private readonly AuditSchedule _schedule = new();

    [Fact]
    public void After_a_doubt_the_audits_become_rarer_and_end()
    {
        Assert.False(_schedule.TryStart(0));
        _schedule.NoteDoubt(0);

        Assert.Equal([0, 5, 10, 20, 40, 80, 160, 320, 640], Enumerable.Range(0, 5000).Where(second => Audit(second)));
    }

    [Fact]
    public void Frequent_doubts_do_not_make_audits_more_frequent()
    {
        int audits = Enumerable
            .Range(0, 50)
            .Count(second =>
            {
                _schedule.NoteDoubt(second * 1000);
                return Audit(second);
            });

        Assert.Equal(10, audits);
    }

    [Fact]
    public void An_audit_that_fails_is_repeated_until_one_succeeds()
    {
        _schedule.NoteDoubt(0);

        Assert.Equal([1000, 1005, 1010], Enumerable.Range(1000, 1000).Where(second => Audit(second, second >= 1010)));
    }

    private bool Audit(int second, bool isSettled = true)
    {
        if (!_schedule.TryStart(second * 1000))
            return false;
        _schedule.Complete(isSettled, second * 1000);
        return true;
    }
}
