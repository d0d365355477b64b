using System.Collections.Concurrent;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// The text of a <see cref="SqlText"/>, with a question mark for each parameter. Templates are interned, so a statement
/// that is run again finds its prepared form without building a string (benchmark `instances`).
/// </summary>
/// <remarks>
/// The source bounds the number of interned templates, so nothing evicts them. A list whose length depends on data
/// would break that: it starts from <see cref="Transient"/>.
/// </remarks>
internal sealed class SqlTemplate
{
    private static readonly ConcurrentDictionary<(SqlTemplate Start, object Last), SqlTemplate> Interned = new();

    private readonly SqlTemplate? _start;
    private readonly object? _last;

    /// <summary>The latest result of <see cref="Then"/>. Most templates have only one, so this saves hashing.</summary>
    private SqlTemplate? _next;

    private bool? _isSelect;

    private SqlTemplate(SqlTemplate? start, object? last) => (_start, _last) = (start, last);

    public static SqlTemplate Empty { get; } = new(null, null);

    /// <summary>An empty template that makes each template that contains it transient.</summary>
    public static SqlTemplate Transient { get; } = new(null, null) { IsTransient = true };

    /// <summary>Whether it is built anew for each statement. No cache may keep it.</summary>
    public bool IsTransient { get; private init; }

    /// <summary>The position of each column of the result, by name. It is null until a row has been read.</summary>
    public Dictionary<string, int>? Columns { get; set; }

    /// <summary>Whether it is a query that changes nothing.</summary>
    public bool IsSelect => _isSelect ??= ToString().StartsWith("SELECT", StringComparison.Ordinal);

    /// <summary>
    /// The <see cref="StoreTable"/> from which it deletes, or whose runs or notices it updates, without returning rows;
    /// otherwise empty. Those are updated in pages, and SQLite writes a whole row again for any change.
    /// </summary>
    public string Overwrites =>
        field ??= ToString().Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) switch
        {
            var words when words.Contains("RETURNING") => "",
            ["DELETE", _, var name, ..] when StoreTable.All.Any(table => table.Name == name) => name,
            ["UPDATE", var name and ("iridium_run" or "iridium_inbox"), ..] => name,
            _ => "",
        };

    /// <summary>The statement in PostgreSQL's dialect. It is null until it has been sent.</summary>
    public string? PostgreSql { get; set; }

    /// <param name="next">A string or a template.</param>
    public SqlTemplate Then(object next)
    {
        if (_next is { } known && ReferenceEquals(known._last, next))
            return known;
        if (IsTransient || next is SqlTemplate { IsTransient: true })
            return new SqlTemplate(this, next) { IsTransient = true };
        return _next = Interned.GetOrAdd((this, next), static parts => new SqlTemplate(parts.Start, parts.Last));
    }

    public override string ToString() => $"{_start}{_last}";
}
