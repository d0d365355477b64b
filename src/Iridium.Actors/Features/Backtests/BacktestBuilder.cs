using System.Collections.Immutable;
using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>Sums up the outcomes of single subjects as one backtest. It is pure.</summary>
internal sealed class BacktestBuilder(bool hasCurrent)
{
    /// <summary>Every subject is counted and named. These bound what a plan shows in detail.</summary>
    private const int MaxTimelines = 100,
        MaxFailures = 10;

    private const long MaxBytes = 64 << 20;

    private readonly Dictionary<string, Entry> _subjects = [];
    private readonly HashSet<(string, string, Excuse?)> _examples = [];
    private long _bytes;
    private int _journals;
    private readonly HashSet<string> _changedTimelines = [],
        _otherTimelines = [];

    /// <param name="Types">Those of its events.</param>
    /// <param name="Company">The size of the group in which it ran.</param>
    private sealed record Entry(string Subject, SubjectOutcome Outcome, string[] Types, int Company);

    public int Count => _subjects.Count;

    /// <summary>Whether it takes no more subjects. A worker chooses the size of each outcome.</summary>
    public bool IsFull => _bytes > MaxBytes;

    /// <summary>Adds a subject, or replaces the outcome that it had in a smaller group.</summary>
    public void Add(SubjectHistory subject, SubjectOutcome outcome, int company)
    {
        HashSet<string> shown = outcome.IsChanged ? _changedTimelines : _otherTimelines;
        if (HasSteps(outcome) && shown.Count < MaxTimelines)
            shown.Add(subject.Name);
        if (!shown.Contains(subject.Name))
            outcome = outcome with
            {
                Draft = outcome.Draft with { Steps = [] },
                Current = outcome.Current is { } was ? was with { Steps = [] } : null,
                Differences = [.. outcome.Differences.Select(one => one with { Examples = [] })],
            };
        outcome = outcome with { Failures = [.. outcome.Failures.Select(KeepOneJournal)] };
        _bytes += outcome.Bytes;
        if (IsFull)
            return;
        _subjects[subject.Name] = new Entry(
            subject.Name,
            outcome,
            [.. subject.Events.Where(past => past.Cause is null).Select(past => past.Event.Type)],
            company
        );

        DraftFailure KeepOneJournal(DraftFailure failure)
        {
            // A subject that runs again in a group loses the journal that it had alone.
            bool isKept =
                failure.Bytes is > 0 and <= DraftFailure.MaxJournalBytes
                && _journals < 4 * MaxFailures
                && (_examples.Add(KindOf(failure)) || company > 1);
            _journals += isKept ? 1 : 0;
            return isKept ? failure : failure with { History = null };
        }
    }

    /// <param name="lacksEvents">
    /// Whether a subject that ran in a group of some size may have missed events of others. It is then inconclusive.
    /// </param>
    /// <param name="toCopy">Completes the journal of a subject's failure for the debugger.</param>
    public Backtest Build(
        IEnumerable<string> wanted,
        Func<string, int, bool> lacksEvents,
        Func<string, DraftFailure, FailedCopy> toCopy
    )
    {
        string[] names = [.. wanted.Distinct()];
        Entry[] entries =
        [
            .. names
                .Select(_subjects.GetValueOrDefault)
                .OfType<Entry>()
                .Select(entry => lacksEvents(entry.Subject, entry.Company) ? AsInconclusive(entry) : entry),
        ];
        BacktestFailure[] failures =
        [
            .. from entry in entries
            from found in entry.Outcome.Failures
            let isDoubtful = found is { Excuse: null, IsPlain: false } && lacksEvents(entry.Subject, entry.Company)
            let failure = isDoubtful ? found with { Excuse = Excuse.IncompleteHistory } : found
            group (entry.Subject, failure) by KindOf(failure) into same
            select Describe([.. same], toCopy) into described
            orderby described.Excuse is not null, described.Runs descending
            select described,
        ];
        IEnumerable<BacktestTimelines> timelines =
            from entry in entries
            where HasSteps(entry.Outcome)
            orderby !entry.Outcome.IsChanged
            select new BacktestTimelines(entry.Subject, entry.Outcome.Current?.Steps ?? [], entry.Outcome.Draft.Steps);
        var backtest = new Backtest
        {
            Events = entries.Sum(entry => (long)entry.Types.Length),
            Subjects = entries.Length,
            TotalSubjects = names.Length,
            Draft = Sum(entries.Select(entry => entry.Outcome.Draft)),
            Current = hasCurrent ? Sum(entries.Select(entry => entry.Outcome.Current)) : null,
            DraftAhead = Sum(entries.Select(entry => entry.Outcome.DraftAhead)),
            CurrentAhead = hasCurrent ? Sum(entries.Select(entry => entry.Outcome.CurrentAhead)) : null,
            ChangedSubjects = [.. entries.Where(entry => entry.Outcome.IsChanged).Select(entry => entry.Subject)],
            SawTodaysData = entries.Any(entry =>
                entry.Outcome is { Draft.SawToday: true } or { Current.SawToday: true }
            ),
            NewlyFailingRuns = failures.Where(failure => failure.Excuse is null).Sum(failure => failure.Runs),
            Failures = [.. failures.Take(MaxFailures)],
            Timelines = [.. timelines.Take(MaxTimelines)],
        };
        var asks = entries.SelectMany(entry => entry.Types).CountBy(type => type).ToDictionary();
        IEnumerable<BacktestDifference> differences = entries
            .SelectMany(entry => entry.Outcome.Differences)
            .Concat(ListSetbacks(backtest.Current, backtest.Draft, isAhead: false))
            .Concat(ListSetbacks(backtest.CurrentAhead, backtest.DraftAhead, isAhead: true))
            .Where(one => one.Count > 0)
            .Select(one => one with { Asks = asks.GetValueOrDefault(one.Function) });
        return backtest with { Differences = [.. BacktestDifference.Merge(differences)] };
    }

    private static BacktestDifference[] ListSetbacks(BacktestTotals? was, BacktestTotals now, bool isAhead) =>
        [
            new(DifferenceKind.Failed, isAhead, "", "") { Count = now.Failed - (was?.Failed ?? 0) },
            new(DifferenceKind.Inconclusive, isAhead, "", "") { Count = now.Inconclusive - (was?.Inconclusive ?? 0) },
        ];

    private static Entry AsInconclusive(Entry entry)
    {
        (VersionOutcome draft, VersionOutcome? current) = (entry.Outcome.Draft, entry.Outcome.Current);
        current = current is null ? null : current with { IsInconclusive = true };
        return entry with
        {
            Outcome = entry.Outcome with { Draft = draft with { IsInconclusive = true }, Current = current },
        };
    }

    private static bool HasSteps(SubjectOutcome outcome) =>
        outcome is { Draft.Steps: [_, ..] } or { Current.Steps: [_, ..] };

    private static (string, string, Excuse?) KindOf(DraftFailure failure) =>
        (failure.Type, failure.Location, failure.Excuse);

    private static BacktestTotals Sum(IEnumerable<VersionOutcome?> outcomes) =>
        new()
        {
            Runs = outcomes.Sum(outcome => outcome?.Runs ?? 0L),
            Failed = outcomes.Sum(outcome => outcome?.Failed ?? 0L),
            Inconclusive = outcomes.Count(outcome => outcome is { IsInconclusive: true }),
            Effects = outcomes
                .SelectMany(outcome => outcome?.Effects ?? [])
                .AggregateBy(effect => effect.Function, 0L, (sum, effect) => sum + effect.Count)
                .ToImmutableSortedDictionary(StringComparer.Ordinal),
        };

    private static BacktestFailure Describe(
        (string Subject, DraftFailure Failure)[] same,
        Func<string, DraftFailure, FailedCopy> toCopy
    )
    {
        (string subject, DraftFailure first) = same.FirstOrDefault(one => one.Failure.History is not null, same[0]);
        string? excuse = first.Excuse switch
        {
            Excuse.FirstVersion => "there is no earlier version to compare with",
            Excuse.FailsAlready => "the current version fails there too",
            Excuse.CurrentUnknown => "the current version is inconclusive by then",
            Excuse.TodaysData => "today's data may be the cause",
            Excuse.IncompleteHistory => "the subject's history is incomplete",
            Excuse.OutdatedEvent => "the event's type has changed since",
            Excuse.PastOutage => "a request really failed then, and the current version does not repeat it",
            Excuse.Ahead => "it is yet to come, if nothing else happens",
            _ => null,
        };
        return new(first.Location, first.Error, subject, same.Sum(one => (long)one.Failure.Runs), excuse)
        {
            History = first.History is null ? null : toCopy(subject, first),
        };
    }
}
