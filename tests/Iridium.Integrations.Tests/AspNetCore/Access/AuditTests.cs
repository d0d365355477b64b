using System.Text.RegularExpressions;

namespace Iridium.AspNetCore.Tests.Access;

public sealed class AuditTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private readonly string _tenant = $"t{Guid.NewGuid():N}";

    private IridiumClient Client => app.Client.ForTenant(_tenant);

    private string[] Entries => [.. app.Audit.Where(entry => entry.Contains($"tenant {_tenant}:"))];

    [Fact]
    public async Task The_applications_own_changes_are_recorded()
    {
        var tenants = app.Application.Services.GetRequiredService<IIridiumTenants>();
        ProgramHandle cart = await StartCartAsync();

        await tenants.SetGrantsAsync(_tenant, new Grants { PrivateHosts = ["10.0.0.0/8"] });
        await tenants.SetIsolationAsync(_tenant, TenantIsolation.InProcess);
        await cart.WriteFileAsync("notes.txt", "a secret"u8.ToArray());
        await Client.GetDeploymentHandle("cart").SetStateAsync(DeploymentState.Paused);
        await Client.EraseSubjectAsync("ada");
        await cart.DeleteAsync();
        await tenants.SuspendAsync(_tenant);
        await tenants.DeleteAsync(_tenant);

        string[] expected =
        [
            "deploy version 1 of cart",
            "set the grants to .*10.0.0.0/8",
            "set the isolation to in-process",
            "write the file notes.txt of cart/ada",
            "set the state of cart to paused",
            "erase the subject ada",
            "delete cart/ada",
            "suspend the tenant",
            "delete the tenant",
        ];
        Assert.Equal(expected, Entries, (action, entry) =>
            Regex.IsMatch(entry, $"^application, tenant \\w+: {action}")
        );
    }

    [Fact]
    public async Task An_operators_reads_and_calls_are_recorded_once_and_a_tenants_own_are_not()
    {
        await StartCartAsync();
        string own = await app.CreateTokenAsync(IridiumRoles.Admin, _tenant);
        int before = Entries.Length;

        foreach (string token in (string[])[own, app.Admin, app.Admin])
        {
            (await app.SendAsync("GET /programs/cart/ada/-/variables", null, token, TenantHeader)).Is(200);
            (await app.SendAsync("POST /call/cart/ada/add", """["a secret"]""", token, TenantHeader)).Is(200);
        }

        // The tests' logger has the debug level too, at which a tenant's own requests appear.
        string[] listed = [.. Entries[before..].Where(entry => entry.Contains("(root)"))];
        Assert.Collection(
            listed,
            read => Assert.EndsWith("GET /iridium/programs/cart/ada/-/variables -> 200", read),
            call => Assert.EndsWith("POST /iridium/call/cart/ada/add -> 200", call)
        );
        Assert.DoesNotContain(app.NotableAudit, entry => entry.Contains("(test)") && entry.Contains("cart/ada"));
        Assert.Contains(app.NotableAudit, entry => entry == listed[0]);
    }

    [Fact]
    public async Task An_operators_read_of_all_tenants_settings_is_recorded()
    {
        (await app.SendAsync("GET /recipes/none/behind", null, app.Admin)).Is(404);

        Assert.Contains(app.NotableAudit, entry => entry.Contains("/recipes/none/behind"));
    }

    [Fact]
    public async Task The_queries_of_guests_are_left_out()
    {
        ProgramHandle cart = await StartCartAsync();
        string link = $"{await cart.CreateLinkAsync("add", ["tea"])}"[app.Api.Length..];

        await app.SendAsync("GET /programs?deployment=cart", null, app.Admin, TenantHeader);
        await app.SendAsync($"POST {link}?hidden=1");

        Assert.Contains(Entries, entry => entry.Contains("GET /iridium/programs?deployment=cart ->"));
        Assert.Contains(Entries, entry => entry.Contains("POST /iridium/links/iru_... ->"));
        Assert.DoesNotContain(Entries, entry => entry.Contains("hidden"));
    }

    [Fact]
    public async Task The_use_of_a_revoked_link_is_recorded_with_its_tenant_and_id()
    {
        ProgramHandle cart = await StartCartAsync();
        string link = $"{await cart.CreateLinkAsync("add", ["tea"])}"[app.Api.Length..];
        (await app.SendAsync("DELETE /links", null, app.Admin, $"{TenantHeader}-misspelled")).Is(404);
        (await app.SendAsync("DELETE /links", null, app.Admin, TenantHeader)).Is(204);

        (await app.SendAsync($"POST {link}")).Is(410);

        Assert.Contains(Entries, entry => Regex.IsMatch(entry, @"^Rejected link .* -> 410 .* link \w+ to add\(\)"));
    }

    [Fact]
    public async Task Links_and_forgeries_are_recorded()
    {
        ProgramHandle cart = await StartCartAsync();
        string link = $"{await cart.CreateLinkAsync("add", ["tea"])}"[app.Api.Length..];
        const string Webhook = """{"verify": "github", "keys": ["key"]}""";
        string webhook = (await app.SendAsync("PUT /webhooks/w", Webhook, app.Admin, TenantHeader))["url"];

        (await app.SendAsync($"POST {link}")).Is(202);
        (await app.SendAsync($"POST {link[..^8]}AAAAAAAA")).Is(404);
        (await app.SendAsync($"POST {webhook[app.Api.Length..]}", "{}")).Is(401);

        string id = Regex
            .Match(string.Join('\n', Entries), @"create (link \w+) to add\(\) of cart/ada, until")
            .Groups[1]
            .Value;
        Assert.Contains(app.NotableAudit, entry => entry.EndsWith($"-> 202 {id} to add() of cart/ada"));
        Assert.Contains(app.NotableAudit, entry => Regex.IsMatch(entry, "^Rejected unknown .*/links/iru_... -> 404"));
        Assert.Contains(app.NotableAudit, entry => Regex.IsMatch(entry, $"^Rejected .*{_tenant}: .* -> 401"));
    }

    private string TenantHeader => $"Iridium-Tenant: {_tenant}";

    private async Task<ProgramHandle> StartCartAsync()
    {
        await Client.DeployAsync("cart", new ProgramSource(TestApplication.Cart, "cart.py"));
        ProgramHandle cart = Client.GetProgram("cart", "ada");
        await cart.StartAsync();
        return cart;
    }
}
