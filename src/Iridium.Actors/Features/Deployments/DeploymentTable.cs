using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Schedules;
using Iridium.Runtime.Failures;

namespace Iridium.Actors.Features.Deployments;

/// <summary>A template that programs are on, or that new instances get.</summary>
/// <param name="Deployment">Empty for programs that no deployment has started.</param>
/// <param name="Instances">Those that have not ended.</param>
/// <param name="OldCalls">If not 0, only the instances with these <see cref="CatalogState.OldCalls"/>.</param>
internal sealed record UsedVersion(
    string Tenant,
    string Deployment,
    int Number,
    BlobHash Template,
    long Instances,
    long OldCalls
);

/// <summary>The versions of deployments, and which of them instances use.</summary>
internal sealed class DeploymentTable(SqlDatabase database, StoreOptions options)
{
    /// <summary>A node keeps all handlers of a tenant in memory, and compares each of them with each event.</summary>
    public const int MaxHandlerBytes = 4 << 20;

    private static SqlText Select(string tenant, SqlText? rows = null) =>
        $"""
            SELECT CAST({tenant} AS TEXT) AS tenant, name, version, template, image, deployed_at, schedules,
                recipe_problem, {PauseTable.OfVersion} AS pause,
                {DeploymentStates.Of($"d.tenant", $"d.name")} AS deployment_state
            FROM iridium_deployment d WHERE {rows ?? (SqlText)$"tenant = {TenantTable.IdOf(tenant)}"}
            """;

    public static SqlText Origins(string tenant, string name) =>
        $"FROM iridium_origin o WHERE o.tenant = {TenantTable.IdOf(tenant)} AND o.deployment = {name}";

    private static readonly SqlText NotEnded = $"""
        FROM iridium_program p {Db.Index("iridium_program_origin")}
        WHERE p.origin = o.id AND {StoredStatus.IsAlive("p")}
        """;

    private static readonly SqlText ShortRuns = $"{ShortRunTable.All} AND s.short_origin = o.id";

    private static readonly SqlText IsUsed = $"(EXISTS (SELECT 1 {NotEnded}) OR EXISTS (SELECT 1 {ShortRuns}))";

    /// <summary>
    /// Adds a version if it directly follows the latest one. The first creates its tenant if necessary.
    /// </summary>
    /// <param name="health">Publishes in the same transaction that it is enabled; null for no event.</param>
    /// <returns>Whether it was added.</returns>
    public Task<bool> AddAsync(DeploymentRecord deployment, HealthSweep? health = null) =>
        database.WriteAsync(deployment.Tenant, "deploy", async transaction =>
        {
            (_, string name, int version, _, _, _) = deployment;
            // A later version must not bring back a tenant that has been deleted during its plan.
            long? locked =
                version == 1
                    ? await TenantTable.CreateAndLockAsync(transaction, deployment.Tenant)
                    : await TenantTable.LockAsync(transaction, deployment.Tenant);
            if (locked is not { } tenant)
                return false;
            await ImportTable.RequireNoneAsync(transaction, deployment.Tenant);
            await PauseTable.RequireNoTransferAsync(transaction, deployment.Tenant);
            await DeletionJobs.RequireNoneAsync(transaction, deployment.Tenant, name);
            if (version == 1 && await DeploymentNames.IsTakenAsync(transaction, tenant, name))
                return false;
            SqlText versions = $"FROM iridium_deployment WHERE tenant = {tenant} AND name = {name}";
            SqlText followsLatest = $"{version - 1} = COALESCE((SELECT MAX(version) {versions}), 0)";
            SqlText insert = $"{Insert(tenant, deployment)} WHERE {followsLatest}";
            if (await transaction.ExecuteAsync(insert) == 0)
                return false;
            if (deployment.Handlers is [_, ..])
                await LimitHandlersAsync(transaction, tenant);
            transaction.Add(
                $"""
                UPDATE iridium_deployment
                SET (stall, waits_since) = (SELECT stall, waits_since {versions} AND version = {version - 1})
                WHERE tenant = {tenant} AND name = {name} AND version = {version}
                """
            );
            SqlText isPrevious = $"tenant = {tenant} AND name = {name} AND version = {version - 1}";
            transaction.Add($"UPDATE iridium_deployment SET stall = NULL WHERE {isPrevious} AND stall IS NOT NULL");
            if (deployment.DraftRevision is { } draft)
                transaction.Add(
                    $"DELETE FROM iridium_draft WHERE tenant = {tenant} AND name = {name} AND revision = {draft}"
                );
            RecipeTable.ForgetEarlierOffers(transaction, tenant, name);
            await ScheduleTable.AlignAsync(transaction, tenant, name, deployment.DeployedAt);
            await new Redeliveries(database).CatchUpAsync(transaction, tenant, deployment);
            VersionPruning.Schedule(transaction, tenant, name, version - options.KeptVersions);
            Revisions.Advance(transaction, deployment.Tenant);
            if (health is not null)
                await health.PublishAsync(
                    transaction,
                    tenant,
                    deployment.Tenant,
                    HealthEvents.Enabled(name),
                    deployment.DeployedAt
                );
            return true;
        });

    /// <summary>Fails a transaction that has added too many handlers. It must hold the tenant's lock.</summary>
    public static async ValueTask LimitHandlersAsync(SqlTransaction transaction, long tenant)
    {
        SqlText bytes = $"SELECT SUM(octet_length(handlers)) {OriginTable.Latest($"{tenant}")}";
        if (await transaction.FindAsync<long>(bytes) > MaxHandlerBytes)
            throw new QuotaExceededException(
                nameof(MaxHandlerBytes),
                $"The patterns, names and schedules of the tenant's handlers would exceed {MaxHandlerBytes >> 20} MiB, "
                    + "which is the limit. Remove some handlers, or delete deployments that you no longer need."
            );
    }

    /// <summary>Returns the statement that adds a version. A condition can follow it.</summary>
    public static SqlText Insert(long tenant, DeploymentRecord version)
    {
        (string, SqlValue)[] columns =
        [
            ("tenant", tenant),
            ("name", version.Name),
            ("version", version.Version),
            ("template", version.Template.Hex),
            ("image", version.Image.Hex),
            ("deployed_at", version.DeployedAt),
            ("handlers", version.Handlers),
            ("schedules", version.Schedules),
            ("occurs_at", ScheduleState.Parse(version.Schedules).Min(schedule => schedule.Next)),
            ("recipe_offer", version.RecipeVersion > 0 ? (long?)version.RecipeVersion : null),
        ];
        return $"INSERT INTO iridium_deployment ({columns:names}) SELECT {columns:values}";
    }

    /// <param name="version">Null for the latest.</param>
    public Task<DeploymentRecord?> FindAsync(string tenant, string name, int? version = null) =>
        database.FindAsync(
            tenant,
            $"""
            {Select(tenant)} AND name = {name} AND version BETWEEN {version ?? 0} AND {version ?? int.MaxValue}
            ORDER BY version DESC LIMIT 1
            """,
            Read
        );

    /// <summary>Reads one page of latest versions, ordered by name.</summary>
    public Task<IReadOnlyList<DeploymentRecord>> ListAsync(string tenant, string? after, int limit)
    {
        SqlText next = $"{OriginTable.Latest(TenantTable.IdOf(tenant))} AND name > {after ?? ""} ORDER BY name";
        SqlText page = Db.Page("iridium_deployment", "d", next, limit);
        return database.QueryAsync(tenant, $"{Select(tenant, page)} ORDER BY name", Read);
    }

    /// <summary>Reads one page of versions, the oldest first.</summary>
    public Task<IReadOnlyList<DeploymentRecord>> ListVersionsAsync(string tenant, string name, int after, int limit) =>
        ListVersionsAsync(tenant, name, $"AND version > {after} ORDER BY version", limit);

    /// <summary>Reads one page of the latest versions, the oldest first.</summary>
    public Task<IReadOnlyList<DeploymentRecord>> ListLatestVersionsAsync(string tenant, string name, int limit) =>
        ListVersionsAsync(tenant, name, $"ORDER BY version DESC", limit);

    private Task<IReadOnlyList<DeploymentRecord>> ListVersionsAsync(string tenant, string name, SqlText rest, int limit)
    {
        SqlText next = $"FROM iridium_deployment d WHERE tenant = {TenantTable.IdOf(tenant)} AND name = {name} {rest}";
        SqlText page = Db.Page("iridium_deployment", "d", next, limit);
        return database.QueryAsync(tenant, $"{Select(tenant, page)} ORDER BY version", Read);
    }

    /// <summary>
    /// Returns the versions that programs which have not ended are on, in ascending order, without counting the
    /// programs.
    /// </summary>
    public async Task<IReadOnlyList<int>> ListUsedVersionsAsync(string tenant, string name) =>
        [
            .. (await ListUsageAsync(tenant, name, $"0 AS instances, 0 AS rejected").ConfigureAwait(false)).Select(
                one => one.Version
            ),
        ];

    /// <summary>Reads those of all tenants that are not being deleted, and an index entry for each instance.</summary>
    /// <remarks>Each page counts all instances, so pages are large.</remarks>
    public Task<IReadOnlyList<UsedVersion>> ListAllUsedAsync() =>
        database.QueryAllAsync<UsedVersion>(
            NodeTask.Administration,
            last =>
                $"""
                    SELECT t.name AS tenant, u.deployment, u.version AS number, u.template, u.old_calls,
                        CAST(SUM(u.instances) AS BIGINT) AS instances
                    FROM (
                        SELECT o.tenant, o.deployment, o.version, o.template, COUNT(*) AS instances, 0 AS old_calls
                        FROM iridium_origin o CROSS JOIN iridium_program p {Db.Index("iridium_program_origin")}
                        WHERE p.origin = o.id AND {StoredStatus.IsAlive("p")} AND o.deleted_by IS NULL
                        GROUP BY o.tenant, o.id
                        UNION ALL
                        SELECT o.tenant, o.deployment, o.version, o.template, p.instances, 0
                        FROM (SELECT s.short_origin, COUNT(*) AS instances {ShortRunTable.Visible} GROUP BY 1) p
                        JOIN iridium_origin o ON o.id = p.short_origin
                        UNION ALL
                        SELECT o.tenant, o.deployment, o.version, o.template, p.instances, p.old_calls
                        FROM (SELECT origin, old_calls, COUNT(*) AS instances
                            FROM iridium_program p {Db.Index("iridium_program_origin")}
                            WHERE old_calls <> 0 AND {StoredStatus.IsAlive("p")} GROUP BY origin, old_calls) p
                        JOIN iridium_origin o ON o.id = p.origin WHERE o.deleted_by IS NULL
                        UNION ALL
                        SELECT d.tenant, d.name, d.version, d.template, 0, 0
                        FROM iridium_deployment d WHERE {OriginTable.IsLatest}
                    ) u JOIN iridium_tenant t ON t.id = u.tenant
                    WHERE t.deleted_by IS NULL AND NOT t.is_importing
                        AND (t.name, u.deployment, u.version, u.template, u.old_calls) > ({last?.Tenant ?? ""},
                            {last?.Deployment ?? ""}, {last?.Number ?? 0}, {last?.Template.Hex ?? ""}, {last?.OldCalls
                        ?? 0})
                    GROUP BY 1, 2, 3, 4, 5 ORDER BY 1, 2, 3, 4, 5
                    """,
            rows: 4 * TransactionSize.PageRows
        );

    /// <summary>Counts the programs that have not ended, by version. It reads an index entry for each.</summary>
    /// <param name="rejectedVersion">The version whose rejections are counted.</param>
    public Task<IReadOnlyList<VersionUsage>> CountInstancesAsync(string tenant, string name, int rejectedVersion) =>
        ListUsageAsync(
            tenant,
            name,
            $"""
            (SELECT COUNT(*) {NotEnded}) + (SELECT COUNT(*) {ShortRuns}) AS instances,
            (SELECT COUNT(*) FROM iridium_program p {Db.Index("iridium_program_rejection")}
                WHERE p.origin = o.id AND p.rejection IS NOT NULL AND p.held_version = {rejectedVersion}
                AND {StoredStatus.IsAlive("p")}) AS rejected
            """
        );

    private Task<IReadOnlyList<VersionUsage>> ListUsageAsync(string tenant, string name, SqlText counts) =>
        database.QueryAllAsync<VersionUsage>(tenant, last => $"""
                SELECT version, CAST(SUM(instances) AS BIGINT) AS instances, CAST(SUM(rejected) AS BIGINT) AS rejected
                FROM (SELECT o.version, {counts} {Origins(tenant, name)} AND o.version > {last?.Version ?? -1}
                    AND {IsUsed}) origins GROUP BY version ORDER BY version
                """);

    /// <summary>Deletes all versions and the draft. The caller locks the tenant, and advances the revision.</summary>
    /// <remarks>If there can be many, <see cref="VersionPruning.TrimAsync"/> must come first.</remarks>
    public static void Delete(SqlTransaction transaction, long tenant, string name)
    {
        BlobTable.DeleteReferences(transaction, "iridium_deployment", $"tenant = {tenant} AND name = {name}");
        OriginTable.DeleteUnused(transaction, $"tenant = {tenant} AND deployment = {name}");
        transaction.Add($"DELETE FROM iridium_draft WHERE tenant = {tenant} AND name = {name}");
        DeploymentStates.Delete(transaction, tenant, name);
        BlobTable.ReleaseOwner(transaction, tenant, BlobOwnerKind.Deployment, name);
    }

    /// <summary>Deletes the deployments that have a tenant's first versions, and returns whether it had any.</summary>
    public static async ValueTask<bool> DeletePageAsync(SqlTransaction transaction, long tenant)
    {
        // Without the order, each version could stand for another deployment that has thousands.
        SqlText first = $"FROM iridium_deployment d WHERE tenant = {tenant} ORDER BY name";
        List<string> names = await transaction.QueryAsync<string>(
            $"SELECT name FROM iridium_deployment d WHERE {Db.Page("iridium_deployment", "d", first, 256)} ORDER BY 1"
        );
        if (names is [.., var last] && await VersionPruning.TrimAsync(transaction, tenant, last))
            return true;
        foreach (string name in names.Distinct())
            Delete(transaction, tenant, name);
        return names.Count > 0;
    }

    public static DeploymentRecord Read(SqlRow row) =>
        row.As<DeploymentRecord>() with
        {
            State = DeploymentStates.Read(row),
            Schedules = row.TextOrNull("schedules"),
            RecipeProblem = row.DecodedOrNull("recipe_problem"),
            IsSuspended = row.LongOrNull("pause") is not null,
        };
}
