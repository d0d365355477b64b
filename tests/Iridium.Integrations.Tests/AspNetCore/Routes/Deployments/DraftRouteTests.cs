using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class DraftRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private const string Put = "PUT /deployments/shop/draft",
        Get = "GET /deployments/shop/draft",
        Delete = "DELETE /deployments/shop/draft",
        Empty = """{"source": "pass"}""";

    [Fact]
    public async Task One_role_proposes_and_another_deploys_what_it_has_seen()
    {
        (string model, string person) = await TokensAsync("approves");
        const string Body = """
            {"source": "from iridium import setting\nimport lib.tax\nRATE = setting(1)", "note": "Raises the rate",
             "modules": {"lib/tax.py": "VAT = 19"}, "settings": {"RATE": 2}, "expireAfter": "1d"}
            """;
        (await app.SendAsync(Get, null, person)).Is(404);
        Reply first = (await app.SendAsync(Put, """{"source": "def unfinished("}""", model)).Is(200);
        Reply second = (await app.SendAsync(Put, Body, model)).Is(200);
        Reply read = (await app.SendAsync(Get, null, person)).Is(200);
        Assert.Equal((second.Text, "0"), (read.Text, read["baseVersion"]));
        Assert.Equal($"\"{read["revision"]}\"", read.Headers.ETag!.Tag);
        (await app.SendAsync("GET /deployments/shop", null, model)).Is(404);

        (await DeployAsync(second, model)).Is(403);
        (await DeployAsync(first, person)).Is(409);
        (await DeployAsync(second, person, """, "settings": {"RATE": 3}""")).Is(400);
        (await DeployAsync(second, person)).Is(201);

        Deployment deployed = (await app.Client.ForTenant("approves").GetDeploymentAsync("shop"))!;
        Assert.Equal(("Raises the rate", TimeSpan.FromDays(1)), (deployed.Note, deployed.ExpireAfter));
        Assert.Equal(2, deployed.Settings[0].Value.GetInt32());
        Assert.NotEqual(read["author"], deployed.Author);
        (await app.SendAsync(Get, null, person)).Is(404);
        (await DeployAsync(second, person)).Is(409);
    }

    [Fact]
    public async Task A_draft_is_not_deployed_onto_a_later_version()
    {
        (string model, string person) = await TokensAsync("overtaken");
        (await app.SendAsync("PUT /deployments/shop", Empty, person)).Is(201);
        Reply draft = (await app.SendAsync(Put, """{"source": "a = 1"}""", model)).Is(200);
        (await app.SendAsync("PUT /deployments/shop", """{"source": "b = 1"}""", person)).Is(201);

        Assert.Contains("Version 2", (await DeployAsync(draft, person)).Is(409)["detail"]);
        (await DeployAsync(draft, person, """, "expectedVersion": 2""")).Is(409);
        (await app.SendAsync(Put, """{"source": "a = 1", "expectedVersion": 3}""", model)).Is(409);
    }

    [Fact]
    public async Task Only_the_person_who_deploys_overrides_the_plan()
    {
        (string model, string person) = await TokensAsync("overrides");
        foreach (string option in (string[])["force", "allowFailures", "skipPlan", "prune"])
            (await app.SendAsync(Put, $$"""{"source": "pass", "{{option}}": true}""", model)).Is(400);
        Reply draft = (await app.SendAsync(Put, """{"source": "def f(): return missing"}""", model)).Is(200);

        (await DeployAsync(draft, person)).Is(409);
        (await DeployAsync(draft, person, """, "allowFailures": true""")).Is(201);
    }

    [Fact]
    public async Task Another_author_needs_the_revision_and_an_assistant_is_another_author()
    {
        (string model, string person) = await TokensAsync("authors");
        Reply own = (await app.SendAsync(Put, Empty, person)).Is(200);
        foreach (string line in (string[])[Put, Delete])
        {
            (await app.SendAsync(line, Empty, model)).Is(409);
            (await app.SendAsync($"{line}?assistant=true", Empty, person)).Is(409);
            (await app.SendAsync(line, Empty, model, "If-Match: *")).Is(409);
            (await app.SendAsync(line, Empty, person, "If-Match: 1")).Is(409);
        }

        Reply other = (await app.SendAsync($"{Put}?assistant=true", Empty, person, $"If-Match: {own["revision"]}")).Is(
            200
        );
        (await app.SendAsync(Delete, null, person)).Is(409);
        (await app.SendAsync(Delete, null, person, $"If-Match: {other.Headers.ETag}")).Is(204);
        (await app.SendAsync(Delete, null, person)).Is(404);
        Reply again = (await app.SendAsync(Put, Empty, person)).Is(200);

        Assert.Equal(3, new[] { own, other, again }.DistinctBy(draft => draft["revision"]).Count());
    }

    [Theory]
    [InlineData("""{"source": "", "note": "two\nlines"}"""), InlineData("""{"source": "", "file": "host.pyi"}""")]
    [
        InlineData("""{"source": "", "settings": {"A": "\ud800"}}"""),
        InlineData("""{"source": "", "expectedVersion": -1}""")
    ]
    [InlineData("""{"source": "", "grants": {"httpHosts": ["not a host"]}}""")]
    public async Task An_invalid_draft_is_not_stored(string body)
    {
        (await app.SendAsync(Put, body, app.Admin)).Is(400);
        (await app.SendAsync(Get, null, app.Admin)).Is(404);
    }

    private async Task<(string Model, string Person)> TokensAsync(string tenant) =>
        (
            await app.CreateTokenAsync(IridiumRoles.Draft, tenant),
            await app.CreateTokenAsync(IridiumRoles.Deploy, tenant)
        );

    private Task<Reply> DeployAsync(Reply draft, string token, string options = "") =>
        app.SendAsync(
            "POST /deployments/shop/draft/deploy",
            $$"""{"revision": {{draft["revision"]}}{{options}}}""",
            token
        );
}
