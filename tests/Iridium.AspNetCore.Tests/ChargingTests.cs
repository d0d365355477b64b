using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Iridium.AspNetCore.Tests;

public sealed class ChargingTests
{
    [Fact]
    public Task Responses_that_wait_are_charged_to_their_tenant_and_its_further_streams_get_429() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxBufferedBytes = 2 << 20),
        }.RunAsync(async app =>
        {
            IIridiumClient other = app.Client.ForTenant("other");
            await other.DeployAsync("cart", new ProgramSource("def echo(): pass", "cart.py"));
            await other.GetProgram("cart").CallAsync<object>("echo", []);
            (await app.SendAsync("POST /call/cart/echo")).Is(200);
            var access = new IridiumAccess(app.Application.Services);
            Pipe[] clients = [.. Enumerable.Range(0, 4).Select(_ => new Pipe(new(null, null, null, 1, 1)))];

            Task[] stalled = [.. clients.Select(client => RespondAsync(access, client))];

            Assert.Equal(3 * (224 << 10), (await UsageAsync(app)).BufferedBytes);
            Assert.Equal("MaxBufferedBytes", (await app.SendAsync("GET /programs/cart/-/output")).Is(429)["limit"]);
            (await app.SendAsync("GET /programs/cart/-/output", null, "Iridium-Tenant: other")).Is(200);
            Array.ForEach(clients, client => client.Reader.Complete());
            await Task.WhenAll(stalled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.Equal(0, (await UsageAsync(app)).BufferedBytes);
            (await app.SendAsync("GET /programs/cart/-/output")).Is(200);
        });

    [Fact]
    public Task A_large_result_is_not_converted_if_its_response_has_no_room() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxBufferedBytes = 2 << 20),
        }.RunAsync(async app =>
        {
            await app.Client.DeployAsync("large", new ProgramSource("def get(): return 'x' * 300_000", "large.py"));
            var access = new IridiumAccess(app.Application.Services);
            Pipe[] clients = [.. Enumerable.Range(0, 3).Select(_ => new Pipe(new(null, null, null, 1, 1)))];
            Task[] stalled = [.. clients.Select(client => RespondAsync(access, client))];

            var refused = await Assert.ThrowsAsync<NodeUnavailableException>(CallAsync);

            Assert.Contains("MaxBufferedBytes", refused.Message);
            Array.ForEach(clients, client => client.Reader.Complete());
            await Task.WhenAll(stalled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await CallAsync();
            Assert.Equal(0, (await UsageAsync(app)).BufferedBytes);

            Task CallAsync() =>
                access.AdmitAsync(
                    new DefaultHttpContext(),
                    "default",
                    1,
                    () => app.Client.GetProgram("large").CallAsync<string>("get", []),
                    isCostly: true
                );
        });

    [Fact]
    public Task A_list_is_charged_for_its_time_and_its_reads() =>
        new TestApplication().RunAsync(async app =>
        {
            Assert.Equal(new RequestUsage(), await UsageAsync(app));

            (await app.SendAsync("GET /programs")).Is(200);

            Assert.True(await UsageAsync(app) is { Count: 1, CpuSeconds: > 0, StoreSeconds: > 0, Rejected: 0 });
        });

    private static async Task<RequestUsage> UsageAsync(TestApplication app) =>
        (await app.Application.Services.GetRequiredService<IIridiumTenants>().GetAsync("default"))!.Requests;

    /// <summary>Writes a small response to a client that does not read.</summary>
    private static Task RespondAsync(IridiumAccess access, Pipe client)
    {
        var context = new DefaultHttpContext { Response = { Body = client.Writer.AsStream() } };
        return access.AdmitAsync(
            context,
            "default",
            1,
            () => context.Response.Body.WriteAsync(new byte[100]).AsTask(),
            isCostly: true
        );
    }
}
