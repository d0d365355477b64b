using System.Text;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Reads pages of the catalog. In the order of names, each filter is a range of an index that is already in that order.
/// </summary>
internal sealed class CatalogQueries(SqlDatabase database)
{
    /// <summary>Trades round trips in a scan of the catalog against the rows held in memory.</summary>
    private const int PageSize = 500;

    /// <summary>Each origin adds a range for each status to a statement, of which SQLite allows 500.</summary>
    private const int MaxOrigins = 32;

    private static readonly Comparer<byte[]> ByteOrder = Comparer<byte[]>.Create(
        (left, right) => left.AsSpan().SequenceCompareTo(right)
    );

    /// <summary>The programs that no node could run at the last attempt, except the paused ones.</summary>
    public static readonly SqlText Stalled = $"""
        FROM iridium_program p {Db.Index("iridium_program_status")}
        WHERE p.status = 'stalled' AND p.status <> 'idle' AND {PauseTable.ProgramMayRun} AND {CatalogTable.IsVisible}
        """;

    /// <summary>Reads one page of the rows that any of some queries with the same order finds.</summary>
    /// <remarks>All read one snapshot, so a program that is activated or passivated meanwhile is not missed.</remarks>
    public Task<IReadOnlyList<ProgramRecord>> ListUnionAsync(string tenant, ProgramQuery[] queries, int limit)
    {
        return database.ReadAsync(tenant, ReadAsync, subject: queries[0]);

        async ValueTask<IReadOnlyList<ProgramRecord>> ReadAsync(SqlTransaction transaction)
        {
            List<ProgramRecord> all = [];
            foreach (ProgramQuery query in queries)
                all.AddRange(await ListAsync(transaction, tenant, query, limit));
            return queries.Length == 1 ? all : [.. Sort(all.DistinctBy(row => row.Id), queries[0].Order).Take(limit)];
        }
    }

    /// <summary>
    /// Reads one page of the catalog, in the query's order. Names are compared by their UTF-8 bytes. The status filter
    /// applies to the stored status.
    /// </summary>
    public Task<IReadOnlyList<ProgramRecord>> ListAsync(string tenant, ProgramQuery query, int limit) =>
        ListUnionAsync(tenant, [query], limit);

    /// <summary>Reads all rows that match a query, page by page.</summary>
    public IAsyncEnumerable<ProgramRecord> ReadAllAsync(
        string tenant,
        ProgramQuery query,
        CancellationToken cancellationToken
    ) =>
        Paging.ReadAllAsync<ProgramRecord>(
            PageSize,
            last => ListAsync(tenant, query with { After = last?.Id.Name ?? query.After }, PageSize),
            cancellationToken
        );

    /// <remarks>
    /// The status <see cref="ProgramStatus.Running"/> finds every active program, and no other status does.
    /// </remarks>
    private static async ValueTask<IReadOnlyList<ProgramRecord>> ListAsync(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery query,
        int limit
    )
    {
        if (!CatalogFilter.IsPossible(query))
            return [];
        if (query.Status == ProgramStatus.Suspended && !await PauseTable.HasAnyAsync(transaction, tenant))
            return [];
        ProgramStatus[] statuses = StoredStatus.Matching(query);
        bool hasStatus = query.IsAlive || query.Status is not (null or ProgramStatus.Suspended);
        List<long>? origins = query.Deployment is null
            ? null
            : await transaction.QueryAsync<long>(
                $"{OriginTable.Used(tenant, query.Deployment, query.Version)} LIMIT {MaxOrigins + 1}"
            );

        // An index is in the order of names only within one origin or one status, so the first pages of those ranges
        // are merged.
        List<SqlText> pages = [];
        string? narrow = new CatalogFilter(query).NarrowIndex;
        // In the order of time, the rows of a rare condition are sorted, and all others come from an index in that
        // order.
        if (query is { Order: not ProgramOrder.Name, Status: null or StoredStatus.Passivated })
            narrow ??= "created";
        if (origins?.Count > MaxOrigins)
            narrow ??= statuses.Contains(ProgramStatus.Idle) ? "name" : "origin";
        if (narrow is not null)
        {
            SqlText column = SqlText.If(narrow == "origin", $"p.status", Db.Unindexed("p.status"));
            IEnumerable<CatalogFilter> ranges =
                origins?.Count > MaxOrigins ? [RestrictToOrigins(new CatalogFilter(query), tenant, query, narrow)]
                : narrow == "rejection" ? origins!.Select(OfOrigin)
                : origins is null ? [OfTenant()]
                : [OfTenant().Where($"+p.origin IN {origins.ToArray()}")];
            foreach (CatalogFilter range in ranges)
                AddPage(hasStatus ? range.Where($"{column} IN {StoredName.List(statuses)}") : range, narrow);
        }
        else if (origins is not null)
        {
            foreach (ProgramStatus status in statuses)
            {
                foreach (long origin in origins)
                    AddPage(OfOrigin(origin).Where($"p.status = {status}"), "origin");
            }
        }
        else if (hasStatus)
        {
            // Idle programs are most of the catalog, so the index of statuses omits them: they are found by their
            // names.
            foreach (ProgramStatus status in statuses)
            {
                CatalogFilter range = OfTenant().Where($"p.status = {status}");
                AddPage(
                    status == ProgramStatus.Idle ? range : range.Where($"p.status <> 'idle'"),
                    status == ProgramStatus.Idle ? "name" : "status"
                );
            }
        }
        else
            AddPage(OfTenant(), "name");
        if (pages.Count == 0)
            return [];
        SqlText order = new CatalogFilter(query).OrderOf(null);
        SqlText merged = SqlText.Join(" UNION ALL ", pages.Select(SqlText (page) => $"SELECT * FROM ({page}) p"));
        SqlText first = SqlText.If(pages.Count == 1, pages[0], $"SELECT * FROM ({merged}) p {order} LIMIT {limit}");
        return await transaction.QueryAsync(
            $"SELECT {CatalogTable.Columns} FROM ({first}) p JOIN iridium_origin o ON o.id = p.origin {order}",
            row => CatalogTable.Read(row, tenant)
        );

        CatalogFilter OfTenant() => new CatalogFilter(query).OfTenant(tenant).Where(CatalogTable.IsVisible);

        CatalogFilter OfOrigin(long origin) => new CatalogFilter(query).Where($"p.origin = {origin}");

        void AddPage(CatalogFilter filter, string index) =>
            pages.Add($"SELECT p.* {filter.Rows(index)} {filter.OrderOf(index)} LIMIT {limit}");
    }

    /// <summary>Counts the rows that a list finds, without those that show another status.</summary>
    /// <remarks>The usual filters read nothing but an index, unless the tenant has a pause.</remarks>
    public Task<long> CountAsync(string tenant, ProgramQuery query) =>
        database.ReadAsync(tenant, transaction => CountAsync(transaction, tenant, query));

    private static async ValueTask<long> CountAsync(SqlTransaction transaction, string tenant, ProgramQuery query)
    {
        if (!CatalogFilter.IsPossible(query))
            return 0;
        bool hasPause = await PauseTable.HasAnyAsync(transaction, tenant);
        if (query.Status == ProgramStatus.Suspended && !hasPause)
            return 0;
        var filter = new CatalogFilter(query);
        // A move or an import changes the status of those that could run.
        if (query.Status == ProgramStatus.Suspended)
            filter.Where(StoredStatus.CanRun("p"));
        else if (query.Status is not null && hasPause)
            filter.Where($"({PauseTable.OfProgram} IS NULL OR NOT {StoredStatus.CanRun("p")})");
        string index = filter.NarrowIndex ?? "origin";
        SqlText status = SqlText.If(IsByOrigin(index), $"p.status", Db.Unindexed("p.status"));
        RestrictToOrigins(filter, tenant, query, index);
        if (query.Status is not null || query.IsAlive || index == "origin")
            filter.Where($"{status} IN {StoredName.List(StoredStatus.Matching(query))}");
        return await transaction.FindAsync<long>($"SELECT COUNT(*) {filter.Rows(index)}");
    }

    /// <summary>Limits a filter to the tenant's visible programs of the query's deployment and version.</summary>
    public static CatalogFilter RestrictToOrigins(CatalogFilter filter, string tenant, ProgramQuery query, string index)
    {
        SqlText origins = $"""
            SELECT o.id FROM iridium_origin o JOIN iridium_tenant t ON t.id = o.tenant
            WHERE t.name = {tenant} AND NOT t.is_importing AND o.deleted_by IS NULL
            """;
        if (query.Deployment is not null)
            origins = $"{origins} AND o.deployment = {query.Deployment}";
        if (query.Version is { } version)
            origins = $"{origins} AND o.version = {version}";
        return IsByOrigin(index)
            ? filter.Where($"p.origin IN ({origins})")
            : filter.Where($"+p.origin IN ({origins})").OfTenant(tenant);
    }

    private static bool IsByOrigin(string index) => index is "origin" or "rejection";

    /// <summary>Compares names as the catalog does.</summary>
    public static int CompareNames(string left, string right) =>
        ByteOrder.Compare(Encoding.UTF8.GetBytes(left), Encoding.UTF8.GetBytes(right));

    /// <summary>Orders programs as the catalog does.</summary>
    public static IEnumerable<ProgramRecord> Sort(IEnumerable<ProgramRecord> programs, ProgramOrder order)
    {
        IEnumerable<ProgramRecord> ascending = programs
            .OrderBy(program => order == ProgramOrder.Name ? default : program.Origin.CreatedAt)
            .ThenBy(program => Encoding.UTF8.GetBytes(program.Id.Name), ByteOrder);
        return order == ProgramOrder.Newest ? ascending.Reverse() : ascending;
    }

    /// <summary>Returns the tenants that have due programs, reading one of each besides the paused ones.</summary>
    /// <remarks>It steps from one tenant to the next in the index.</remarks>
    public Task<IReadOnlyList<string>> ListDueTenantsAsync(DateTimeOffset until)
    {
        SqlText waiting = $"""
            FROM iridium_program p {Db.Index("iridium_program_tenant_wake")}
            WHERE p.wake_at IS NOT NULL
            """;
        return database.QueryAsync<string>(
            NodeTask.Polling,
            $"""
            WITH RECURSIVE waiting (id) AS (
                SELECT (SELECT MIN(p.tenant) {waiting})
                UNION ALL SELECT (SELECT MIN(p.tenant) {waiting} AND p.tenant > waiting.id) FROM waiting
                    WHERE waiting.id IS NOT NULL)
            SELECT t.name FROM waiting JOIN iridium_tenant t ON t.id = waiting.id
            WHERE t.deleted_by IS NULL AND NOT {PauseTable.HasAny($"t.id")}
                AND (SELECT 1 {waiting} AND p.tenant = t.id AND p.is_parked = FALSE AND p.wake_at <= {until}
                    AND {PauseTable.ProgramMayRun} ORDER BY p.wake_at LIMIT 1) IS NOT NULL
            """
        );
    }

    /// <summary>
    /// Reads programs whose <see cref="CatalogState.WakeAt"/> is at or before a time, ordered by that time and
    /// instance, except the paused ones.
    /// </summary>
    /// <param name="tenant">Null for all.</param>
    public Task<IReadOnlyList<DueProgram>> ListDueProgramsAsync(
        DateTimeOffset until,
        DueProgram? after,
        int limit,
        string? tenant = null
    )
    {
        SqlText rows = SqlText.If(
            tenant is null,
            $"{Db.Index("iridium_program_wake")} WHERE NOT p.is_parked AND",
            $"""
            {Db.Index("iridium_program_tenant_wake")}
            WHERE p.tenant = {TenantTable.IdOf(tenant)} AND p.is_parked = FALSE AND
            """
        );
        SqlText due = $"""
            SELECT (SELECT t.name FROM iridium_tenant t WHERE t.id = p.tenant) AS tenant, p.name, p.instance, p.wake_at
            FROM iridium_program p {rows} p.wake_at <= {until}
                AND {PauseTable.ProgramMayRun} AND {CatalogTable.IsVisible}
            """;
        SqlText page = $"ORDER BY p.wake_at, p.instance LIMIT {limit}";
        DateTimeOffset time = after?.WakeAt ?? DateTimeOffset.UnixEpoch;
        long instance = after?.Instance ?? long.MinValue;
        // Two ranges, because SQLite would seek only by the time of a row value, and many programs can be due at the
        // same time.
        return database.QueryAsync(
            SqlAccount.Of(tenant, NodeTask.Polling),
            $"""
            SELECT * FROM ({due} AND p.wake_at = {time} AND p.instance > {instance} {page}) tied
            UNION ALL SELECT * FROM ({due} AND p.wake_at > {time} {page}) later
            ORDER BY wake_at, instance LIMIT {limit}
            """,
            row => new DueProgram(
                new ProgramId(row.Text("tenant"), row.Text("name")),
                row.Long("instance"),
                row.Time("wake_at")
            )
        );
    }

    /// <summary>Reads a page of the stalled programs of all tenants.</summary>
    /// <param name="after">Null for the first page. If its tenant has been deleted, the list begins again.</param>
    public Task<IReadOnlyList<ProgramId>> ListStalledAsync(ProgramId? after, int limit) =>
        database.QueryAsync(
            NodeTask.Polling,
            $"""
            SELECT (SELECT t.name FROM iridium_tenant t WHERE t.id = p.tenant) AS tenant_name, p.name {Stalled}
                AND (p.tenant, p.name) > (COALESCE({TenantTable.IdOf(after?.Tenant)}, 0), {after?.Name ?? ""})
            ORDER BY p.tenant, p.name LIMIT {limit}
            """,
            row => new ProgramId(row.Text("tenant_name"), row.Text("name"))
        );

    /// <summary>Returns a query for the first program that is due by a time.</summary>
    public static SqlText FirstDue(DateTimeOffset until) =>
        $"""
            SELECT 1 FROM iridium_program p {Db.Index("iridium_program_wake")}
            WHERE NOT p.is_parked AND p.wake_at <= {until} AND {PauseTable.ProgramMayRun} AND {CatalogTable.IsVisible}
            ORDER BY p.wake_at LIMIT 1
            """;

    /// <summary>Returns those of the instances that have not been deleted.</summary>
    public Task<IReadOnlyList<long>> FindInstancesAsync(long[] instances) =>
        database.QueryAsync<long>(
            NodeTask.Polling,
            $"""
            SELECT instance FROM iridium_program WHERE instance IN {instances} AND {CatalogTable.IsVisible}
            UNION ALL SELECT s.instance {ShortRunTable.Visible} AND +s.instance IN {instances}
            """
        );

    /// <summary>Returns those of a tenant's programs that may have a message to another program outstanding.</summary>
    /// <param name="senders">The ids under which the programs send.</param>
    public Task<IReadOnlyList<long>> FindSendingAsync(string tenant, long[] senders)
    {
        // A program that is passivated with a message outstanding gets a wake-up time. One that was ended in the
        // catalog has a detail instead, and would send its messages after a restore.
        SqlText isAtRest = $"""
            owner IS NULL AND wake_at IS NULL AND (status IN ('idle', 'waiting', 'failing')
                OR (NOT {StoredStatus.IsAlive("iridium_program")} AND detail IS NULL AND tasks IS NULL))
            """;
        return database.QueryAsync<long>(
            tenant,
            $"""
            SELECT instance FROM iridium_program
            WHERE instance IN {senders} AND +tenant = {TenantTable.IdOf(tenant)} AND NOT ({isAtRest})
            UNION ALL SELECT sender FROM iridium_program
            WHERE tenant = {TenantTable.IdOf(tenant)} AND sender IN {senders} AND sender IS NOT NULL
                AND NOT ({isAtRest})
            UNION ALL SELECT s.instance {ShortRunTable.Of(TenantTable.IdOf(tenant), deployment: null)}
                AND +s.instance IN {senders}
            """
        );
    }
}
