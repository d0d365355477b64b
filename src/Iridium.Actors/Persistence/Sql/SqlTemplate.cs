using System.Collections.Concurrent;

namespace Iridium.Actors.Persistence.Sql;

/// <summary>
/// The text of a <see cref="SqlText"/>, with a question mark for each parameter. Templates are interned, so a statement
/// that is run again finds its prepared form without building a string (benchmark `instances`).
/// </summary>
internal sealed class SqlTemplate
{
    private static readonly ConcurrentDictionary<(SqlTemplate Start, object Last), SqlTemplate> Interned = new();

    private readonly SqlTemplate? _start;
    private readonly object? _last;

    /// <summary>The latest result of <see cref="Then"/>. Most templates have only one, so this saves hashing.</summary>
    private SqlTemplate? _next;

    private SqlTemplate(SqlTemplate? start, object? last) => (_start, _last) = (start, last);

    public static SqlTemplate Empty { get; } = new(null, null);

    /// <summary>The position of each column of the result, by name. It is null until a row has been read.</summary>
    public Dictionary<string, int>? Columns { get; set; }

    /// <param name="next">A string or a template.</param>
    public SqlTemplate Then(object next) =>
        _next is { } known && ReferenceEquals(known._last, next)
            ? known
            : _next = Interned.GetOrAdd((this, next), static parts => new SqlTemplate(parts.Start, parts.Last));

    public override string ToString() => $"{_start}{_last}";
}
