using Iridium.Tests;
using Npgsql;

namespace Iridium.MultiNode.Processes;

/// <summary>The stories about the store prove nothing unless their faults are what they claim to be.</summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class PostgresProxyTests : IAsyncLifetime
{
    private PostgresServer _server = null!;
    private PostgresProxy _proxy = null!;

    public async Task InitializeAsync()
    {
        _server = await PostgresServer.StartAsync();
        _proxy = new PostgresProxy(_server.Restricted);
        await _server.ExecuteAsync("CREATE TABLE numbers (n int)");
    }

    public async Task DisposeAsync()
    {
        _proxy.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_stalled_batch_leaves_an_active_backend_and_a_lost_reply_leaves_a_commit()
    {
        await InsertAsync(1);
        Assert.Equal(1, _proxy.RoundTrips);
        Assert.Equal(1, _proxy.Count("^INSERT"));

        Task lost = _proxy.LoseCommitReply("INSERT", skip: 1);
        await InsertAsync(2);
        await Assert.ThrowsAsync<NpgsqlException>(() => InsertAsync(4));
        await lost.WaitAsync(NodeProcess.Timeout);

        foreach (
            Func<Task> stall in (Func<Task>[])
                [() => _proxy.StallAfter("INSERT"), () => _proxy.StallBeforeCommit("INSERT")]
        )
        {
            Task stalled = stall();
            await Assert.ThrowsAsync<NpgsqlException>(() =>
                InsertAsync(8, "Command Timeout=1;Cancellation Timeout=-1")
            );
            await stalled.WaitAsync(NodeProcess.Timeout);
        }
        Assert.Equal(7, await _server.ScalarAsync("SELECT SUM(n) FROM numbers"));
        Assert.Equal(
            2,
            await _server.ScalarAsync(
                "SELECT COUNT(*) FROM pg_stat_activity WHERE state = 'active' AND backend_xid IS NOT NULL"
            )
        );
    }

    [Fact]
    public async Task Only_a_lagging_replica_and_a_backup_lose_commits()
    {
        await _server.AddReplicaAsync(synchronous: true);
        await InsertAsync(1);
        await _server.FailOverAsync(_proxy);

        await _server.AddReplicaAsync();
        await InsertAsync(2);
        await _server.LagAsync();
        await InsertAsync(4);
        await _server.FailOverAsync(_proxy);

        string backup = Path.GetTempFileName();
        await _server.DumpAsync(backup);
        await InsertAsync(8);
        await _server.RestoreAsync(backup);
        File.Delete(backup);

        await using var pooled = new NpgsqlConnection($"{_server.RestrictedThroughPgBouncer};Pooling=false");
        await pooled.OpenAsync();
        await using var sum = new NpgsqlCommand("SELECT SUM(n) FROM numbers", pooled);
        Assert.Equal(3L, await sum.ExecuteScalarAsync());
    }

    private async Task InsertAsync(int number, string settings = "")
    {
        await using NpgsqlDataSource source = new NpgsqlSlimDataSourceBuilder($"{_proxy.ConnectionString};{settings}")
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
        await using NpgsqlCommand command = source.CreateCommand(
            $"BEGIN; INSERT INTO numbers VALUES ({number}); COMMIT"
        );
        await command.ExecuteNonQueryAsync();
    }
}
