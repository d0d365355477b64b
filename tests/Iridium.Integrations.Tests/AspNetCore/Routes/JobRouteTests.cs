using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class JobRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_deletion_is_waited_for_or_followed_as_a_job_that_only_its_tenant_sees()
    {
        string owner = await app.CreateTokenAsync(IridiumRoles.Admin, "shop");
        string stranger = await app.CreateTokenAsync(IridiumRoles.Admin, "globex");
        await PopulateAsync("shop", 60);

        Reply started = (await app.SendAsync("DELETE /deployments/cart?wait=false&rate=1", null, owner)).Is(202);

        string job = $"/jobs/{started["id"]}";
        Assert.Equal($"/iridium{job}", $"{started.Headers.Location}");
        Assert.Equal(("deleteDeployment", "running", "60"), (started["action"], started["status"], started["total"]));
        (await app.SendAsync("GET /deployments/cart", null, owner)).Is(404);
        (await app.SendAsync("GET /programs/cart/59", null, owner)).Is(404);
        Assert.Equal("[]", (await app.SendAsync("GET /programs", null, owner))["items"]);
        Assert.Contains("cannot be cancelled", (await app.SendAsync($"DELETE {job}", null, owner)).Is(409)["detail"]);
        (await app.SendAsync($"GET {job}", null, stranger)).Is(404);
        (await app.SendAsync($"DELETE {job}", null, stranger)).Is(404);
        Assert.Equal("[]", (await app.SendAsync("GET /jobs", null, stranger))["items"]);

        (await app.SendAsync($"PUT {job}/rate?rate=30", null, stranger)).Is(404);
        Assert.Equal("30", (await app.SendAsync($"PUT {job}/rate?rate=30", null, owner)).Is(200)["rate"]);
        await app.Client.ForTenant("shop").Jobs.WaitAsync(started["id"]).WaitAsync(TestApplication.Patience);
        (await app.SendAsync($"PUT {job}/rate", null, owner)).Is(409);
        Reply ended = (await app.SendAsync($"GET {job}", null, owner)).Is(200);
        Assert.Equal(("completed", "60", "0"), (ended["status"], ended["succeeded"], ended["failed"]));
        (await app.SendAsync("DELETE /deployments/cart", null, owner)).Is(404);
        Assert.Contains(app.Audit, line => line.Contains($"job {started["id"]}"));
    }

    [Fact]
    public async Task A_deleted_tenant_loses_its_tokens_at_once_and_its_successor_does_not_see_the_job()
    {
        string owner = await app.CreateTokenAsync(IridiumRoles.Read, "gone");
        await PopulateAsync("gone", 30);
        (await app.SendAsync("GET /programs", null, owner)).Is(200);

        Reply started = (await app.SendAsync("DELETE /tenants/gone?wait=false&rate=1", null, app.Admin)).Is(202);

        (await app.SendAsync("GET /programs", null, owner)).Is(401);
        (await app.SendAsync("GET /tenants/gone", null, app.Admin)).Is(404);
        string successor = await app.CreateTokenAsync(IridiumRoles.Read, "gone");
        (await app.SendAsync($"GET /jobs/{started["id"]}", null, successor)).Is(404);
        Assert.Contains(started["id"], (await app.SendAsync("GET /jobs", null, app.Admin))["items"]);
    }

    [Fact]
    public async Task An_upgrade_is_cancelled_and_jobs_are_listed_in_pages()
    {
        string owner = await app.CreateTokenAsync(IridiumRoles.Deploy, "busy");
        IridiumClient client = await PopulateAsync("busy", 60);
        string first =
            $"{(await app.SendAsync("POST /deployments/cart/upgrade", null, owner)).Is(200).Headers.Location}";
        // The instances reject this version, so they stay behind, and the job needs a minute for them.
        const string Migration = "\nfrom iridium import migration\n@migration\ndef reject(old): assert False";
        await client.DeployAsync(
            "cart",
            new ProgramSource(TestApplication.Cart + Migration, "cart.py"),
            new() { SkipPlan = true }
        );

        string second = (await app.SendAsync("POST /deployments/cart/upgrade?wait=false&rate=1", null, owner)).Is(202)[
            "id"
        ];
        (await app.SendAsync($"DELETE /jobs/{second}", null, owner)).Is(204);

        Reply page = await app.SendAsync("GET /jobs?limit=1", null, owner);
        Assert.Equal(
            (second, "cancelled"),
            (page["next"], page.Json.GetProperty("items")[0].GetProperty("status").ToString())
        );
        page = await app.SendAsync($"GET /jobs?after={second}", null, owner);
        Assert.EndsWith(page.Json.GetProperty("items").EnumerateArray().Single().GetProperty("id").ToString(), first);
        (await app.SendAsync($"DELETE {first["/iridium".Length..]}", null, owner)).Is(409);
        (await app.SendAsync("POST /deployments/cart/upgrade?rate=0", null, owner)).Is(400);
    }

    private async Task<IridiumClient> PopulateAsync(string tenant, int count)
    {
        IridiumClient client = app.Client.ForTenant(tenant);
        await client.DeployAsync("cart", new ProgramSource(TestApplication.Cart, "cart.py"));
        await Task.WhenAll(Enumerable.Range(0, count).Select(key => client.GetProgram("cart", $"{key}").StartAsync()));
        return client;
    }
}
