using System.Text;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Reads pages of the catalog. Each filter is a range of an index that is already in the order of the page.
/// </summary>
internal static class CatalogQueries
{
    private static readonly Comparer<byte[]> ByteOrder = Comparer<byte[]>.Create(
        (left, right) => left.AsSpan().SequenceCompareTo(right)
    );

    private static readonly ProgramStatus[] StoredStatuses =
    [
        .. Enum.GetValues<ProgramStatus>().Where(status => status != ProgramStatus.Suspended),
    ];

    public static async ValueTask<IReadOnlyList<ProgramRecord>> ListAsync(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery query,
        int limit
    )
    {
        // No name contains these, and PostgreSQL rejects them.
        if (!IsStorable(query.NamePrefix) || !IsStorable(query.Deployment))
            return [];
        if (query.Deployment is null)
            return AddPage(transaction, tenant, query, origin: null, limit).Rows;

        // The index is by origin and status, so a deployment is a few ranges, whose first pages are merged.
        ProgramStatus[] statuses = query.Status is { } only ? [only] : StoredStatuses;
        List<SqlQuery<ProgramRecord>> pages = [];
        foreach (
            long origin in await OriginTable
                .ListAsync(transaction, tenant, query.Deployment, query.Version)
                .ConfigureAwait(false)
        )
        {
            if (query.HasFailure || query.HasRejectedUpgrade)
                pages.Add(AddPage(transaction, tenant, query, origin, limit));
            else
                pages.AddRange(
                    statuses.Select(status =>
                        AddPage(transaction, tenant, query with { Status = status }, origin, limit)
                    )
                );
        }
        await transaction.FlushAsync().ConfigureAwait(false);
        return [.. OrderByName(pages.SelectMany(page => page.Rows)).Take(limit)];
    }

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
            after?.WakeAt ?? DateTimeOffset.MinValue,
            after?.Instance ?? long.MinValue,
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
            owner IS NULL AND wake_at IS NULL AND (status = {(int)ProgramStatus.Passivated}
                OR (status >= {(int)ProgramStatus.Completed} AND detail IS NULL))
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

    private static SqlQuery<ProgramRecord> AddPage(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery query,
        long? origin,
        int limit
    )
    {
        List<SqlValue> arguments = [];
        List<string> conditions = [ImportTable.IsPublished("iridium_program")];
        if (origin is null || query.HasFailure || query.Status == ProgramStatus.Suspended)
            Where("tenant = (SELECT id FROM iridium_tenant WHERE name = ?)", tenant);
        if (origin is not null)
            Where("origin = ?", origin);
        else
            conditions.Add(CatalogTable.IsVisible);
        if (query.HasRejectedUpgrade)
            conditions.Add("rejection IS NOT NULL");
        if (query.Status == ProgramStatus.Suspended)
            conditions.Add("suspension IS NOT NULL");
        else if (query.Status is { } status)
            Where("status = ?", (long)status);

        // One lower bound, because SQLite would seek to either of two and filter by the other.
        string prefix = query.NamePrefix ?? "";
        string after = (query.After ?? "").Split('\0')[0];
        if (ByteOrder.Compare(Encoding.UTF8.GetBytes(after), Encoding.UTF8.GetBytes(prefix)) >= 0)
            Where("name > ?", Repair(after));
        else
            Where("name >= ?", prefix);
        if (Successor(prefix) is { } end)
            Where("name < ?", end);

        // Passivated programs are most of the catalog, so the status index omits them: they are found by walking the
        // names.
        (string index, string? predicate) = query switch
        {
            { HasFailure: true } => ("failure", "last_failure IS NOT NULL"),
            { HasRejectedUpgrade: true } => ("rejection", null),
            { Status: ProgramStatus.Suspended } => ("suspended", null),
            _ when origin is not null => ("origin", null),
            { Status: not (null or ProgramStatus.Passivated) } => (
                "status",
                $"status <> {(int)ProgramStatus.Passivated}"
            ),
            _ => ("name", null),
        };
        if (predicate is not null)
            conditions.Add(predicate);
        arguments.Add(limit);
        return transaction.Add(
            $$"""
            SELECT {{CatalogTable.Columns}}
            FROM (SELECT * FROM iridium_program {index iridium_program_{{index}}} WHERE {{string.Join(
                " AND ",
                conditions
            )}}
                ORDER BY name LIMIT ${{arguments.Count}}) p
            JOIN iridium_origin o ON o.id = p.origin ORDER BY p.name
            """,
            row => CatalogTable.Read(row, tenant),
            [.. arguments]
        );

        void Where(string condition, SqlValue argument)
        {
            arguments.Add(argument);
            conditions.Add(condition.Replace("?", $"${arguments.Count}"));
        }
    }

    private static bool IsStorable(string? text) => text is null || (!text.Contains('\0') && Repair(text) == text);

    private static string Repair(string text) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the first string after all that start with a prefix; null if there is none.</summary>
    private static string? Successor(string prefix)
    {
        while (prefix.Length > 0)
        {
            Rune.DecodeLastFromUtf16(prefix, out Rune last, out int length);
            prefix = prefix[..^length];
            if (last.Value < 0x10FFFF)
                return prefix + new Rune(last.Value == 0xD7FF ? 0xE000 : last.Value + 1);
        }
        return null;
    }
}
