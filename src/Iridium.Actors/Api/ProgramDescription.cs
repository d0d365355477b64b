using System.Collections.Immutable;
using System.Globalization;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>A program's identity and status.</summary>
public sealed record ProgramDescription
{
    /// <summary>The program's id.</summary>
    public required ProgramId Id { get; init; }

    /// <summary>
    /// The deployment whose code it runs; empty for an unnamed script and the programs that it started.
    /// </summary>
    public string Deployment { get; init; } = "";

    /// <summary>The deployment's version; 0 without a deployment.</summary>
    public int Version { get; init; }

    /// <summary>
    /// The newer version that it rejected, and why; <see langword="null"/> once it has been upgraded.
    /// </summary>
    public UpgradeRejection? Rejection { get; init; }

    /// <summary>The file name of its main module.</summary>
    public string File { get; init; } = "";

    /// <summary>Whether it is a one-shot program or a service.</summary>
    public ProgramKind Kind { get; init; }

    /// <summary>Whether it survives the failure of its node, as every named program does.</summary>
    public bool IsDurable => Id.Node is null;

    /// <summary>What it is doing.</summary>
    public ProgramStatus Status { get; init; }

    /// <summary>
    /// The line at which it waits; <see langword="null"/> if it does not wait in its own Python code. Of several tasks,
    /// this is the oldest call's; see <see cref="Tasks"/>.
    /// </summary>
    public SourceLocation? WaitingAt { get; init; }

    /// <summary>Why it is stalled, or the call that it is in and how many are queued.</summary>
    public string? Detail { get; init; }

    /// <summary>The alias of its owner node; <see langword="null"/> if it is not in memory.</summary>
    public string? Node { get; init; }

    /// <summary>The fuel that it has used, over all restarts.</summary>
    public long Fuel { get; init; }

    /// <summary>The number of calls that it has completed.</summary>
    public long Calls { get; init; }

    /// <summary>
    /// The number of calls and lines that it has accepted and not completed, and of its own sends that are not yet
    /// delivered. While it is not in memory, only the calls that have started are counted.
    /// </summary>
    public int Pending { get; init; }

    /// <summary>How often it was restarted.</summary>
    public int Restarts { get; init; }

    /// <summary>The exit code, once it has ended.</summary>
    public int ExitCode { get; init; }

    /// <summary>When it was created.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it ended; <see langword="null"/> if it has not.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When its next timer fires; <see langword="null"/> if it has none.</summary>
    public DateTimeOffset? NextWakeUp { get; init; }

    /// <summary>Its latest failed call or run, or fault.</summary>
    public ProgramFailure? LastFailure { get; init; }

    /// <summary>How many of its calls and runs have exceeded a limit, or failed while no caller was waiting.</summary>
    public long Failures { get; init; }

    /// <summary>
    /// How many sent calls, timers and background tasks of a service have failed, and have not been dismissed. While
    /// there are any, it is <see cref="ProgramStatus.Failed"/>. It is 0 for a program that has ended.
    /// </summary>
    public long OpenFailures { get; init; }

    /// <summary>The labels that it has set with <c>label()</c>, as of its latest commit, ordered by key.</summary>
    public IReadOnlyDictionary<string, string> Labels => ProgramLabels.Parse(LabelText) ?? [];

    /// <summary>A description travels between nodes, whose messages contain no dictionaries.</summary>
    internal string LabelText { get; init; } = "";

    /// <summary>
    /// The asyncio tasks of a service that wait for something, oldest first; at most 100. They are also known while it
    /// is passivated.
    /// </summary>
    public ImmutableArray<ProgramTask> Tasks { get; init; } = [];

    /// <summary>Whether it will never run again.</summary>
    public bool HasEnded => Status.IsFinal && OpenFailures == 0;
}

/// <summary>Filters for <see cref="IIridiumAdmin.ListProgramsAsync"/>. All that are set must match.</summary>
public sealed record ProgramQuery
{
    /// <summary>Only programs of this deployment.</summary>
    public string? Deployment { get; init; }

    /// <summary>Only programs on this version. It requires <see cref="Deployment"/>.</summary>
    public int? Version { get; init; }

    /// <summary>Only programs whose names start with this string.</summary>
    public string? NamePrefix { get; init; }

    /// <summary>
    /// Only programs in this status. <see cref="ProgramStatus.Failed"/> includes services that still serve calls.
    /// </summary>
    public ProgramStatus? Status { get; init; }

    /// <summary>Only programs whose <see cref="ProgramDescription.WaitingAt"/> is this line.</summary>
    public SourceLocation? WaitingAt { get; init; }

    /// <summary>Only programs that have all these labels. The first one should be the rarest.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Only programs that have failed in the <see cref="Actors.FailureGroup"/> with this id.</summary>
    public string? FailureGroup { get; init; }

    /// <summary>Only programs that a program of this name has started, even if it has been deleted since.</summary>
    public string? Parent { get; init; }

    /// <summary>Only programs that were created at this time or later.</summary>
    public DateTimeOffset? CreatedSince { get; init; }

    /// <summary>Only programs that were created before this time.</summary>
    public DateTimeOffset? CreatedBefore { get; init; }

    /// <summary>Only programs that have a <see cref="ProgramDescription.LastFailure"/>.</summary>
    public bool HasFailure { get; init; }

    /// <summary>
    /// Only programs that have a <see cref="ProgramDescription.Rejection"/>. It requires <see cref="Deployment"/>.
    /// </summary>
    public bool HasRejectedUpgrade { get; init; }

    /// <summary>The order of the programs. The default is by name.</summary>
    public ProgramOrder Order { get; init; }

    /// <summary>
    /// Only programs after this position. To get the next page, pass <see cref="PositionOf(ProgramDescription)"/> of a
    /// page's last program. In the order of names, that is its name.
    /// </summary>
    public string? After { get; init; }

    /// <summary>Only programs that have not ended. It applies instead of <see cref="Status"/>.</summary>
    internal bool IsAlive { get; init; }

    /// <summary>Only programs with a failed run that is neither repaired nor dismissed.</summary>
    internal bool HasFailedRun { get; init; }

    /// <summary>Only the programs with these row ids; null for any.</summary>
    internal long[]? Instances { get; init; }

    /// <summary>Returns the value of <see cref="After"/> with which a list continues after a program.</summary>
    /// <param name="program">A program of the list.</param>
    public string PositionOf(ProgramDescription program)
    {
        ArgumentNullException.ThrowIfNull(program);
        return PositionOf(program.CreatedAt, program.Id.Name);
    }

    internal string PositionOf(DateTimeOffset createdAt, string name) =>
        Order == ProgramOrder.Name ? name : string.Create(CultureInfo.InvariantCulture, $"{createdAt.UtcTicks}/{name}");

    /// <summary>Reads <see cref="After"/> for an order by time; null if it is no such position.</summary>
    internal (DateTimeOffset CreatedAt, string Name)? ParseTimePosition()
    {
        if (Order == ProgramOrder.Name || After?.Split('/', 2) is not [var time, var name])
            return null;
        bool isNumber = long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long ticks);
        return isNumber && ticks <= DateTimeOffset.MaxValue.Ticks
            ? (new DateTimeOffset(ticks, TimeSpan.Zero), name)
            : null;
    }
}

/// <summary>The order of a list of programs.</summary>
public enum ProgramOrder
{
    /// <summary>By the UTF-8 bytes of their names.</summary>
    Name = 0,

    /// <summary>By <see cref="ProgramDescription.CreatedAt"/>, the latest first.</summary>
    Newest = 1,

    /// <summary>By <see cref="ProgramDescription.CreatedAt"/>, the earliest first.</summary>
    Oldest = 2,
}

/// <summary>The unnamed scripts of a cluster.</summary>
/// <param name="Scripts">The scripts, ordered by node and number.</param>
/// <param name="UnresponsiveNodes">The aliases of the nodes that did not reply in time.</param>
internal sealed record ScriptList(ImmutableArray<ProgramDescription> Scripts, ImmutableArray<string> UnresponsiveNodes);

/// <summary>A view into an active program.</summary>
/// <param name="Description">Its identity and status.</param>
/// <param name="Functions">The functions that can be called.</param>
/// <param name="Timers">Its earliest timers, at most 100.</param>
/// <param name="Variables">The variables of its main module; empty for assembly.</param>
/// <param name="Trace">The traced instructions, one line each.</param>
/// <param name="Machine">Its position and registers, after the trace.</param>
internal sealed record ProgramInspection(
    ProgramDescription Description,
    ImmutableArray<string> Functions,
    ImmutableArray<ProgramTimer> Timers,
    ImmutableArray<ProgramVariable> Variables,
    ImmutableArray<string> Trace,
    CrashReport Machine
);
