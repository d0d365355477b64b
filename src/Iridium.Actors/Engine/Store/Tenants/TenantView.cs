using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Engine.Store;

/// <summary>All that a node must know of a tenant to run its code, from one snapshot of the store.</summary>
/// <remarks>Each change of these facts, except for the usage, advances the store's <see cref="Revisions"/>.</remarks>
internal sealed record TenantView
{
    /// <summary>Bounds the read. Further deployments are read at their first use.</summary>
    public const int MaxDeployments = 256;

    /// <summary>Longer handlers are left out, so a view reads a few hundred kilobytes of them at most.</summary>
    public const int MaxHandlersLength = 1024;

    /// <summary>Null if the store does not know the tenant.</summary>
    public TenantDescription? Description { get; init; }

    /// <summary>Those of its deployments that are not active.</summary>
    public Dictionary<string, DeploymentState> States { get; init; } = [];

    /// <summary>The latest versions, without their schedules. Handlers that are left out are null.</summary>
    public Dictionary<string, DeploymentRecord> Deployments { get; init; } = [];

    /// <summary>Changes whenever the deployments are read again. Those beyond the limit are cached under it.</summary>
    public Guid Key { get; } = Guid.NewGuid();

    /// <summary>The hosts for which it has secrets, as <see cref="SecretTable.ListOfHostAsync"/> takes them.</summary>
    public HashSet<string> SecretHosts { get; init; } = [];

    /// <summary>The id of its row; null if it has none, or has been moved, or is being imported.</summary>
    public long? Id { get; init; }

    /// <summary>That of its row, by which a transaction can tell that the deployments are current.</summary>
    public long Stamp { get; init; }

    public bool HasAllDeployments => Deployments.Count < MaxDeployments;

    public bool HasAllHandlers => HasAllDeployments && Deployments.Values.All(one => one.Handlers is not null);

    /// <summary>Reads a view in one round trip.</summary>
    /// <param name="current">A view whose deployments are known to be current, and are not read again.</param>
    public static async Task<TenantView> ReadAsync(SqlDatabase database, string tenant, TenantView? current)
    {
        var (settings, rows) = await database
            .ReadAsync(SqlAccount.For(NodeTask.Settings, tenant), Read, tenant, nameof(TenantView))
            .ConfigureAwait(false);
        if (settings.Rows is not [var view])
            return new TenantView();
        if (rows is null)
            return current! with { Description = view.Description };
        IEnumerable<Row> pauses = rows.Rows.Where(row => row.Latest is null);
        // These are from later snapshots. A change in between has advanced the revision, so it is read again.
        if (rows.Count == TransactionSize.PageRows)
            pauses = await database.QueryAllAsync<Row>(tenant, PausesAfter, ToPause).ConfigureAwait(false);
        var states = pauses.ToDictionary(pause => pause.Name, pause => pause.State);
        return view with
        {
            States = states,
            Deployments = rows
                .Rows.Where(row => row.Latest is not null)
                .ToDictionary(row => row.Name, row => row.Latest! with { State = states.GetValueOrDefault(row.Name) }),
        };

        static Row ToPause(SqlRow row) => new(row.Text("deployment"), null, DeploymentStates.Read(row));

        SqlText PausesAfter(Row? last) =>
            $"""
                SELECT deployment, {DeploymentStates.OfPause} AS deployment_state FROM iridium_pause z
                WHERE tenant = {TenantTable.IdOf(tenant)} AND deployment > {last?.Name ?? ""} ORDER BY 1
                """;

        ValueTask<(SqlQuery<TenantView>, SqlQuery<Row>?)> Read(SqlTransaction transaction)
        {
            transaction.KeepPlans();
            bool isKnown = current?.Description is not null;
            return new((ReadSettings(transaction, tenant), isKnown ? null : ReadDeployments(transaction, tenant)));
        }
    }

    private static SqlQuery<TenantView> ReadSettings(SqlTransaction transaction, string tenant) =>
        transaction.Add(
            $"""
            SELECT t.*, CASE WHEN NOT {PauseTable.IsFrozen($"t.id")} THEN {TenantTable.IdOf(tenant)} END AS open_id,
                (SELECT string_agg(host, ' ') FROM (
                    SELECT DISTINCT host FROM iridium_secret WHERE tenant = {TenantTable.RowOf(tenant)}) s) AS hosts
            FROM ({TenantTable.Select} WHERE name = {tenant}) t
            """,
            row => new TenantView
            {
                Description = TenantTable.Read(row),
                Id = row.LongOrNull("open_id"),
                Stamp = row.Long("stamp"),
                SecretHosts = [.. row.TextOrNull("hosts")?.Split(' ').Select(SecretTable.NameOf) ?? []],
            }
        );

    /// <summary>Adds a query for the latest versions, and for a page of pauses, also of other deployments.</summary>
    private static SqlQuery<Row> ReadDeployments(SqlTransaction transaction, string tenant) =>
        transaction.Add(
            $"""
            SELECT * FROM (
                SELECT name, version, template, image, deployed_at, {PauseTable.OfVersion} AS transfer,
                    CASE WHEN length(handlers) > {MaxHandlersLength:literal} THEN NULL
                        ELSE COALESCE(handlers, '') END AS handlers,
                    CAST(NULL AS TEXT) AS deployment_state
                {OriginTable.Latest(TenantTable.IdOf(tenant))} ORDER BY name LIMIT {MaxDeployments:literal}) latest
            UNION ALL SELECT z.deployment, NULL, NULL, NULL, NULL, NULL, NULL, {DeploymentStates.OfPause}
            FROM iridium_pause z WHERE z.tenant = {TenantTable.IdOf(tenant)} AND z.scope = 'deployment'
            ORDER BY deployment_state NULLS FIRST LIMIT {TransactionSize.PageRows:literal}
            """,
            row => new Row(row.Text("name"), ToVersion(row, tenant), DeploymentStates.Read(row))
        );

    private static DeploymentRecord? ToVersion(SqlRow row, string tenant) =>
        row.LongOrNull("version") is { } version
            ? new(
                tenant,
                row.Text("name"),
                (int)version,
                new BlobHash(row.Text("template")),
                new BlobHash(row.Text("image")),
                row.Time("deployed_at")
            )
            {
                Handlers = row.TextOrNull("handlers"),
                IsSuspended = row.LongOrNull("transfer") is not null,
            }
            : null;

    /// <summary>Either the latest version of a deployment, or its pause.</summary>
    private sealed record Row(string Name, DeploymentRecord? Latest, DeploymentState State);
}
