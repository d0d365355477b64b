namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// A pipeline of statements in one transaction. Statements run in order. Their results are available after
/// <see cref="FlushAsync"/> or the commit, each of which is one round trip.
/// </summary>
internal abstract class SqlTransaction
{
    /// <summary>What the statements that are added from now on are written for.</summary>
    public object? Subject { get; set; }

    /// <summary>Starts the timeout again, for a long read that has made progress. The database sets it.</summary>
    public Action RenewDeadline { get; set; } = () => { };

    /// <summary>A query whose result raises <see cref="SqlDatabase.LatestDeletion"/> if the write commits.</summary>
    public SqlQuery<long>? LatestDeletion { get; set; }

    /// <summary>Whether it has asked for <see cref="AdvisoryLock.Deletions"/>.</summary>
    public bool MayNumberDeletions { get; set; }

    /// <summary>Counts the statements that are added from now on. The database sets it.</summary>
    public TransactionSize? Size { get; set; }

    /// <summary>Whether a <c>WITH</c> can write, and pass the rows to the rest of its statement.</summary>
    public virtual bool CanChainWrites => false;

    /// <summary>Adds a statement that returns no rows.</summary>
    public SqlStatement Add(SqlText sql) =>
        Size is { CountsRemovals: true } size && sql.Template.Overwrites is [_, ..] table
            ? Add($"{sql} RETURNING {StoreTable.BytesOf(table)}", row => size.AddRemoval(row.As<long>()))
            : Submit(new SqlStatement(sql));

    /// <summary>
    /// Adds a statement of which only <see cref="SqlStatement.Count"/> is needed. The database may run it in the
    /// snapshot of the independent statements that directly precede it and have its <see cref="Subject"/>.
    /// </summary>
    /// <remarks>
    /// So it must not read or change a row that one of those changes, or that it could see only after they have waited
    /// for a lock.
    /// </remarks>
    public SqlStatement AddIndependent(SqlText sql) =>
        Submit(
            sql.Template.IsSelect
                ? new SqlQuery<bool>(sql, _ => true) { IsIndependent = true }
                : new SqlStatement(sql) { IsIndependent = true }
        );

    /// <summary>Adds an independent statement that those of any subject can join, because none uses its rows.</summary>
    public SqlStatement AddPreamble(SqlText sql) =>
        Submit(new SqlStatement(sql) { IsIndependent = true, IsPreamble = true });

    /// <summary>Adds a query.</summary>
    public SqlQuery<T> Add<T>(SqlText sql, Func<SqlRow, T> map) => Submit(new SqlQuery<T>(sql, map));

    /// <summary>Adds a query whose rows <see cref="SqlRow.As"/> can read.</summary>
    public SqlQuery<T> Add<T>(SqlText sql) => Add(sql, row => row.As<T>());

    /// <summary>Runs a statement now.</summary>
    /// <returns>The number of rows that it has changed.</returns>
    public async ValueTask<int> ExecuteAsync(SqlText sql)
    {
        SqlStatement statement = Add(sql);
        await FlushAsync().ConfigureAwait(false);
        return statement.Changes;
    }

    /// <summary>Runs a statement that deletes or updates a <see cref="Db.Page"/>.</summary>
    /// <returns>Whether there may be more, or the transaction has no room for a page of another table.</returns>
    public async ValueTask<bool> ChangePageAsync(SqlText sql) => await ExecuteAsync(sql) > 0 && Size!.HasChangedPage;

    /// <inheritdoc cref="ChangePageAsync" path="/returns"/>
    /// <inheritdoc cref="Db.DeletePage"/>
    public ValueTask<bool> DeletePageAsync(string table, SqlText condition) =>
        ChangePageAsync(Db.DeletePage(table, condition));

    /// <summary>Runs a query now.</summary>
    public async ValueTask<List<T>> QueryAsync<T>(SqlText sql, Func<SqlRow, T> map)
    {
        SqlQuery<T> query = Add(sql, map);
        await FlushAsync().ConfigureAwait(false);
        return query.Rows;
    }

    public ValueTask<List<T>> QueryAsync<T>(SqlText sql) => QueryAsync(sql, row => row.As<T>());

    /// <summary>Returns the first row that a query finds; the default if there is none.</summary>
    public async ValueTask<T?> FindAsync<T>(SqlText sql) =>
        (await QueryAsync<T>(sql).ConfigureAwait(false)).FirstOrDefault();

    /// <summary>
    /// Waits for a lock that is held until the transaction ends. SQLite's write lock already includes it.
    /// </summary>
    public virtual void Lock(AdvisoryLock name) { }

    /// <summary>Like <see cref="Lock(AdvisoryLock)"/>, but others that share the lock do not wait.</summary>
    public virtual void Share(AdvisoryLock name) { }

    /// <summary>
    /// Makes the transaction fail with a <see cref="SqlConflictException"/> unless the statement that was just added
    /// changes or returns exactly one row. Later statements can rely on it without a round trip.
    /// </summary>
    public abstract void Require(SqlStatement statement);

    /// <summary>
    /// Makes the transaction fail with a <see cref="SqlConflictException"/> instead of waiting long for a lock. It
    /// must be called before the first round trip.
    /// </summary>
    public virtual void AvoidWaiting() { }

    /// <summary>
    /// Says that all statements find their rows by keys, so no argument is a reason to plan one again. It must be
    /// called before the first round trip.
    /// </summary>
    public virtual void KeepPlans() { }

    /// <summary>Lets a transaction that deletes data use the space that is reserved for it on a full disk.</summary>
    public virtual void AllowReserve() { }

    /// <summary>Whether it has found the disk full, and is being repeated with that space.</summary>
    public bool IsOnReserve { get; set; }

    public abstract ValueTask FlushAsync();

    protected abstract void Enqueue(SqlStatement statement);

    private T Submit<T>(T statement)
        where T : SqlStatement
    {
        statement.Subject = Subject;
        statement.Size = Size;
        if (Size is not null)
            statement.Sql.CountArguments(Size);
        Enqueue(statement);
        return statement;
    }
}

internal enum AdvisoryLock
{
    Schema = 1,
    Blobs = 2,
    Members = 3,

    /// <summary>The numbers of deletions.</summary>
    Deletions = 5,

    /// <summary>The start and the cancellation of rollouts, which have no tenant to lock.</summary>
    Recipes = 6,
}

/// <summary>A statement and, once it has run, its result.</summary>
internal class SqlStatement(SqlText sql)
{
    public SqlText Sql => sql;

    /// <summary>The number of rows that it inserted, updated or deleted.</summary>
    public int Changes
    {
        get;
        set
        {
            field = value;
            Size?.AddChanges(ReturnsRows && !IsCounted ? 0 : Math.Max(0, value), Sql);
        }
    }

    /// <summary>The size of its transaction, to which it adds its rows.</summary>
    public TransactionSize? Size { get; set; }

    /// <summary>Whether the database has put the number of its rows into <see cref="Changes"/> instead.</summary>
    public bool IsCounted { get; set; }

    /// <inheritdoc cref="SqlTransaction.AddIndependent"/>
    public bool IsIndependent { get; init; }

    /// <inheritdoc cref="SqlTransaction.AddPreamble"/>
    public bool IsPreamble { get; init; }

    /// <inheritdoc cref="SqlTransaction.Subject"/>
    public object? Subject { get; set; }

    /// <summary>The number of rows that it returned or changed.</summary>
    public virtual int Count => Changes;

    public virtual bool ReturnsRows => false;

    public virtual void Read(SqlRow row) { }
}

/// <summary>A statement that returns rows.</summary>
internal sealed class SqlQuery<T>(SqlText sql, Func<SqlRow, T> map) : SqlStatement(sql)
{
    public List<T> Rows { get; } = [];

    public override int Count => IsCounted ? Changes : Rows.Count;

    public override bool ReturnsRows => true;

    public override void Read(SqlRow row)
    {
        row.Query = Sql.Template;
        row.Size = Size;
        Rows.Add(map(row));
        Size?.AddRows(1, Sql);
    }
}
