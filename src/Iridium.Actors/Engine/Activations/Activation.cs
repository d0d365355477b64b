using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Pauses;
using Iridium.Palladium;

namespace Iridium.Actors.Engine.Activations;

/// <summary>What a <see cref="VmActor"/> starts from, and where it publishes its status.</summary>
/// <param name="Record">
/// The catalog row as it was read, or as it will be created. An unnamed script has one too, which is never stored.
/// </param>
/// <param name="Image">Null for an interactive session.</param>
internal sealed record Activation(ProgramRecord Record, bool IsNew, Template Template, Blob? Image, Tenant Tenant)
{
    private const long NotCommitting = -1;

    /// <summary>A commit that takes longer shows the program as stalled, so a slow store is visible.</summary>
    private static readonly TimeSpan SlowCommit = TimeSpan.FromSeconds(2);

    private volatile ProgramDescription _description = Describe(Record, Template) with
    {
        Status = ProgramStatus.Running,
        WaitingAt = null,
        // A spawn is answered before the first step, so a script can be listed before it has published anything.
        Node = Record.Id.Node,
    };
    private long _fuel = Record.State.Fuel;
    private long _calls = Record.State.Calls;
    private volatile int _pending;
    private long _commitStarted = NotCommitting;

    private (string Stored, GrantCheck Check)? _grants;

    public ProgramId Id => Record.Id;

    /// <summary>A named program is durable. An unnamed script or a prompt has no row and no journal.</summary>
    public bool IsNamed => Id.Node is null;

    /// <summary>Whether it is the instance of a plain handler, which exists for one event.</summary>
    public bool IsOfOneEvent { get; } = EventNames.IsOwnName(Record.Id.Name);

    /// <summary>Null for an unnamed script, which stays in memory while its tenant is suspended.</summary>
    public PauseGate? Gate { get; } = Record.Id.Node is null ? new PauseGate(Tenant, Template.Deployment) : null;

    /// <summary>Whether a pause keeps the program from computing and calling, and makes it leave.</summary>
    public bool IsPaused => Gate is { IsClosed: true };

    /// <summary>
    /// Identifies it among the activations of its node. The NodeActor sets it before the VmActor starts.
    /// </summary>
    public long Number { get; set; }

    /// <summary>For a new program, the key of its random numbers.</summary>
    public byte[] Secret { get; init; } = [];

    /// <summary>What the program may use now. Only its VmActor reads this.</summary>
    public GrantCheck Grants
    {
        get
        {
            Grants ofTenant = Tenant.Grants;
            string stored = Template.Grants;
            if (_grants is { } known && known.Stored == stored && ReferenceEquals(known.Check.OfTenant, ofTenant))
                return known.Check;
            _grants = (stored, new GrantCheck(Id.Tenant, ofTenant, Actors.Grants.FromStored(stored)));
            return _grants.Value.Check;
        }
    }

    /// <summary>
    /// Whether an operator has chosen the program's node. <see cref="Record"/> does not show a move to the node that
    /// already runs it, which keeps this activation.
    /// </summary>
    public bool HasPreferredNode { get; set; } = Record.PreferredNode is not null;

    /// <summary>The VmActor replaces it after an upgrade.</summary>
    public Template Template { get; set; } = Template;

    /// <inheritdoc cref="Template"/>
    public Blob? Image { get; set; } = Image;

    /// <summary>The latest version that the program has been offered.</summary>
    public OfferedVersion? Upgrade { get; private set; }

    /// <summary>The offered version, if its events must wait for a node that serves its host calls.</summary>
    public OfferedVersion? AwaitedUpgrade =>
        Upgrade is { Obstacle: not null, Target.Template.HasSubjectHandlers: true } ? Upgrade : null;

    /// <summary>The latest version that the program has rejected, or was restored from.</summary>
    public int HeldVersion => Math.Max(Record.State.HeldVersion, Published.Rejection?.Version ?? 0);

    /// <summary>The host functions and the version that were last found to fit each other.</summary>
    public (HostFunctions? Host, Template? Version) Served { get; set; }

    /// <summary>
    /// What to commit before the program runs, because its previous activation did not close gracefully.
    /// </summary>
    public CrashRecord? Crashes { get; init; }

    /// <summary>Written by the VmActor and read by the NodeActor, so that a list never waits for a program.</summary>
    public ProgramDescription Description
    {
        get
        {
            ProgramDescription current = _description with
            {
                Fuel = Volatile.Read(ref _fuel),
                Calls = Volatile.Read(ref _calls),
                Pending = _pending,
            };
            long started = Volatile.Read(ref _commitStarted);
            var waited = TimeSpan.FromMilliseconds(Tenant.Environment.Milliseconds - started);
            return started != NotCommitting && waited > SlowCommit
                ? current with
                {
                    Status = ProgramStatus.Stalled,
                    Detail = $"the store has not replied for {waited.TotalSeconds:0} s",
                }
                : current;
        }
        set => _description = value;
    }

    /// <summary>The description as it was last set, without the counters of <see cref="Publish"/>.</summary>
    public ProgramDescription Published => _description;

    /// <summary>Whether the program is known to have had a catalog row.</summary>
    public bool IsStored { get; set; } = !IsNew;

    /// <summary>
    /// Whether it runs in a worker of several tenants. It can stay there after its tenant's isolation has changed.
    /// </summary>
    public bool IsInSharedWorker { get; set; }

    /// <summary>Completes when the program is in a worker again, or has left; null until it is parked.</summary>
    public TaskCompletionSource? Parking { get; set; }

    /// <summary>Whether the VmActor takes no more requests.</summary>
    public bool IsEnding { get; set; }

    public bool IsCommitting
    {
        get => _commitStarted != NotCommitting;
        set => Volatile.Write(ref _commitStarted, value ? Tenant.Environment.Milliseconds : NotCommitting);
    }

    /// <summary>Updates the description. The counters, which every call changes, allocate no new one.</summary>
    public void Publish(string node, ProgramState program, Pause? pause, CatalogRow row)
    {
        ProgramDescription known = Published;
        ProgramStatus status = pause?.Status ?? (program.IsLive ? program.Status : ProgramStatus.Running);
        string? detail = pause?.Detail ?? (program.IsLive ? program.Detail : "replaying its journal");
        Volatile.Write(ref _fuel, program.Fuel);
        Volatile.Write(ref _calls, program.Calls);
        _pending = program.Pending;
        bool isCurrent =
            (known.Node, known.Status, known.Detail, known.NextWakeUp, known.Restarts, known.Tasks, known.Failures)
                == (node, status, detail, program.NextWakeUp, program.Restarts, row.Tasks, row.State.Failures)
            && known.WaitingAt == Shown(program.WaitsAt)
            && ReferenceEquals(known.LastFailure, row.State.LastFailure);
        if (isCurrent)
            return;
        Description = known with
        {
            Node = node,
            Status = status,
            WaitingAt = Shown(program.WaitsAt),
            Detail = detail,
            Restarts = program.Restarts,
            NextWakeUp = program.NextWakeUp,
            Tasks = row.Tasks,
            ExitCode = program.End?.Code ?? 0,
            EndedAt = program.End?.At,
            LastFailure = row.State.LastFailure,
            Failures = row.State.Failures,
        };
    }

    public void Stall(string node, string reason) =>
        Description = Description with { Status = ProgramStatus.Stalled, Detail = reason, Node = node };

    public void PublishUpgrade(int offered, string? rejection) =>
        Description = Description with
        {
            Version = Template.Version,
            File = Template.File,
            Rejection = rejection is null ? null : new UpgradeRejection(Id.Name, offered, rejection),
        };

    /// <summary>
    /// Ignores an offer that a later version has overtaken. Once it has started, only its VmActor calls this.
    /// </summary>
    public void Offer(OfferedVersion? offer)
    {
        if (offer?.Version >= (Upgrade?.Version ?? 0))
            Upgrade = offer;
    }

    /// <summary>Returns the first activation of a program.</summary>
    /// <param name="templateHash">Empty if the program is not stored.</param>
    public static Activation OfNewProgram(
        ProgramId id,
        Template template,
        string templateHash,
        Blob? image,
        Tenant tenant,
        ClusterClock clock,
        Creation? creation = null,
        NameDeletions deletions = default
    ) =>
        new(
            NewRecord(id, template, templateHash, creation?.Node, clock) with
            {
                Parent = creation?.Parent,
                PreviousDeletion = deletions.Latest,
                Failures = new(HasOpen: deletions.HaveLeftRuns, Holder: null),
                StartedBy = creation?.StartId ?? 0,
            },
            IsNew: true,
            template,
            image,
            tenant
        )
        {
            Secret = clock.Environment.NewSecret(16),
        };

    public static UpgradeRejection? RejectionOf(ProgramRecord record) =>
        record.State.Rejection is { } reason
            ? new UpgradeRejection(record.Id.Name, record.State.HeldVersion, reason)
            : null;

    public static ProgramOrigin OriginOf(Template template, string templateHash, DateTimeOffset createdAt) =>
        new(
            template.Deployment,
            template.Version,
            new BlobHash(templateHash),
            new BlobHash(template.Image),
            template.ProgramKind,
            createdAt
        );

    public static ProgramRecord NewRecord(
        ProgramId id,
        Template template,
        string templateHash,
        string? preferredNode,
        ClusterClock clock
    ) =>
        new(
            clock.Environment.NewAscendingId(),
            id,
            OriginOf(template, templateHash, clock.Now),
            Epoch: 0,
            new CatalogState { Status = StoredStatus.Passivated },
            preferredNode
        );

    /// <summary>Returns the place at which a program waits, unless that is outside its own code.</summary>
    public static SourceLocation? Shown(SourceLocation? place) => place is { Line: > 0 } ? place : null;

    /// <summary>Describes a program from its catalog row alone.</summary>
    public static ProgramDescription Describe(ProgramRecord record, Template template)
    {
        CatalogState state = record.State;
        return new ProgramDescription
        {
            Id = record.Id,
            Deployment = record.Origin.Deployment,
            Version = record.Origin.Version,
            File = template.File,
            Kind = record.Origin.Kind,
            CreatedAt = record.Origin.CreatedAt,
            Status = state switch
            {
                { Status.CanRun: true } when record.Suspension is not null => ProgramStatus.Suspended,
                { Status: StoredStatus.Passivated, WaitsAt: not null } => ProgramStatus.Waiting,
                _ => state.Status,
            },
            WaitingAt = Shown(state.WaitsAt),
            Detail = state.Detail,
            Fuel = state.Fuel,
            Calls = state.Calls,
            Pending = CallsInFlight(record),
            Restarts = state.Restarts,
            ExitCode = state.ExitCode,
            EndedAt = state.EndedAt,
            NextWakeUp = state.WakeAt,
            LastFailure = state.LastFailure,
            Failures = state.Failures,
            Rejection = RejectionOf(record),
            Tasks = state.Status.IsFinal ? [] : state.Tasks ?? [],
        };
    }

    /// <summary>
    /// Counts the calls that a passivated service is in. One that waits without a task is blocked in a plain call.
    /// </summary>
    private static int CallsInFlight(ProgramRecord record) =>
        record.State switch
        {
            { Status: not StoredStatus.Passivated } => 0,
            { Tasks: { IsEmpty: false } tasks } => tasks.Count(task => task.Call is not null),
            { WaitsAt: not null } when record.Origin.Kind == ProgramKind.Service => 1,
            _ => 0,
        };
}
