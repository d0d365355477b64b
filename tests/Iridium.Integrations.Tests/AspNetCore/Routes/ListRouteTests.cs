namespace Iridium.AspNetCore.Tests.Routes;

public sealed class ListRouteTests(TestApplication app) : IClassFixture<TestApplication>
{
    [Fact]
    public Task Failed_means_the_same_in_dotnet_and_over_http() =>
        new TestApplication().RunAsync(async own =>
        {
            const string Source = "from iridium import info\nassert info().key != 'ended'\ndef fail():\n    1 / 0";
            IridiumClient client = own.Client;
            await client.DeployAsync("both", new ProgramSource(Source, "both.py"));
            await Assert.ThrowsAsync<Palladium.UncaughtException>(() =>
                client.GetProgram("both", "ended").StartAsync()
            );
            CallId sent = await client.GetProgram("both", "alive").SendAsync("fail", []);
            await Assert.ThrowsAsync<Palladium.UncaughtException>(() => client.GetResultAsync<object>(sent));
            var failed = new ProgramQuery { Deployment = "both", Status = ProgramStatus.Failed };

            Assert.Equal(
                [("both/alive", ProgramStatus.Failed, false), ("both/ended", ProgramStatus.Failed, true)],
                await client
                    .ListProgramsAsync(failed)
                    .Select(one => (one.Id.Name, one.Status, one.HasEnded))
                    .ToArrayAsync()
            );
            Assert.Equal(["both/alive"], await NamesAsync(failed with { Status = ProgramStatus.Failing }));
            JsonElement items = (await own.SendAsync("GET /programs?deployment=both&status=failed")).Json.GetProperty(
                "items"
            );
            Assert.Equal(
                ["failed", "failed"],
                items.EnumerateArray().Select(one => one.GetProperty("status").GetString())
            );

            JobDescription job = await client.Jobs.StartAsync(new Batch(JobAction.Delete, failed));
            await client.Jobs.WaitAsync(job.Id).WaitAsync(TestApplication.Patience);
            Assert.Empty(await NamesAsync(failed with { Status = null }));

            ValueTask<string[]> NamesAsync(ProgramQuery query) =>
                client.ListProgramsAsync(query).Select(one => one.Id.Name).ToArrayAsync();
        });

    [Fact]
    public async Task Lists_are_paged_and_have_a_total()
    {
        const string Source = """{"source": "def put(n):\n  global cents\n  cents = n"}""";
        (await app.SendAsync("PUT /deployments/sums", Source)).Is(201);
        for (int key = 0; key < 5; key++)
            (await app.SendAsync($"POST /call/sums/{key}/put", $"[{key}]")).Is(200);
        const string Newest = "GET /programs?deployment=sums&limit=2&order=newest";

        Assert.Equal(("sums/0 sums/1", "5", "sums/1"), await PageAsync("GET /programs?deployment=sums&limit=2"));
        Assert.Equal(("sums/4", "5", ""), await PageAsync("GET /programs?deployment=sums&after=sums/3"));
        Assert.Equal(("sums/0", "", "sums/0"), await PageAsync("GET /programs?deployment=sums&limit=1&total=false"));
        (string newest, _, string next) = await PageAsync(Newest);
        Assert.Equal(("sums/4 sums/3", "sums/2 sums/1"), (newest, (await PageAsync($"{Newest}&after={next}")).Ids));

        Assert.Contains("not a query parameter", (await app.SendAsync($"{Newest}&where=cents")).Is(400)["detail"]);
        Assert.Equal("5", (await app.SendAsync("GET /summary?deployment=sums")).Is(200)["total"]);
        JsonElement usage = (await app.SendAsync("GET /usage?since=1h&interval=30m")).Is(200).Json;
        Assert.Equal(3, usage.GetProperty("intervals").GetArrayLength());
        (await app.SendAsync("GET /usage?since=7d&interval=30m")).Is(400);
    }

    [Fact]
    public async Task Versions_are_paged_in_the_order_of_their_numbers()
    {
        for (int version = 1; version <= 11; version++)
            await app.Client.DeployAsync("many", new ProgramSource($"def get(): return {version}", "many.py"));

        Assert.Equal(("3 4", "4"), await VersionsAsync("limit=2&after=2"));
        Assert.Equal(("9 10", "10"), await VersionsAsync("limit=2&after=8"));
        Assert.Equal(("10 11", ""), await VersionsAsync("limit=2&after=9"));
        Assert.Equal(("", ""), await VersionsAsync("after=11"));
        (await app.SendAsync("GET /deployments/many/versions?after=last")).Is(400);
        (await app.SendAsync("GET /deployments/missing/versions")).Is(404);

        async Task<(string Versions, string Next)> VersionsAsync(string query)
        {
            Reply page = (await app.SendAsync($"GET /deployments/many/versions?{query}")).Is(200);
            IEnumerable<JsonElement> items = page.Json.GetProperty("items").EnumerateArray();
            return (string.Join(' ', items.Select(one => one.GetProperty("version"))), page["next"]);
        }
    }

    private async Task<(string Ids, string Total, string Next)> PageAsync(string line)
    {
        Reply page = (await app.SendAsync(line)).Is(200);
        IEnumerable<JsonElement> ids = page
            .Json.GetProperty("items")
            .EnumerateArray()
            .Select(one => one.GetProperty("id"));
        return (string.Join(' ', ids), page["total"], page["next"]);
    }
}
