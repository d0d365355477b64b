using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The failed runs of drafts, which the dashboard keeps for its debugger.</summary>
public sealed class FailedCopyTests(DashboardHost host) : IClassFixture<DashboardHost>
{
    private const string Handler = "from iridium import on, publish\n@on('sold')\ndef sell(event):\n";

    [Fact]
    public async Task Another_tenants_backtests_do_not_displace_a_failed_run()
    {
        using HttpClient quiet = await LogInAsync("quiet");
        using HttpClient busy = await LogInAsync("busy");
        await PublishAsync("quiet", "ada");
        for (int subject = 0; subject < 10; subject++)
            await PublishAsync("busy", $"{subject}", new string('x', 200_000));
        string first = (await FloodAsync())[0];
        string kept = Assert.Single(await PostAsync(quiet, "plan", FailingFor("ada")));

        string last = (await FloodAsync())[^1];

        Assert.Equal(HttpStatusCode.OK, await DebugAsync(quiet, kept));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(busy, last));
        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(busy, first));
        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(busy, kept));

        async Task<List<string>> FloodAsync()
        {
            List<string> copies = [];
            string draft = FailingFor([.. Enumerable.Range(0, 10).Select(subject => $"{subject}")]);
            for (int plan = 0; plan < 12; plan++)
                copies.AddRange(await PostAsync(busy, "plan", draft));
            Assert.Equal(120, copies.Count);
            return copies;
        }
    }

    [Fact]
    public async Task An_erasure_on_another_node_ends_the_failed_runs_of_its_subject_and_no_others()
    {
        using HttpClient client = await LogInAsync("erasing");
        await PublishAsync("erasing", "ada");
        await PublishAsync("erasing", "bob");
        string planned = Assert.Single(await PostAsync(client, "plan", FailingFor("ada")));
        string tried = Assert.Single(await PostAsync(client, "try", FailingFor("ada"), ("event", "ada")));
        string other = Assert.Single(await PostAsync(client, "plan", FailingFor("bob")));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(client, planned));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(client, tried));

        // Only the store changes, as when this node hears nothing of the erasure.
        (_, ProgramStore store) = await host.Services.GetRequiredService<ClientContext>().GetStoreAsync(default);
        Assert.Equal((1, false), await new SubjectEraser(store.Database, "erasing", "ada").ErasePageAsync());

        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(client, planned));
        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(client, tried));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(client, other));
    }

    [Fact]
    public async Task An_erasure_ends_the_failed_run_of_a_subject_to_which_the_draft_has_passed_its_data()
    {
        const string Draft = $"""
            {Handler}    if event.subject == 'ada': publish('referred', event.data, subject='bob')
            @on('referred', per='subject')
            def refer(event): 1 / 0
            """;
        using HttpClient client = await LogInAsync("passing");
        await PublishAsync("passing", "ada");
        await PublishAsync("passing", "bob");
        string copy = Assert.Single(await PostAsync(client, "plan", Draft));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(client, copy));

        await host.Acme.ForTenant("passing").EraseSubjectAsync("ada");

        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(client, copy));
    }

    [Fact]
    public async Task A_new_tenant_of_the_same_name_cannot_open_a_failed_run_of_a_deleted_one()
    {
        using HttpClient client = await LogInAsync("leaving");
        await PublishAsync("leaving", "ada");
        string sampled = Assert.Single(await PostAsync(client, "try", $"{Handler}    1 / 0", ("data", "1")));
        Assert.Equal(HttpStatusCode.OK, await DebugAsync(client, sampled));

        await host.Tenants.DeleteAsync("leaving");
        await host.Tenants.SetLimitsAsync("leaving", new TenantLimits());

        Assert.Equal(HttpStatusCode.NotFound, await DebugAsync(client, sampled));
    }

    /// <summary>Each subject fails at a line of its own, and so gets its own link to the debugger.</summary>
    private static string FailingFor(params string[] subjects) =>
        Handler + string.Concat(subjects.Select(subject => $"    if event.subject == '{subject}': 1 / 0\n"));

    /// <returns>The keys of the failed runs.</returns>
    private static async Task<string[]> PostAsync(
        HttpClient client,
        string action,
        string source,
        params (string Name, string Value)[] fields
    )
    {
        using var form = new FormUrlEncodedContent([
            new("source", source),
            .. fields.Select(field => KeyValuePair.Create(field.Name, field.Value)),
        ]);
        using HttpResponseMessage response = await client.PostAsync($"ops/ui/{action}?name=till&version=0", form);
        string html = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, html);
        return [.. Regex.Matches(html, "copy=([0-9a-f-]+)").Select(match => match.Groups[1].Value)];
    }

    private static async Task<HttpStatusCode> DebugAsync(HttpClient client, string copy)
    {
        using HttpResponseMessage response = await client.GetAsync($"ops/ui/debug?copy={copy}&do=failure");
        return response.StatusCode;
    }

    private async Task PublishAsync(string tenant, string subject, string note = "") =>
        await host
            .Acme.ForTenant(tenant)
            .PublishAsync(new IridiumEvent("sold", new { note }) { Subject = subject, Id = subject });

    private async Task<HttpClient> LogInAsync(string tenant)
    {
        var client = new HttpClient { BaseAddress = host.Address };
        client.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await client.GetAsync($"login?role=admin&tenant={tenant}");
        return client;
    }
}
