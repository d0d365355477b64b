using Iridium.Actors.Features.Failures;

namespace Iridium.Actors.Features.Events;

/// <summary>What a row of the inbox takes to its program.</summary>
internal enum InboxKind
{
    /// <summary>An event for one handler. All other kinds are notices, which pass events.</summary>
    Event,

    /// <summary>The call that <c>watch()</c> makes when another program ends.</summary>
    Watch,

    /// <summary>The news that a call to another program has ended.</summary>
    Result,

    /// <summary>The news that a pending call has been decided.</summary>
    Decision,

    /// <summary>The news that a host call which waits for a rate limit can start soon.</summary>
    Permit,

    /// <summary>The news that failures were dismissed or retried.</summary>
    Dismissal,

    /// <summary>A health event for the application's handler; see <see cref="HealthNotices"/>.</summary>
    Health,

    /// <summary>A failed timer or send that starts anew. Like an event, it has an order and a queued run.</summary>
    Call,
}

internal enum InboxState
{
    /// <summary>Nothing is known to be in its way.</summary>
    Due,

    /// <summary>It follows an event of its instance that was turned away. It has no due time.</summary>
    Queued,

    /// <summary>A serial handler is running or has failed. The instance wakes the row when that changes.</summary>
    Blocked,

    /// <summary>It was turned away for another reason. Any change to the tenant wakes it.</summary>
    Postponed,

    /// <summary>What it reports has not happened yet. It has no due time.</summary>
    Waiting,

    /// <summary>A permit has been announced. The row keeps the call's place, in case it misses its turn.</summary>
    Delivered,
}

/// <summary>What is delivered one row at a time: the events or calls of an instance, or a notice.</summary>
/// <param name="Notice">The key of the notice, or <see cref="Calls"/>; null for the events.</param>
internal readonly record struct InboxQueue(ProgramId Target, string? Notice = null)
{
    /// <summary>What the key of each <see cref="InboxKind.Call"/> starts with.</summary>
    public const string Calls = "again-";
}

/// <summary>The rows that one scan reads. A backlog in one range delays no other.</summary>
/// <param name="Deployment">Null for the tenant's notices.</param>
internal sealed record InboxRange(string Tenant, string? Deployment, InboxState State = InboxState.Due);

/// <summary>A row that a scan has found.</summary>
internal sealed record DueRow(InboxQueue Queue, long Position, DateTimeOffset DueAt, long Number);

/// <summary>A row of the inbox, as it is read for its delivery.</summary>
/// <param name="Revision">Changes with the row's state, so that a late refusal cannot undo a wake-up.</param>
internal sealed record InboxRow(ProgramId Target, string Key, InboxKind Kind, long Number, long Revision)
{
    public InboxState State { get; init; }

    /// <summary>How often it has been turned away since it was last woken.</summary>
    public int Attempts { get; init; }

    /// <summary>Whether its next attempt lies in the future.</summary>
    public bool IsEarly { get; init; }

    /// <inheritdoc cref="EventMark.IsFirstAttempt"/>
    public bool IsFirstAttempt { get; init; }

    public string Function { get; init; } = "";

    /// <summary>For <see cref="InboxKind.Call"/>: the program that has its run.</summary>
    public string? Sender { get; init; }

    /// <summary>The event, the call, or the arguments of a watch; null if that was too large to be read.</summary>
    public byte[]? Payload { get; init; } = [];

    /// <summary>The number of the call or the host call that a notice is about.</summary>
    public long Call { get; init; }

    /// <summary>Orders the events of an instance. A row that replaces another inherits it.</summary>
    public long Position { get; init; }

    /// <summary>The number of the event in the log.</summary>
    public long Event { get; init; }

    /// <summary>The earliest time of this event and of those behind it. Later timers wait for it.</summary>
    public DateTimeOffset PublishedAt { get; init; }

    public bool IsSerial { get; init; }

    /// <inheritdoc cref="EventMark.IsRedelivered"/>
    public bool IsRedelivered { get; init; }

    /// <summary>The <see cref="Subscriber.Routing"/> by which its handler was chosen.</summary>
    public long Routing { get; init; }

    /// <summary>The version of an instance that stays behind or ahead of its deployment; otherwise null.</summary>
    public int? PinnedVersion { get; init; }

    /// <summary>Whether an earlier event of its subject waits for a plain handler with an old routing.</summary>
    public bool FollowsOtherRouting { get; init; }

    public EventRoute Route => new(Target.Name, Function, IsSerial, Key[EventRoute.KeyPrefix.Length..]);
}

/// <summary>The first rows of a queue.</summary>
/// <param name="Subscriber">For events, their deployment at the same moment.</param>
internal sealed record InboxPage(IReadOnlyList<InboxRow> Rows, Subscriber? Subscriber = null)
{
    /// <summary>The position from which a node and an instance look for the next event.</summary>
    /// <remarks>Not that of the row being sent: another node can give an earlier event further handlers.</remarks>
    public long Start => Rows[0].Position;

    /// <summary>
    /// The latest deletion before the rows were read. If one is accepted afterward, and its instance is deleted, this
    /// copy is older than that deletion, and does not create a successor.
    /// </summary>
    public long LatestDeletion { get; init; }

    /// <summary>For a timer: the subject's first event that waits for a plain handler with an old routing.</summary>
    public IReadOnlyList<InboxRow> Unrouted { get; init; } = [];
}

/// <summary>What becomes of a row that was turned away.</summary>
internal sealed record Postponement(InboxState State, string Reason, TimeSpan Delay);
