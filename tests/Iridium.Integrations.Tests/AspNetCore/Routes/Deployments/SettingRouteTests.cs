using System.Text.Json;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class SettingRouteTests(TestApplication app) : IClassFixture<TestApplication>
{
    private const string Source = """
        from decimal import Decimal
        from iridium import on, setting
        DAYS: int = setting(7, "Days until the reminder")
        FEE: Decimal = setting(Decimal("2.50"))
        CRON: str = setting("0 9 * * *")
        def days(): return DAYS
        @on(cron=CRON)
        def digest(event): pass
        """;

    [Fact]
    public async Task A_change_is_a_version_that_is_audited_without_its_values()
    {
        (await DeployAsync("changed", new { DAYS = 3 })).Is(201);
        Assert.Equal("3", (await app.SendAsync("POST /call/changed/days")).Is(200).Text);

        Reply changed = await app.SendAsync("PUT /deployments/changed/settings", """{"DAYS": 4711, "FEE": 3.10}""");

        Assert.Equal("2", changed.Is(200)["version"]);
        Assert.Equal("4711", (await app.SendAsync("POST /call/changed/days")).Is(200).Text);
        string values = (await app.SendAsync("GET /deployments/changed/settings")).Is(200).Text;
        Assert.Equal("""{"DAYS":4711,"FEE":"3.10","CRON":"0 9 * * *"}""", values);
        Assert.Equal("2", (await app.SendAsync("PUT /deployments/changed/settings", values)).Is(200)["version"]);
        Assert.Contains(app.Audit, entry => entry.Contains("deploy version 2 of changed, setting DAYS, FEE"));
        Assert.DoesNotContain(app.Audit, entry =>
            entry.Contains("3.10", StringComparison.Ordinal) && entry.Contains("FEE")
        );
    }

    [Theory]
    [InlineData("""{"days": 3}""", "There is no setting 'days'")]
    [InlineData("""{"DAYS": "3"}""", "'DAYS' must be a whole number")]
    [InlineData("""{"DAYS": 1e400}""", "'DAYS' must be a whole number")]
    [InlineData("""{"FEE": {"a": 1}}""", "'FEE' must be a decimal number")]
    [InlineData("""{"CRON": "\ud800"}""", "")]
    [InlineData("""{"CRON": "often"}""", "'CRON' makes a schedule invalid")]
    [InlineData("[3]", "The body must be a JSON object.")]
    public async Task A_wrong_name_or_value_is_a_bad_request(string body, string detail)
    {
        await DeployAsync("wrong", new { });

        Assert.Contains(detail, (await app.SendAsync("PUT /deployments/wrong/settings", body)).Is(400)["detail"]);
    }

    [Fact]
    public async Task A_missing_deployment_is_not_found()
    {
        (await app.SendAsync("GET /deployments/missing/settings")).Is(404);
        (await app.SendAsync("PUT /deployments/missing/settings", "{}")).Is(404);
    }

    private Task<Reply> DeployAsync(string name, object settings) =>
        app.SendAsync($"PUT /deployments/{name}", JsonSerializer.Serialize(new { source = Source, settings }));
}
