using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class ArchiveRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    [Fact]
    public async Task An_import_and_a_verification_send_their_progress_as_events_on_request()
    {
        const string Events = "Accept: text/event-stream";
        IridiumClient source = app.Client.ForTenant("source");
        await source.DeployAsync("empty", new ProgramSource("", "empty.py"));
        await source.GetProgram("empty").StartAsync();
        var archive = new MemoryStream();
        await source.ExportAsync(archive);
        using HttpRequestMessage import = app.Request(
            "POST /import",
            null,
            app.Admin,
            "Iridium-Tenant: target",
            Events
        );
        import.Content = new ByteArrayContent(archive.ToArray());

        Reply[] replies =
        [
            await app.SendAsync(import),
            await app.SendAsync("POST /store/verify?tenant=target", null, app.Admin, Events),
        ];

        Assert.All(replies, reply =>
            Assert.Contains("event: progress\ndata: {\"completed\":1,\"total\":1,\"result\":{", reply.Text)
        );
        Assert.Contains("event: problem", (await app.SendAsync("POST /import", "{}", app.Admin, Events)).Text);
    }

    [Fact]
    public async Task Only_a_whole_tenant_moves_and_only_an_operator_imports_its_limits()
    {
        var tenants = new IridiumTenants(app.Client.Context);
        await tenants.SetLimitsAsync("leaving", new TenantLimits { MaxConcurrentJobs = 77 });
        (await app.SendAsync("POST /export?move=true&program=cart/ada", null, app.Admin)).Is(400);
        var archive = new MemoryStream();
        await app.Client.ForTenant("leaving").ExportAsync(archive, new ExportOptions { Move = true });

        Assert.Null(await ImportAsync("customer", await app.CreateTokenAsync(IridiumRoles.Admin, "customer")));
        Assert.Equal(77, await ImportAsync("arriving", app.Admin));

        async Task<long?> ImportAsync(string tenant, string token)
        {
            using HttpRequestMessage import = app.Request("POST /import", null, token, $"Iridium-Tenant: {tenant}");
            import.Content = new ByteArrayContent(archive.ToArray());
            (await app.SendAsync(import)).Is(200);
            return (await tenants.GetAsync(tenant))!.Limits.MaxConcurrentJobs;
        }
    }

    [Fact]
    public async Task An_archive_goes_to_the_callers_tenant_and_each_step_is_audited()
    {
        await app.Client.GetProgram("cart", "ada").CallAsync<int>("add", ["tea"]);
        string bound = await app.CreateTokenAsync(IridiumRoles.Admin, "acme");
        (await app.SendAsync("POST /export?program=cart/ada", null, bound)).Is(404);
        (await app.SendAsync("POST /export?deployment=cart", null, app.Admin)).Is(400);
        Assert.EndsWith("invalid-archive", (await app.SendAsync("POST /import", "{}", bound)).Is(400)["type"]);

        using HttpRequestMessage export = app.Request("POST /export", null, app.Admin);
        using HttpResponseMessage archive = await app.Http.SendAsync(export);
        using HttpRequestMessage import = app.Request("POST /import", null, bound);
        import.Content = archive.Content;
        Reply imported = (await app.SendAsync(import)).Is(200);

        Assert.Equal("acme", imported["tenant"]);
        Reply suspended = await app.SendAsync("POST /call/cart/ada/add", """["tea"]""", bound);
        Assert.EndsWith("program-suspended", suspended.Is(409)["type"]);
        (await app.SendAsync("POST /resume?deployment=cart", null, bound)).Is(400);
        Assert.Equal("1", (await app.SendAsync("POST /resume", null, bound)).Is(200)["programs"]);
        Assert.Equal("2", (await app.SendAsync("POST /call/cart/ada/add", """["tea"]""", bound)).Is(200).Text);
        Assert.Equal("0", (await app.SendAsync("POST /store/verify", null, app.Admin)).Is(200)["unrepaired"]);
        Assert.Contains(app.Audit, entry => entry.Contains("/export -> export the tenant: 1 programs"));
        Assert.Contains(app.Audit, entry =>
            entry.Contains("tenant acme: POST /iridium/import -> import an archive: 1 programs")
        );
    }
}
