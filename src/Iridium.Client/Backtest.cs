using System.Collections.Immutable;
using System.Text.Json.Serialization;
using static System.FormattableString;

namespace Iridium.Actors;

/// <summary>
/// What a draft and the current version would have done with the logged events, and would still do if nothing else
/// happens. Both ran on new instances and a virtual clock, and nothing was changed or sent.
/// </summary>
public sealed record Backtest
{
    /// <summary>The logged events of the covered subjects, without those that the deployment itself caused.</summary>
    public long Events { get; init; }

    /// <summary>The subjects that were covered, each with all its logged events.</summary>
    public long Subjects { get; init; }

    /// <summary>
    /// The subjects that have events for either version. It exceeds <see cref="Subjects"/> if the budget ran out.
    /// </summary>
    public long TotalSubjects { get; init; }

    /// <summary>
    /// Says in English what differs, such as "12 calls of mail.send would have had another recipient." The names come
    /// from untrusted code.
    /// </summary>
    public string Summary => new BacktestSummary(BacktestSummary.InEnglish).Of(this);

    /// <summary>What the draft did until the present.</summary>
    public required BacktestTotals Draft { get; init; }

    /// <summary>What the current version did; <see langword="null"/> if the deployment is new.</summary>
    public BacktestTotals? Current { get; init; }

    /// <summary>
    /// What the draft would do from the present on, if nothing else happens. A failure there only warns. A subject that
    /// goes on for more than 400 days, or for too many steps, is inconclusive.
    /// </summary>
    public BacktestTotals DraftAhead { get; init; } = new();

    /// <summary>The same for the current version; <see langword="null"/> if the deployment is new.</summary>
    public BacktestTotals? CurrentAhead { get; init; }

    /// <summary>
    /// The subjects whose effects differ in their functions, arguments, order or times, also ahead, the most recent
    /// first. Events without a subject appear as <c>(event ID)</c>, or together with schedules as <c>(no subject)</c>.
    /// </summary>
    public ImmutableArray<string> ChangedSubjects { get; init; } = [];

    /// <summary>Whether a past request had no recorded answer, so that a read-only host function was called.</summary>
    public bool SawTodaysData { get; init; }

    /// <summary>
    /// The runs that fail only on the draft, and reject the deploy. It leaves out those that only warn: the runs of a
    /// first version, after today's data, or of a subject whose history is incomplete.
    /// </summary>
    public long NewlyFailingRuns { get; init; }

    /// <summary>Whether the log was too long to be read to its start.</summary>
    [JsonInclude]
    internal bool LacksOlderEvents { get; init; }

    /// <summary>Whether the log has only a sample of a hook's asks.</summary>
    [JsonInclude]
    internal bool IsSample { get; init; }

    /// <summary>The largest groups of the draft's failures, beginning with those that reject the deploy.</summary>
    [JsonInclude]
    internal ImmutableArray<BacktestFailure> Failures { get; init; } = [];

    /// <summary>The most frequent ones, from which <see cref="Summary"/> is made.</summary>
    [JsonInclude]
    internal ImmutableArray<BacktestDifference> Differences { get; init; } = [];

    /// <summary>Those of the first subjects that have changed, failed or are inconclusive.</summary>
    [JsonInclude]
    internal ImmutableArray<BacktestTimelines> Timelines { get; init; } = [];

    /// <summary>Such as "120 events of 12 subjects".</summary>
    internal string Coverage =>
        Invariant($"{Events:N0} {(Events == 1 ? "event" : "events")} of ")
        + (Subjects < TotalSubjects ? Invariant($"{Subjects:N0} out of ") : "")
        + Invariant($"{TotalSubjects:N0} {(TotalSubjects == 1 ? "subject" : "subjects")}");

    /// <summary>Returns the rows of a table that compares the versions. It has none if nothing lies ahead.</summary>
    internal IEnumerable<(string Name, long? Current, long Draft)> Compare(bool isAhead = false)
    {
        (BacktestTotals? was, BacktestTotals now) = isAhead ? (CurrentAhead, DraftAhead) : (Current, Draft);
        foreach (string name in now.Effects.Keys.Union(was?.Effects.Keys ?? []).Order(StringComparer.Ordinal))
            yield return (name, was?.Effects.GetValueOrDefault(name), now.Effects.GetValueOrDefault(name));
        if (!isAhead || now.Runs > 0 || was?.Runs > 0)
            yield return ("runs", was?.Runs, now.Runs);
        if (now.Failed > 0 || was?.Failed > 0)
            yield return ("failed runs", was?.Failed, now.Failed);
        if (now.Inconclusive > 0 || was?.Inconclusive > 0)
            yield return ("inconclusive subjects", was?.Inconclusive, now.Inconclusive);
    }

    /// <summary>Returns what limits the meaning of the counts.</summary>
    internal IEnumerable<string> ListCaveats()
    {
        if (Subjects < TotalSubjects)
            yield return Invariant($"the budget did not cover {TotalSubjects - Subjects:N0} of the subjects");
        if (LacksOlderEvents)
            yield return "the log was too long to be read to its start, so older events are left out";
        if (IsSample)
            yield return "only a sample of the asks was tried, so more requests may be affected";
        if (SawTodaysData)
            yield return "read-only functions were called, so the runs saw today's data and not that of their time";
        if (new[] { Draft, Current, DraftAhead, CurrentAhead }.Any(totals => totals?.Inconclusive > 0))
            yield return "an inconclusive subject is counted only up to an unknown answer, or a limit of the backtest";
    }
}

/// <summary>What one version did in a <see cref="Backtest"/>.</summary>
public sealed record BacktestTotals
{
    /// <summary>The handlers and timers that started.</summary>
    public long Runs { get; init; }

    /// <summary>The runs and background tasks that failed.</summary>
    public long Failed { get; init; }

    /// <summary>The subjects that stopped early, at an unknown answer or at a limit of the backtest.</summary>
    public long Inconclusive { get; init; }

    /// <summary>
    /// How often each function would have been called, such as <c>mail.send_mail</c>, <c>http.post</c> or
    /// <c>publish</c>. Read-only host functions are left out.
    /// </summary>
    public IReadOnlyDictionary<string, long> Effects { get; init; } = ImmutableDictionary<string, long>.Empty;
}

/// <summary>Runs of a draft that fail with one exception type at one line. The texts describe the first.</summary>
/// <param name="Excuse">Why they only warn; null if they reject the deploy.</param>
internal sealed record BacktestFailure(string Location, string Error, string Subject, long Runs, string? Excuse = null)
{
    /// <summary>What the debugger needs, in the process that made the plan; null if that was too large.</summary>
    [JsonIgnore]
    public object? History { get; init; }
}

/// <summary>What each version did for one subject.</summary>
internal sealed record BacktestTimelines(
    string Subject,
    ImmutableArray<BacktestStep> Current,
    ImmutableArray<BacktestStep> Draft
);
