using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static Iridium.Node.Tests.Dashboard.BillingHost;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>Reads all that a customer can reach, in English and in a pseudo-translation.</summary>
public sealed class CustomerTextTests(BillingHost host) : IClassFixture<BillingHost>
{
    private const string MissingVersion = "editor?name=missing&version=3";

    private const string Jargon =
        @"(?i).{0,40}(\b(programs?|instances?|keys?|fuel|deployments?|backtest|migrations?|top-level|inconclusive"
        + @"|journal|passivated|_http|iridium\.http|dunning(?!\.py))\b|\* \*).{0,40}";

    /// <summary>The words of the product and of the customer, which the console shows as they are.</summary>
    private const string OwnWords = """
        Acme rules|Remind late payers|Sends a reminder when an invoice is still open after some days
        |Days until the reminder|Smallest amount to chase|Tone of the mail|Send a morning digest|Who gets it
        |Mails your team on each working day|Keep it brief|An invoice, with its customer and its total
        |GitHub|GitLab|Microsoft Graph|Stripe|Slack|Shopify|Meta|Twilio|X-Api-Token|X-Signature|Token {value}
        |Zoom|Asana|Trello
        |/bot{value}|/v1/contacts|https://example.com/token|token|hex|sha256|crm|payments|bank|ada|pseudo
        |\S+\.(py|com)(:\d+)?|friendly|firm|reminders|receipts|careless|orders|fresh|\S*invoice[-.]\w+|\([ROC]\)
        |Send events to a URL|Posts the events that you choose [^|]*? about a day|Address of your server|Events to send
        |send-to-url|DAYS|fees|Name|Ada|Address|Days|Fee|Rate|Time|Zone|https://|UTC|[A-Z]\w+(/[A-Z][\w-]+)+
        """;

    /// <summary>Requests that the service itself refuses. Its diagnostics stay English, and have no jargon.</summary>
    private static readonly string[] Refused =
    [
        "deploy?name=reminders&version=7",
        "try-retry?name=reminders/invoice-8",
        "try-retry?name=reminders/invoice-0",
        "set-webhook",
        "set-secret",
    ];

    private const string Careless = """
        import socket
        from iridium import on, schedule
        seen = 0
        @on("invoice.voided")
        def count(event):
            global seen
            seen += 1
            while True: pass
        @on("invoice.created")
        def report(event): print(seen)
        def tick(): pass
        schedule(tick, every=3600)
        """;

    [Fact]
    public async Task No_text_has_an_internal_name()
    {
        List<(string Address, string Html)> pages = await CrawlAsync("words", "en");

        AssertNone(Jargon, pages, ProseOf);
        string all = TextOf(string.Concat(pages.Select(page => page.Html)));
        Assert.Contains("Mondays at 08:00, Berlin time", all);
        Assert.Matches(@"Did POST 127\.0\.0\.1:\d+/orders: 503 ", all);
        Assert.Matches(@"Next POST 127\.0\.0\.1:\d+/orders ", all);
    }

    [Fact]
    public async Task Every_text_is_translated_and_is_in_the_list_for_translators()
    {
        List<(string Address, string Html)> pages = await CrawlAsync("pseudo", PseudoLanguage.Tag);

        AssertNone(
            @".{0,20}\p{L}.{0,60}",
            pages.ExceptBy([.. Refused, MissingVersion], page => page.Address),
            UntranslatedIn
        );
        AssertNone(Jargon, pages, ProseOf);
        Assert.Empty(host.Language.Asked.Keys.Except(WordsTests.Listed));
        Assert.Contains("⟦⟦Mondays⟧ at 8.00, ⟦Berlin time⟧⟧", TextOf(pages[1].Html));
        Assert.Contains("<html lang=\"de-XA\" data-culture=\"de-XA\"", pages[1].Html);
        Assert.Contains(@"""now"":""\u27E6now\u27E7""", WebUtility.HtmlDecode(pages[1].Html));
    }

    [Theory]
    [InlineData("settings?name=fees", "NAME", " ")]
    [InlineData("settings?name=fees", "URL", "http://10.1.2.3")]
    [InlineData("settings?name=fees", "DAYS", "91")]
    [InlineData("settings?name=fees", "FEE", "much")]
    [InlineData("install?name=send-to-url", "URL", "http://api.example.com")]
    public async Task A_form_refuses_a_value_in_the_readers_language(string address, string setting, string typed)
    {
        string tenant = $"t{Guid.NewGuid():N}";
        await host.Application.Acme.ForTenant(tenant).DeployAsync("fees", new ProgramSource(EachControl, "fees.py"));
        using HttpClient http = await host.LogInAsync(tenant);
        http.DefaultRequestHeaders.AcceptLanguage.ParseAdd(PseudoLanguage.Tag);
        using var form = new FormUrlEncodedContent([
            new($"setting:{setting}", typed),
            new("setting:TYPES", "\"invoice.paid\""),
        ]);

        using HttpResponseMessage reply = await http.PostAsync(address, form);

        Assert.Equal(HttpStatusCode.BadRequest, reply.StatusCode);
        Assert.Matches(@"^( ⟦[^⟦⟧]+⟧)+ $", TextOf(await reply.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task A_language_reaches_neither_the_next_request_nor_an_operators_page()
    {
        await host.PrepareAsync("mixed");
        using HttpClient translated = await host.LogInAsync("mixed"),
            english = await host.LogInAsync("mixed");
        translated.DefaultRequestHeaders.AcceptLanguage.ParseAdd(PseudoLanguage.Tag);

        foreach (string page in (string[])["automations", "activity", "connections", "editor", "recipe?name=digest"])
        {
            Assert.Contains("⟦", await translated.GetStringAsync(page));
            Assert.DoesNotMatch("⟦|u27E6|de-XA", await english.GetStringAsync(page));
        }
        Assert.DoesNotMatch("⟦|u27E6|de-XA", await translated.GetStringAsync("programs"));
    }

    private static void AssertNone(
        string pattern,
        IEnumerable<(string Address, string Html)> pages,
        Func<string, string> read
    )
    {
        string[] found =
        [
            .. pages
                .SelectMany(page =>
                    Regex.Matches(read(page.Html), pattern).Select(match => (page.Address, match.Value))
                )
                .DistinctBy(one => one.Value)
                .Select(one => $"{one.Address}: {one.Value}"),
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    /// <summary>Leaves out the lines of the customer's own source, which has its schedule as it was written.</summary>
    private static string ProseOf(string html) =>
        $"{TextOf(Regex.Replace(html, """(?s)<div class="line .*?</div>""", " "))} | {LabelsOf(html)}";

    private static string LabelsOf(string html) =>
        string.Join(" | ", AddressesIn(html, "title|aria-label|placeholder|data-confirm"));

    /// <summary>Leaves out code, diagnostics that are marked as English, and times, which the browser writes.</summary>
    private static string UntranslatedIn(string html)
    {
        const string Verbatim = """
            (?s)<(pre|code|time|textarea)\b.*?</\1>|<(span|div|strong)[^>]* lang="en">.*?</\2>
            |<span class="(key|value|size)".*?</span>
            """;
        string prose = Regex.Replace(html, Verbatim.Replace("\n", ""), " ");
        string text = $"{TextOf(prose)} | {LabelsOf(prose)}";
        while (Regex.IsMatch(text, "⟦[^⟦⟧]*⟧"))
            text = Regex.Replace(text, "⟦[^⟦⟧]*⟧", " ");
        text = Regex.Replace(text, $@"(?<!\w)({OwnWords.Replace("\n", "")})(?!\w)", " ");
        return Regex.Replace(text, @"[\s|]{2,}", "\n");
    }

    /// <summary>It follows every link, part and question, so a page that is added later is covered too.</summary>
    private async Task<List<(string Address, string Html)>> CrawlAsync(string tenant, string language)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using WebApplication warehouse = builder.Build();
        warehouse.MapPost("/orders", () => Results.StatusCode(503));
        await warehouse.StartAsync();
        string orders = $$"""
            from iridium import http, on
            @on("invoice.voided")
            def post(event): http.post("{{warehouse.Urls.Single()}}/orders?id=1", json={"id": 1}).raise_for_status()
            @on(cron="0 8 * * MON", tz="Europe/Berlin")
            def weekly(event): pass
            """;
        IridiumClient client = await host.PrepareAsync(tenant);
        using HttpClient http = await host.LogInAsync(tenant, "admin");
        http.DefaultRequestHeaders.AcceptLanguage.ParseAdd(language);
        await host.Application.Tenants.SetLimitsAsync(tenant, new TenantLimits { MaxFuelPerCall = 500_000 });
        await host.Application.Tenants.SetGrantsAsync(tenant, new Grants { PrivateHosts = ["127.0.0.1"] });
        string endless = Careless.Replace("import socket", "");
        await client.DeployAsync("careless", new ProgramSource(endless, "careless.py"), new() { SkipPlan = true });
        await client.DeployAsync("receipts", new ProgramSource(Receipts + "\n# Again", "receipts.py"));
        await client.DeployAsync("orders", new ProgramSource(orders, "orders.py"));
        await client.DeployAsync("fees", new ProgramSource(EachControl, "fees.py"));
        await client.InstallRecipeAsync("dunning");
        await client.SetWebhookAsync("bank", new WebhookOptions { Verify = "stripe", Keys = ["whsec_1"] });
        await client.Secrets.SetAsync("crm", "0123456789", new SecretUse { Host = "api.example.com", Query = "token" });
        await PublishAsync(client, "invoice.voided", 9);
        await UntilAsync(client, RunStatus.Failed, 3);
        Dictionary<string, object?> target = new()
        {
            ["URL"] = "https://api.example.com",
            ["TYPES"] = (string[])["invoice.paid"],
        };
        await client.InstallRecipeAsync("send-to-url", new() { Settings = target });
        HashSet<string> seen = [];
        List<(string, string)> pages = [];
        Queue<(string Address, string? Source)> pending = new([
            ("save-draft?name=orders&version=1", orders.Replace("MON", "TUE").Replace("127.0.0.1", "localhost")),
            ("./", null),
            ("pending", null),
            ("automation?name=missing", null),
            (MissingVersion, null),
            ("check?name=careless", Careless),
            ("check?name=careless", Careless.Replace("\"invoice.voided\"", "\"invoice.voided\", serial=True")),
            ("plan?name=reminders&version=1", Reminders.Replace("Your invoice", "Your bill")),
            ("plan?name=reminders&version=1", Reminders.Replace("< MINIMUM", "< 1 / 0")),
            ("plan?name=reminders&version=1", "1 / 0"),
            ("plan?name=orders&version=1", orders.Replace("id=1", "id=2")),
            ("plan?name=fresh&version=0", Receipts),
            ("plan?name=receipts&version=0", Receipts),
            ("try?name=careless", endless),
            ("try?name=reminders", Reminders),
            ("test?name=reminders", Reminders),
            ("save-draft?name=dunning&version=1", Reminders.Replace("(7,", "(3,")),
            ("recipe?name=send-to-url", null),
            ("signing-key?name=send-to-url", ""),
            ("run-now?name=orders&function=weekly", ""),
            .. Refused.Select(address => (address, (string?)Receipts)),
        ]);

        while (pending.TryDequeue(out (string Address, string? Source) next))
        {
            using var form = new FormUrlEncodedContent([new("source", next.Source), new("since", "24h")]);
            using HttpResponseMessage response = await (
                next.Source is null ? http.GetAsync(next.Address) : http.PostAsync(next.Address, form)
            );
            string html = await response.Content.ReadAsStringAsync();
            pages.Add((next.Address, html));
            // The debugger's own links lead to the same page at countless positions.
            IEnumerable<string> links = AddressesIn(html, "href|data-part|data-source")
                .Where(link => !Regex.IsMatch(link, "^(assets|#|/)|[?&]at="));
            foreach (string link in links.Where(seen.Add))
                pending.Enqueue((link, null));
            IEnumerable<string> questions = AddressesIn(html, "action|formaction")
                .Where(link => Regex.IsMatch(link, "^(try-|rollback-plan)"));
            foreach (string question in questions.Where(seen.Add))
                pending.Enqueue((question, ""));
        }

        const string Expected =
            "connections debug editor proposal recipe steps try-redeliver try-repair try-retry try-switch rollback-plan"
            + " try-send-test";
        Assert.Empty(Expected.Split().Except(seen.Select(link => link.Split('?')[0])));
        return pages;
    }
}
