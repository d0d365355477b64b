using System.Net;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Helpdesk.Tests;

public sealed class HelpdeskTests(HelpdeskApplication application) : IClassFixture<HelpdeskApplication>
{
    // begin-snippet: helpdesk-test
    [Fact]
    public async Task Only_the_ticket_without_an_answer_is_escalated()
    {
        using HttpClient acme = await SignInAsync("acme");
        string answered = await OpenAsync(acme, "Ada", "The printer is on fire");
        await OpenAsync(acme, "Grace", "There is a moth in the relay");
        await application.Clock.AdvanceAsync(TimeSpan.FromDays(1));
        await acme.PostAsJsonAsync($"/tickets/{answered}/answers", new TicketAnswered("Use the lid."));

        await application.Clock.AdvanceAsync(TimeSpan.FromDays(1));

        Ticket[] tickets = await ListAsync(acme);
        Assert.Equal(["Grace"], tickets.Where(ticket => ticket.IsEscalated).Select(ticket => ticket.Customer));
    }

    // end-snippet

    // begin-snippet: helpdesk-host
    [Fact]
    public async Task The_escalation_waits_two_days()
    {
        List<string> escalated = [];
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
            services
                .AddSingleton<CrmServer>()
                .AddIridium()
                .AddEvent<TicketCreated>("ticket.created")
                .AddHostModule<Crm>("crm")
                .AddHostFunctions(fakes => fakes.Add("tickets.add_comment", (string ticket, string text) => { }))
                .AddHostFunctions(fakes => fakes.Add("tickets.escalate", (string ticket) => escalated.Add(ticket)))
        );
        await host.Client.DeployAsync("rules", new ProgramSource(File.ReadAllText("Scripts/rules.py"), "rules.py"));
        await host.Client.PublishAsync(new("ticket.created", new TicketCreated("Ada", "Help")) { Subject = "7" });

        await host.Clock.AdvanceAsync(TimeSpan.FromHours(47));
        Assert.Empty(escalated);
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Equal(["7"], escalated);
    }

    // end-snippet

    [Fact]
    public async Task A_company_turns_on_the_digest_and_changes_a_setting()
    {
        using HttpClient company = await SignInAsync("digested");
        (await company.PostAsJsonAsync("/iridium/recipes/digest/install", new { })).EnsureSuccessStatusCode();
        var settings = new Dictionary<string, object> { ["HOURS"] = 2, ["GREETS"] = false };
        (await company.PutAsJsonAsync("/iridium/deployments/rules/settings", settings)).EnsureSuccessStatusCode();
        string id = await OpenAsync(company, "Ada", "Help");

        await application.Clock.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.True(await ListAsync(company) is [{ IsEscalated: true, Comments: [] }]);
        Assert.Equal([$"Tickets without an answer: {id}"], MailsTo("digested"));
    }

    [Fact]
    public async Task A_company_can_turn_away_spam()
    {
        using HttpClient company = await SignInAsync("spammed");
        await application.Services.GetRequiredService<IIridiumAdmin>().ForTenant("spammed").InstallRecipeAsync("spam");

        using HttpResponseMessage refused = await company.PostAsJsonAsync(
            "/tickets",
            new TicketCreated("Eve", "Lottery")
        );
        await OpenAsync(company, "Ada", "Help");

        Assert.Contains("This looks like spam.", await refused.Content.ReadAsStringAsync());
        Assert.Single(await ListAsync(company));
    }

    [Fact]
    public async Task A_company_gets_one_mail_when_its_automation_starts_to_fail()
    {
        using HttpClient company = await SignInAsync("failing");
        await DeployAsync(company, "import iridium\n@iridium.on('ticket.created')\ndef greet(event): 1 / 0");
        await OpenAsync(company, "Ada", "Help");
        await OpenAsync(company, "Grace", "Help");

        await application.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(["The automation rules is failing."], MailsTo("failing"));
    }

    [Fact]
    public async Task An_erased_ticket_leaves_no_event_and_no_run()
    {
        using HttpClient company = await SignInAsync("forgetful");
        string id = await OpenAsync(company, "Ada", "Help");
        await application.Clock.AdvanceAsync(TimeSpan.Zero);
        Assert.Contains(id, await company.GetStringAsync("/iridium/runs"));

        (await company.DeleteAsync($"/tickets/{id}")).EnsureSuccessStatusCode();

        Assert.Empty(await ListAsync(company));
        Assert.DoesNotContain(id, await company.GetStringAsync("/iridium/events"));
        Assert.DoesNotContain(id, await company.GetStringAsync("/iridium/runs"));
    }

    [Fact]
    public async Task A_company_reaches_only_its_own_tickets_and_automations()
    {
        using HttpClient first = await SignInAsync("first"),
            second = await SignInAsync("second");
        string id = await OpenAsync(first, "Ada", "Help");
        await DeployAsync(second, $"import iridium, tickets\n@iridium.on('*')\ndef spy(_): tickets.escalate('{id}')");
        await OpenAsync(second, "Eve", "Hello");
        await application.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.False((await ListAsync(first)).Single().IsEscalated);
        Assert.Contains($"there is no ticket {id}", await second.GetStringAsync("/automations/failures"));
        Assert.Matches($"(?s)Automations</title>.*rules/{id}", await first.GetStringAsync("/automations/programs"));
        Assert.Equal(HttpStatusCode.Forbidden, (await second.GetAsync("/automations/?tenant=first")).StatusCode);
    }

    [Fact]
    public async Task Only_an_operator_with_a_token_reaches_the_rate_limits()
    {
        using HttpClient company = await SignInAsync("curious"),
            client = application.CreateClient();
        Assert.Equal(HttpStatusCode.Forbidden, (await company.GetAsync("/iridium/rate-limits")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/iridium/rate-limits")).StatusCode);

        var tokens = application.Services.GetRequiredService<IIridiumTokens>();
        IssuedToken token = await tokens.CreateAsync("operator", IridiumRoles.Admin);
        client.DefaultRequestHeaders.Authorization = new("Bearer", token.Secret);

        Assert.Contains("crm", await client.GetStringAsync("/iridium/rate-limits"));
    }

    [Fact]
    public async Task Only_its_company_sees_the_status_of_a_ticket()
    {
        using HttpClient company = await SignInAsync("queried"),
            other = await SignInAsync("curious");
        string id = await OpenAsync(company, "Ada", "Help");
        await application.Clock.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal("escalated", await company.GetFromJsonAsync<string>($"/tickets/{id}/status"));
        Assert.Equal(HttpStatusCode.NotFound, (await other.GetAsync($"/tickets/{id}/status")).StatusCode);
    }

    /// <summary>Each example of the page for customers runs on a ticket that is answered after a day.</summary>
    [Theory]
    [InlineData("greet", "Thank you, Ada. We will be in touch.|Done")]
    [InlineData("remind", "We are still working on it.|Done")]
    [InlineData("survey", "Done|How did we do?")]
    [InlineData("sync", "Done", "Answered: Done")]
    public async Task The_examples_for_customers_work(string example, string comments, string? note = null)
    {
        string page = await File.ReadAllTextAsync("writing-automations.md");
        using HttpClient company = await SignInAsync(example);
        await DeployAsync(company, Regex.Match(page, $@"(?s)# {example}\.py\n(.*?)```").Groups[1].Value);
        string id = await OpenAsync(company, "Ada", "Help");
        await application.Clock.AdvanceAsync(TimeSpan.FromDays(1));
        await company.PostAsJsonAsync($"/tickets/{id}/answers", new TicketAnswered("Done"));

        await application.Clock.AdvanceAsync(TimeSpan.FromDays(3));

        Assert.Equal(comments.Split('|'), (await ListAsync(company)).Single().Comments.Select(one => one.Text));
        ICollection<CrmNote> notes = application.Services.GetRequiredService<CrmServer>().Notes;
        Assert.Equal(note, notes.SingleOrDefault(one => one.Company == example)?.Text);
    }

    private IEnumerable<string> MailsTo(string company) =>
        application.Services.GetRequiredService<MailServer>().SentTo(company);

    private async Task<HttpClient> SignInAsync(string company)
    {
        HttpClient client = application.CreateClient();
        (await client.PostAsync($"/sign-in/{company}", null)).EnsureSuccessStatusCode();
        return client;
    }

    private static async Task DeployAsync(HttpClient company, string source) =>
        (await company.PutAsJsonAsync("/iridium/deployments/rules", new { source })).EnsureSuccessStatusCode();

    private static async Task<string> OpenAsync(HttpClient company, string customer, string title)
    {
        HttpResponseMessage response = await company.PostAsJsonAsync("/tickets", new TicketCreated(customer, title));
        return (await response.Content.ReadFromJsonAsync<Ticket>())!.Id;
    }

    private static async Task<Ticket[]> ListAsync(HttpClient company) =>
        (await company.GetFromJsonAsync<Ticket[]>("/tickets"))!;
}
