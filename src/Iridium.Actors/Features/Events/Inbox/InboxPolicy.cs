using Iridium.Palladium.Errors;

namespace Iridium.Actors.Features.Events;

/// <summary>Decides what a row of the inbox says to its program, and what the answer means. It is pure.</summary>
internal static class InboxPolicy
{
    /// <summary>An instance that ends, starts again or is upgraded is busy for a commit or two.</summary>
    private const int QuickAttempts = 3;

    /// <summary>The reason is stored with the row, and an error can have any length.</summary>
    private const int MaxReasonLength = 1000;

    /// <summary>How long an event and a notice wait at most, if nothing announces that the obstacle is gone.</summary>
    private const int MaxEventSeconds = 30,
        MaxNoticeSeconds = 3;

    /// <summary>Only a store that has gone back in time loses the commit that wakes a blocked event.</summary>
    public static readonly TimeSpan UnlessWoken = TimeSpan.FromMinutes(10);

    public static IRequest RequestOf(InboxRow row, InboxPage page) =>
        row.Kind switch
        {
            InboxKind.Event => CallOf(row with { Position = page.Start }, page.Subscriber!),
            InboxKind.Watch => new Invoke(row.Function, row.Payload!, CallMode.OneWay) { IdempotencyKey = row.Key },
            InboxKind.Call => RepetitionOf(row),
            InboxKind.Result => new CheckCall(row.Call),
            InboxKind.Dismissal => new FailuresClosed(),
            _ => new CheckHostCall(row.Call),
        };

    /// <summary>Returns whether a row is done with. A notice also is if its program is gone.</summary>
    public static bool IsDelivered(InboxRow row, IResponse response) =>
        response switch
        {
            Accepted => true,
            Failed { Kind: FailureKind.Faulted or FailureKind.NodeUnavailable or FailureKind.StoreUnavailable } =>
                false,
            Failed { Kind: FailureKind.Suspended or FailureKind.Quota } when row.Kind == InboxKind.Call => false,
            _ => row.Kind != InboxKind.Event && response is Done or Failed,
        };

    /// <summary>Returns the version from which an event needs its handlers; null if the answer names none.</summary>
    public static int? FindVersion(InboxRow row, IResponse refusal, Subscriber subscriber) =>
        refusal switch
        {
            OnOtherVersion other => other.Version,
            // Without an instance, there is no turn to wait for. One whose top-level code has failed counts as none.
            Failed { Kind: FailureKind.NotFound or FailureKind.Ended or FailureKind.Raised or FailureKind.Limit }
                when row.Routing != subscriber.Routing => subscriber.Version,
            _ => null,
        };

    /// <summary>Returns the pause after a refusal whose cause may be gone in a moment; otherwise null.</summary>
    /// <remarks>A postponed row gets a second attempt too, because the first may only activate its instance.</remarks>
    /// <param name="attempts">How often in a row this node has tried it, including this time.</param>
    public static TimeSpan? FindPause(InboxRow row, IResponse refusal, int attempts) =>
        refusal is Busy { IsSuspended: false, WakesEvents: false }
        && attempts <= (row.Attempts == 0 ? QuickAttempts : 1)
            ? TimeSpan.FromMilliseconds(2 << (2 * attempts))
            : null;

    public static Postponement Postpone(InboxRow row, IResponse refusal)
    {
        string text = refusal switch
        {
            Busy busy => busy.Reason,
            // The instance is replaced by the next attempt, whose top-level code may fail again.
            Failed { Kind: FailureKind.Raised or FailureKind.Limit } failure =>
                $"its top-level code has failed: {failure.Message}",
            Failed failure => failure.Message,
            _ => $"it has replied {refusal}",
        };
        string reason = Excerpt.Of(text, MaxReasonLength).AsStored().Replace('\0', ' ');
        bool isUrgent =
            row.Kind is not (InboxKind.Event or InboxKind.Health)
            && refusal is not (Busy { IsSuspended: true } or Failed { Kind: FailureKind.Suspended });
        var delay = TimeSpan.FromSeconds(Math.Min(row.Attempts + 1, isUrgent ? MaxNoticeSeconds : MaxEventSeconds));
        return refusal switch
        {
            Busy { WakesEvents: true } when row.State == InboxState.Blocked => new(row.State, reason, UnlessWoken),
            // A deploy wakes only the rows that are blocked already, so it misses one whose first refusal is on its
            // way. Only a second refusal shows that nothing has changed meanwhile.
            Busy { WakesEvents: true } => new(InboxState.Blocked, reason, TimeSpan.FromSeconds(MaxEventSeconds)),
            _ => new(InboxState.Postponed, reason, delay),
        };
    }

    private static Invoke RepetitionOf(InboxRow row)
    {
        Call failed = Call.Parser.ParseFrom(row.Payload);
        bool isOwn = row.Sender == row.Target.Name;
        return failed.ToSend() with
        {
            IdempotencyKey = row.Key,
            IsFromInbox = true,
            IsOwn = isOwn,
            // A timer that sends to another program gets no access to that one's private functions.
            WasTimer = isOwn && failed.WasTimer,
        };
    }

    /// <remarks>
    /// If a deploy has changed the handlers, the call has no function, and only asks whether it is the event's turn.
    /// To choose them earlier would drop a whole backlog for a deploy that is rolled back.
    /// </remarks>
    private static Invoke CallOf(InboxRow row, Subscriber subscriber)
    {
        EventMark mark = subscriber.MarkOf(row) with { IsFirstAttempt = row.IsFirstAttempt };
        StoredEvent stored = StoredEvent.Parser.ParseFrom(row.Payload);
        return row.Routing == subscriber.Routing
            ? stored.ToCall(row.Route, mark, row.Payload!)
            : stored.ToCall(row.Route with { Function = "" }, mark with { Version = subscriber.Version }, row.Payload!);
    }
}
