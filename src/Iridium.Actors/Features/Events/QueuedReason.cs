using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Events;

/// <summary>Says why a queued run has not started, for every list that shows one.</summary>
/// <remarks>
/// Only the first event or call of an instance is ever turned away, so the others have its reason. A pause is read
/// directly, because a long backlog takes a while to be turned away.
/// </remarks>
internal static class QueuedReason
{
    public const string OnItsWay = "it is being delivered",
        Behind = "it is behind an earlier event of its instance";

    /// <summary>The column that <see cref="Read"/> needs for a run <c>r</c>.</summary>
    public static readonly SqlText OfRun = $"""
        CASE WHEN r.status = 'queued' THEN CASE
            WHEN {PauseTable.IsSuspended($"r.tenant")} THEN 'its tenant is suspended'
            WHEN {DeploymentStates.Of($"r.tenant", $"r.deployment")} = 'paused' THEN 'paused'
            ELSE COALESCE(
                (SELECT COALESCE(n.reason, CASE WHEN n.run <> r.number AND n.kind = 'event' THEN {Behind} END)
                    FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
                    WHERE n.tenant = r.tenant AND n.target = COALESCE(r.target, r.program)
                        AND n.kind = CASE WHEN r.handler IS NULL THEN 'call' ELSE 'event' END
                    ORDER BY n.position, n.number LIMIT 1),
                {OnItsWay})
            END END AS reason
        """;

    /// <returns>Null unless the run is queued.</returns>
    public static string? Read(SqlRow row) =>
        row.TextOrNull("reason") is var reason && reason == "paused"
            ? DeploymentStates.Explain(row.Text("program").Split('/')[0], DeploymentState.Paused)
            : reason;
}
