using System.Text.RegularExpressions;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>
/// Correct automations of a studio and its helpdesk handle three days of events. Then each gets one mistake in one
/// line, which its plan must stop, warn about, or name in its summary.
/// </summary>
public sealed class MistakeTests(ITestOutputHelper output)
{
    private const string Prelude = """
        import asyncio
        from datetime import datetime, timedelta, timezone
        from zoneinfo import ZoneInfo
        from host import Refusal
        from iridium import hook, on, publish
        from studio import add_credit, assign, close_ticket, is_member, send_mail, send_sms, set_priority
        HOUR, DAY = 3600, 86400

        """;

    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["confirm"] = """
            @on("booking.created")
            def confirm(event):
                start = event.data.starts_at.astimezone(ZoneInfo("Europe/Berlin"))
                send_mail(event.data.email, "Your booking", f"See you at {start:%H:%M}, {event.data.name}.")
            """,
        ["remind"] = """
            cancelled = False
            @on("booking.created", per="subject")
            async def remind(event):
                due = event.data.starts_at - timedelta(hours=24)
                await asyncio.sleep((due - datetime.now(timezone.utc)).total_seconds())
                if not cancelled:
                    send_sms(event.data.phone, "Your class is tomorrow.")
            @on("booking.cancelled", per="subject")
            def cancel(event):
                global cancelled
                cancelled = True
            """,
        ["winback"] = """
            @on("booking.no_show", per="subject")
            async def win_back(event):
                await asyncio.sleep(14 * DAY)
                if not is_member(event.data.email):
                    send_mail(event.data.email, "We miss you", f"Come back, {event.data.name.split()[0]}!")
            """,
        ["refund"] = """
            @on("booking.cancelled")
            def refund(event):
                if event.data.starts_at - event.time >= timedelta(hours=48):
                    add_credit(event.data.email, cents=event.data.price * 100)
                    publish("credit.granted", {"customer": event.data.email, "euros": event.data.price})
            """,
        ["escalate"] = """
            timer = None
            async def escalate(ticket):
                await asyncio.sleep(4 * HOUR)
                assign(ticket, "leads")
            @on("ticket.created", per="subject")
            async def watch(event):
                global timer
                timer = asyncio.create_task(escalate(event.subject))
            @on("ticket.answered", per="subject")
            def stop(event):
                timer.cancel()
            """,
        ["triage"] = """
            @on("ticket.created")
            def triage(event):
                if "urgent" in event.data.title.lower() or event.data.plan == "premium":
                    set_priority(event.subject, 1)
            """,
        ["close"] = """
            @on("ticket.answered", per="subject")
            async def close(event):
                for _ in range(2):
                    await asyncio.sleep(5 * DAY)
                    send_mail(event.data.email, "Is it solved?", event.data.title)
                close_ticket(event.subject)
            """,
        ["digest"] = """
            @on(cron="0 8 * * MON", tz="Asia/Tokyo")
            def digest(event):
                send_mail("owner@example.com", "Your week", "Have a good one.")
            """,
        ["notice"] = """
            @hook("booking.check")
            def check(request):
                if request.hours_ahead < 2 and not is_member(request.email):
                    return Refusal(reason="Book two hours ahead.")
            """,
    };

    private static readonly (string Kind, string Script, string Right, string Wrong, string Finding)[] Mistakes =
    [
        ("wrong recipient", "confirm", "event.data.email", "event.data.trainer_email", "had another recipient"),
        ("misspelled field", "confirm", "data.name", "data.nmae", "stopped"),
        ("wrong time zone", "confirm", "Europe/Berlin", "America/New_York", "had another text"),
        (
            "swapped arguments",
            "confirm",
            "event.data.email, \"Your booking\"",
            "\"Your booking\", event.data.email",
            "another recipient.*another title"
        ),
        ("missing f", "confirm", "f\"See", "\"See", "had another text"),
        ("wrong event type", "confirm", "booking.created", "booking.cancelled", "3 calls .* would not have been made"),
        ("too wide a pattern", "confirm", "booking.created", "booking.*", "3 new calls"),
        ("wrong offset", "remind", "hours=24", "hours=1", "23 hours later"),
        ("wrong sign", "remind", "starts_at - timedelta", "starts_at + timedelta", "2 days later"),
        ("inverted condition", "remind", "if not cancelled", "if cancelled", "new calls? of studio.send_sms"),
        ("missing await", "remind", "await asyncio", "asyncio", "warned"),
        ("missing global", "remind", "global cancelled", "pass", "warned"),
        ("seconds of a timedelta", "remind", ".total_seconds()", ".seconds", "days? earlier"),
        ("naive time", "remind", "now(timezone.utc)", "now()", "stopped"),
        ("wrong unit", "winback", "14 * DAY", "14 * HOUR", "13 days 10 hours earlier"),
        ("milliseconds", "winback", "14 * DAY", "14 * DAY * 1000", "send_mail would not be made"),
        ("failure behind a wait", "winback", "split()[0]", "split()[1]", "warned"),
        (
            "inverted condition behind a wait",
            "winback",
            "if not is_member",
            "if is_member",
            "1 call of studio.send_mail would not be made"
        ),
        (
            "wrong recipient behind a wait",
            "winback",
            "send_mail(event.data.email",
            "send_mail(event.data.phone",
            "would have another recipient"
        ),
        ("euros for cents", "refund", "price * 100", "price", "another cents"),
        (
            "wrong field in an event",
            "refund",
            "\"customer\": event.data.email",
            "\"customer\": event.data.name",
            "another data.customer"
        ),
        ("days for hours", "refund", "hours=48", "days=48", "add_credit would not have been made"),
        ("missing cancel", "escalate", "timer.cancel()", "pass", "1 new call of studio.assign"),
        ("misspelled event type", "escalate", "ticket.answered", "ticket.answerd", "warned"),
        ("and for or", "triage", " or ", " and ", "2 calls of studio.set_priority would not"),
        ("missing lower", "triage", ".lower()", "", "1 call of studio.set_priority would not"),
        (
            "indentation behind a wait",
            "close",
            "    close_ticket",
            "        close_ticket",
            "1 new call of studio.close_ticket"
        ),
        ("endless loop of waits", "close", "for _ in range(2)", "while True", "close_ticket would not be made"),
        ("swapped fields of a schedule", "digest", "0 8 * *", "8 0 * *", "would be made .* (earlier|later)"),
        ("boundary in a hook", "notice", "< 2", "<= 2", "answered 1 of 4 differently"),
    ];

    private sealed record Booking(
        string Name,
        string Email,
        string Phone,
        string TrainerEmail,
        DateTimeOffset StartsAt,
        int Price
    );

    private sealed record Ticket(string Title, string Email, string Plan);

    private sealed record Request(string Email, int HoursAhead);

    private sealed record Refusal(string Reason);

    [Fact]
    public async Task Each_of_thirty_mistakes_is_stopped_warned_about_or_named()
    {
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(AddProduct);
        IridiumClient client = host.Services.GetRequiredService<IridiumClient>();
        foreach ((string name, string script) in Scripts)
            await client.DeployAsync(name, new ProgramSource(Prelude + script, $"{name}.py"));
        await LiveAsync(host, client);

        foreach ((string name, string script) in Scripts)
            Assert.Equal("No difference in effects was found.", await JudgeAsync(client, name, $"{script} # Same."));
        List<string> missed = [];
        foreach ((string kind, string name, string right, string wrong, string expected) in Mistakes)
        {
            Assert.Equal(2, Scripts[name].Split(right).Length);
            string finding = await JudgeAsync(client, name, Scripts[name].Replace(right, wrong));
            output.WriteLine($"{kind}: {finding}");
            if (!Regex.IsMatch(finding, expected))
                missed.Add(kind);
        }
        output.WriteLine($"{Mistakes.Length - missed.Count} of {Mistakes.Length} were found.");
        Assert.Empty(missed);
    }

    private static async Task<string> JudgeAsync(IridiumClient client, string name, string script)
    {
        DeploymentPlan plan;
        try
        {
            plan = await client.GetDeploymentHandle(name).PlanAsync(new ProgramSource(Prelude + script, $"{name}.py"));
        }
        catch (InvalidScriptException)
        {
            return "stopped";
        }
        return plan switch
        {
            { HasFailures: true } or { HasRejections: true } => "stopped",
            { Warnings: [_, ..] } or { Backtest.Failures: [_, ..] } => "warned",
            _ => plan.Backtest!.Summary,
        };
    }

    private static void AddProduct(IServiceCollection services) =>
        services
            .AddIridium()
            .AddEvent<Booking>("booking.created")
            .AddEvent<Booking>("booking.cancelled")
            .AddEvent<Booking>("booking.no_show")
            .AddEvent<Ticket>("ticket.created")
            .AddEvent<Ticket>("ticket.answered")
            .AddHook<Request, Refusal>("booking.check", new HookOptions { Timeout = TimeSpan.FromSeconds(30) })
            .AddHostFunctions(host =>
                host.Add("studio.send_mail", (string recipient, string title, string text) => { })
                    .Add("studio.send_sms", (string to, string text) => { })
                    .Add("studio.add_credit", (string customer, int cents) => { })
                    .Add("studio.assign", (string ticket, string team) => { })
                    .Add("studio.set_priority", (string ticket, int priority) => { })
                    .Add("studio.close_ticket", (string ticket) => { })
                    .Add("studio.is_member", (string email) => email[0] == 'a', new() { IsReadOnly = true })
            );

    private static async Task LiveAsync(IridiumTestHost host, IridiumClient client)
    {
        Booking ada = Book("Ada King", hours: 30),
            bob = Book("Bob", hours: 26),
            cy = Book("Cy Young", hours: 90),
            di = Book("Di Lee", hours: 200);
        Ticket[] tickets =
        [
            new("URGENT: locked out", "ada@example.com", "free"),
            new("An invoice", "bob@example.com", "premium"),
            new("A question", "cy@example.com", "free"),
        ];
        foreach (Booking booking in (Booking[])[ada, bob, cy, di])
            await PublishAsync("booking.created", booking.Email, booking);
        foreach ((int index, Ticket ticket) in tickets.Index())
            await PublishAsync("ticket.created", $"ticket-{index}", ticket);
        for (int hours = 1; hours <= 4; hours++)
            await client.AskAsync<Refusal>("booking.check", new Request(bob.Email, hours), subject: $"visit-{hours}");
        await client.Context.Node.Current!.Asks.FlushAsync();
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(1));
        await PublishAsync("ticket.answered", "ticket-0", tickets[0]);
        await PublishAsync("booking.cancelled", cy.Email, cy);
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(30));
        await PublishAsync("booking.no_show", bob.Email, bob);
        await PublishAsync("booking.no_show", ada.Email, ada);
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(41));

        Booking Book(string name, int hours) =>
            new(
                name,
                $"{name.Split(' ')[0].ToLowerInvariant()}@example.com",
                $"+49 30 {hours}",
                "trainer@example.com",
                host.Clock.UtcNow.AddHours(hours),
                Price: 20
            );

        async Task PublishAsync(string type, string subject, object data)
        {
            await client.PublishAsync(new IridiumEvent(type, data) { Subject = subject });
            await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }
}
