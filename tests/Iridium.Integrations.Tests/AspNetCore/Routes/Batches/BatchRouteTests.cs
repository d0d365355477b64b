using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class BatchRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private const string Source =
        """{"source": "cents = 0\ndef add(n: int):\n  global cents\n  cents += n\n  return 10 // (5 - cents)"}""";

    [Fact]
    public async Task A_batch_is_previewed_started_followed_and_audited()
    {
        await PopulateAsync("sums");
        const string Body = """
            {"action": "call", "deployment": "sums", "function": "add", "arguments": [2],
             "programs": ["sums/1", "sums/2", "sums/3"]}
            """;

        Reply preview = (await app.SendAsync("POST /jobs/preview?dryRun=true", Body, app.Admin)).Is(200);
        Reply started = (await app.SendAsync("POST /jobs", Body, app.Admin, "Idempotency-Key: once")).Is(202);
        string id = started["id"];
        await JobsOf().WaitAsync(id).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(("3", 3), (preview["count"], preview.Json.GetProperty("trials").GetArrayLength()));
        Assert.EndsWith($"/jobs/{id}", started.Headers.Location!.ToString());
        Assert.Equal(id, (await app.SendAsync("POST /jobs", Body, app.Admin, "Idempotency-Key: once")).Is(202)["id"]);
        Reply job = (await app.SendAsync($"GET /jobs/{id}", null, app.Admin)).Is(200);
        Assert.Equal(("completed", "2", "1"), (job["status"], job["succeeded"], job["failed"]));
        Reply failed = (await app.SendAsync($"GET /jobs/{id}/outcomes?status=failed", null, app.Admin)).Is(200);
        Assert.Contains("""{"program":"sums/3","status":"failed","detail":"ZeroDivisionError""", failed.Text);
        Assert.Equal("sums/1", (await app.SendAsync($"GET /jobs/{id}/outcomes?limit=1", null, app.Admin))["next"]);
        Assert.Contains(app.Audit, entry =>
            entry.EndsWith($"-> call add() of sums, 3 selected: job {id}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Only_an_administrator_cancels_a_batch()
    {
        const string Slow = """{"source": "import asyncio\nasync def add(n): await asyncio.sleep(n)"}""";
        (await app.SendAsync("PUT /deployments/slow", Slow, app.Admin)).Is(201);
        for (int key = 0; key < 4; key++)
            (await app.SendAsync($"POST /call/slow/{key}/add", "[0]", app.Admin)).Is(200);
        const string Body =
            """{"action": "call", "deployment": "slow", "function": "add", "arguments": [900], "rate": 1}""";
        string id = (await app.SendAsync("POST /jobs", Body, app.Admin)).Is(202)["id"];

        (await app.SendAsync($"DELETE /jobs/{id}", null, await app.CreateTokenAsync(IridiumRoles.Deploy))).Is(403);
        (await app.SendAsync($"DELETE /jobs/{id}", null, app.Admin)).Is(204);

        Assert.Equal("cancelled", (await app.SendAsync($"GET /jobs/{id}", null, app.Admin))["status"]);
    }

    [Theory]
    [InlineData(400, "must be one of call, retry,", """ "action": "upgrade" """)]
    [InlineData(400, "needs a 'function'", """ "action": "call" """)]
    [InlineData(404, "no function 'sub'", """ "action": "call", "function": "sub" """)]
    [InlineData(400, "invalid-arguments", """ "action": "call", "function": "add", "arguments": ["x"] """)]
    [InlineData(400, "unknown property", """ "action": "delete", "where": "False" """)]
    [InlineData(400, "'status' must be", """ "action": "delete", "status": "gone" """)]
    [InlineData(400, "label", """ "action": "delete", "labels": {"a": null} """)]
    [InlineData(400, "name up to", """ "action": "delete", "programs": [null] """)]
    [InlineData(400, "rate", """ "action": "delete", "rate": 0 """)]
    public async Task A_bad_batch_is_rejected(int status, string message, string properties)
    {
        await PopulateAsync("bad", count: 1);

        Reply reply = await app.SendAsync("POST /jobs", $$"""{"deployment": "bad", {{properties}}}""", app.Admin);

        Assert.Contains(message, reply.Is(status).Text);
    }

    private IIridiumJobs JobsOf() => app.Application.Services.GetRequiredService<IridiumClient>().Jobs;

    /// <summary>Creates programs whose amounts are their keys.</summary>
    private async Task PopulateAsync(string name, int count = 4)
    {
        await app.SendAsync($"PUT /deployments/{name}", Source, app.Admin);
        for (int key = 0; key < count; key++)
            (await app.SendAsync($"POST /call/{name}/{key}/add", $"[{key}]", app.Admin)).Is(200);
    }
}
