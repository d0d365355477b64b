using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging.Abstractions;
using SQLitePCL;

namespace Iridium.Actors.Tests.Store;

public sealed class PreparedStatementTests
{
    /// <remarks>SQLite calls an authorizer only while it compiles, and a store in memory has one connection.</remarks>
    [Fact]
    public async Task Sqlite_compiles_the_read_of_an_instances_events_only_once()
    {
        await using var store = new ProgramStore(new StoreOptions { Location = ":memory:" }, NullLogger.Instance);
        var queue = new InboxQueue(new ProgramId("acme", "rules/ada"));
        int compilations = 0;
        await store.Database.WriteAsync(ProgramId.DefaultTenant, "test", transaction =>
            ValueTask.FromResult(
                raw.sqlite3_set_authorizer(((SqliteSession)transaction).Connection.Handle, Count, null)
            )
        );
        await store.Inbox.ReadAsync(queue);
        Assert.NotEqual(0, compilations);
        compilations = 0;

        await store.Inbox.ReadAsync(queue, from: 7);

        Assert.Equal(0, compilations);

        int Count(object state, int action, string table, string column, string database, string trigger)
        {
            if (action == raw.SQLITE_SELECT)
                compilations++;
            return raw.SQLITE_OK;
        }
    }
}
