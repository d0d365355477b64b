namespace Iridium.Wishes.Practice;

internal sealed class Practice03 : Wish
{
    public override string Text =>
        """
            Please keep nagging me about tickets that have no answer. Mail me the ticket's number 24 hours after it was
            opened, again after 48 hours and again after 72 hours, a separate mail each time. If there is still no
            answer 24 hours after that third mail, don't mail again but escalate the ticket. As soon as one of us
            answers, all of this stops for that ticket. This is only for tickets opened from now on.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-01 08:00", 9),
            Open("03-01 09:00", 1, Ada, "Printer is offline"),
            Open("03-01 11:00", 2, Ada, "Cannot export my data"),
            Open("03-01 13:00", 3, Ben, "Wrong invoice"),
            Open("03-01 15:00", 4, Cleo, "Login fails"),
            MailWith("03-02 09:00", Ticket(1)),
            Answer("03-02 10:30", 2),
            MailWith("03-02 13:00", Ticket(3)),
            MailWith("03-02 15:00", Ticket(4)),
            Answer("03-02 18:00", 3),
            Answer("03-02 19:00", 9),
            MailWith("03-03 09:00", Ticket(1)),
            MailWith("03-03 15:00", Ticket(4)),
            MailWith("03-04 09:00", Ticket(1)),
            MailWith("03-04 15:00", Ticket(4)),
            Escalation("03-05 09:00", 1),
            Answer("03-05 14:00", 4),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from iridium import on
            from mail import send
            from tickets import escalate

            answered = False

            @on("ticket.created", per="subject")
            async def nag(event):
                for _ in range(3):
                    await asyncio.sleep(86400)
                    if answered:
                        return
                    send(f"Still no answer: {event.subject}")
                await asyncio.sleep(86400)
                if not answered:
                    escalate(event.subject)

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """
        );

    public override Mistake[] Mistakes => [new("if not answered:", "if True:"), new("range(3)", "range(4)")];
}
