using System.Collections.Immutable;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Debugger;
using Iridium.Runtime.Backtests;

namespace Iridium.Actors.Features.Backtests;

/// <summary>
/// Finds what the real runs of subjects were told. It is the only part of a backtest that knows where that is stored.
/// </summary>
internal sealed class RecordedAnswers(ProgramId deployment, NodeServices node, ProgramStore store, TenantCopies copies)
{
    /// <summary>The histories that the node holds at once, and the answers that it keeps for one batch.</summary>
    private const long MaxHistoryBytes = 4 << 20,
        MaxAnswerBytes = 16 << 20;

    private sealed record Source(string Subject, ProgramRecord Program, string Run);

    /// <summary>Returns the subjects with their answers, and with what else is known about their instances.</summary>
    /// <param name="log">The logged events of each subject, the oldest first.</param>
    public async Task<SubjectHistory[]> AddToAsync(
        SubjectHistory[] subjects,
        ILookup<string, EventOutline> log,
        ImmutableArray<ServedFunction> functions,
        CancellationToken cancellationToken
    )
    {
        List<Source> sources = await FindAsync(subjects, log).WaitAsync(cancellationToken).ConfigureAwait(false);
        List<ProgramAnswers> answers = await ReadAsync(sources, functions, cancellationToken).ConfigureAwait(false);
        var found = sources
            .Select((source, index) => (source, answers.ElementAtOrDefault(index) ?? new([], IsComplete: false)))
            .ToLookup(one => one.source.Subject);
        return Array.ConvertAll(subjects, subject =>
            Combine(subject, log[subject.Name].FirstOrDefault()?.PublishedAt, found[subject.Name])
        );
    }

    private static SubjectHistory Combine(
        SubjectHistory subject,
        DateTimeOffset? start,
        IEnumerable<(Source, ProgramAnswers)> programs
    )
    {
        List<RecordedAnswer> answers = [];
        foreach (((_, ProgramRecord program, string run), ProgramAnswers read) in programs)
        {
            // An instance that is older than the first event has answers for events that are not fed in. A journal has
            // the times of calls in whole milliseconds.
            bool isOlder = run is "" && !(program.Origin.CreatedAt >= start);
            IEnumerable<RecordedAnswer> kept = read.Answers.Where(answer =>
                !isOlder || answer.At > start?.AddMilliseconds(-1)
            );
            bool hasEnded = program.State.Status.IsFinal;
            answers.AddRange(kept.Select(answer => answer with { Run = run, IsOpen = answer.IsOpen && !hasEnded }));
            if (run is "")
                subject = subject with
                {
                    IsIncomplete = subject.IsIncomplete || isOlder || !read.IsComplete,
                    ClosedFailures = program.State.Failures - program.OpenFailures,
                };
        }
        return subject with { Answers = [.. answers.OrderBy(answer => answer.At)] };
    }

    private async Task<List<Source>> FindAsync(SubjectHistory[] subjects, ILookup<string, EventOutline> log)
    {
        var events = subjects
            .SelectMany(
                subject => log[subject.Name],
                (subject, logged) => (logged.Number, (subject.Name, logged.Header.Id))
            )
            .ToDictionary();
        var queries = new BacktestQueries(store.Database, deployment.Tenant);
        IReadOnlyList<RunOfEvent> runs = await queries
            .ListRunsAsync(deployment.Name, [.. events.Keys])
            .ConfigureAwait(false);
        List<Source> sources = [];
        foreach (
            (long number, _, string handler, ProgramRecord program) in runs.DistinctBy(run => run.Program.Instance)
        )
        {
            (string subject, string id) = events[number];
            sources.Add(
                new(
                    subject,
                    program,
                    EventNames.IsOwnName(program.Id.Name) ? RecordedAnswer.NameOfRun(handler, id) : ""
                )
            );
        }
        // The draft can add the first handler to instances that only calls have reached so far.
        IEnumerable<string> known = sources.Where(source => source.Run is "").Select(source => source.Subject);
        foreach (string subject in subjects.Select(one => one.Name).Except(known).ToArray())
        {
            ProgramId id =
                subject == SubjectHistory.NoSubject
                    ? deployment
                    : new(deployment.Tenant, $"{deployment.Name}/{subject}");
            if (await store.FindProgramAsync(id).ConfigureAwait(false) is { } instance)
                sources.Add(new Source(subject, instance, Run: ""));
        }
        return sources;
    }

    /// <returns>The answers of as many of the first programs as there is room for.</returns>
    private async Task<List<ProgramAnswers>> ReadAsync(
        List<Source> sources,
        ImmutableArray<ServedFunction> functions,
        CancellationToken cancellationToken
    )
    {
        List<ProgramAnswers> answers = [];
        while (answers.Count < sources.Count && answers.Sum(one => one.Bytes) < MaxAnswerBytes)
        {
            // The histories must not outlive their request, which has the memory for them.
            int count = 0;
            AnswersRead read = await copies.AskAsync<AnswersRead>(bytes: 0, PrepareAsync).ConfigureAwait(false);
            if (read.Programs.IsEmpty || read.Programs.Length > count)
                throw TenantCopies.Impossible("it has read other histories than it was given");
            answers.AddRange(read.Programs);

            async Task<WorkerRequest> PrepareAsync(RecordedLimits _)
            {
                List<RecordedHistory> loaded = [];
                for (long bytes = 0; bytes < MaxHistoryBytes && answers.Count + count < sources.Count; count++)
                {
                    ProgramRecord next = sources[answers.Count + count].Program;
                    loaded.Add(await LoadAsync(next).WaitAsync(cancellationToken).ConfigureAwait(false));
                    bytes += loaded[^1].Bytes;
                }
                return new ReadAnswers([.. loaded], functions);
            }
        }
        return answers;
    }

    /// <returns>An empty history in place of a damaged one.</returns>
    private async Task<RecordedHistory> LoadAsync(ProgramRecord program)
    {
        try
        {
            return await new HistoryLoader(node, program).LoadAsync().ConfigureAwait(false);
        }
        catch (Exception damage) when (HistoryLoader.IsDamage(damage))
        {
            return new RecordedHistory(program.Id, [], new StoredHistory([], []), node.RuntimeOptions);
        }
    }
}
