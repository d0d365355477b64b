using System.Runtime.CompilerServices;

namespace Iridium.Actors.Engine.Store.Sql;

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

    /// <summary>The values and the parts that have arguments, in their order.</summary>
    private SqlValue[] _holes;
    private int _count;

    public SqlText(int literalLength, int formattedCount) =>
        _holes = formattedCount == 0 ? [] : new SqlValue[formattedCount];

    public static SqlText Empty { get; } = new(0, 0);

    public SqlTemplate Template { get; private set; } = SqlTemplate.Empty;

    /// <summary>Returns SQL that the source has as a string, such as a migration or the name of a table.</summary>
    public static SqlText Raw(string sql, params SqlValue[] arguments) =>
        new(0, 0)
        {
            Template = SqlTemplate.Empty.Then(sql),
            _holes = arguments,
            _count = arguments.Length,
        };

    /// <summary>Returns a part if a condition holds, and otherwise nothing.</summary>
    public static SqlText If(bool condition, SqlText part) => condition ? part : Empty;

    /// <summary>Returns one of two parts. Unlike the operator <c>?:</c>, it does not turn them into strings.</summary>
    public static SqlText If(bool condition, SqlText part, SqlText otherwise) => condition ? part : otherwise;

    /// <summary>Joins a list that can depend on a request. A statement that has one is prepared for each run.</summary>
    public static SqlText Join(string separator, IEnumerable<SqlText> parts)
    {
        SqlText[] all = [.. parts];
        var joined = new SqlText(0, all.Length) { Template = SqlTemplate.Transient };
        foreach ((int index, SqlText part) in all.Index())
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
        _holes[_count++] = value;
    }

    public void AppendFormatted(SqlText part)
    {
        Template = Template.Then(part.Template);
        if (part._count > 0)
            _holes[_count++] = SqlValue.Of(part);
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
        var list = new SqlText(0, format == "names" ? 0 : columns.Length);
        for (int index = 0; index < columns.Length; index++)
        {
            if (index > 0)
                list.AppendLiteral(", ");
            if (format != "values")
                list.AppendLiteral(columns[index].Name);
            if (format == "assignments")
                list.AppendLiteral(" = ");
            if (format != "names")
                list.AppendFormatted(columns[index].Value);
        }
        AppendFormatted(list);
    }

    /// <summary>Adds an argument for each parameter to a list, and returns the list.</summary>
    public List<SqlValue> CopyArgumentsTo(List<SqlValue> arguments)
    {
        foreach (SqlValue hole in _holes.AsSpan(0, _count))
        {
            if (hole.Part is { } part)
                part.CopyArgumentsTo(arguments);
            else
                arguments.Add(hole);
        }
        return arguments;
    }

    public void CountArguments(TransactionSize size)
    {
        foreach (SqlValue hole in _holes.AsSpan(0, _count))
        {
            if (hole.Part is { } part)
                part.CountArguments(size);
            else
                size.AddValue(hole.Length);
        }
    }

    public override string ToString() => Template.ToString();
}
