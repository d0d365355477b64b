using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Tests.Diagnostics;

[Trait("Category", "Core")]
public sealed class AuditSummaryTests
{
    private readonly AuditSummary _summary = new();

    [Fact]
    public void A_repetition_is_counted_and_is_listed_again_in_the_next_interval()
    {
        Assert.Equal([true, false, false], [List("ada", 1), List("ada", 1), List("ada", 1)]);

        Assert.Equal("200 (repeated 2 times in the last minute)", Assert.Single(_summary.Close()).Outcome);
        Assert.True(List("ada", 1));
        Assert.Empty(_summary.Close());
    }

    [Fact]
    public void Floods_hide_no_other_sources_entries()
    {
        const int Floods = 8;
        const int Requests = AuditSummary.MaxOfSource + 7;
        int listed = Enumerable.Range(0, Floods * Requests).Count(index => List($"flood {index / Requests}", index));

        Assert.InRange(
            listed,
            AuditSummary.MaxEntries,
            AuditSummary.MaxEntries + Floods * AuditSummary.ReservedOfSource
        );
        Assert.True(List("ada", 1));
        AuditEntry first = _summary.Close()[0];
        Assert.Equal(
            ("flood 0", "7 further entries of the last minute were only counted"),
            (first.Caller, first.Outcome)
        );
    }

    private bool List(string caller, int page) =>
        _summary.TryList(caller, new AuditEntry(LogLevel.Information, caller, "::1", "acme", $"GET /{page}", "200"));
}
