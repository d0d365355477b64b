using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Iridium.Palladium.Errors;

namespace Iridium.Actors;

/// <summary>One version of a named module, whose instances are programs.</summary>
public sealed record Deployment
{
    /// <summary>The tenant that owns the deployment.</summary>
    public required string Tenant { get; init; }

    /// <summary>The deployment's name.</summary>
    public required string Name { get; init; }

    /// <summary>The version number, from 1.</summary>
    public required int Version { get; init; }

    /// <summary>The file name of the main module.</summary>
    public required string File { get; init; }

    /// <summary>Whether the instances are services, or the deployment is a durable script.</summary>
    public required ProgramKind Kind { get; init; }

    /// <summary>When the version was deployed.</summary>
    public required DateTimeOffset DeployedAt { get; init; }

    /// <summary>Whether the operation that returned this object created the version.</summary>
    public bool IsNew { get; init; }

    /// <summary>
    /// The plan that the operation ran before it created the version; otherwise <see langword="null"/>.
    /// </summary>
    public DeploymentPlan? Plan { get; init; }

    /// <summary>
    /// The probable mistakes that were found when the version was deployed. The result of a deploy has all of them. A
    /// version keeps the first 20, without those about what is unsupported in imported modules.
    /// </summary>
    [JsonIgnore]
    public ImmutableArray<SourceError> Warnings { get; init; } = [];

    [JsonInclude, JsonPropertyName("warnings")]
    internal IReadOnlyList<SourceProblem> WarningsInJson
    {
        get => [.. Warnings.Select(SourceProblem.From)];
        init => Warnings = ImmutableArray.CreateRange(value.Select(warning => warning.ToError()));
    }

    /// <summary>
    /// For a rollback, the version whose source was deployed again; otherwise <see langword="null"/>.
    /// </summary>
    public int? RolledBackTo { get; init; }

    /// <summary>
    /// The recipe that the version comes from; <see langword="null"/> if it has none, or its code has been edited.
    /// </summary>
    public string? Recipe => RecipeVersion is null ? null : Name;

    /// <summary>The version of <see cref="Recipe"/> that it has; <see langword="null"/> without that.</summary>
    public int? RecipeVersion { get; init; }

    /// <summary>
    /// Why the latest version has not followed its recipe's later version; otherwise <see langword="null"/>. The update
    /// is tried again after each change of the settings.
    /// </summary>
    public string? RecipeProblem { get; init; }

    /// <summary>Who deployed the version; <see langword="null"/> if that is not known.</summary>
    public string? Author { get; init; }

    /// <summary>What its author said about the version; otherwise <see langword="null"/>.</summary>
    public string? Note { get; init; }

    /// <summary>The version's own grants. Its programs may use only what the tenant's grants allow too.</summary>
    public Grants Grants { get; init; } = new();

    /// <summary>How long an instance may be idle before it ends; <see langword="null"/> for ever.</summary>
    public TimeSpan? ExpireAfter { get; init; }

    /// <summary>Whether the deployment runs. All its versions have the same state, which no deploy changes.</summary>
    public DeploymentState State { get; init; }

    /// <summary>The version's subscriptions and schedules, in the order of its source.</summary>
    public ImmutableArray<DeploymentTrigger> Triggers { get; init; } = [];

    /// <summary>The version's settings and their values, in the order of its source.</summary>
    public ImmutableArray<DeploymentSetting> Settings { get; init; } = [];

    /// <summary>
    /// For the latest version, when a schedule next occurs; <see langword="null"/> if none will. This is in the past
    /// while a pause, or the tenant's limit of storage or fuel, holds an occurrence. That then runs once.
    /// </summary>
    public DateTimeOffset? NextOccurrence { get; init; }

    /// <summary>Whether its code is an edit of the recipe that has its name.</summary>
    internal bool WasRecipe { get; init; }

    /// <summary>Returns whether an occurrence has waited for over a minute, although the state allows it.</summary>
    internal bool IsOverdue(DateTimeOffset now) =>
        State == DeploymentState.Active && NextOccurrence < now.AddMinutes(-1);
}

/// <summary>Whether a deployment runs.</summary>
public enum DeploymentState
{
    /// <summary>It handles events, timers and calls.</summary>
    Active = 0,

    /// <summary>Nothing runs. Its events, timers and schedules wait, and clients' calls are rejected.</summary>
    Paused = 1,

    /// <summary>Its instances have ended. It gets no events and rejects calls, and keeps its history.</summary>
    Disabled = 2,
}

/// <summary>One <c>@on</c> of a deployment: a subscription to events, or a schedule.</summary>
public sealed record DeploymentTrigger
{
    /// <summary>The name of the function that it starts.</summary>
    public required string Handler { get; init; }

    /// <summary>A type of events, or a prefix that ends in <c>*</c>; <see langword="null"/> for a schedule.</summary>
    public string? EventType { get; init; }

    /// <summary>The cron expression of a schedule that has one; otherwise <see langword="null"/>.</summary>
    public string? Cron { get; init; }

    /// <summary>The IANA time zone of <see cref="Cron"/>; <see langword="null"/> without that.</summary>
    public string? TimeZone { get; init; }

    /// <summary>The interval of a schedule that has one; otherwise <see langword="null"/>.</summary>
    public TimeSpan? Every { get; init; }
}

/// <summary>Options for deploying a version, and for its plan.</summary>
public sealed record DeployOptions
{
    /// <summary>The most characters of a <see cref="Note"/>.</summary>
    public const int MaxNoteLength = 500;

    /// <summary>
    /// Who deploys the version. The HTTP API and the dashboard set it to the caller's name. Only its first 200
    /// characters are kept.
    /// </summary>
    public string? Author { get; init; }

    /// <summary>One line that says why the version is deployed. Lists of versions show it.</summary>
    public string? Note { get; init; }

    /// <summary>
    /// What every instance finds in <c>sys.argv</c>, after the file name. By default an existing deployment keeps its
    /// arguments.
    /// </summary>
    public IReadOnlyList<string>? Arguments { get; init; }

    /// <summary>
    /// Values for the source's settings, by name: strings, numbers, Booleans, lists of those, or their JSON elements.
    /// <see langword="null"/> resets one to its default. The others keep the values that have been chosen for them.
    /// </summary>
    /// <remarks>A name or a value that does not fit makes the deploy throw <see cref="ArgumentException"/>.</remarks>
    public IReadOnlyDictionary<string, object?>? Settings { get; init; }

    /// <summary>
    /// Ends instances that have been idle for this long without a timer, a waiting task or an open failure. The next
    /// call or event starts a new one. <see cref="TimeSpan.Zero"/> means never. By default a deployment keeps its time.
    /// </summary>
    public TimeSpan? ExpireAfter { get; init; }

    /// <summary>
    /// Limits the instances, and the programs that they start, to a part of the tenant's grants. By default an existing
    /// deployment keeps its grants, and a new one has all of the tenant's.
    /// </summary>
    public Grants? Grants { get; init; }

    /// <summary>
    /// Whether the upgrade deletes the variables that the new source no longer binds, instead of setting them aside.
    /// </summary>
    public bool Prune { get; init; }

    /// <summary>
    /// Whether to deploy although copies of instances reject the upgrade. Instances that reject it stay on their
    /// version.
    /// </summary>
    public bool Force { get; init; }

    /// <summary>
    /// Whether to deploy although calls or runs are newly failing, or the source reads an undefined name.
    /// It also accepts unchanged lines that use a value whose type or name the application has changed.
    /// <see cref="Force"/> does not imply it.
    /// </summary>
    public bool AllowFailures { get; init; }

    /// <summary>
    /// Whether to deploy without trying the upgrade on copies first. An undefined name still rejects the deploy.
    /// </summary>
    public bool SkipPlan { get; init; }

    /// <summary>
    /// How many instances the plan tries, as far as it gets in 20 seconds. The default is 100.
    /// <see cref="int.MaxValue"/> tries all, without a time limit, and lifts the budget of the backtest.
    /// </summary>
    public int PlanInstances { get; init; } = 100;

    /// <summary>How many recent calls of each instance the plan replays, from 0 to 10,000. The default is 20.</summary>
    public int ReplayCalls { get; init; } = 20;

    /// <summary>
    /// Rejects the deploy unless this is the current version, or 0 and there is none. Use it to deploy what a plan has
    /// shown.
    /// </summary>
    public int? ExpectedVersion { get; init; }

    /// <summary>
    /// Is told after each instance that the plan has tried, and after each batch of its backtest, whose subjects are
    /// added to the total when it begins. The HTTP client does not tell it.
    /// </summary>
    public IProgress<OperationProgress>? Progress { get; init; }

    /// <summary>Whether the caller may not read the tenant's events, and so gets only the backtest's numbers.</summary>
    internal bool HidesEvents { get; init; }

    /// <summary>Whether the assistant of <see cref="Author"/> acts. For a draft, that is another author.</summary>
    internal bool IsByAssistant { get; init; }

    /// <summary>
    /// From when on the new version also gets the logged events of types to which the previous one has not subscribed;
    /// null for none.
    /// </summary>
    internal DateTimeOffset? CatchUpSince { get; init; }

    /// <summary>The stored draft that is deployed, and goes with the commit of the version; otherwise null.</summary>
    internal long? DraftRevision { get; init; }

    /// <summary>The version of the recipe whose source is deployed; null for any other source.</summary>
    internal int? RecipeVersion { get; init; }
}

/// <summary>How far an operation on many programs has come, such as a plan or an export.</summary>
public readonly record struct OperationProgress
{
    /// <summary>Creates a report of progress.</summary>
    public OperationProgress(long completed, long total) => (Completed, Total) = (completed, total);

    /// <summary>The programs that are done.</summary>
    public long Completed { get; init; }

    /// <summary>The programs that are expected.</summary>
    public long Total { get; init; }
}

/// <summary>An instance, or its copy in a plan, could not be upgraded. It continues unchanged.</summary>
public sealed record UpgradeRejection
{
    /// <summary>Creates an instance's rejection of a version.</summary>
    public UpgradeRejection(string program, int version, string reason) =>
        (Program, Version, Reason) = (program, version, reason);

    /// <summary>The instance's name.</summary>
    public string Program { get; init; }

    /// <summary>The version that it rejected.</summary>
    public int Version { get; init; }

    /// <summary>What is in the way, and what to change.</summary>
    public string Reason { get; init; }
}
