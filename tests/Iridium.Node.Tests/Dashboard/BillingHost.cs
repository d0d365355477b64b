using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Localization;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// An invoicing product whose customers use the console. Each test has its own tenant. It is a fixture.
/// </summary>
public sealed class BillingHost : IAsyncLifetime
{
    public const string Reminders = """"
        """Remind late payers.

        Sends a reminder when an invoice is still open after some days.
        """
        import asyncio
        from decimal import Decimal
        from typing import Literal
        from billing import is_paid, send_mail
        from iridium import on, setting

        DAYS: int = setting(7, "Days until the reminder")
        MINIMUM: Decimal = setting(Decimal("20"), "Smallest amount to chase")
        TONE: Literal["friendly", "firm"] = setting("friendly", "Tone of the mail")


        @on("invoice.created", per="subject")
        async def remind(event):
            if event.data.amount < MINIMUM:
                return
            send_mail(event.data.email, "Your invoice")
            await asyncio.sleep(DAYS * 24 * 3600)
            if not is_paid(event.subject):
                send_mail(event.data.email, f"A {TONE} reminder")
        """";

    public const string Digest = """"
        """Send a morning digest.

        Mails your team on each working day.
        """
        from billing import send_mail
        from iridium import on, setting

        TO: list[str] = setting(["books@example.com"], "Who gets it")
        IS_BRIEF: bool = setting(True, "Keep it brief")


        @on(cron="0 9 * * 1-5", tz="Europe/Berlin")
        def digest(event):
            for address in TO:
                send_mail(address, "Today" if IS_BRIEF else "Today's invoices")
        """";

    /// <summary>It fails for a country that it does not know, after its mail.</summary>
    public const string Receipts = """
        from billing import is_paid, send_mail
        from iridium import on

        VAT = {"DE": 19, "FR": 20}


        @on("invoice.paid")
        def thank(event):
            if not is_paid(event.subject):
                return
            send_mail(event.data.email, "Thank you")
            rate = VAT[event.data.country]
            send_mail("books@example.com", f"{event.subject} at {rate} % VAT")
            print("Booked", event.subject)
        """;

    public const string EachControl = """
        from datetime import time
        from decimal import Decimal
        from zoneinfo import ZoneInfo
        from iridium import Url, on, setting

        NAME = setting("Ada", "Name", required=True)
        URL: Url = setting("", "Address")
        DAYS = setting(7, "Days", min=1, max=90)
        FEE = setting(Decimal("1.50"), "Fee", min=0)
        RATE = setting(0.5, "Rate")
        AT = setting(time(9), "Time")
        ZONE = setting(ZoneInfo("US/Eastern"), "Zone")


        @on(cron=f"{AT.minute} {AT.hour} * * *", tz=ZONE)
        def daily(event): pass
        """;

    public BillingHost() => Application = new DashboardHost { AddProduct = AddBilling };

    [Description("An invoice, with its customer and its total.")]
    public sealed record Invoice(
        [property: Description("Where the invoice was sent.")] string Email,
        [property: Description("Its total, in euros.")] decimal Amount,
        [property: Description("The customer's country, such as DE.")] string Country
    );

    public DashboardHost Application { get; }

    /// <summary>The mails of all tenants, as "address: subject".</summary>
    public ConcurrentQueue<string> Mails { get; } = [];

    internal PseudoLanguage Language { get; } = new();

    public Task InitializeAsync() => Application.InitializeAsync();

    public Task DisposeAsync() => Application.DisposeAsync();

    /// <summary>Returns what a reader sees of some markup.</summary>
    public static string TextOf(string html) =>
        WebUtility.HtmlDecode(Regex.Replace(html, @"(?s)(<textarea hidden.*?</textarea>|<[^>]*>|\s)+", " "));

    /// <summary>Returns the addresses in one kind of attribute, such as <c>action</c>.</summary>
    public static string[] AddressesIn(string html, string attribute) =>
        [
            .. Regex
                .Matches(html, $" (?:{attribute})=\"([^\"]*)")
                .Select(found => WebUtility.HtmlDecode(found.Groups[1].Value)),
        ];

    internal static Task<EventReceipt> PublishAsync(
        IridiumClient client,
        string type,
        int number,
        decimal amount = 120,
        string country = "DE"
    ) =>
        client.PublishAsync(
            new IridiumEvent(type, new Invoice($"{client.Tenant}{number}@example.com", amount, country))
            {
                Subject = $"invoice-{number}",
            }
        );

    internal static Task UntilAsync(IridiumClient client, RunStatus status, int count) =>
        Poll.UntilAsync(async () => await client.ListRunsAsync(new() { Status = status }).CountAsync() == count);

    /// <summary>
    /// Gives a tenant two automations. Invoice 7 waits for its reminder and has a failed receipt, 8 is too small for a
    /// reminder, 9 waits and has its receipt, and 6 is older than both automations.
    /// </summary>
    internal async Task<IridiumClient> PrepareAsync(string tenant)
    {
        IridiumClient client = Application.Acme.ForTenant(tenant);
        await PublishAsync(client, "invoice.created", 6);
        await client.DeployAsync("reminders", new ProgramSource(Reminders, "reminders.py"));
        await client.DeployAsync("receipts", new ProgramSource(Receipts, "receipts.py"));
        await PublishAsync(client, "invoice.created", 7, country: "AT");
        await PublishAsync(client, "invoice.created", 8, amount: 5);
        await PublishAsync(client, "invoice.created", 9);
        await PublishAsync(client, "invoice.voided", 8);
        await PublishAsync(client, "invoice.paid", 9);
        await PublishAsync(client, "invoice.paid", 7, country: "AT");
        await UntilAsync(client, RunStatus.Succeeded, 2);
        await UntilAsync(client, RunStatus.Failed, 1);
        await Poll.UntilAsync(async () =>
            await client.ListRunsAsync().CountAsync(run => run.WaitsUntil is not null) == 2
        );
        return client;
    }

    /// <summary>Gives a tenant the automation "ledger", with a failed run of invoice 0 and a later one.</summary>
    internal async Task<IridiumClient> OvertakeAsync(string tenant)
    {
        const string Source = """
            from iridium import on
            DIVISOR = 0
            @on("invoice.created", per="subject")
            def book(event): print(1 / DIVISOR)
            @on("invoice.paid", per="subject")
            def close(event): print("Closed")
            """;
        IridiumClient client = Application.Acme.ForTenant(tenant);
        await client.DeployAsync("ledger", new ProgramSource(Source, "ledger.py"));
        await PublishAsync(client, "invoice.created", 0);
        await UntilAsync(client, RunStatus.Failed, 1);
        await PublishAsync(client, "invoice.paid", 0);
        await UntilAsync(client, RunStatus.Succeeded, 1);
        return client;
    }

    /// <summary>Returns a browser's stand-in whose addresses are relative to the product's console.</summary>
    public async Task<HttpClient> LogInAsync(string tenant, string roles = "read,deploy,operate")
    {
        var http = new HttpClient { BaseAddress = new Uri(Application.Address, "product/") };
        http.DefaultRequestHeaders.Add("Iridium-Dashboard", "1");
        await http.GetAsync($"../login?role={roles}&tenant={tenant}");
        return http;
    }

    [Description("Sends a mail in your company's name.")]
    private void SendMail(string to, string subject) => Mails.Enqueue($"{to}: {subject}");

    [Description("Returns whether an invoice has been paid in full.")]
    private static bool IsPaid(string invoice) => invoice != "invoice-0";

    private void AddBilling(IIridiumBuilder iridium) =>
        iridium
            .AddEvent<Invoice>("invoice.created")
            .AddEvent<Invoice>("invoice.paid")
            .AddEvent<Invoice>("invoice.voided")
            .AddRecipe("dunning", version: 2, Reminders)
            .AddRecipe("digest", version: 1, Digest)
            .AddUrlRecipe(version: 1, "invoice.paid")
            .AddHostFunctions(host =>
                host.Add("billing.send_mail", SendMail)
                    .Add("billing.is_paid", IsPaid, new HostFunctionOptions { IsReadOnly = true })
            )
            .Services.AddSingleton<IStringLocalizerFactory>(Language)
            .AddSingleton<IStartupFilter>(Language);
}
