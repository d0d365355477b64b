using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.Schedules;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>A row of the catalog.</summary>
/// <param name="Instance">
/// Distinguishes the program from earlier and later ones of the same name. Ids ascend with time.
/// </param>
/// <param name="Id">The program's name.</param>
/// <param name="Origin">What it was created from.</param>
/// <param name="Epoch">The fencing token of its latest activation. Commits with another one are fenced.</param>
/// <param name="State">What its latest checkpoint recorded.</param>
/// <param name="PreferredNode">The alias of the node to activate it on, if that is available.</param>
internal sealed record ProgramRecord(
    long Instance,
    ProgramId Id,
    ProgramOrigin Origin,
    long Epoch,
    CatalogState State,
    string? PreferredNode
)
{
    /// <summary>
    /// Returns the row with an epoch for a new activation. The epoch is random, because a counter would repeat after
    /// the store has gone back in time.
    /// </summary>
    public ProgramRecord WithNewEpoch(Random random) => this with { Epoch = random.NextInt64(1L << 62) };

    /// <summary>The <see cref="Sender"/> that an imported program had at its source; null for other programs.</summary>
    public long? ImportedSender { get; init; }

    /// <summary>
    /// Identifies the program within its tenant: in the deduplication tables of others, and in the names of the
    /// programs and watches that it creates. Unlike <see cref="Instance"/>, it survives an export and import.
    /// </summary>
    public long Sender => ImportedSender ?? Instance;

    /// <summary>
    /// The number of the latest deletion of its name before it was created. It runs no request that is older; see
    /// <see cref="DeletionLog"/>.
    /// </summary>
    public long PreviousDeletion { get; init; }

    /// <summary>The <see cref="Creation.StartId"/> of the request that has created it.</summary>
    public long StartedBy { get; init; }

    /// <summary>
    /// Returns whether a request repeats the <c>start()</c> that has created the program. Unlike a new one, that must
    /// not take over its name once it has ended.
    /// </summary>
    public bool WasStartedBy(Creation? creation) => StartedBy != 0 && creation?.StartId == StartedBy;

    /// <summary>Null unless a named program has started it.</summary>
    public Parentage? Parent { get; init; }

    /// <summary>The id of the move or the import that suspends the program; null if there is none.</summary>
    public long? Suspension { get; init; }

    public DeploymentState DeploymentState { get; init; }

    /// <summary>How many of its runs were open failures when the row was read.</summary>
    public long OpenFailures { get; init; }

    public FailureState Failures { get; init; } = FailureState.None;

    /// <summary>Whether its latest commit had a <see cref="CommitPage"/> left when the row was read.</summary>
    public bool HasSurplus { get; init; }

    /// <summary>Its history and output, if it has no row because its run has taken its place.</summary>
    public PackedInstance? Packed { get; init; }
}

/// <summary>The part of a catalog row that is set when the program is created, upgraded or restored.</summary>
/// <param name="Deployment">Empty for a program that an unnamed script started.</param>
/// <param name="Version">0 without a deployment.</param>
/// <param name="Template">The hash of the blob that holds the program's serialized template.</param>
/// <param name="Image">The hash of the blob that holds its image.</param>
internal sealed record ProgramOrigin(
    string Deployment,
    int Version,
    BlobHash Template,
    BlobHash Image,
    ProgramKind Kind,
    DateTimeOffset CreatedAt
);

/// <summary>The part of a catalog row that activations write.</summary>
internal sealed record CatalogState
{
    /// <summary>
    /// <see cref="ProgramStatus.Running"/> from activation until graceful passivation, so it remains after a crash.
    /// See <see cref="StoredStatus"/>.
    /// </summary>
    public ProgramStatus Status { get; init; }

    /// <summary>The <see cref="Membership.NodeRecord.Id"/> of the node that has the program in memory.</summary>
    public long? Owner { get; init; }

    /// <summary>When the scheduler must activate the program. Set only without an owner.</summary>
    public DateTimeOffset? WakeAt { get; init; }

    /// <summary>
    /// No node activates the program before this time, because a restore has taken it. By then, the restore has ended
    /// or failed.
    /// </summary>
    public DateTimeOffset? ReservedUntil { get; init; }

    public DateTimeOffset? EndedAt { get; init; }

    public int ExitCode { get; init; }

    public int Restarts { get; init; }

    /// <summary>Completed calls that have been added to the tenant's usage.</summary>
    public long Calls { get; init; }

    /// <summary>Fuel that has been added to the tenant's usage.</summary>
    public long Fuel { get; init; }

    /// <summary>The memory to reserve before the next activation, in bytes.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Why the program is stalled.</summary>
    public string? Detail { get; init; }

    /// <summary>
    /// The waiting tasks of a passivated program, so that describing it activates nothing; null if there are none.
    /// </summary>
    public System.Collections.Immutable.ImmutableArray<ProgramTask>? Tasks { get; init; }

    public long Failures { get; init; }

    /// <summary>Its labels, in the form of <c>ProgramLabels</c>.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Where a passivated program waits; null if it is idle.</summary>
    public SourceLocation? WaitsAt { get; init; }

    public ProgramFailure? LastFailure { get; init; }

    /// <summary>
    /// The program is not upgraded to this version or an earlier one, because it rejected it or was restored; otherwise
    /// 0.
    /// </summary>
    public int HeldVersion { get; init; }

    /// <summary>Why it rejected <see cref="HeldVersion"/>; null if it was restored.</summary>
    public string? Rejection { get; init; }

    /// <summary>Null for a program whose last activation closed gracefully.</summary>
    public CrashRecord? Crashes { get; init; }

    /// <inheritdoc cref="ProgramState.OldCalls"/>
    public long OldCalls { get; init; }

    /// <summary>For a state that has been replaced. Only its next activation can tell which old code is left.</summary>
    public CatalogState WithAllOldCallsOf(Template template) =>
        this with
        {
            OldCalls = template.OldHostFunctions.Count > 0 ? long.MaxValue : 0,
        };
}

/// <summary>What is known about activations that did not close gracefully.</summary>
/// <param name="Interruptions">How many in quick succession.</param>
/// <param name="InterruptedAt">When the latest was noticed.</param>
/// <param name="Strikes">How many failed on probation or with an unexpected exception, in a row.</param>
/// <param name="IsOnProbation">The committed marker: the program is among the suspects that run on its node.</param>
/// <param name="SkipsCall">An operator asked to fail the offending call at the next activation.</param>
internal sealed record CrashRecord(
    int Interruptions,
    DateTimeOffset InterruptedAt,
    int Strikes,
    bool IsOnProbation,
    bool SkipsCall
)
{
    /// <summary>
    /// On probation, the size of the program's group. Before its turn, the size that the group may have, or 0 for any.
    /// </summary>
    public int Group { get; init; }

    /// <summary>Whether it had nothing to run at its latest commit, and so cannot have crashed its node.</summary>
    public bool IsAtRest { get; init; }

    /// <summary>
    /// The compatibility level that has written a history which an older node could not continue; otherwise 0. Like the
    /// rest, it ends with a graceful passivation, whose snapshot the older release may be able to read.
    /// </summary>
    public int NeededLevel { get; init; }
}

/// <summary>Everything that one activation writes at once. It commits entirely or not at all.</summary>
/// <param name="Program">
/// The row as the activation knows it, with the activation's own epoch. Only identity, origin and epoch are read.
/// </param>
internal sealed record ProgramCommit(ProgramRecord Program, CommitKind Kind)
{
    /// <summary>For <see cref="CommitKind.Activate"/>: the epoch that the row must have.</summary>
    public long PreviousEpoch { get; init; }

    /// <summary>
    /// For <see cref="CommitKind.Activate"/>: the fuel that the row must have; -1 for any. The previous activation can
    /// commit after its row has been read, and the usage that it adds must not be overwritten and billed again.
    /// </summary>
    public long PreviousFuel { get; init; } = -1;

    /// <summary>
    /// For a commit without an <see cref="Entry"/>: the sequence number at which the journal must end; 0 for any.
    /// </summary>
    public long JournalEnd { get; init; }

    /// <summary>
    /// For <see cref="CommitKind.Create"/>: whether the origin's template must be that of its version. A node may still
    /// remember a deleted deployment whose successor has the same name and version number.
    /// </summary>
    public bool IsFromDeployment { get; init; }

    /// <summary>For <see cref="CommitKind.Create"/>: whether it comes from <c>start()</c>.</summary>
    /// <seealso cref="DeploymentNames"/>
    public bool IsStarted { get; init; }

    /// <summary>
    /// Whether the watches that would call the program are deleted, so that its successor does not get them.
    /// </summary>
    public bool DropsWatches { get; init; }

    /// <summary>The next journal entry. Its predecessor must be stored.</summary>
    public StoredEntry? Entry { get; init; }

    /// <summary>
    /// The state after the entry of the same sequence number, which is in this commit or an earlier one.
    /// </summary>
    public StoredEntry? Snapshot { get; init; }

    /// <summary>
    /// Whether the history from the previous snapshot to <see cref="Snapshot"/> is exempt from the size limit, though
    /// not from the age limit.
    /// </summary>
    public bool PinsHistory { get; init; }

    /// <inheritdoc cref="RuntimeCommit.WaitingSince"/>
    public DateTimeOffset? WaitingSince { get; init; }

    /// <inheritdoc cref="RuntimeCommit.FailedSince"/>
    public DateTimeOffset? FailedSince { get; init; }

    public IReadOnlyList<OutputChunk> Output { get; init; } = [];

    /// <summary>Results to retain. One whose key exists replaces it.</summary>
    public IReadOnlyList<StoredResult> Results { get; init; } = [];

    /// <summary>The numbers of the host calls whose rows in <see cref="PendingCallTable"/> are closed.</summary>
    public IReadOnlyList<long> SettledHostCalls { get; init; } = [];

    /// <summary>Those of the <see cref="SettledHostCalls"/> whose outcomes are in the journal.</summary>
    public IReadOnlyList<long> AnsweredHostCalls { get; init; } = [];

    /// <inheritdoc cref="RuntimeCommit.CallWatches"/>
    public IReadOnlyList<CallWatch> CallWatches { get; init; } = [];

    /// <summary>
    /// Whether all programs that await a call ask again, because a restore or a retry may have ended any. It requires
    /// <see cref="State"/>.
    /// </summary>
    public bool WakesCallers { get; init; }

    /// <inheritdoc cref="RuntimeCommit.AcceptedEvents"/>
    public IReadOnlyList<AcceptedEvent> AcceptedEvents { get; init; } = [];

    /// <inheritdoc cref="RuntimeCommit.Runs"/>
    public IReadOnlyList<ProgramRun> Runs { get; init; } = [];

    /// <inheritdoc cref="RuntimeCommit.WakesEvents"/>
    public bool WakesEvents { get; init; }

    /// <summary>A position before which the program has no event in the inbox.</summary>
    public long EventPosition { get; init; }

    /// <summary>The time at which the rows of host calls are closed.</summary>
    public DateTimeOffset SettledAt { get; init; }

    /// <summary>Whether all of the program's rows in that table are deleted, because its state is replaced.</summary>
    public bool DeletesPendingCalls { get; init; }

    /// <inheritdoc cref="PastRestored.KeptRuns"/>
    public long[] KeptRuns { get; init; } = [];

    /// <inheritdoc cref="RuntimeCommit.StoppedBy"/>
    public string StoppedBy { get; init; } = "";

    /// <summary>Null unless the commit changes the labels. It needs no <see cref="State"/> for that.</summary>
    public LabelChange? Labels { get; init; }

    /// <summary>The key of a call that the commit retries, and whose failure is no longer its result.</summary>
    public string? ReopenedCall { get; init; }

    /// <summary>Whether the program had an open failure when its writer last looked.</summary>
    public bool HadFailures { get; init; } = Program.Failures.HasOpen;

    public bool MayHaveFailures => HadFailures || Runs.Any(run => run.IsOpenFailure);

    /// <summary>The failures since the previous commit, for their groups.</summary>
    public IReadOnlyList<FailureOccurrence> Failures { get; init; } = [];

    /// <summary>The new catalog state; null leaves the row unchanged. Required for Create and Activate.</summary>
    public CatalogState? State { get; init; }

    /// <summary>
    /// Not null if the commit changes the row's origin: the blobs of the new origin that may not be stored yet. It
    /// requires <see cref="State"/>, and the origin's version to exist.
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? OriginBlobs { get; init; }

    /// <summary>The calls to add to the tenant's usage.</summary>
    public long UsedCalls { get; init; }

    /// <summary>The fuel to add to the tenant's usage.</summary>
    public long UsedFuel { get; init; }

    /// <summary>Not null if the row of its run can hold the program. It includes the entry and the output.</summary>
    public Packing? Packing { get; init; }

    /// <summary>Whether the previous commit <see cref="WasShort"/>, so that the program may lack its rows.</summary>
    public bool FollowsShort => PromotedRows > 0;

    /// <summary>What it costs to write those, as a number of rows.</summary>
    public int PromotedRows { get; init; }

    /// <summary>Whether it has written only the row of a short run. The store sets it with the commit.</summary>
    public bool WasShort { get; set; }

    /// <summary>Whether the end of its program has made a notice due. The store sets it with the commit.</summary>
    public bool HasWokenNotices { get; set; }

    /// <summary>Whether it has left rows to a <see cref="Closure"/>. The store sets it with the commit.</summary>
    public bool HasStoredClosure { get; set; }

    /// <summary>The store sets it with a commit that <see cref="MayHaveFailures"/>.</summary>
    public FailureState? FailuresAfter { get; set; }
}

/// <summary>A program's labels before and after a commit, in the form of <c>ProgramLabels</c>.</summary>
/// <remarks>
/// The row gets the program's counts with its labels. Its new fuel fences any writer that has read the old labels; see
/// <see cref="ProgramCommit.PreviousFuel"/>.
/// </remarks>
internal sealed record LabelChange(string Before, string After, long Calls, long Fuel);

internal enum CommitKind
{
    /// <summary>Requires the row to have the commit's epoch.</summary>
    Append,

    /// <summary>
    /// Inserts the row. Requires the name to be free, and the deployment's version to exist if there is one. The name
    /// must not have been deleted after <see cref="ProgramRecord.PreviousDeletion"/>.
    /// </summary>
    Create,

    /// <summary>
    /// Requires the row to have <see cref="ProgramCommit.PreviousEpoch"/>, and gives it the commit's epoch.
    /// </summary>
    Activate,
}

internal enum CommitOutcome
{
    Committed,

    /// <summary>
    /// A requirement of <see cref="CommitKind"/> failed, or the journal does not end where the commit expects. Nothing
    /// was written.
    /// </summary>
    Fenced,
}

/// <summary>The result of a call, under its idempotency key or call id.</summary>
internal sealed record StoredResult(string Key, DateTimeOffset ExpiresAt, ReadOnlyMemory<byte> Data);

/// <summary>One version of a deployment.</summary>
internal sealed record DeploymentRecord(
    string Tenant,
    string Name,
    int Version,
    BlobHash Template,
    BlobHash Image,
    DateTimeOffset DeployedAt
)
{
    /// <summary>The <see cref="Template.StoredHandlers"/>. Only a <see cref="TenantView"/> reads them back.</summary>
    public string? Handlers { get; init; }

    /// <summary>The <see cref="Template.RecipeVersion"/> of a version that is added. It is not read back.</summary>
    public int RecipeVersion { get; init; }

    /// <summary>The <see cref="DeployOptions.CatchUpSince"/> of a version that is added. It is not read back.</summary>
    public DateTimeOffset? CatchUpSince { get; init; }

    /// <summary>The <see cref="DeployOptions.DraftRevision"/> of a version that is added.</summary>
    public long? DraftRevision { get; init; }

    /// <inheritdoc cref="Deployment.RecipeProblem"/>
    public string? RecipeProblem { get; init; }

    public DeploymentState State { get; init; }

    /// <summary>What <see cref="ScheduleState.Format"/> has returned. Only the latest version has it.</summary>
    public string? Schedules { get; init; }

    /// <summary>Whether a move or an import keeps the deployment from creating instances.</summary>
    public bool IsSuspended { get; init; }
}

/// <summary>A passivated program whose time has come.</summary>
internal readonly record struct DueProgram(ProgramId Id, long Instance, DateTimeOffset WakeAt);
