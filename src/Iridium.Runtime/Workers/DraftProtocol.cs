using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Runtime.Programs;

namespace Iridium.Runtime.Workers;

/// <summary>Calls a function of undeployed code on a copy. The answer is <see cref="DraftTried"/>.</summary>
/// <param name="History">That of the instance; null to create one.</param>
/// <param name="Limits">Those of a new instance.</param>
internal sealed record TryDraft(
    ProgramId Id,
    RecordedHistory? History,
    OfferedVersion Offer,
    RecordedLimits Limits,
    RuntimeOptions Options,
    string Function,
    byte[] Arguments,
    DateTimeOffset Now
) : WorkerRequest;

internal sealed record DraftTried(long Fuel, DraftResult Trial) : WorkerResponse;

/// <summary>Runs the tests among a program's files. The answer is <see cref="TestsRun"/>.</summary>
/// <param name="Limits">The tenant's limits for a program, which apply to each test.</param>
internal sealed record RunTests(SourceData Source, HostInterface Host, RecordedLimits Limits) : WorkerRequest;

internal sealed record TestsRun(long Fuel, ImmutableArray<TestOutcome> Outcomes) : WorkerResponse;
