using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Deletes the old versions of deployments that nothing needs.</summary>
/// <remarks>
/// The latest <see cref="StoreOptions.KeptVersions"/> always stay, for a rollback. An older one stays while a
/// program is on it, and for <see cref="StoreOptions.HistoryRetention"/> after that, because the debugger and a restore
/// need it for the history of the programs that have left it. It also stays while a program waits that may have run on
/// it, and as long after that, because a retry of that program's call replays its history.
/// </remarks>
internal sealed class VersionPruning(SqlDatabase database, DateTimeOffset now, TimeSpan retention)
{
    /// <summary>Small, because each version is checked in a transaction of its own.</summary>
    private const int PageSize = 32;

    private static readonly SqlText Origins =
        $"FROM iridium_origin o WHERE o.tenant = d.tenant AND o.deployment = d.name AND o.version = d.version";

    private static readonly SqlText HasPrograms =
        $"((SELECT 1 {Origins} AND EXISTS (SELECT 1 FROM iridium_program WHERE origin = o.id) LIMIT 1) IS NOT NULL)";

    /// <summary>Keeps a very short retention from having a version checked in every sweep.</summary>
    private static readonly TimeSpan MinCheckInterval = TimeSpan.FromMinutes(1);

    /// <summary>Bounds how late a version is found to be unused when the retention is long.</summary>
    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromHours(1);

    private sealed record Candidate(long Tenant, string Name, long Version, bool IsNew);

    private sealed record Usage(DateTimeOffset? UnusedSince, DateTimeOffset? AwaitedAt, bool WasUsed, bool IsInUse);

    /// <summary>Has the sweep check the versions up to one, which are no longer among those always kept.</summary>
    /// <remarks>An import can bring any number, so this takes a page, and their first checks take the next.</remarks>
    public static void Schedule(SqlTransaction transaction, long tenant, string name, long last)
    {
        SqlText page = $"""
            FROM iridium_deployment WHERE tenant = {tenant} AND name = {name} AND version <= {last} AND check_at IS NULL
            ORDER BY version DESC LIMIT {PageSize} {Db.SkipLocked}
            """;
        transaction.Add($"UPDATE iridium_deployment SET check_at = deployed_at WHERE {Db.Rows(page)}");
    }

    /// <summary>Precedes the deletion of a deployment, and removes a page of what would not fit with that.</summary>
    /// <remarks>The latest version and those of programs stay, so it still runs if its deletion is given up.</remarks>
    /// <returns>Whether there may be more.</returns>
    public static async ValueTask<bool> TrimAsync(SqlTransaction transaction, long tenant, string name)
    {
        SqlText isOfName = $"tenant = {tenant} AND name = {name}";
        SqlText unused = $"FROM iridium_deployment d WHERE {isOfName} AND NOT {HasPrograms} ORDER BY version";
        SqlText page = Db.Paged($"version", StoreTable.BytesOf("iridium_deployment", "d"), unused, rows: 256);
        var rows = await transaction.QueryAsync($"SELECT * FROM {page}", row =>
            (row.Long("version"), row.Bool("fits"))
        );
        long[] versions = [.. rows.Where(row => row.Item2).Select(row => row.Item1)];
        if (versions.Length == rows.Count)
            return await BlobTable.ReleaseSurplusAsync(transaction, tenant, (BlobOwnerKind.Deployment, name));
        BlobTable.DeleteReferences(transaction, "iridium_deployment", $"{isOfName} AND version IN {versions}");
        OriginTable.DeleteUnused(transaction, $"tenant = {tenant} AND deployment = {name} AND version IN {versions}");
        return true;
    }

    /// <returns>Whether more work is waiting.</returns>
    public async Task<bool> SweepAsync()
    {
        SqlText due = $"""
            SELECT tenant, name, version, check_at = deployed_at AS is_new FROM iridium_deployment
            WHERE check_at <= {now} ORDER BY check_at LIMIT {PageSize}
            """;
        var page = await database.QueryAsync<Candidate>(NodeTask.Housekeeping, due).ConfigureAwait(false);
        foreach (Candidate version in page)
            await database
                .WriteAsync(NodeTask.Housekeeping, "sweep", transaction => CheckAsync(transaction, version))
                .ConfigureAwait(false);
        return page.Count == PageSize;
    }

    /// <remarks>The row of a program that is stalled, faulted or suspended may not say that it waits.</remarks>
    private static ValueTask<bool> HasWaitingProgramAsync(
        SqlTransaction transaction,
        Candidate version,
        DateTimeOffset createdBy
    )
    {
        SqlText mayHaveRun = $"""
            p.created_at <= {createdBy} AND p.origin IN (
                SELECT o.id FROM iridium_origin o WHERE o.tenant = {version.Tenant} AND o.deployment = {version.Name})
            """;
        return transaction.FindAsync<bool>(
            $"""
            SELECT 1 WHERE EXISTS (SELECT 1 FROM iridium_program p {Db.Index("iridium_program_waiting")}
                    WHERE p.tenant = {version.Tenant} AND p.waits_at IS NOT NULL AND {mayHaveRun})
                OR EXISTS (SELECT 1 FROM iridium_program p {Db.Index("iridium_program_origin")}
                    WHERE p.status IN ('stalled', 'faulted') AND {mayHaveRun})
                OR CASE WHEN EXISTS (SELECT 1 FROM iridium_pause WHERE tenant = {version.Tenant}) THEN EXISTS (
                    SELECT 1 FROM iridium_program p WHERE NOT {PauseTable.ProgramMayRun} AND {mayHaveRun}
                        AND (p.ended_at IS NULL OR {PauseTable.OfProgram} IS NOT NULL)) END
            """
        );
    }

    /// <returns>Whether the version was deleted.</returns>
    private async ValueTask<bool> CheckAsync(SqlTransaction transaction, Candidate version)
    {
        SqlText isVersion = $"tenant = {version.Tenant} AND name = {version.Name} AND version = {version.Version}";

        // The lock waits for the creations and restores in flight, so the next statement sees their programs.
        transaction.Add<long>($"SELECT 1 FROM iridium_deployment WHERE {isVersion} {Db.Exclusive}");
        var found = await transaction.QueryAsync<Usage>(
            $"""
            SELECT unused_since, awaited_at,
                CASE WHEN EXISTS (SELECT 1 {Origins}) OR {HookCatalog.HasHooks} THEN 1 ELSE 0 END AS was_used,
                CASE WHEN {PauseTable.OfVersion} IS NOT NULL OR {HasPrograms}
                        OR EXISTS (SELECT 1 {Origins} AND o.id IN (SELECT s.short_origin {ShortRunTable.All}))
                    THEN 1 ELSE 0 END AS is_in_use
            FROM iridium_deployment d WHERE {isVersion} AND check_at IS NOT NULL
            """
        );
        if (found is not [var state])
            return false;
        if (version.IsNew)
            Schedule(transaction, version.Tenant, version.Name, version.Version);
        bool isAwaited =
            state is { IsInUse: false, WasUsed: true }
            && await HasWaitingProgramAsync(transaction, version, state.UnusedSince ?? now);
        DateTimeOffset? awaitedAt =
            state.IsInUse ? null
            : isAwaited ? now
            : state.AwaitedAt;
        bool hasExpired = !isAwaited && (awaitedAt ?? state.UnusedSince) <= HistoryRetention.Cutoff(now, retention);
        bool mayBeInHistory = state.WasUsed && !hasExpired;
        if (state.IsInUse || mayBeInHistory)
        {
            DateTimeOffset? unusedSince = state.IsInUse ? null : state.UnusedSince ?? now;
            long interval = Math.Clamp(retention.Ticks, MinCheckInterval.Ticks, MaxCheckInterval.Ticks);
            transaction.Add(
                $"""
                UPDATE iridium_deployment SET check_at = {now.AddTicks(interval)}, unused_since = {unusedSince},
                    awaited_at = {awaitedAt} WHERE {isVersion}
                """
            );
            return false;
        }
        BlobTable.ShortenHolds(transaction, version.Tenant, version.Name, version.Version, now);
        BlobTable.DeleteReferences(transaction, "iridium_deployment", isVersion);
        OriginTable.DeleteUnused(
            transaction,
            $"tenant = {version.Tenant} AND deployment = {version.Name} AND version = {version.Version}"
        );
        return true;
    }
}
