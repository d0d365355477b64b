using System.Text;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Store;

/// <summary>The conditions on the catalog that a query stands for, and the index that finds those rows.</summary>
internal sealed class CatalogFilter
{
    /// <summary>Stands for the index of labels, which is not one of the catalog's.</summary>
    private const string LabelIndex = "label";

    /// <summary>Stands for the primary key.</summary>
    private const string KeyIndex = "key";

    private readonly ProgramQuery _query;
    private readonly SqlText[] _labels;
    private readonly List<SqlText> _conditions = [];
    private string? _tenant;

    /// <summary>Adds every condition of the query, except those on the deployment and the status.</summary>
    public CatalogFilter(ProgramQuery query)
    {
        _query = query;
        _labels = [.. query.Labels?.Select(label => LabelTable.IsLabel(label.Key, label.Value)) ?? []];
        if (query.FailureGroup is { } group)
            _labels = [LabelTable.IsInGroup(group), .. _labels];
        if (query.Instances is { } instances)
            Where($"p.instance IN {instances}");
        if (query.Parent is { } parent)
            Where($"p.parent = {DeletionLog.SubjectOf(parent)} AND p.parent IS NOT NULL");
        if (query.HasFailure)
            Where($"p.last_failure IS NOT NULL");
        if (query.HasFailedRun)
            Where(
                $"""
                EXISTS (SELECT 1 FROM iridium_run f {Db.Index("iridium_run_instance")}
                    WHERE f.tenant = p.tenant AND f.instance = p.instance
                        AND {Db.Unindexed("f.status")} IN ('failed', 'raised'))
                """
            );
        if (query.HasRejectedUpgrade)
            Where($"p.rejection IS NOT NULL");
        if (query.Status == ProgramStatus.Suspended)
            Where($"{PauseTable.OfProgram} IS NOT NULL");
        if (query.WaitingAt is { } place)
            Where($"p.waits_at = {place.ToString():encoded} AND p.waits_at IS NOT NULL");
        // This is the condition of the index by time.
        if (
            query.Order is ProgramOrder.Newest or ProgramOrder.Oldest
            || (query.CreatedSince ?? query.CreatedBefore) is not null
        )
            Where($"p.origin <> 0");
        if (query.CreatedSince is { } since)
            Where($"p.created_at >= {since}");
        if (query.CreatedBefore is { } before)
            Where($"p.created_at < {before}");
    }

    /// <summary>
    /// The index that holds only the rows of a rare condition, by name; null if the query has no such condition.
    /// </summary>
    public string? NarrowIndex =>
        _query switch
        {
            { Instances: not null } => KeyIndex,
            { Parent: not null } => "parent",
            _ when _labels.Length > 0 => LabelIndex,
            { WaitingAt: not null } => "waiting",
            { HasFailure: true } => "failure",
            { HasRejectedUpgrade: true } => "rejection",
            _ => null,
        };

    /// <summary>Whether any row can match. No name has these characters, and PostgreSQL rejects them.</summary>
    public static bool IsPossible(ProgramQuery query) => IsStorable(query.NamePrefix) && IsStorable(query.Deployment);

    public CatalogFilter Where(SqlText condition)
    {
        _conditions.Add(condition);
        return this;
    }

    public CatalogFilter OfTenant(string tenant)
    {
        _tenant = tenant;
        return this;
    }

    /// <summary>Returns the ORDER BY clause for the rows that an index finds.</summary>
    /// <param name="index">Null for rows of the catalog alone.</param>
    public SqlText OrderOf(string? index) =>
        _query.Order switch
        {
            ProgramOrder.Newest => (SqlText)$"ORDER BY p.created_at DESC, p.name DESC",
            ProgramOrder.Oldest => (SqlText)$"ORDER BY p.created_at, p.name",
            _ => (SqlText)$"ORDER BY {TableOf(index)}.name",
        };

    /// <summary>
    /// Completes the filter for an index, and returns the FROM and WHERE clauses, in which a program is <c>p</c>.
    /// </summary>
    public SqlText Rows(string index)
    {
        if (_tenant is not null)
            Where($"{TableOf(index)}.tenant = {TenantTable.IdOf(_tenant)}");
        LimitNames($"{TableOf(index)}.name");
        LimitTimes();
        foreach ((int position, SqlText hasTerm) in _labels.Index())
        {
            SqlText label = $"l.instance = p.instance AND {hasTerm}";
            bool isJoined = index == LabelIndex && position == 0;
            Where(
                SqlText.If(
                    isJoined,
                    label,
                    $"EXISTS (SELECT 1 FROM iridium_label l WHERE l.tenant = p.tenant AND {label})"
                )
            );
        }
        SqlText tables = index switch
        {
            LabelIndex => (SqlText)$"iridium_label l {Db.Index("iridium_label_term")} CROSS JOIN iridium_program p",
            KeyIndex => (SqlText)$"iridium_program p {Db.ByKey}",
            "name" => (SqlText)$"iridium_program p {Db.ByName}",
            _ => (SqlText)$"iridium_program p {Db.Index("iridium_program_" + index)}",
        };
        return $"FROM {tables} WHERE {SqlText.Join(" AND ", _conditions)}";
    }

    private static SqlText TableOf(string? index) => SqlText.Raw(index == LabelIndex ? "l" : "p");

    private void LimitNames(SqlText column)
    {
        // One lower bound, because SQLite would seek to either of two and filter by the other.
        string prefix = _query.NamePrefix ?? "";
        string after = _query is { Order: ProgramOrder.Name, After: { } name } ? name.Split('\0')[0] : "";
        if (CatalogQueries.CompareNames(after, prefix) >= 0)
            Where($"{column} > {Repair(after)}");
        else
            Where($"{column} >= {prefix}");
        if (Successor(prefix) is { } end)
            Where($"{column} < {end}");
    }

    private void LimitTimes()
    {
        if (_query.ParseTimePosition() is not var (createdAt, name))
            return;
        SqlText beyond = SqlText.Raw(_query.Order == ProgramOrder.Newest ? "<" : ">");
        Where($"p.created_at {beyond}= {createdAt}");
        Where($"(p.created_at {beyond} {createdAt} OR p.name {beyond} {Repair(name)})");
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
