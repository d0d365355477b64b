namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>The current row of a query. Its columns are read by name, so an expression needs an alias.</summary>
internal abstract class SqlRow
{
    private const int Ambiguous = -1;

    /// <summary>The query, which remembers the positions of its columns.</summary>
    public SqlTemplate Query { get; set; } = SqlTemplate.Empty;

    /// <summary>The size of the query's transaction, to which it adds the values that are read.</summary>
    public TransactionSize? Size { get; set; }

    protected abstract int ColumnCount { get; }

    /// <summary>Reads the only column as a number, a string or bytes, or else the whole row as a record.</summary>
    public T As<T>() =>
        !typeof(T).IsValueType && typeof(T) != typeof(string) && typeof(T) != typeof(byte[]) ? RowMapper<T>.Read(this)
        : IsNull(0) ? default!
        : (T)Value(0, typeof(T))!;

    /// <returns>Null if the column is null.</returns>
    public object? Value(string column, Type type) => Value(Find(column), type);

    public long Long(string column) => GetLong(Find(column));

    public int Int(string column) => checked((int)Long(column));

    public bool Bool(string column) => Long(column) != 0;

    public DateTimeOffset Time(string column) => GetTime(Find(column));

    /// <summary>Reads a kind or a state; see <see cref="StoredName"/>.</summary>
    public T Named<T>(string column)
        where T : struct, Enum => StoredName.Parse<T>(Text(column));

    public string Text(string column) => ReadText(Find(column));

    public byte[] Bytes(string column) => ReadBytes(Find(column));

    /// <summary>Reads a string that was written as <c>{text:encoded}</c>.</summary>
    public string Decoded(string column) => ColumnCodec.DecodeText(Bytes(column));

    public long? LongOrNull(string column) => IsNull(Find(column)) ? null : Long(column);

    public DateTimeOffset? TimeOrNull(string column) => IsNull(Find(column)) ? null : Time(column);

    public string? TextOrNull(string column) => IsNull(Find(column)) ? null : Text(column);

    public byte[]? BytesOrNull(string column) => IsNull(Find(column)) ? null : Bytes(column);

    public string? DecodedOrNull(string column) => IsNull(Find(column)) ? null : Decoded(column);

    protected abstract string GetName(int column);

    protected abstract bool IsNull(int column);

    /// <summary>Reads an integer, or a Boolean as 0 or 1.</summary>
    protected abstract long GetLong(int column);

    protected virtual DateTimeOffset GetTime(int column) => DateTimeOffset.UnixEpoch.AddTicks(GetLong(column));

    protected abstract string GetText(int column);

    protected abstract byte[] GetBytes(int column);

    private string ReadText(int column)
    {
        string text = GetText(column);
        Size?.AddValue(text.Length);
        return text;
    }

    private byte[] ReadBytes(int column)
    {
        byte[] bytes = GetBytes(column);
        Size?.AddValue(bytes.Length);
        return bytes;
    }

    private object? Value(int column, Type type) =>
        IsNull(column) ? null
        : type == typeof(long) || type == typeof(long?) ? GetLong(column)
        : type == typeof(int) || type == typeof(int?) ? checked((int)GetLong(column))
        : type == typeof(bool) ? GetLong(column) != 0
        : type == typeof(string) ? ReadText(column)
        : type == typeof(byte[]) ? ReadBytes(column)
        : type == typeof(DateTimeOffset) || type == typeof(DateTimeOffset?) ? GetTime(column)
        : type == typeof(BlobHash) ? new BlobHash(GetText(column))
        : throw new NotSupportedException($"No column can be read as {type.Name}.");

    private int Find(string column) =>
        (Query.Columns ??= ReadColumns()).TryGetValue(column, out int position) && position != Ambiguous
            ? position
            : throw new InvalidOperationException($"This query must have exactly one column '{column}': {Query}");

    private Dictionary<string, int> ReadColumns() =>
        Enumerable
            .Range(0, ColumnCount)
            .GroupBy(GetName)
            .ToDictionary(same => same.Key, same => same.Count() == 1 ? same.First() : Ambiguous);
}
