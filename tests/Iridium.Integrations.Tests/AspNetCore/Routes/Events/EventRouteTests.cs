using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

[Trait("Category", "Core")]
public sealed class EventRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private const string Stuck = """
        from iridium import info, on
        @on("a", per="subject")
        def handle(event): pass
        assert info().key not in ("s", "t")
        """;

    [Theory]
    [InlineData("""{"data": 1}""", "type")]
    [InlineData("""{"type": ""}""", "type")]
    [InlineData("""{"type": "a.*"}""", "type")]
    [InlineData("""{"type": "webhook.github"}""", "reserved")]
    [InlineData("""{"type": "iridium.deployment.failing"}""", "reserved")]
    [InlineData("""{"type": "a", "id": "evt_1", "source": "/webhooks/payments"}""", "reserved")]
    [InlineData("""{"type": "a", "id": ""}""", "id")]
    [InlineData("""{"type": "a", "subject": 7}""", "subject")]
    [InlineData("""{"type": "a", "subject": "a\u0000"}""", "subject")]
    [InlineData("""{"type": "a", "time": "tomorrow"}""", "2030-01-31")]
    [InlineData("""{"type": "a", "specversion": "0.3"}""", "specversion")]
    [InlineData("""{"type": "a", "ticket": {"id": 7}}""", "into data")]
    [InlineData("""{"type": "a", "data": 1, "data_base64": "AA=="}""", "either")]
    [InlineData("""{"type": "a", "iridiumdepth": -1}""", "depth")]
    [InlineData("""[{"type": "a"}]""", "cloudevents-batch+json")]
    [InlineData("""{"type": "a", "orderId": 7}""", "'orderId'")]
    [InlineData("""{"type": null}""", "type must be a string")]
    [InlineData("""{"type": "a", "data_base64": "!"}""", "data_base64 must be")]
    [InlineData("""{"type": "a", "data": {"a": ["\ud83d\ude42", "\\ud83d", "\uD83D"]}}""", "data.a[2] has half")]
    [InlineData("""{"type": "a", "subject": "\ude42"}""", "subject has half")]
    [InlineData("""{"type": "a", "data": {"\ud83d": 1}}""", "surrogate")]
    [InlineData("""{"type": "a", "source": "/programs/rules"}""", "reserved")]
    [InlineData("""{"type": "a", "deployment": ""}""", "deployment")]
    [InlineData("""{"type": "iridium.schedule", "deployment": "rules"}""", "reserved")]
    [InlineData("null", "")]
    public async Task A_malformed_event_is_a_bad_request(string body, string detail)
    {
        string token = await app.CreateTokenAsync(IridiumRoles.Call, "strict");

        Assert.Contains(detail, (await app.SendAsync("POST /events", body, token)).Is(400)["detail"]);
    }

    [Fact]
    public async Task A_tenant_publishes_lists_and_discards_only_its_own_events()
    {
        const string Full = """
            {"specversion": "1.0", "type": "a", "id": "7", "source": "/shop", "subject": "s", "traceparent": "00",
             "time": "2030-01-31T12:00:00+02:00", "datacontenttype": "application/json", "data": {"x": [1]}}
            """;
        const IridiumRoles Roles = IridiumRoles.Call | IridiumRoles.Read | IridiumRoles.Operate;
        string token = await app.CreateTokenAsync(Roles, "desk");
        string stranger = await app.CreateTokenAsync(Roles, "other");
        await app.Client.ForTenant("desk").DeployAsync("rules", new ProgramSource(Stuck, "rules.py"));

        Assert.Equal("7", (await app.SendAsync("POST /events", Full, token)).Is(202)["id"]);
        Assert.Equal("7", (await app.SendAsync("POST /events", Full, token)).Is(202)["id"]);
        string made = (await app.SendAsync("POST /events", """{"type": "a", "subject": "t"}""", token)).Is(202)["id"];
        (await app.SendAsync("POST /events", $$"""{"type": "a", "data": "{{new string('x', 16 << 20)}}"}""", token)).Is(
            413
        );

        Reply first = (await app.SendAsync("GET /events?type=a&limit=1", null, token)).Is(200);
        // The top-level code fails, so a health event can join the log at any time after the first event.
        Reply second = (await app.SendAsync($"GET /events?type=a&after={first["next"]}", null, token)).Is(200);
        Assert.Equal("rules/s", $"{first.Json.GetProperty("items")[0].GetProperty("program")}");
        Assert.Equal(made, $"{Assert.Single(second.Json.GetProperty("items").EnumerateArray()).GetProperty("id")}");
        Assert.Equal("[]", (await app.SendAsync("GET /events", null, stranger))["items"]);
        Assert.Equal("0", (await app.SendAsync("DELETE /events?id=7", null, stranger))["count"]);
        (await app.SendAsync("DELETE /events", null, token)).Is(400);
        Assert.Equal("2", (await app.SendAsync("DELETE /events?deployment=rules", null, token))["count"]);
    }

    [Fact]
    public async Task A_page_of_the_log_is_bounded_by_its_bytes()
    {
        string token = await app.CreateTokenAsync(IridiumRoles.Read, "large");
        string data = new('x', 900_000);
        for (int count = 0; count < 5; count++)
            await app.Client.ForTenant("large").PublishAsync(new IridiumEvent("a", data));

        Reply first = (await app.SendAsync("GET /events?since=1h&type=a", null, token)).Is(200);
        Reply second = (await app.SendAsync($"GET /events?after={first["next"]}", null, token)).Is(200);

        Assert.Equal(4, first.Json.GetProperty("items").GetArrayLength());
        Assert.Equal(data, $"{second.Json.GetProperty("items").EnumerateArray().Single().GetProperty("data")}");
    }

    [Theory]
    [InlineData("GET /runs?status=odd", null, 400)]
    [InlineData("GET /runs?subject=", null, 400)]
    [InlineData("GET /events?type=a.*", null, 400)]
    [InlineData("POST /deployments/rules/redeliver", "{}", 400)]
    [InlineData("POST /deployments/rules/redeliver", """{"since": "1h", "rate": 0}""", 400)]
    [InlineData("POST /deployments/other/redeliver", """{"since": "1h"}""", 404)]
    [InlineData("POST /events", """{"type": "c", "id": "taken"}""", 409)]
    public async Task A_mistake_gets_its_status(string line, string? body, int status)
    {
        string token = await app.CreateTokenAsync(IridiumRoles.Admin, "mistaken");
        await app.Client.ForTenant("mistaken").DeployAsync("rules", new ProgramSource(Stuck, "rules.py"));
        await app.Client.ForTenant("mistaken").PublishAsync(new IridiumEvent("b") { Id = "taken" });

        (await app.SendAsync(line, body, token)).Is(status);
    }
}
