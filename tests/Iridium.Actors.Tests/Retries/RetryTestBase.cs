using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Retries;

/// <summary>A shop whose workflow <c>order</c> fails, and is then fixed.</summary>
/// <remarks>A line that ends with <c># bug</c> is missing from the fix.</remarks>
public abstract class RetryTestBase : IAsyncLifetime
{
    private protected const string Header = """
        import asyncio, host, time, uuid
        from iridium import HostError, call, instance, migration, send, until
        log = []
        def state(): return " ".join(log)

        """;

    private protected const string Charging = """
        async def place():
            log.append("placed")
            receipt = await call(host.step, "charge")
            raise KeyError("sku")  # bug
            await call(host.step, "ship")
            return receipt
        """;

    private protected const string Shipping = """
        async def place():
            await call(host.step, "charge")
            return await call(host.step, "ship")
        """;

    private protected const string Parcel = """
        def send_parcel():
            log.append("packed")
            host.step("pack")
            raise KeyError("label")  # bug
            return host.step("post")
        """;

    private protected const string WithParcel = """
        async def place():
            await call(host.step, "charge")
            return await call(instance("parcel").send_parcel)
        """;

    private protected RetryShop Shop { get; } = new();

    private protected ProgramHandle Order => Shop.Client.GetProgram("order");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Shop.DisposeAsync();

    private protected static bool IsHistoryRead(FaultyStore.Operation operation) =>
        operation.Name == nameof(HistoryReader.LoadAllAsync);

    private protected async Task<CallId> SendAsync(string source)
    {
        if (!Shop.IsStarted)
            await Shop.StartAsync();
        await Shop.DeployAsync("order", Header + source);
        return await Order.SendAsync("place", []);
    }

    private protected async Task<ProgramHandle> StartParcelAsync(string source)
    {
        await Shop.StartAsync();
        await FixAsync(source, "parcel");
        return Shop.Client.GetProgram("parcel");
    }

    private protected async Task<CallId> FailAsync(string source)
    {
        CallId call = await SendAsync(source);
        await UntilFailedAsync();
        return call;
    }

    private protected Task<ProgramDescription> UntilFailedAsync() =>
        TestNode.Until(Order, order => order.OpenFailures == 1);

    private protected Task FixAsync(string source, string name = "order") =>
        Shop.DeployAsync(
            name,
            Header
                + string.Join('\n', source.Split('\n').Where(line => !line.EndsWith("# bug", StringComparison.Ordinal)))
        );

    private protected async Task<RetryRejectedException> RejectedAsync(RetryRejection reason, string? difference = null)
    {
        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync());
        Assert.True(reason == rejected.Reason, $"{rejected.Reason}: {rejected.Message}");
        if (difference is not null)
            Assert.Contains(difference, rejected.Difference);
        return rejected;
    }
}
