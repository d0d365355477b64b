namespace Iridium.Wishes.Unseen;

internal sealed class Unseen03 : Wish
{
    public override string Text =>
        """
            If a new ticket has had no answer after two hours, at any time of day, add the comment "Sorry for the wait,
            we have not forgotten you." When such a ticket finally gets its first answer, put the note "Had to wait" on
            the customer's CRM record, just once for that ticket. Tickets that are answered within the two hours get
            neither.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-05 20:00", 9),
            Open("03-05 21:00", 1, Ada, "Printer is offline"),
            Open("03-05 21:10", 2, Ada, "Cannot export my data"),
            Open("03-05 21:20", 3, Ben, "Wrong invoice"),
            Answer("03-05 22:00", 9),
            Comment("03-05 23:00", 1, "Sorry for the wait, we have not forgotten you."),
            Answer("03-05 23:05", 2),
            Comment("03-05 23:20", 3, "Sorry for the wait, we have not forgotten you."),
            Answer("03-06 08:00", 2),
            Answer("03-09 09:00", 1),
            Note("03-09 09:00", Ada, "Had to wait"),
            Answer("03-09 10:00", 1),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from crm import add_note
            from iridium import on, until
            from tickets import add_comment

            answered = False

            @on("ticket.created", per="subject")
            async def watch(event):
                await asyncio.sleep(2 * 3600)
                if not answered:
                    add_comment(event.subject, "Sorry for the wait, we have not forgotten you.")
                    await until(lambda: answered)
                    add_note(event.data.customer, "Had to wait")

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """
        );

    public override Mistake[] Mistakes => [new(", per=\"subject\"", ""), new("await until(lambda: answered)", "pass")];
}
