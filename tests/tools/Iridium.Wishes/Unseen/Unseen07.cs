namespace Iridium.Wishes.Unseen;

internal sealed class Unseen07 : Wish
{
    public override string Text =>
        """
            Our desk is open Monday to Friday from 8 am to 6 pm and on Saturday from 10 am to 2 pm, London time; don't
            bother about public holidays. When a ticket comes in while we are closed, add the comment "We are closed
            right now and will reply when we are back." straight away. If that ticket still has no answer one hour after
            we next open, mail me its number then, one mail for each ticket. Tickets that come in while we are open get
            neither.
            """;

    private const string Closed = "We are closed right now and will reply when we are back.";

    public override Line[] Scenario =>
        [
            Open("03-25 06:30", 1, Ada, "Printer is offline"),
            Comment("03-25 06:30", 1, Closed),
            Open("03-25 08:10", 2, Ben, "Wrong invoice"),
            MailWith("03-25 09:00", Ticket(1)),
            Open("03-25 18:20", 3, Cleo, "Login fails"),
            Comment("03-25 18:20", 3, Closed),
            Answer("03-26 08:45", 3),
            Open("03-26 19:00", 4, Ada, "Cannot export my data"),
            Comment("03-26 19:00", 4, Closed),
            MailWith("03-27 11:00", Ticket(4)),
            Open("03-27 13:40", 5, Ben, "Where is my credit note?"),
            Open("03-27 14:30", 6, Cleo, "Login fails again"),
            Comment("03-27 14:30", 6, Closed),
            // The clocks have gone forward in the night.
            Open("03-28 12:00 +1", 7, Ada, "Scanner is offline"),
            Comment("03-28 12:00 +1", 7, Closed),
            Answer("03-28 15:00 +1", 7),
            Open("03-29 08:30 +1", 8, Ben, "Still no credit note"),
            MailWith("03-29 09:00 +1", Ticket(6)),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from datetime import timedelta
            from zoneinfo import ZoneInfo
            from iridium import on
            from mail import send
            from tickets import add_comment

            HOURS = [(8, 18)] * 5 + [(10, 14), (0, 0)]

            answered = False

            def next_open(time):
                while True:
                    opens, closes = HOURS[time.weekday()]
                    if opens <= time.hour < closes:
                        return time
                    time = time.replace(minute=0, second=0, microsecond=0) + timedelta(hours=1)

            @on("ticket.created", per="subject")
            async def watch(event):
                opened = event.time.astimezone(ZoneInfo("Europe/London"))
                if next_open(opened) != opened:
                    add_comment(event.subject, "We are closed right now and will reply when we are back.")
                    await asyncio.sleep((next_open(opened) - event.time).total_seconds() + 3600)
                    if not answered:
                        send(f"Still no answer: {event.subject}")

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """
        );

    public override Mistake[] Mistakes => [new("- event.time)", "- opened)"), new("< closes", "<= closes")];
}
