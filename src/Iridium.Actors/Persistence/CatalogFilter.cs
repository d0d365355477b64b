using System.Text;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The conditions on the catalog that a query stands for, and the index that finds those rows.</summary>
internal sealed class CatalogFilter
{
    private readonly ProgramQuery _query;
    private readonly List<SqlValue> _arguments = [];
    private readonly List<string> _conditions = [];

    /// <summary>Adds every condition of the query, except those on the deployment and the status.</summary>
    public CatalogFilter(ProgramQuery query)
    {
        _query = query;
        if (query.HasFailure)
            Where("p.last_failure IS NOT NULL");
        if (query.HasRejectedUpgrade)
            Where("p.rejection IS NOT NULL");
        if (query.Status == ProgramStatus.Suspended)
            Where("p.suspension IS NOT NULL");
        if (query.WaitingAt is { } place)
            Where("p.waits_at = ? AND p.waits_at IS NOT NULL", ColumnCodec.Encode(place.ToString()));
        if (query.CreatedSince is { } since)
            Where("p.created_at >= ?", since);
        if (query.CreatedBefore is { } before)
            Where("p.created_at < ?", before);

        // One lower bound, because SQLite would seek to either of two and filter by the other.
        string prefix = query.NamePrefix ?? "";
        string after = (query.After ?? "").Split('\0')[0];
        if (CatalogQueries.CompareNames(after, prefix) >= 0)
            Where("p.name > ?", Repair(after));
        else
            Where("p.name >= ?", prefix);
        if (Successor(prefix) is { } end)
            Where("p.name < ?", end);
    }

    /// <summary>
    /// The index that holds only the rows of a rare condition, by name; null if the query has no such condition.
    /// </summary>
    public string? NarrowIndex =>
        _query switch
        {
            { WaitingAt: not null } => "waiting",
            { HasFailure: true } => "failure",
            { HasRejectedUpgrade: true } => "rejection",
            { Status: ProgramStatus.Suspended } => "suspended",
            _ => null,
        };

    public SqlValue[] Arguments => [.. _arguments];

    /// <summary>Whether any row can match. No name has these characters, and PostgreSQL rejects them.</summary>
    public static bool IsPossible(ProgramQuery query) => IsStorable(query.NamePrefix) && IsStorable(query.Deployment);

    public CatalogFilter Where(string condition)
    {
        _conditions.Add(condition);
        return this;
    }

    /// <param name="condition">A question mark stands for the argument.</param>
    public CatalogFilter Where(string condition, SqlValue argument) =>
        Where(condition.Replace("?", Parameter(argument)));

    public CatalogFilter OfTenant(string tenant) =>
        Where("p.tenant = (SELECT id FROM iridium_tenant WHERE name = ?)", tenant);

    public string Parameter(SqlValue argument)
    {
        _arguments.Add(argument);
        return $"${_arguments.Count}";
    }

    /// <summary>Returns the FROM and WHERE clauses, in which a program is <c>p</c>.</summary>
    public string Rows(string index) =>
        $"FROM iridium_program p {{index iridium_program_{index}}} WHERE {string.Join(" AND ", _conditions)}";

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
