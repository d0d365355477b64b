namespace Iridium.Wishes.Unseen;

internal sealed class Unseen09 : Wish
{
    public override string Text =>
        """
            Refunds must not be forgotten. When a new ticket has "refund" in its title, mail me its number after one
            hour, and from then on every three hours, day and night, but no more than four mails for one ticket. Stop as
            soon as one of our answers to that ticket contains "refunded" or "declined". Any other answer, like "we are
            looking into it", does not stop the mails. Capitals make no difference anywhere.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-01 08:00", 9),
            Open("03-01 09:00", 1, Ada, "Refund for order 17"),
            Open("03-01 09:20", 2, Ben, "I want a refund"),
            Open("03-01 09:30", 3, Cleo, "Login fails"),
            Open("03-01 09:40", 4, Ada, "REFUND please"),
            Answer("03-01 09:50", 1, "We are looking into your refund."),
            MailWith("03-01 10:00", Ticket(1)),
            Answer("03-01 10:10", 2, "You have been refunded."),
            MailWith("03-01 10:40", Ticket(4)),
            Answer("03-01 12:00", 9, "Refunded."),
            MailWith("03-01 13:00", Ticket(1)),
            MailWith("03-01 13:40", Ticket(4)),
            Answer("03-01 15:00", 4, "Declined, because the order is too old."),
            Answer("03-01 15:30", 4, "Anything else?"),
            MailWith("03-01 16:00", Ticket(1)),
            MailWith("03-01 19:00", Ticket(1)),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from iridium import on
            from mail import send

            settled = False

            @on("ticket.created", per="subject")
            async def remind(event):
                if "refund" not in event.data.title.lower():
                    return
                for hours in [1, 3, 3, 3]:
                    await asyncio.sleep(hours * 3600)
                    if settled:
                        return
                    send(f"An open refund: {event.subject}")

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global settled
                text = event.data.text.lower()
                settled = settled or "refunded" in text or "declined" in text
            """
        );

    public override Mistake[] Mistakes =>
        [new("settled or ", ""), new("[1, 3,", "[1, 3, 3,"), new("\"refunded\" in text", "True")];
}
