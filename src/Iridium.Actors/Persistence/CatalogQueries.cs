using System.Text;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Reads pages of the catalog. In the order of names, each filter is a range of an index that is already in that order.
/// </summary>
internal static class CatalogQueries
{
    private static readonly Comparer<byte[]> ByteOrder = Comparer<byte[]>.Create(
        (left, right) => left.AsSpan().SequenceCompareTo(right)
    );

    /// <inheritdoc cref="IProgramStore.ListUnionAsync"/>
    public static async ValueTask<IReadOnlyList<ProgramRecord>> ListUnionAsync(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery first,
        ProgramQuery second,
        int limit
    )
    {
        ProgramRecord[] all =
        [
            .. await ListAsync(transaction, tenant, first, limit).ConfigureAwait(false),
            .. await ListAsync(transaction, tenant, second, limit).ConfigureAwait(false),
        ];
        return [.. all.DistinctBy(row => row.Id).Order(ComparerOf(first.Order)).Take(limit)];
    }

    /// <remarks>
    /// The status <see cref="ProgramStatus.Running"/> finds every active program, and no other status does.
    /// </remarks>
    public static async ValueTask<IReadOnlyList<ProgramRecord>> ListAsync(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery query,
        int limit
    )
    {
        if (!CatalogFilter.IsPossible(query))
            return [];
        long[] codes = StoredStatus.CodesOf(query);
        bool hasStatus = query.IsAlive || query.Status is not (null or ProgramStatus.Suspended);
        List<long>? origins = query.Deployment is null
            ? null
            : await OriginTable.ListAsync(transaction, tenant, query.Deployment, query.Version).ConfigureAwait(false);

        // An index is in the order of names only within one origin or one status, so the first pages of those ranges
        // are merged.
        List<SqlQuery<ProgramRecord>> pages = [];
        string? narrow = new CatalogFilter(query).NarrowIndex;
        // In the order of time, the rows of a rare condition are sorted, and all others come from an index in that
        // order.
        if (query is { Order: not ProgramOrder.Name, Status: null or StoredStatus.Passivated })
            narrow ??= "created";
        if (narrow is not null)
        {
            IEnumerable<CatalogFilter> ranges =
                narrow == "rejection" ? origins!.Select(OfOrigin)
                : origins is null ? [OfTenant()]
                : [OfTenant().Where("+p.origin {in ?}", origins.ToArray())];
            foreach (CatalogFilter range in ranges)
                AddPage(hasStatus ? range.Where("+p.status {in ?}", codes) : range, narrow);
        }
        else if (origins is not null)
        {
            foreach (long origin in origins)
            {
                foreach (long code in codes)
                    AddPage(OfOrigin(origin).Where("p.status = ?", code), "origin");
            }
        }
        else if (hasStatus)
        {
            // Idle programs are most of the catalog, so the index of statuses omits them: they are found by their
            // names.
            const long Idle = (long)StoredStatus.Passivated;
            foreach (long code in codes)
            {
                CatalogFilter range = OfTenant().Where("p.status = ?", code);
                AddPage(code == Idle ? range : range.Where($"p.status <> {Idle}"), code == Idle ? "name" : "status");
            }
        }
        else
            AddPage(OfTenant(), "name");
        await transaction.FlushAsync().ConfigureAwait(false);
        if (pages is [var only])
            return only.Rows;
        IEnumerable<ProgramRecord> all = pages.SelectMany(page => page.Rows);
        return
        [
            .. (query.Order == ProgramOrder.Name ? OrderByName(all) : all.Order(ComparerOf(query.Order))).Take(limit),
        ];

        CatalogFilter OfTenant() => new CatalogFilter(query).OfTenant(tenant).Where(CatalogTable.IsVisible);

        CatalogFilter OfOrigin(long origin) => new CatalogFilter(query).Where("p.origin = ?", origin);

        void AddPage(CatalogFilter filter, string index)
        {
            string rows = filter.Where(ImportTable.IsPublished("p")).Rows(index);
            string sql = $"""
                SELECT {CatalogTable.Columns}
                FROM (SELECT p.* {rows} {filter.OrderOf(index)} LIMIT {filter.Parameter(limit)}) p
                JOIN iridium_origin o ON o.id = p.origin {filter.OrderOf(null)}
                """;
            pages.Add(transaction.Add(sql, row => CatalogTable.Read(row, tenant), filter.Arguments));
        }
    }

    /// <summary>Counts the rows that <see cref="ListAsync"/> finds, without those that show another status.</summary>
    /// <remarks>The usual filters read nothing but an index, so the few suspended rows are subtracted.</remarks>
    public static async ValueTask<long> CountAsync(SqlTransaction transaction, string tenant, ProgramQuery query)
    {
        if (!CatalogFilter.IsPossible(query))
            return 0;
        string wrong = $"NOT {ImportTable.IsPublished("p")}";
        if (query.Status == ProgramStatus.Suspended)
            wrong += $" OR p.status >= {StoredStatus.FirstStopped}";
        else if (query.Status is not null)
            wrong += $" OR p.status < {StoredStatus.FirstStopped}";
        SqlQuery<long> all = Count(new CatalogFilter(query), new CatalogFilter(query).NarrowIndex ?? "origin");
        SqlQuery<long> hidden = Count(
            new CatalogFilter(query).Where($"p.suspension IS NOT NULL AND ({wrong})"),
            "suspended"
        );
        await transaction.FlushAsync().ConfigureAwait(false);
        return Math.Max(0, all.Rows[0] - hidden.Rows[0]);

        SqlQuery<long> Count(CatalogFilter filter, string index)
        {
            bool isByOrigin = IsByOrigin(index);
            RestrictToOrigins(filter, tenant, query, index);
            if (query.Status is not null || query.IsAlive || index == "origin")
                filter.Where($"{(isByOrigin ? "" : "+")}p.status {{in ?}}", StoredStatus.CodesOf(query));
            return transaction.Add($"SELECT COUNT(*) {filter.Rows(index)}", row => row.Long(), filter.Arguments);
        }
    }

    /// <summary>Limits a filter to the tenant's visible programs of the query's deployment and version.</summary>
    public static CatalogFilter RestrictToOrigins(CatalogFilter filter, string tenant, ProgramQuery query, string index)
    {
        string origins = $"""
            SELECT o.id FROM iridium_origin o JOIN iridium_tenant t ON t.id = o.tenant
            WHERE t.name = {filter.Parameter(tenant)} AND o.deleted_by IS NULL
            """;
        if (query.Deployment is not null)
            origins += $" AND o.deployment = {filter.Parameter(query.Deployment)}";
        if (query.Version is { } version)
            origins += $" AND o.version = {filter.Parameter(version)}";
        return IsByOrigin(index)
            ? filter.Where($"p.origin IN ({origins})")
            : filter.Where($"+p.origin IN ({origins})").OfTenant(tenant);
    }

    private static bool IsByOrigin(string index) => index is "origin" or "rejection";

    /// <summary>Compares names as the catalog does.</summary>
    public static int CompareNames(string left, string right) =>
        ByteOrder.Compare(Encoding.UTF8.GetBytes(left), Encoding.UTF8.GetBytes(right));

    /// <summary>Compares programs as the catalog does for an order.</summary>
    private static Comparer<ProgramRecord> ComparerOf(ProgramOrder order) =>
        Comparer<ProgramRecord>.Create(
            (left, right) =>
            {
                int byTime = order == ProgramOrder.Name ? 0 : left.Origin.CreatedAt.CompareTo(right.Origin.CreatedAt);
                int ascending = byTime != 0 ? byTime : CompareNames(left.Id.Name, right.Id.Name);
                return order == ProgramOrder.Newest ? -ascending : ascending;
            }
        );

    /// <summary>Orders programs as the catalog does.</summary>
    public static IEnumerable<ProgramRecord> OrderByName(IEnumerable<ProgramRecord> programs) =>
        programs.OrderBy(program => Encoding.UTF8.GetBytes(program.Id.Name), ByteOrder);

    /// <remarks>It steps from one tenant to the next in the index.</remarks>
    public static Task<IReadOnlyList<string>> ListDueTenantsAsync(SqlDatabase database, DateTimeOffset until)
    {
        const string Waiting = """
            FROM iridium_program p {index iridium_program_tenant_wake}
            WHERE p.wake_at IS NOT NULL AND p.suspension IS NULL
            """;
        return database.QueryAsync(
            $"""
            WITH RECURSIVE waiting (id) AS (
                SELECT (SELECT MIN(p.tenant) {Waiting})
                UNION ALL SELECT (SELECT MIN(p.tenant) {Waiting} AND p.tenant > waiting.id) FROM waiting
                    WHERE waiting.id IS NOT NULL)
            SELECT t.name FROM waiting JOIN iridium_tenant t ON t.id = waiting.id
            WHERE t.is_suspended = 0 AND (SELECT MIN(p.wake_at) {Waiting} AND p.tenant = t.id) <= $1
            """,
            row => row.Text(),
            until
        );
    }

    public static Task<IReadOnlyList<DueProgram>> ListDueAsync(
        SqlDatabase database,
        DateTimeOffset until,
        DueProgram? after,
        int limit,
        string? tenant
    )
    {
        string rows = tenant is null
            ? "{index iridium_program_wake} WHERE $5 = ''"
            : "{index iridium_program_tenant_wake} WHERE p.tenant = (SELECT id FROM iridium_tenant WHERE name = $5)";
        string select = $$"""
            SELECT (SELECT t.name FROM iridium_tenant t WHERE t.id = p.tenant) AS tenant, p.name, p.instance, p.wake_at
            FROM iridium_program p {{rows}}
                AND (SELECT t.is_suspended FROM iridium_tenant t WHERE t.id = p.tenant) = 0 AND p.wake_at <= $1
                AND p.suspension IS NULL
                AND {{CatalogTable.IsVisible}}
            """;

        // Two ranges, because SQLite would seek only by the time of a row value, and many programs can be due at the
        // same time.
        return database.QueryAsync(
            $"""
            SELECT * FROM ({select} AND p.wake_at = $2 AND p.instance > $3 ORDER BY p.wake_at, p.instance LIMIT $4) tied
            UNION ALL SELECT * FROM ({select} AND p.wake_at > $2 ORDER BY p.wake_at, p.instance LIMIT $4) later
            ORDER BY wake_at, instance LIMIT $4
            """,
            row => new DueProgram(new ProgramId(row.Text(), row.Text()), row.Long(), row.Time()),
            until,
            after?.WakeAt ?? DueProgram.Stalled,
            after?.Instance ?? long.MaxValue,
            limit,
            tenant ?? ""
        );
    }

    public static Task<IReadOnlyList<long>> FindInstancesAsync(SqlDatabase database, long[] instances) =>
        database.QueryAsync(
            $$"""SELECT instance FROM iridium_program WHERE instance {in $1} AND {{CatalogTable.IsVisible}}""",
            row => row.Long(),
            instances
        );

    public static Task<IReadOnlyList<long>> FindSendingAsync(SqlDatabase database, string tenant, long[] senders)
    {
        // A program that is passivated with a message outstanding gets a wake-up time. One that was ended in the
        // catalog has a detail instead, and would send its messages after a restore.
        string isAtRest = $"""
            owner IS NULL AND wake_at IS NULL AND (status IN {StoredStatus.PassivatedCodes}
                OR (status >= {StoredStatus.FirstFinal} AND detail IS NULL))
            """;
        return database.QueryAsync(
            $$"""
            SELECT instance FROM iridium_program
            WHERE instance {in $2} AND +tenant = {{TenantTable.IdByName}} AND NOT ({{isAtRest}})
            UNION ALL SELECT sender FROM iridium_program
            WHERE tenant = {{TenantTable.IdByName}} AND sender {in $2} AND sender IS NOT NULL AND NOT ({{isAtRest}})
            """,
            row => row.Long(),
            tenant,
            senders
        );
    }
}
