using System.Runtime.CompilerServices;

namespace Iridium.Actors.Persistence.Sql;

/// <summary>A statement, or a part of one, with its arguments. Write it as an interpolated string.</summary>
/// <remarks>
/// Each hole becomes a parameter, as in <c>$"SELECT name FROM iridium_tenant WHERE id = {id}"</c>. A hole that is
/// itself a <see cref="SqlText"/> is included with its parameters, and an array can follow <c>IN</c>. No string
/// converts to this type, so a value cannot become SQL by accident.
/// </remarks>
[InterpolatedStringHandler]
internal sealed class SqlText
{
    private const string Parameter = "?";

    public SqlText(int literalLength, int formattedCount) => Arguments = new List<SqlValue>(formattedCount);

    public static SqlText Empty { get; } = new(0, 0);

    public SqlTemplate Template { get; private set; } = SqlTemplate.Empty;

    /// <summary>One for each parameter, in their order.</summary>
    public List<SqlValue> Arguments { get; }

    /// <summary>Returns SQL that the source has as a string, such as a migration or the name of a table.</summary>
    public static SqlText Raw(string sql) => new(0, 0) { Template = SqlTemplate.Empty.Then(sql) };

    /// <summary>Returns a part if a condition holds, and otherwise nothing.</summary>
    public static SqlText If(bool condition, SqlText part) => condition ? part : Empty;

    /// <summary>Returns one of two parts. Unlike the operator <c>?:</c>, it does not turn them into strings.</summary>
    public static SqlText If(bool condition, SqlText part, SqlText otherwise) => condition ? part : otherwise;

    public static SqlText Join(string separator, IEnumerable<SqlText> parts)
    {
        var joined = new SqlText(0, 0);
        foreach ((int index, SqlText part) in parts.Index())
        {
            joined.AppendLiteral(index == 0 ? "" : separator);
            joined.AppendFormatted(part);
        }
        return joined;
    }

    public void AppendLiteral(string sql) => Template = Template.Then(sql);

    public void AppendFormatted(SqlValue value)
    {
        AppendLiteral(Parameter);
        Arguments.Add(value);
    }

    public void AppendFormatted(SqlText part)
    {
        Template = Template.Then(part.Template);
        Arguments.AddRange(part.Arguments);
    }

    /// <summary>
    /// Appends <c>{constant:literal}</c> as digits. A partial index serves only a query that has its condition so.
    /// </summary>
    public void AppendFormatted(long constant, string format)
    {
        Invariant.Require(format == "literal", "The format of a number is 'literal'.");
        AppendLiteral($"{constant}");
    }

    /// <summary>Appends <c>{text:encoded}</c> as a parameter for a binary column, which holds any string.</summary>
    public void AppendFormatted(string? text, string format)
    {
        Invariant.Require(format == "encoded", "The format of a string is 'encoded'.");
        SqlValue bytes = text is null ? null : ColumnCodec.Encode(text);
        AppendFormatted(bytes);
    }

    /// <summary>
    /// Appends <c>{columns:names}</c> and <c>{columns:values}</c> to an insert, or <c>{columns:assignments}</c> to an
    /// update.
    /// </summary>
    public void AppendFormatted((string Name, SqlValue Value)[] columns, string format)
    {
        Invariant.Require(format is "names" or "values" or "assignments", "A list of columns has three formats.");
        if (format != "names")
            Arguments.Capacity += columns.Length;
        for (int index = 0; index < columns.Length; index++)
        {
            if (index > 0)
                AppendLiteral(", ");
            if (format != "values")
                AppendLiteral(columns[index].Name);
            if (format == "assignments")
                AppendLiteral(" = ");
            if (format != "names")
                AppendFormatted(columns[index].Value);
        }
    }

    public override string ToString() => Template.ToString();
}
