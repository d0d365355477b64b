using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>An action on all programs of a deployment that match a filter.</summary>
/// <remarks>
/// A batch takes only programs that existed when it was started, and to which its action applies. For example,
/// <see cref="JobAction.Dismiss"/> takes only programs that have open failures.
/// </remarks>
public sealed record Batch
{
    /// <summary>The most names in <see cref="Programs"/>.</summary>
    public const int MaxPrograms = 1000;

    /// <summary>The actions that a batch can have. Upgrades and deletions start the other jobs.</summary>
    internal static readonly ImmutableArray<JobAction> Actions =
    [
        .. Enum.GetValues<JobAction>()
            .Except([
                JobAction.Upgrade,
                JobAction.DeleteDeployment,
                JobAction.DeleteTenant,
                JobAction.Redeliver,
                JobAction.RollOut,
            ]),
    ];

    /// <summary>Creates a batch that applies an action to the programs that match a query.</summary>
    public Batch(JobAction action, ProgramQuery query) => (Action, Query) = (action, query);

    /// <summary>What to do: <see cref="JobAction.Call"/> or a later value.</summary>
    public JobAction Action { get; init; }

    /// <summary>
    /// The filters. It must have a <see cref="ProgramQuery.Deployment"/>. Its order and position are ignored.
    /// </summary>
    public ProgramQuery Query { get; init; }

    /// <summary>
    /// Only the programs with these names, such as <c>order/7</c>; <see langword="null"/> for any. They must also match
    /// the filters.
    /// </summary>
    public IReadOnlyList<string>? Programs { get; init; }

    /// <summary>For <see cref="JobAction.Call"/>: the function to call.</summary>
    public string? Function { get; init; }

    /// <summary>The call's positional arguments. All its arguments together can take 64 KiB.</summary>
    public IReadOnlyList<object?> Arguments { get; init; } = [];

    /// <summary>The call's named arguments.</summary>
    public IReadOnlyDictionary<string, object?>? NamedArguments { get; init; }

    /// <summary>For <see cref="JobAction.Resume"/>: whether to fail the call that caused each quarantine.</summary>
    public bool Skip { get; init; }

    /// <summary>
    /// For <see cref="JobAction.Retry"/>: whether to move the calls that wait on an earlier version to the current one,
    /// instead of retrying failures.
    /// </summary>
    public bool Waiting { get; init; }

    /// <summary>For <see cref="JobAction.Retry"/>: see <see cref="RetryOptions.RepeatStep"/>.</summary>
    public bool RepeatStep { get; init; }

    /// <summary>The most programs to act on in a second; <see langword="null"/> for no limit.</summary>
    public int? Rate { get; init; }

    /// <summary>
    /// Up to 256 bytes. Starting a batch again with the same key returns the first job, for as long as that is kept.
    /// </summary>
    public string? IdempotencyKey { get; init; }
}

/// <summary>The programs that a batch would act on now.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Sample">The first ten of them, ordered by name.</param>
internal sealed record BatchPreview(long Count, ImmutableArray<ProgramDescription> Sample)
{
    /// <summary>For a dry run of a call or a retry: what happened to the copies of the first 1,000 programs.</summary>
    public ImmutableArray<JobOutcome> Trials { get; init; } = [];
}

/// <summary>What a batch has done to one program.</summary>
public sealed record JobOutcome
{
    /// <summary>Creates the outcome for one program.</summary>
    public JobOutcome(string program, JobOutcomeStatus status, string detail) =>
        (Program, Status, Detail) = (program, status, detail);

    /// <summary>The program's name.</summary>
    public string Program { get; init; }

    /// <summary>Whether the action has succeeded.</summary>
    public JobOutcomeStatus Status { get; init; }

    /// <summary>The first 300 characters of the result, the error or the reason; may be empty.</summary>
    public string Detail { get; init; }
}

/// <summary>Whether a batch's action has succeeded for a program.</summary>
public enum JobOutcomeStatus
{
    /// <summary>The action was performed.</summary>
    Succeeded = 0,

    /// <summary>The action was rejected, or its call has raised an exception.</summary>
    Failed = 1,

    /// <summary>The program was left alone, because it no longer matched or there was nothing to do.</summary>
    Skipped = 2,
}
