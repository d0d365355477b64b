using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

public sealed class StoreSessionTests
{
    [Fact]
    public async Task A_refresh_that_a_shutdown_overtakes_logs_no_warning()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location);
        StoreSession session = node.Services.Session;
        await session.DemandAsync();

        await session.CloseAsync();
        await session.RefreshAsync();

        Assert.Contains("it is closed", session.Problem);
        Assert.DoesNotContain(node.Log, line => line.Contains("it is closed"));
    }

    [Fact]
    public async Task An_outage_is_logged_once_in_whatever_words_its_attempts_fail()
    {
        using var store = new TestStore();
        var faults = new FaultyStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, build: iridium =>
            faults.Install(iridium, store.Location)
        );
        await node.Services.Session.DemandAsync();

        await FailAsync("attempt 1", new Npgsql.NpgsqlException("reading", new EndOfStreamException()));
        await FailAsync("attempt 2", new Npgsql.NpgsqlException("connecting", new TimeoutException()));
        await FailAsync("attempt 3", new TimeoutException());
        await FailAsync("attempt 4", new Npgsql.PostgresException("password", "FATAL", "FATAL", "28P01"));
        faults.Before = FaultyStore.Pass;

        Assert.Equal(
            ["1", "4"],
            node.Log.Where(line => line.Contains("attempt")).Select(line => line.Split("attempt ")[1][..1])
        );

        Task FailAsync(string message, Exception cause)
        {
            faults.Before = _ => Task.FromException(new StoreUnavailableException(message, cause));
            return TestNode.Until(async () =>
            {
                await node.Services.Session.RefreshAsync();
                return node.Services.Session.Problem == message;
            });
        }
    }
}
