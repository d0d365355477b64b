namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>What PostgreSQL gets as one statement: one of the store's, or several independent ones.</summary>
/// <remarks>
/// Statements that are combined or required become the parts of a <c>WITH</c>, whose result has the number of rows of
/// each. The server evaluates those columns in their order, so the parts take their locks in that order too.
/// </remarks>
internal sealed class PostgreSqlCommand(SqlStatement first, HashSet<SqlStatement> required)
{
    private const string Unmet = "Iridium has fenced a write in part ";

    /// <summary>Each combination is a statement to prepare, so their length is bounded.</summary>
    private static readonly string[] Names = ["a", "b", "c", "d", "e", "f", "g", "h", "i"];

    public List<SqlStatement> Statements { get; } = [first];

    /// <summary>Whether it returns one row of counts in place of its statements' own results.</summary>
    public bool IsCounted => Statements.Count > 1 || required.Contains(first);

    public string Text
    {
        get
        {
            SqlTemplate template = IsCounted ? Count() : first.Sql.Template;
            return template.PostgreSql ??= SqlDialect.PostgreSql.Translate(template.ToString());
        }
    }

    /// <remarks>A repetition begins a new command, or each length of a list would be a combination.</remarks>
    public bool TryAdd(SqlStatement next)
    {
        bool fits =
            first.IsIndependent
            && next.IsIndependent
            && (Statements[^1].IsPreamble || next.Subject == Statements[^1].Subject)
            && Statements.Count < Names.Length
            && !Statements.Exists(earlier => earlier.Sql.Template == next.Sql.Template);
        if (fits)
            Statements.Add(next);
        return fits;
    }

    /// <summary>Returns the required statement that an error of the server names; null if it names none.</summary>
    public SqlStatement? FindUnmet(string error) =>
        Statements.Where((_, index) => error.Contains(Unmet + Names[index], StringComparison.Ordinal)).FirstOrDefault();

    private SqlTemplate Count()
    {
        SqlTemplate parts = SqlTemplate.Empty.Then("WITH ");
        SqlTemplate counts = SqlTemplate.Empty.Then(" SELECT ");
        for (int index = 0; index < Statements.Count; index++)
        {
            SqlTemplate part = Statements[index].Sql.Template;
            string separator = index == 0 ? "" : ", ";
            parts = parts.Then(separator).Then(Names[index]).Then(" AS (").Then(part);
            parts = parts.Then(part.IsSelect ? ")" : " RETURNING 1)");
            counts = counts.Then(separator).Then("(SELECT ");
            // SQL has no statement that raises an error, but this cast fails with a text that explains it in the log.
            counts = required.Contains(Statements[index])
                ? counts
                    .Then($"CAST(CASE COUNT(*) WHEN 1 THEN '1' ELSE '{Unmet}")
                    .Then(Names[index])
                    .Then("' END AS BIGINT)")
                : counts.Then("COUNT(*)");
            counts = counts.Then(" FROM ").Then(Names[index]).Then(")");
        }
        return parts.Then(counts);
    }
}
