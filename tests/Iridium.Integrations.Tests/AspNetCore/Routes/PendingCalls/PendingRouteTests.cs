using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class PendingRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private const string Source = """
        import host
        def refund(cents): return host.refund(cents)
        def quote(): return str(host.quote() * 2)
        """;

    [Fact]
    public async Task An_approver_of_the_tenant_decides_once_and_is_recorded()
    {
        string approver = await app.CreateTokenAsync(IridiumRoles.Approve, "shop");
        string stranger = await app.CreateTokenAsync(IridiumRoles.Approve, "globex");
        (IridiumClient client, CallId call, string path) = await StartAsync("shop", "refund", 1250);

        JsonElement listed = (await app.SendAsync("GET /pending", null, approver)).Is(200).Json.GetProperty("items")[0];
        Assert.Equal("till", $"{listed.GetProperty("program")}");
        Assert.Equal("host.refund(cents=1250)", $"{listed.GetProperty("description")}");
        Assert.Equal("[]", (await app.SendAsync("GET /pending", null, stranger))["items"]);
        (await app.SendAsync($"GET {path}", null, stranger)).Is(404);
        (await app.SendAsync($"POST {path}/complete", """{"result": true}""", stranger)).Is(404);
        (await app.SendAsync($"POST {path}/complete", """{"result": false}""", approver)).Is(400);
        (await app.SendAsync("GET /pending?after=x", null, approver)).Is(400);

        Reply decided = (await app.SendAsync($"POST {path}/complete", null, approver)).Is(200);

        Assert.Equal("completed", decided["status"]);
        Assert.StartsWith("token ", decided["decidedBy"]);
        Assert.Equal(1250, await client.GetResultAsync<int>(call).WaitAsync(TestApplication.Patience));
        Reply repeated = (await app.SendAsync($"POST {path}/fail", """{"message": "no"}""", approver)).Is(409);
        Assert.Contains(decided["decidedBy"], repeated["detail"]);
        Assert.Equal(decided["decidedBy"], (await app.SendAsync($"GET {path}", null, approver))["decidedBy"]);
        Assert.Contains(app.Audit, line =>
            line.Contains($"{path}/complete -> complete the pending call")
            && line.EndsWith("host.refund() of till: done")
        );
    }

    [Fact]
    public async Task A_callback_takes_a_result_of_its_type()
    {
        string approver = await app.CreateTokenAsync(IridiumRoles.Approve, "broker");
        (IridiumClient client, CallId call, string path) = await StartAsync("broker", "quote");

        Reply wrong = (await app.SendAsync($"POST {path}/complete", """{"result": "dear"}""", approver)).Is(400);
        (await app.SendAsync($"POST {path}/complete", """{"result": 1.10}""", approver)).Is(200);

        Assert.Contains("must be Decimal", wrong["detail"]);
        Assert.Equal("2.20", await client.GetResultAsync<string>(call).WaitAsync(TestApplication.Patience));
    }

    private async Task<(IridiumClient Client, CallId Call, string Path)> StartAsync(
        string tenant,
        string function,
        params object[] arguments
    )
    {
        IridiumClient client = app.Client.ForTenant(tenant);
        await client.DeployAsync("till", new ProgramSource(Source, "till.py"));
        CallId call = await client.GetProgram("till").SendAsync(function, arguments);
        IReadOnlyList<PendingCall> pending = await client
            .PendingCalls.WaitAsync("till")
            .WaitAsync(TestApplication.Patience);
        return (client, call, $"/pending/{pending[0].Id}");
    }
}
