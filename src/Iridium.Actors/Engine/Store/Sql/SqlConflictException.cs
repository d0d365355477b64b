namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// A transaction was rolled back at its own request: a statement that it required had no effect, or a statement would
/// have had to wait although the transaction avoids waiting.
/// </summary>
internal sealed class SqlConflictException(SqlStatement? statement, bool isBlocked)
    : Exception(isBlocked ? "A statement would have had to wait for a lock." : "A required statement had no effect.")
{
    /// <summary>The statement; null if the database did not name it.</summary>
    public SqlStatement? Statement => statement;

    /// <summary>Whether another transaction holds a lock that the statement needs.</summary>
    public bool IsBlocked => isBlocked;
}
