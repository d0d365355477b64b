namespace Iridium.Wishes.Practice;

internal sealed class Practice01 : Wish
{
    public override string Text =>
        """
            If nobody has answered a new ticket after four hours, send me one mail with the ticket's number and its
            title. If the title has the word "urgent" in it, in capitals or not, I want that mail after 30 minutes
            instead. Nights and weekends count like any other time. Never more than one mail for a ticket, and none if
            it was answered in time.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-05 20:00", 9),
            Open("03-05 21:00", 1, Ada, "Printer is offline"),
            Open("03-05 21:10", 2, Ada, "Cannot export my data"),
            Open("03-05 21:20", 3, Ben, "URGENT: shop is down"),
            Open("03-05 21:30", 4, Cleo, "Login fails, urgent"),
            MailWith("03-05 21:50", Ticket(3), "URGENT: shop is down"),
            Answer("03-05 21:55", 4),
            Answer("03-05 22:00", 9),
            Answer("03-06 00:55", 2),
            MailWith("03-06 01:00", Ticket(1), "Printer is offline"),
            Answer("03-06 08:00", 1),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from iridium import on
            from mail import send

            answered = False

            @on("ticket.created", per="subject")
            async def watch(event):
                await asyncio.sleep(1800 if "urgent" in event.data.title.lower() else 4 * 3600)
                if not answered:
                    send(f"No answer yet: {event.subject}, {event.data.title}")

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """
        );

    public override Mistake[] Mistakes => [new(", per=\"subject\"", ""), new(".lower()", "")];
}
