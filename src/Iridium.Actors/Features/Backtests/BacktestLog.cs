using Iridium.Actors.Features.Deployments;
using Iridium.Palladium.Code;
using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>The logged events that concern either version of a deployment, by subject.</summary>
/// <param name="Subjects">The most recent comes first, and that of the schedules last.</param>
/// <param name="Events">Those of each subject, the oldest first.</param>
internal sealed record BacktestLog(string[] Subjects, ILookup<string, EventOutline> Events)
{
    /// <summary>How far back the log is searched, and how many outlines the node holds.</summary>
    public const int MaxExamined = 500_000,
        MaxEvents = 100_000;

    /// <summary>The latest asks that are tried. They have their own window, so that they push out no event.</summary>
    private const int MaxAsks = 10_000;

    /// <summary>A week of a schedule that runs every five minutes. A more frequent one starts later.</summary>
    private const int MaxOccurrences = 2016;

    /// <summary>What a request of 60 seconds has left beside the instances and the backtest itself.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="SubjectHistory.SchedulesStart"/>
    public DateTimeOffset? SchedulesStart { get; private init; }

    /// <summary>Whether the log has earlier events, which any subject may lack.</summary>
    public bool IsCut { get; private init; }

    /// <inheritdoc cref="Backtest.IsSample"/>
    public bool IsSample { get; private init; }

    /// <param name="latestFirst">The tenant's log, without its asks.</param>
    /// <param name="latestAsks">Those, in the same order.</param>
    public static async Task<BacktestLog> ReadAsync(
        IAsyncEnumerable<EventOutline> latestFirst,
        IAsyncEnumerable<EventOutline> latestAsks,
        Candidate candidate,
        DateTimeOffset now,
        Func<DateTimeOffset> clock
    )
    {
        string deployment = candidate.Template.Deployment;
        Handler[] current = candidate.Previous?.Template.ParsedHandlers ?? [];
        Handler[] handlers = [.. current, .. candidate.Template.ParsedHandlers];
        List<EventOutline> events = [];
        DateTimeOffset oldest = now;
        int examined = 0;
        await foreach (EventOutline logged in latestFirst.TakeWhile(_ => !IsFull()).ConfigureAwait(false))
        {
            examined++;
            oldest = logged.PublishedAt;
            if (handlers.Any(handler => logged.Header.IsFor(deployment, handler)))
                events.Add(logged);
        }
        bool isCut = IsFull();
        List<EventOutline> asks = [];
        bool lacksAsks = false;
        if (!handlers.Any(handler => handler.IsHook))
            latestAsks = AsyncEnumerable.Empty<EventOutline>();
        await foreach ((int index, EventOutline ask) in latestAsks.Index().ConfigureAwait(false))
        {
            lacksAsks =
                asks.Count == MaxAsks || index == MaxExamined || (index >= MaxAsks && clock() - now > TimeLimit);
            if (lacksAsks)
                break;
            if (handlers.Any(handler => ask.Header.IsFor(deployment, handler)))
                asks.Add(ask);
        }
        events = [.. events.Concat(asks).OrderByDescending(logged => (logged.PublishedAt, logged.Number))];
        DateTimeOffset? start = null;
        if (handlers.Any(handler => handler.Times is not null))
            start = Shorten(FindRealStart(candidate, events) ?? oldest, now, handlers);
        events.RemoveAll(logged => logged.Header.WasDue && logged.Header.At <= start);
        // A frequent schedule is always recent, and reading its histories could use up the time of all other subjects.
        string[] last = start is null ? [] : [SubjectHistory.NoSubject];
        IEnumerable<string> subjects = events.Select(SubjectOf).Except(last).Concat(last);
        return new([.. subjects], Enumerable.Reverse(events).ToLookup(SubjectOf))
        {
            SchedulesStart = start,
            IsCut = isCut,
            IsSample = lacksAsks || asks.Exists(ask => ask.Header.Source == EventNames.SampledAskSource),
        };

        bool IsFull() =>
            examined == MaxExamined || events.Count == MaxEvents || (examined > 0 && clock() - now > TimeLimit);

        // Events without a subject have nothing in common, unless they share the singleton.
        string SubjectOf(EventOutline logged) =>
            logged.Header switch
            {
                { Subject: [_, ..] subject } => subject,
                { IsOccurrence: true } => SubjectHistory.NoSubject,
                var header when handlers.Any(one => one.Kind != HandlerKind.Own && header.IsFor(deployment, one)) =>
                    SubjectHistory.NoSubject,
                var header => $"(event {header.Id})",
            };
    }

    /// <summary>Returns the start that repeats the logged occurrences; null if there is no schedule yet.</summary>
    private static DateTimeOffset? FindRealStart(Candidate candidate, List<EventOutline> latestFirst) =>
        (
            from handler in candidate.Previous?.Template.ParsedHandlers ?? []
            where handler.Times is not null
            let first = latestFirst.FindLast(logged =>
                logged.Header.WasDue && logged.Header.IsFor(candidate.Template.Deployment, handler)
            )
            let lead = TimeSpan.FromMicroseconds(Math.Max(1, handler.Times!.Interval))
            select first?.Header.At - lead ?? candidate.Current?.DeployedAt
        ).Min();

    private static DateTimeOffset Shorten(DateTimeOffset start, DateTimeOffset now, Handler[] handlers)
    {
        foreach (Handler handler in handlers.Where(one => one.Times is not null))
        {
            DateTimeOffset? due = start;
            for (int count = 0; count < MaxOccurrences && due < now; count++)
                due = handler.Times!.After(start, due.Value);
            if (due < now)
                start += now - due.Value;
        }
        return start;
    }
}
