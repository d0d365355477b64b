using System.Collections.Frozen;
using Iridium.Actors.Features.RateLimits;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Engine.Protocol;

/// <summary>
/// The messages that can travel between nodes, by the names that they have there. Nodes of two releases share a
/// cluster, so a name never changes, whatever becomes of its type.
/// </summary>
internal static class MessageTypes
{
    /// <summary>
    /// The <see cref="Compatibility.Level"/> that has added each later request. A new response needs no entry, because
    /// it may only answer a new request.
    /// </summary>
    private static readonly Dictionary<Type, int> Levels = [];

    public static IReadOnlyDictionary<Type, string> Names { get; } =
        new Dictionary<Type, string>
        {
            [typeof(Accepted)] = "accepted",
            [typeof(AskPermit)] = "ask-permit",
            [typeof(BatchReceipt)] = "batch-receipt",
            [typeof(BatchRequest)] = "batch-request",
            [typeof(Busy)] = "busy",
            [typeof(CancelCall)] = "cancel-call",
            [typeof(CheckCall)] = "check-call",
            [typeof(CheckHostCall)] = "check-host-call",
            [typeof(ConfirmRevision)] = "confirm-revision",
            [typeof(Deactivated)] = "deactivated",
            [typeof(Describe)] = "describe",
            [typeof(Descriptions)] = "descriptions",
            [typeof(Done)] = "done",
            [typeof(Drain)] = "drain",
            [typeof(Evict)] = "evict",
            [typeof(EvictDeleted)] = "evict-deleted",
            [typeof(EvictScripts)] = "evict-scripts",
            [typeof(Failed)] = "failed",
            [typeof(FailuresClosed)] = "failures-closed",
            [typeof(OnOtherVersion)] = "on-other-version",
            [typeof(FetchPiece)] = "fetch-piece",
            [typeof(GetActivity)] = "get-activity",
            [typeof(GetResult)] = "get-result",
            [typeof(GetUsage)] = "get-usage",
            [typeof(Hello)] = "hello",
            [typeof(HelloAck)] = "hello-ack",
            [typeof(HelloRejected)] = "hello-rejected",
            [typeof(Inspect)] = "inspect",
            [typeof(Inspected)] = "inspected",
            [typeof(Invoke)] = "invoke",
            [typeof(LargeBody)] = "large-body",
            [typeof(LimitStates)] = "limit-states",
            [typeof(ListPermits)] = "list-permits",
            [typeof(ListScripts)] = "list-scripts",
            [typeof(MoveTo)] = "move-to",
            [typeof(NoteWaiting)] = "note-waiting",
            [typeof(Outdated)] = "outdated",
            [typeof(PauseLimit)] = "pause-limit",
            [typeof(PermitDecided)] = "permit-decided",
            [typeof(PermitList)] = "permit-list",
            [typeof(Piece)] = "piece",
            [typeof(Query)] = "query",
            [typeof(ReadUpdates)] = "read-updates",
            [typeof(ReadVariables)] = "read-variables",
            [typeof(RecentActivity)] = "recent-activity",
            [typeof(RefreshDeployment)] = "refresh-deployment",
            [typeof(RefreshLimits)] = "refresh-limits",
            [typeof(RefreshTenant)] = "refresh-tenant",
            [typeof(Release)] = "release",
            [typeof(Reply)] = "reply",
            [typeof(Request)] = "request",
            [typeof(Resend)] = "resend",
            [typeof(ResumeLimit)] = "resume-limit",
            [typeof(ReturnPermit)] = "return-permit",
            [typeof(Returned)] = "returned",
            [typeof(Spawn)] = "spawn",
            [typeof(Spawned)] = "spawned",
            [typeof(Terminate)] = "terminate",
            [typeof(Unsubscribe)] = "unsubscribe",
            [typeof(Updates)] = "updates",
            [typeof(Upgrade)] = "upgrade",
            [typeof(Usage)] = "usage",
            [typeof(Variables)] = "variables",
            [typeof(Wake)] = "wake",
            [typeof(WriteLine)] = "write-line",
        };

    public static FrozenDictionary<string, Type> ByName { get; } =
        Names.ToFrozenDictionary(one => one.Value, one => one.Key);

    /// <summary>The properties that have been renamed, with the names that their fields keep in a message.</summary>
    public static Dictionary<(Type Type, string Property), string> FormerNames { get; } = [];

    /// <summary>Returns the oldest compatibility level that knows a request.</summary>
    public static int LevelOf(IRequest request) => Levels.GetValueOrDefault(request.GetType(), 1);
}
