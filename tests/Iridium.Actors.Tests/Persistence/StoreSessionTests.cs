using Iridium.Actors.Persistence;

namespace Iridium.Actors.Tests.Persistence;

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
}
