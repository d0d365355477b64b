using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>A change to any number of rows. A changed row no longer meets its condition, so pages end.</summary>
/// <param name="Assignments">Null to delete the rows.</param>
internal sealed record RowChange(string Table, SqlText Index, SqlText Condition, SqlText? Assignments = null)
{
    /// <summary>The rows of a change that a commit makes itself, in a transaction that hundreds can share.</summary>
    public const int FewRows = 16;

    private const int MaxSmallBytes = 4 << 10;

    public SqlText From => $"FROM {SqlText.Raw(Table)} {Index} WHERE {Condition}";

    /// <summary>The statement for all rows, which the caller knows to fit into its transaction.</summary>
    public SqlText All => Statement(Index, Condition);

    public SqlText Page => Statement(SqlText.Empty, Db.Page(Table, Table, From));

    /// <summary>The statement for at most <see cref="FewRows"/> small rows.</summary>
    public SqlText Few =>
        Statement(
            SqlText.Empty,
            Db.Rows($"{From} AND {StoreTable.BytesOf(Table)} <= {MaxSmallBytes:literal} LIMIT {FewRows:literal}")
        );

    /// <summary>Changes a page, and returns whether rows are left or the transaction has no room for more.</summary>
    /// <remarks>A page can miss a row that another transaction is changing, so its size proves nothing.</remarks>
    public async ValueTask<bool> TakePageAsync(SqlTransaction transaction) =>
        await transaction.ChangePageAsync(Page) || await transaction.FindAsync<bool>($"SELECT TRUE {From} LIMIT 1");

    private SqlText Statement(SqlText index, SqlText rows) =>
        Assignments is null
            ? (SqlText)$"DELETE FROM {SqlText.Raw(Table)} {index} WHERE {rows}"
            : (SqlText)$"UPDATE {SqlText.Raw(Table)} {index} SET {Assignments} WHERE {rows}";
}
