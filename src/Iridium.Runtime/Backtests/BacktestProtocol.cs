using System.Collections.Immutable;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Backtests;

/// <summary>Replays histories to list what they asked and were told. The answer is <see cref="AnswersRead"/>.</summary>
internal sealed record ReadAnswers(ImmutableArray<RecordedHistory> Programs, ImmutableArray<ServedFunction> Functions)
    : WorkerRequest;

/// <param name="Programs">Those of the first programs, and at least one.</param>
internal sealed record AnswersRead(ImmutableArray<ProgramAnswers> Programs) : WorkerResponse;

/// <summary>Feeds events to new instances of two versions. The answer is <see cref="BacktestRun"/>.</summary>
/// <param name="Current">Null to run only the draft.</param>
/// <param name="Groups">The subjects of each group share a virtual cluster.</param>
internal sealed record RunBacktest(
    BacktestSettings Settings,
    StoredVersion Draft,
    StoredVersion? Current,
    ImmutableArray<ImmutableArray<SubjectHistory>> Groups
) : WorkerRequest;

/// <param name="Groups">The outcomes of the first groups, and at least one.</param>
internal sealed record BacktestRun(ImmutableArray<GroupOutcome> Groups) : WorkerResponse;
