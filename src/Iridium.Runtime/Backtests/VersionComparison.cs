using System.Collections.Immutable;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Backtests;

/// <summary>Runs groups of subjects on the current version and on the draft, and finds what differs.</summary>
internal sealed class VersionComparison(
    BacktestSettings settings,
    ProgramVersion draft,
    ProgramVersion? current,
    CopyRunner copies
)
{
    /// <summary>The timelines of one group, and the journals of one request, that the answer has room for.</summary>
    private const int MaxTimelines = 100,
        MaxJournals = 10;

    private readonly HashSet<(string Type, string Location, Excuse?)> _debuggable = [];

    public GroupOutcome Run(ImmutableArray<SubjectHistory> group)
    {
        BacktestCluster? before = current is null ? null : Run(current, group, baseline: null);
        BacktestCluster after = Run(
            draft,
            before is null ? group : [.. before.Subjects.Select(one => one.Reordered)],
            current
        );
        ImmutableArray<WantedRead> reads =
        [
            .. after.Reads.Concat(before?.Reads ?? []).DistinctBy(read => (read.Subject, read.Request)),
        ];
        if (!reads.IsEmpty)
            return new GroupOutcome([]) { Reads = reads };
        return new GroupOutcome([.. Compare(before, after)])
        {
            Listed = [.. after.Listed.Concat(before?.Listed ?? []).DistinctBy(one => (one.Subject, one.Request))],
            Reached = [.. after.Reached.Union(before?.Reached ?? [])],
        };
    }

    private BacktestCluster Run(ProgramVersion version, ImmutableArray<SubjectHistory> group, ProgramVersion? baseline)
    {
        var cluster = new BacktestCluster(settings, version, baseline, group, copies) { Engine = copies };
        cluster.Run();
        return cluster;
    }

    private IEnumerable<SubjectOutcome> Compare(BacktestCluster? before, BacktestCluster after)
    {
        int timelines = 0;
        foreach ((int index, SubjectTrace now) in after.Subjects.Index())
        {
            SubjectTrace? was = before?.Subjects[index];
            List<BacktestDifference> differences = new EffectComparison(was, now).Run();
            bool isChanged = after.IsOverBudget != (before?.IsOverBudget ?? false) || differences.Count > 0;
            // Each schedule is cut at some point ahead, so that is remarkable only if the current version is not.
            bool isRemarkable =
                isChanged
                || now.Failures.Count > 0
                || (now.StoppedAt is not null && was?.StoppedAt is null)
                || now.StoppedAt <= settings.End
                || was?.StoppedAt <= settings.End;
            timelines += isRemarkable ? 1 : 0;
            bool hasSteps = settings.IsSingleEvent || (isRemarkable && timelines <= MaxTimelines);
            yield return new(
                now.ToOutcome(was, isAhead: false, hasSteps),
                was?.ToOutcome(now, isAhead: false, hasSteps),
                isChanged,
                [.. Group(Judge(was, now))],
                now.ToOutcome(was, isAhead: true),
                was?.ToOutcome(now, isAhead: true),
                [.. BacktestDifference.Merge(differences)]
            );
        }
    }

    /// <summary>Handlers can be renamed and split, so failures are matched by their events.</summary>
    private static IEnumerable<DraftFailure> Judge(SubjectTrace? was, SubjectTrace now)
    {
        // What may never happen to the current version does not excuse what would have happened to the draft.
        var known = (was?.Failures ?? [])
            .Where(one => !one.IsAhead)
            .GroupBy(one => one.Trigger)
            .ToDictionary(same => same.Key, same => same.ToList());
        // A request that differs from the real one is listed as successful, although the outage would have hit it too.
        var outages = now
            .Outages.ExceptBy(was?.Outages.Keys.AsEnumerable() ?? [], one => one.Key)
            .ToLookup(one => one.Value.Program, one => one.Value.At);
        foreach (TracedFailure failure in now.Failures)
        {
            List<TracedFailure> candidates = known.GetValueOrDefault(failure.Trigger, []);
            int match = candidates.FindIndex(old => !ReplayFinding.IsWorse(old.Cause, failure.Cause));
            // A handler that fails already must not excuse a second one of its event. Timers can only be counted, and
            // the draft may set more of them.
            if (match >= 0 && failure.Trigger.Length > 0)
                candidates.RemoveAt(match);
            // Without a deployment, an ask gets no opinion. A failure instead can stop the application's request.
            Excuse? excuse =
                failure.IsAhead ? Excuse.Ahead
                : was is null && !failure.IsAsk ? Excuse.FirstVersion
                : match >= 0 ? Excuse.FailsAlready
                : failure.At > was?.StoppedAt ? Excuse.CurrentUnknown
                : failure.At > now.StoppedAt && !failure.Description.IsPlain ? Excuse.IncompleteHistory
                : outages[failure.Description.Program].Any(at => at <= failure.At) ? Excuse.PastOutage
                : failure.Description.Excuse;
            yield return failure.Description with
            {
                Excuse = excuse,
            };
        }
    }

    private IEnumerable<DraftFailure> Group(IEnumerable<DraftFailure> failures)
    {
        foreach (var same in failures.GroupBy(one => (one.Type, one.Location, one.Excuse)))
        {
            DraftFailure first = same.First();
            bool keepsJournal =
                first.History is not null && _debuggable.Count < MaxJournals && _debuggable.Add(same.Key);
            yield return first with
            {
                Runs = same.Count(),
                History = keepsJournal ? first.History : null,
            };
        }
    }
}
