using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Schedules;
using Iridium.Runtime.Failures;

namespace Iridium.Actors.Features.Failures;

/// <summary>Reports the deployments whose runs do not start, and their recoveries.</summary>
/// <remarks>
/// A deployment's <c>stall</c> is <c>suspected</c> when a schedule keeps being skipped, and <c>announced</c> from its
/// event until the cause is gone. Each change commits together with its event under the tenant's lock. A pass reads the
/// first queued run of each tenant, and looks at a tenant's deployments only if that is old.
/// </remarks>
internal sealed class StallSweep(ProgramStore store)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(15);

    /// <summary>A pass costs a lookup for each tenant, so not every sweep makes one.</summary>
    private const long IntervalMilliseconds = 5000;

    /// <summary>A tenant can have thousands of blocked schedules. Each pass looks at some, new ones first.</summary>
    private const int MaxOfTenant = 16;

    private long _nextPass = long.MinValue;

    private sealed record Candidate(long TenantId, string Tenant, string Name);

    private sealed record State(string? Stall, string? Schedules, bool MayStall, bool IsWaiting);

    /// <summary>Returns the event of a recovery; null while a deployment is still failing or stalled.</summary>
    public static async ValueTask<StoredEvent?> FindRecoveryAsync(
        SqlTransaction transaction,
        long tenant,
        string deployment,
        int depth
    )
    {
        SqlText troubles = $"""
            SELECT 1 FROM iridium_failure WHERE tenant = {tenant} AND deployment = {deployment} AND health <> 'closed'
            UNION ALL SELECT 1 FROM iridium_deployment
            WHERE tenant = {tenant} AND name = {deployment} AND stall = 'announced' LIMIT 1
            """;
        return await transaction.FindAsync<bool>(troubles) ? null : HealthEvents.Recovered(deployment, depth);
    }

    /// <summary>Makes a pass, unless there has just been one.</summary>
    /// <returns>False, because it leaves no work.</returns>
    public async Task<bool> SweepIfDueAsync(DateTimeOffset now)
    {
        if (store.Database.Environment.Milliseconds < _nextPass)
            return false;
        await SweepAsync(now).ConfigureAwait(false);
        _nextPass = store.Database.Environment.Milliseconds + IntervalMilliseconds;
        return false;
    }

    /// <returns>Whether anything has changed.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        SqlText firstOfTenant = $"""
            SELECT r.started_at FROM iridium_run r {Db.Index("iridium_run_status")}
            WHERE r.tenant = t.id AND r.status = 'queued' AND r.status <> 'succeeded' ORDER BY r.number LIMIT 1
            """;
        SqlText candidates = $"""
            SELECT t.id AS tenant_id, t.name AS tenant, d.name, d.stall
            FROM iridium_tenant t CROSS JOIN iridium_deployment d
            WHERE t.name IS NOT NULL AND {IsOld($"({firstOfTenant})", now)}
                AND d.tenant = t.id AND d.stall IS NULL AND {OriginTable.IsLatest}
                AND {MayStall(now)} AND {IsWaiting(now)}
            UNION SELECT t.id, t.name, d.name, d.stall
            FROM iridium_deployment d {Db.Index("iridium_deployment_stall")} CROSS JOIN iridium_tenant t
            WHERE d.stall IS NOT NULL AND t.id = d.tenant AND t.name IS NOT NULL
                AND (d.stall = 'suspected' OR NOT {IsWaiting(now)})
            """;
        candidates = $"""
            SELECT tenant_id, tenant, name FROM (SELECT c.*, ROW_NUMBER() OVER (PARTITION BY tenant_id
                ORDER BY COALESCE(stall = 'announced', FALSE), {Db.Random}) AS place FROM ({candidates}) c) ranked
            WHERE place <= {MaxOfTenant:literal}
            """;
        bool hasChanged = false;
        foreach (
            Candidate one in await store
                .Database.QueryAsync<Candidate>(NodeTask.Housekeeping, candidates)
                .ConfigureAwait(false)
        )
        {
            // A schedule can stay blocked for weeks, and must not take its tenant's lock at each pass.
            if (
                await store
                    .Database.ReadAsync(NodeTask.Housekeeping, read => FindChangeAsync(read, one, now))
                    .ConfigureAwait(false)
                is not null
            )
                hasChanged |= await store
                    .Database.WriteAsync(NodeTask.Housekeeping, "health", write => ApplyAsync(write, one, now))
                    .ConfigureAwait(false);
        }
        return hasChanged;
    }

    /// <remarks>A time in the future is from a clock that was ahead, and would hide a stall until it comes.</remarks>
    private static SqlText IsOld(SqlText time, DateTimeOffset now) =>
        $"{time} NOT BETWEEN {now - MaxWait + TimeSpan.FromMicroseconds(1)} AND {now + MaxWait}";

    /// <summary>The condition that a deployment <c>d</c> has not been paused for as long as a run may wait.</summary>
    private static SqlText MayStall(DateTimeOffset now) =>
        $"({PauseTable.VersionMayRun} AND COALESCE(d.waits_since <= {now - MaxWait}, TRUE))";

    /// <summary>The condition that the first queued run of a deployment <c>d</c> is old.</summary>
    private static SqlText IsWaiting(DateTimeOffset now) =>
        $"COALESCE({IsOld($"(SELECT r.started_at {FirstQueued($"d.tenant", $"d.name")})", now)}, FALSE)";

    private static SqlText FirstQueued(SqlText tenant, SqlText deployment) =>
        $"""
            FROM iridium_run r {Db.Index("iridium_run_deployment_status")}
            WHERE r.tenant = {tenant} AND r.deployment = {deployment} AND r.status = 'queued'
                AND r.status <> 'succeeded' ORDER BY r.number LIMIT 1
            """;

    /// <returns>The present state and the reason of a stall, which is null at its end; null for no change.</returns>
    private static async ValueTask<(string? Stall, string? Reason)?> FindChangeAsync(
        SqlTransaction transaction,
        Candidate one,
        DateTimeOffset now
    )
    {
        State? state = await transaction.FindAsync<State>(
            $"""
            SELECT d.stall, d.schedules, {MayStall(now)} AS may_stall, {IsWaiting(now)} AS is_waiting
            FROM iridium_deployment d
            WHERE d.tenant = {one.TenantId} AND d.name = {one.Name} AND NOT {PauseTable.IsFrozen($"d.tenant")}
            ORDER BY d.version DESC LIMIT 1
            """
        );
        if (state is null)
            return null;
        bool isAnnounced = state.Stall == "announced";
        // A pause begins no stall, and ends none.
        string? reason =
            state.IsWaiting && (isAnnounced || state.MayStall)
                ? await ExplainWaitAsync(transaction, one)
                : await ExplainSkipsAsync(transaction, one, ScheduleState.Parse(state.Schedules));
        return (reason is null ? state.Stall is null : isAnnounced) ? null : (state.Stall, reason);
    }

    /// <remarks>It leaves out the program's name and any message of an error, which no erasure would reach.</remarks>
    private static async ValueTask<string> ExplainWaitAsync(SqlTransaction transaction, Candidate one)
    {
        SqlText first = FirstQueued($"{one.TenantId}", $"{one.Name}");
        List<string> reasons = await transaction.QueryAsync(
            $"SELECT r.program, COALESCE(r.target, r.program) AS receiver, {QueuedReason.OfRun} {first}",
            row =>
                QueuedReason.Read(row)!.Split(": ")[0].Replace(row.Text("receiver"), row.Text("receiver").Split('/')[0])
        );
        string reason = reasons.FirstOrDefault(QueuedReason.OnItsWay).TrimEnd('.');
        return $"A run has been queued for {MaxWait.TotalMinutes} minutes: {reason}.";
    }

    private static async ValueTask<string?> ExplainSkipsAsync(
        SqlTransaction transaction,
        Candidate one,
        ScheduleState[] schedules
    )
    {
        foreach (ScheduleState schedule in schedules.Where(schedule => schedule.IsStalled))
        {
            var runs = ScheduleTable.ReadUnfinished(transaction, Db.Hidden(one.TenantId), one.Name, schedule);
            await transaction.FlushAsync();
            if (runs.Rows is [var first, ..])
                return $"The schedule of {schedule.Function}() has been skipped {schedule.Skips} times in a row, "
                    + $"because its run {first.Run} has not ended.";
        }
        return null;
    }

    private async ValueTask<bool> ApplyAsync(SqlTransaction transaction, Candidate one, DateTimeOffset now)
    {
        (long tenant, _, string name) = one;
        if (await TenantTable.LockAsync(transaction, one.Tenant) != tenant)
            return false;
        if (await FindChangeAsync(transaction, one, now) is not var (before, reason))
            return false;
        string? stall = reason is null ? null : "announced";
        SqlText isLatest = $"tenant = {tenant} AND name = {name} AND {OriginTable.IsLatest}";
        transaction.Add($"UPDATE iridium_deployment AS d SET stall = {stall} WHERE {isLatest}");
        StoredEvent? published =
            reason is not null ? HealthEvents.Stalled(name, reason)
            : before == "announced" ? await FindRecoveryAsync(transaction, tenant, name, depth: 0)
            : null;
        if (published is not null)
            await store.Health.PublishAsync(transaction, tenant, one.Tenant, published, now);
        return true;
    }
}
