using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Counts the rows that a transaction returns or changes, and the bytes that it sends, reads or overwrites. Others wait
/// for as long as it runs, so one that exceeds <see cref="Bound"/> is a bug: its work must be divided into pages.
/// </summary>
internal sealed class TransactionSize
{
    /// <summary>The most that a transaction may cost; see <see cref="FairQueue.CostOf"/>.</summary>
    public const long Bound = 16 << 20;

    /// <summary>The cost at which work that can be divided continues in another transaction.</summary>
    public const long Page = Bound / 8;

    /// <summary>The rows that fill a <see cref="Page"/>.</summary>
    public const int PageRows = (int)(Page >> 10);

    /// <summary>
    /// The most that one value counts toward the bound. A payload or a snapshot cannot be divided and has a limit of
    /// its own, and a program must commit its input, its result and its snapshot together.
    /// </summary>
    private const long MaxValueBytes = Bound / 8;

    private long _boundedBytes;
    private long _changedCost;

    /// <summary>False for the frequent transactions that tenants share, whose changes must stay cheap.</summary>
    public bool CountsRemovals { get; init; }

    public long Rows { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>
    /// Whether it has changed a page of rows or bytes. What it has only read does not count, because a repetition
    /// would read that again, and never end.
    /// </summary>
    public bool HasChangedPage => _changedCost >= Page;

    /// <summary>The statement during which it has exceeded the bound; null if it has not.</summary>
    public SqlTemplate? ExceededBy { get; private set; }

    public void AddValue(long bytes)
    {
        Bytes += bytes;
        _boundedBytes += Math.Min(bytes, MaxValueBytes);
    }

    /// <summary>Adds the values of a deleted or updated row, and returns their size. SQLite overwrites them.</summary>
    public long AddRemoval(long bytes)
    {
        _changedCost += FairQueue.CostOf(rows: 1, bytes);
        AddValue(bytes);
        return bytes;
    }

    public void AddChanges(long rows, SqlText statement)
    {
        _changedCost += FairQueue.CostOf(rows, bytes: 0);
        AddRows(rows, statement);
    }

    /// <summary>Adds rows of a statement, after their values.</summary>
    public void AddRows(long rows, SqlText statement)
    {
        Rows += rows;
        if (FairQueue.CostOf(Rows, _boundedBytes) > Bound)
            ExceededBy ??= statement.Template;
    }
}
