using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Workers;

// The files *Protocol.cs in this folder list everything that crosses between a node and a worker. The node distrusts
// every answer.

/// <summary>A message from a node.</summary>
/// <param name="Id">Identifies the <see cref="Answer"/>; 0 for a <see cref="WorkerNotice"/>, which gets none.</param>
/// <param name="Tenant">The tenants of a shared worker take turns.</param>
internal sealed record WorkerMessage(long Id, string Tenant, WorkerRequest Request);

/// <summary>A message from a worker.</summary>
/// <param name="Id">That of the <see cref="WorkerMessage"/>; 0 for <see cref="WorkerReady"/>.</param>
internal sealed record Answer(long Id, WorkerResponse Response)
{
    /// <summary>Whether the worker computes so much that it should have the JIT; see <see cref="JitDemand"/>.</summary>
    public bool NeedsJit { get; init; }
}

internal abstract record WorkerRequest;

internal abstract record WorkerResponse
{
    /// <summary>What the request has cost, apart from the fuel that an active program counts itself.</summary>
    /// <remarks>A worker can report any number, and the tenant's sums must not overflow.</remarks>
    public long Fuel
    {
        get => Math.Clamp(field, 0, 1L << 40);
        init;
    }
}

/// <summary>Bytes that the node has stored, and does not decode.</summary>
/// <param name="Hash">Their SHA-256, in hexadecimal.</param>
internal sealed record Blob(string Hash, ReadOnlyMemory<byte> Bytes)
{
    public static Blob Of(ReadOnlyMemory<byte> bytes) => new(Template.HashOf(bytes.Span), bytes);
}

/// <summary>The code that a program runs, as the node holds it.</summary>
/// <param name="Image">Null for a prompt.</param>
internal sealed record StoredVersion(Template Template, Blob? Image);

/// <summary>A version that a program should be upgraded to.</summary>
/// <param name="Watches">The calls that the program's watches will make, which the new version must accept.</param>
/// <param name="Obstacle">Why the node cannot serve the version's host calls; null if it can.</param>
internal sealed record OfferedVersion(StoredVersion Target, IReadOnlyList<Call> Watches, string? Obstacle)
{
    public int Version => Target.Template.Version;
}

/// <summary>A program's retained history, with the code of every version that it ran on.</summary>
/// <param name="Versions">The current version comes first.</param>
internal sealed record RecordedHistory(
    ProgramId Id,
    ImmutableArray<StoredVersion> Versions,
    StoredHistory Stored,
    RuntimeOptions Options
)
{
    public long Bytes => Stored.Entries.Concat(Stored.Snapshots).Sum(entry => (long)entry.Data.Length);

    public Template? FindTemplate(string hash) => Versions.FirstOrDefault(one => one.Template.Hash == hash)?.Template;
}

/// <summary>The first message of a worker. It is sent before the worker has seen any tenant's data.</summary>
/// <param name="Engine">The build of the VM and its library, which must be the node's.</param>
/// <param name="Unconfined">Why the operating system does not confine the worker; null if it does.</param>
internal sealed record WorkerReady(string Engine, string? Unconfined) : WorkerResponse;

/// <summary>The answer to a request that has failed. After a failed step, the worker has dropped the program.</summary>
/// <param name="Level">The <see cref="ReplayDivergenceException.Level"/> of a divergence.</param>
internal sealed record RequestFailed(RequestFailure Kind, string Message, int Level = 0) : WorkerResponse;

internal enum RequestFailure
{
    /// <summary>An image, a journal or a snapshot is invalid.</summary>
    InvalidData,
    Divergence,
    InvalidArgument,

    /// <summary>The request cannot be carried out, and the message tells the user why.</summary>
    Rejected,

    /// <summary>The worker no longer has the history that the request names.</summary>
    UnknownHistory,
    Cancelled,
    OutOfMemory,
    Bug,
}

/// <summary>A message that gets no answer.</summary>
internal abstract record WorkerNotice : WorkerRequest
{
    /// <summary>Drops a program.</summary>
    public sealed record Close(long Program) : WorkerNotice;

    /// <summary>Asks to end a request early. It is still answered.</summary>
    public sealed record Cancel(long Request) : WorkerNotice;

    /// <summary>Asks an idle worker to return its free memory to the operating system.</summary>
    public sealed record Trim : WorkerNotice;
}

/// <summary>A program's source.</summary>
/// <param name="Bundles">The bytes of each <c>FileBundle</c>.</param>
internal sealed record SourceData(
    PythonModule Main,
    ImmutableArray<(string Name, PythonModule Module)> Modules,
    ImmutableArray<Blob> Bundles
);

/// <summary>Compiles Python. The answer is <see cref="Compiled"/>.</summary>
internal sealed record Compile(SourceData Source, HostInterface Host) : WorkerRequest;

/// <param name="Image">Null if there are errors.</param>
internal sealed record Compiled(byte[]? Image, ImmutableArray<SourceError> Errors, ImmutableArray<SourceError> Warnings)
    : WorkerResponse
{
    public ImmutableArray<Palladium.Code.ConnectionUse> Connections { get; init; } = [];
}

/// <summary>Verifies an image. The answer is <see cref="Examined"/>.</summary>
internal sealed record Examine(Blob Image) : WorkerRequest;

internal sealed record Examined(ImageSummary Summary) : WorkerResponse;

/// <summary>Reads a version's handlers with chosen settings. The answer is <see cref="HandlersRead"/>.</summary>
internal sealed record ReadHandlers(Blob Image, ImmutableArray<Setting> Settings) : WorkerRequest;

/// <param name="Handlers">In their stored form.</param>
/// <param name="Problem">Why a schedule is invalid; null if none is.</param>
/// <param name="Settings">The names of the settings that this schedule reads.</param>
internal sealed record HandlersRead(string Handlers, string? Problem, ImmutableArray<string> Settings) : WorkerResponse;

/// <summary>Finds the names that a version certainly does not define. The answer is <see cref="NamesFound"/>.</summary>
/// <param name="Previous">The version before it, whose variables instances keep.</param>
internal sealed record FindUndefinedNames(Blob Image, Blob? Previous) : WorkerRequest;

internal sealed record NamesFound(ImmutableArray<SourceError> Errors) : WorkerResponse;

/// <summary>Finds unchanged code that means something else. The answer is <see cref="MeaningsCompared"/>.</summary>
/// <param name="IncludesDoubts">Whether to include the code that may still be right.</param>
internal sealed record CompareMeanings(Blob Image, Blob Previous, bool IncludesDoubts) : WorkerRequest;

internal sealed record MeaningsCompared(ImmutableArray<string> Changes) : WorkerResponse
{
    /// <summary>They become the lines of one message.</summary>
    public const int Max = 20;
}

/// <summary>Finds what a version can do outside itself. The answer is <see cref="AbilitiesRead"/>.</summary>
internal sealed record ReadAbilities(Blob Image) : WorkerRequest;

internal sealed record AbilitiesRead(ImmutableArray<Palladium.Analysis.Ability> Abilities) : WorkerResponse;

/// <summary>Describes the functions of an image. The answer is <see cref="InterfaceRead"/>.</summary>
internal sealed record ReadInterface(Blob Image) : WorkerRequest;

internal sealed record InterfaceRead(DeploymentInterface Interface) : WorkerResponse;

/// <summary>Fills an OpenAPI document with an image's functions. The answer is <see cref="OpenApiWritten"/>.</summary>
internal sealed record WriteOpenApi(Blob Image, string Template) : WorkerRequest;

internal sealed record OpenApiWritten(byte[] Document) : WorkerResponse;

/// <summary>
/// Converts JSON arguments for a call that no step takes. The answer is <see cref="ArgumentsBound"/>.
/// </summary>
internal sealed record BindArguments(Blob Image, string Function, byte[] Json, int MaxBytes) : WorkerRequest;

/// <param name="Failure">Why the arguments do not bind; null if they do.</param>
internal sealed record ArgumentsBound(byte[] Arguments, Failed? Failure) : WorkerResponse;

/// <summary>Reads what an image was compiled from. The answer is <see cref="SourceRead"/>.</summary>
internal sealed record ReadSource(Blob Image, bool IncludesFiles = true) : WorkerRequest;

/// <param name="Modules">The main module comes first. There are none in assembly.</param>
internal sealed record SourceRead(
    ImmutableArray<(string Name, PythonModule Module)> Modules,
    ImmutableArray<ReadOnlyMemory<byte>> Bundles
) : WorkerResponse;

/// <summary>Tries an upgrade on copies of one program. The answer is <see cref="UpgradeTried"/>.</summary>
/// <param name="Calls">How many of its latest calls to replay.</param>
internal sealed record TryUpgrade(RecordedHistory History, OfferedVersion Offer, int Calls, DateTimeOffset Now)
    : WorkerRequest;

internal sealed record UpgradeTried : WorkerResponse
{
    /// <summary>Null if the program is not at a point where it can be upgraded, or rejects the upgrade.</summary>
    public UpgradeReport? Report { get; init; }

    public string? Rejection { get; init; }

    /// <summary>The part of the fuel that the upgrade itself has used.</summary>
    public long UpgradeFuel { get; init; }

    /// <summary>Null if no replay was attempted.</summary>
    public ReplayResult? Replay { get; init; }

    /// <summary>Whether a call or a task of a service would go on waiting on old code.</summary>
    public bool WaitsOnOldCode { get; init; }

    /// <summary>Why a retry could not move it to the new code; null if it could.</summary>
    public string? Obstacle { get; init; }

    /// <summary>
    /// What the replay has left out, and where the upgraded state has another form than the replay on the new code gave
    /// it.
    /// </summary>
    public ImmutableArray<string> Warnings { get; init; } = [];
}

/// <summary>Runs the top-level code as a new instance would. The answer is <see cref="StartTried"/>.</summary>
internal sealed record TryStart(
    ProgramId Id,
    StoredVersion Code,
    RecordedLimits Limits,
    RuntimeOptions Options,
    DateTimeOffset Now
) : WorkerRequest;

/// <param name="Failure">Null if the code does not certainly fail.</param>
internal sealed record StartTried(string? Failure) : WorkerResponse;

/// <summary>Computes the <see cref="VersionBase"/> of a service. The answer is <see cref="BaseComputed"/>.</summary>
internal sealed record ComputeBase(ProgramId Id, StoredVersion Code, RecordedLimits Limits) : WorkerRequest;

/// <param name="Base">Empty if the version needs none.</param>
internal sealed record BaseComputed(byte[] Base) : WorkerResponse;

/// <summary>Runs the top-level code of a version with hooks. The answer is <see cref="UnsharedFound"/>.</summary>
internal sealed record FindUnshared(ProgramId Id, StoredVersion Code, RecordedLimits Limits) : WorkerRequest;

/// <param name="Place">See <see cref="VersionBase.FindUnshared"/>.</param>
internal sealed record UnsharedFound(SourceLocation? Place) : WorkerResponse;

/// <summary>Makes a call on a copy of a program. The answer is <see cref="CallTried"/>.</summary>
/// <param name="Offer">The version that the copy is upgraded to first; null if it is up to date.</param>
internal sealed record TryCall(
    RecordedHistory History,
    OfferedVersion? Offer,
    string Function,
    byte[] Arguments,
    DateTimeOffset Now
) : WorkerRequest;

/// <summary>What the call did. Its texts are shortened. With neither a result nor an error, it has not ended.</summary>
internal sealed record CallTried : WorkerResponse
{
    public string? Result { get; init; }

    public string? Error { get; init; }

    /// <summary>Its first call to a host function or another program, which was not delivered.</summary>
    public string? Request { get; init; }

    public bool IsOutOfFuel { get; init; }
}

/// <summary>Runs the tests among a program's files. The answer is <see cref="TestsRun"/>.</summary>
/// <param name="Limits">The tenant's limits for a program, which apply to each test.</param>
internal sealed record RunTests(SourceData Source, HostInterface Host, RecordedLimits Limits) : WorkerRequest;

internal sealed record TestsRun(ImmutableArray<TestOutcome> Outcomes) : WorkerResponse;

/// <summary>Computes a program's state at a point in its history. The answer is <see cref="PastFound"/>.</summary>
internal sealed record FindPast(RecordedHistory History, RestorePoint Point) : WorkerRequest;

/// <param name="Number">The sequence number of the point.</param>
/// <param name="Template">The hash of the template that the state belongs to.</param>
/// <param name="Runs">The keys of the runs of its tasks and timers.</param>
internal sealed record PastFound(byte[] Snapshot, long Number, string Template, long[] Runs) : WorkerResponse;

/// <summary>Replaces a program's present by a past state. The answer is <see cref="PastRestored"/>.</summary>
/// <param name="StartedHostCalls">The calls in flight that run at most once, and have started.</param>
/// <param name="EndedRuns">Those of the <see cref="PastFound.Runs"/> that have ended according to the store.</param>
internal sealed record RestorePast(
    RecordedHistory History,
    byte[] Snapshot,
    long[] StartedHostCalls,
    long[] EndedRuns,
    VersionChange Change,
    DateTimeOffset Now
) : WorkerRequest;

/// <param name="HasLostEntries">Whether the latest entries of the history were damaged.</param>
/// <param name="KeptRuns">The keys of the runs that continue.</param>
internal sealed record PastRestored(RuntimeCommit Commit, bool HasLostEntries, long[] KeptRuns) : WorkerResponse;

/// <summary>Opens a history for the debugger. The answer is <see cref="HistoryMoved"/>.</summary>
/// <param name="Session">Identifies it in later requests. A worker keeps only the latest few.</param>
/// <param name="Reached">The fuel that the program is known to have used.</param>
/// <param name="Instance">The program's number in the store.</param>
/// <param name="Position">Null for the end.</param>
internal sealed record OpenHistory(long Session, RecordedHistory History, long Reached, long Instance, long? Position)
    : WorkerRequest;

/// <summary>Calls a method of an open <see cref="Debugger.HistoryHandle"/>.</summary>
internal sealed record UseHistory(long Session, HistoryCommand Command) : WorkerRequest;

/// <summary>The answer is <see cref="HistoryMoved"/>, unless a command names another.</summary>
internal abstract record HistoryCommand
{
    public sealed record GoTo(long Position) : HistoryCommand;

    public sealed record GoToEntry(TimelineEntry Entry) : HistoryCommand;

    public sealed record Move(StepKind Kind, int Count) : HistoryCommand;

    public sealed record RunToBreakpoint(ImmutableArray<Breakpoint> Breakpoints, bool IsBackward) : HistoryCommand;

    public sealed record RunBackToChange(string Path, int? Frame) : HistoryCommand;

    /// <summary>The answer is <see cref="VariablesRead"/>.</summary>
    public sealed record ReadVariables(VariableQuery Query, int? Frame) : HistoryCommand;

    /// <summary>The answer is <see cref="TimelineRead"/>, which has fewer entries only at the end.</summary>
    public sealed record ReadTimeline(int Skip, int Count) : HistoryCommand;

    /// <summary>The answer is <see cref="LinesRead"/>.</summary>
    public sealed record ReadLines(long Run, long Start, long? End) : HistoryCommand;
}

/// <summary>The properties of a <see cref="Debugger.HistoryHandle"/> after a move.</summary>
/// <param name="Frames">
/// Each frame without its source, and the index of that. A deep recursion would otherwise repeat a large file.
/// </param>
internal sealed record HistoryMoved(
    long Start,
    long End,
    long Position,
    int Version,
    string Output,
    ImmutableArray<(ProgramFrame Frame, int Source)> Frames,
    ImmutableArray<string> Sources,
    ImmutableArray<ProgramTimer> Timers,
    bool IsWaitingForInput,
    AssemblyState? Assembly
) : WorkerResponse
{
    public bool HasArrived { get; init; }

    public VariableChange? Change { get; init; }

    public ImmutableArray<ProgramFrame> ListFrames() =>
        [.. Frames.Select(one => one.Frame with { Source = Sources.ElementAtOrDefault(one.Source) ?? "" })];
}

internal sealed record VariablesRead(VariablePage Page) : WorkerResponse;

internal sealed record TimelineRead(ImmutableArray<TimelineEntry> Entries) : WorkerResponse;

internal sealed record LinesRead(ImmutableArray<TakenLine> Lines) : WorkerResponse;
