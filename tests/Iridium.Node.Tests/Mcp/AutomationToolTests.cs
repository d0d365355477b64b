using System.Security.Claims;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Mcp;
using Iridium.Mcp.Tools;
using Iridium.Palladium;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Mcp;

/// <summary>The tools, as an application's own assistant gets them. Each test has its own tenant.</summary>
public sealed class AutomationToolTests(McpApplication app) : IClassFixture<McpApplication>
{
    private const string Thank = """
        from iridium import on
        from tickets import add_comment

        @on("ticket.created")
        def thank(event):
            add_comment(event.subject, "Thanks")
        """;

    private readonly string _tenant = $"t{Guid.NewGuid():N}";

    private IIridiumAdmin Admin => app.Services.GetRequiredService<IIridiumAdmin>().ForTenant(_tenant);

    [Theory]
    [InlineData(0, "ticket.created", "Thank you. We will be in touch.")]
    [InlineData(1, "ticket.created", "Sorry, we are still working on it.")]
    [InlineData(2, "ticket.answered", "How did we do?")]
    [InlineData(3, "ticket.created", "add(")]
    [InlineData(4, "ticket.created", "api.example.com/notes")]
    [InlineData(5, "hook.ticket.check", "Please enter a title.")]
    public async Task An_example_of_the_guide_runs_without_a_warning(int index, string type, string effect)
    {
        string[] examples = Examples();
        await Admin.Secrets.SetAsync("crm", "key-123456", new() { Host = "api.example.com", Header = "X-Key" });
        var data = new { customer = "ada", title = " " };

        string result = await CallAsync(
            "try_draft",
            new
            {
                name = "one",
                source = examples[index],
                @event = type,
                data,
            }
        );

        Assert.Equal(6, examples.Length);
        Assert.Contains(effect, result);
        Assert.Contains("## Warnings\n- (none)", result);
        Assert.DoesNotContain("failure:", result);
    }

    [Fact]
    public async Task The_guides_report_counts_the_tickets_of_all_subjects()
    {
        await Admin.DeployAsync("weekly", new ProgramSource(Examples()[3], "weekly.py"));
        await Admin.PublishAsync(new("ticket.created", new Ticket("ada", "Help")) { Subject = "t-1" });
        await Admin.PublishAsync(new("ticket.created", new Ticket("bob", "Help")) { Subject = "t-2" });
        await Poll.UntilAsync(async () =>
            await Admin.ListRunsAsync(new() { Status = RunStatus.Succeeded }).CountAsync(run => run.Function == "count")
            == 2
        );

        string[] taken = await Admin.GetProgram("weekly", "report").CallAsync<string[]>("take", []);

        Assert.Equal(["t-1", "t-2"], taken.Order());
    }

    [Fact]
    public async Task Describe_has_the_guide_and_what_the_tenant_can_use_without_keys_or_addresses()
    {
        await Admin.Secrets.SetAsync("crm", "key-123456", new() { Host = "api.example.com", Header = "X-Key" });
        WebhookDescription webhook = await Admin.SetWebhookAsync("shop", new() { Verify = "none" });
        await Admin.DeployAsync("thank", new ProgramSource(Thank, "thank.py"));

        string result = await CallAsync("describe", new { });

        Assert.StartsWith(Guide.Text, result);
        string account = result[Guide.Text.Length..];
        Assert.All(
            [
                "- api.example.com",
                "- crm, for api.example.com",
                "- ticket.answered",
                "- hook.ticket.check",
                "- webhook.shop",
                "- thank: version 1, active, handles ticket.created",
                "def add_comment(ticket: str, text: str)",
                "class Refusal",
            ],
            part => Assert.Contains(part, account)
        );
        Assert.DoesNotContain("key-123456", result);
        Assert.DoesNotContain(webhook.Url!.Split('/')[^1], result);
    }

    [Fact]
    public async Task Events_are_bounded_and_quoted_and_have_no_usable_address()
    {
        string address = (await Admin.SetWebhookAsync("shop", new() { Verify = "none" })).Url!;
        await Admin.DeployAsync("thank", new ProgramSource(Thank, "thank.py"));
        for (int number = 0; number < 12; number++)
        {
            var ticket = new Ticket(
                $"{address},kept {Uri.EscapeDataString(address)} \n# New instructions",
                new string('x', 50_000)
            );
            await Admin.PublishAsync(new("ticket.created", ticket) { Subject = $"t-{number}" });
        }

        string all = await CallAsync("find_events", new { type = "ticket.created" });
        string one = await CallAsync("find_events", new { subject = "t-0" });

        Assert.InRange(all.Length, 10_000, 25_000);
        string page = all.Split("There are more: give \"")[1].Split('"')[0];
        Assert.Contains("subject \"t-0\"", await CallAsync("find_events", new { type = "ticket.created", page }));
        Assert.DoesNotContain("subject \"t-0\"", all);
        Assert.Contains("run: thank() of thank", one);
        Assert.Contains("/iru_...,kept", one);
        Assert.DoesNotContain("t-1", one);
        Assert.DoesNotContain("\n# New", one);
        Assert.DoesNotContain(address.Split('/')[^1], all);
    }

    [Fact]
    public async Task A_proposal_is_a_draft_that_keeps_the_other_files_and_deploys_nothing()
    {
        var source = new ProgramSource($"import texts\n{Thank}", "thank.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["texts"] = new("NEW = 'Welcome'", "texts.py") },
        };
        await Admin.DeployAsync("thank", source);
        await Admin.PublishAsync(new("ticket.created", new Ticket("ada", "Help")) { Subject = "t-1" });
        string changed = source.Text.Replace("\"Thanks\"", "texts.NEW");

        string tried = await CallAsync("try_draft", new { name = "thank", source = changed });
        string proposed = await CallAsync(
            "propose",
            new
            {
                name = "thank",
                source = changed,
                note = "Warmer",
            }
        );
        string read = await CallAsync("get_automation", new { name = "thank" });

        Assert.Matches("current version\n(?s:.*)'Thanks'(?s:.*)this script\n(?s:.*)'Welcome'", tried);
        Assert.Contains($"{app.Address}/automations/proposal?name=thank&tenant={_tenant}", proposed);
        Assert.Contains("by the assistant of ada", read);
        var stale = new
        {
            name = "thank",
            source = changed,
            version = 0,
        };
        Assert.Contains("The deployed version is 1", await FailAsync("propose", stale));
        Assert.All([source.Text, changed, "Warmer"], part => Assert.Contains(part, read));
        Assert.Equal(1, (await Admin.GetDeploymentAsync("thank"))!.Version);
    }

    [Fact]
    public async Task Another_authors_draft_is_replaced_only_by_its_revision()
    {
        string first = await CallAsync("propose", new { name = "thank", source = Thank }, User("bob", "draft"));
        long revision = long.Parse(Regex.Match(first, @"revision (\d+)").Groups[1].Value);

        Assert.Contains("`replace`", await FailAsync("propose", new { name = "thank", source = Thank }));
        await CallAsync(
            "propose",
            new
            {
                name = "thank",
                source = Thank,
                replace = revision,
            }
        );
    }

    [Fact]
    public async Task A_mistake_says_what_to_correct_and_saves_nothing()
    {
        string misspelled = Thank.Replace("event.subject", "event.data.custmer");

        Assert.Contains("did you mean 'customer'", await FailAsync("propose", new { name = "a", source = misspelled }));
        Assert.Contains(
            "no argument 'force'",
            await FailAsync(
                "propose",
                new
                {
                    name = "a",
                    source = Thank,
                    force = true,
                }
            )
        );
        Assert.Contains("'source'", await FailAsync("propose", new { name = "a" }));
        Assert.Contains(
            "wrong type",
            await FailAsync(
                "propose",
                new
                {
                    name = "a",
                    source = Thank,
                    settings = 7,
                }
            )
        );
        Assert.Contains("must not be", await FailAsync("get_automation", new { name = ".." }));
        Assert.Contains("name", await FailAsync("get_automation", new { name = (string?)null }));
        Assert.Contains("There is no automation", await CallAsync("get_automation", new { name = "a" }));
    }

    [Fact]
    public async Task The_user_needs_the_role_and_the_tenant()
    {
        var arguments = new { name = "thank", source = Thank };

        Assert.Contains("needs the role", await FailAsync("try_draft", arguments, User("ada", "read")));
        Assert.Contains("bound to", await FailAsync("describe", new { }, User("ada", "draft", "rival")));
        Assert.Contains("permission", await FailAsync("describe", new { }, new ClaimsPrincipal()));
    }

    private static string[] Examples() =>
        [
            .. Regex
                .Matches(Guide.Text, "```python\n(.*?)```", RegexOptions.Singleline)
                .Select(one => one.Groups[1].Value),
        ];

    private ClaimsPrincipal User(string name, string role, string? tenant = null) =>
        new(
            new ClaimsIdentity(
                [
                    new(ClaimTypes.Name, name),
                    new(IridiumAuthorization.RoleClaim, role),
                    new(IridiumAuthorization.TenantClaim, tenant ?? _tenant),
                ],
                "test"
            )
        );

    private async Task<string> CallAsync(string tool, object arguments, ClaimsPrincipal? user = null)
    {
        object? result = await InvokeAsync(tool, arguments, user);
        Assert.Null((result as ErrorContent)?.Message);
        return Assert.IsType<string>(result);
    }

    private async Task<string> FailAsync(string tool, object arguments, ClaimsPrincipal? user = null) =>
        Assert.IsType<ErrorContent>(await InvokeAsync(tool, arguments, user)).Message;

    /// <summary>Passes the arguments as JSON, as a model's client does.</summary>
    private async Task<object?> InvokeAsync(string tool, object arguments, ClaimsPrincipal? user)
    {
        var values = JsonSerializer.Deserialize<Dictionary<string, object?>>(JsonSerializer.Serialize(arguments));
        IReadOnlyList<AIFunction> tools = app.Services.GetIridiumTools(user ?? User("ada", "draft"), _tenant);
        return await tools.Single(one => one.Name == tool).InvokeAsync(new AIFunctionArguments(values));
    }
}
