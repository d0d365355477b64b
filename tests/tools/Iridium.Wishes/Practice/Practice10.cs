namespace Iridium.Wishes.Practice;

internal sealed class Practice10 : Wish
{
    public override string Text =>
        """
            Three days after we have answered a ticket, add the comment "Did this solve your problem?" to it. If we
            answer again in the meantime, the three days start over from that answer. A ticket should get this question
            only once, even if we answer again afterwards. I want to be able to change the number of days myself later,
            in a form, to anything from 1 to 14.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-01 08:00", 9),
            Open("03-01 09:00", 1, Ada, "Printer is offline"),
            Open("03-01 09:30", 2, Ben, "Wrong invoice"),
            Open("03-01 09:45", 3, Cleo, "Login fails"),
            Answer("03-01 10:00", 1),
            Answer("03-01 11:00", 2),
            Answer("03-01 12:00", 9),
            Answer("03-03 15:00", 2),
            Comment("03-04 10:00", 1, "Did this solve your problem?"),
            Comment("03-04 12:00", 9, "Did this solve your problem?"),
            Answer("03-05 10:00", 1),
            Comment("03-06 15:00", 2, "Did this solve your problem?"),
            ChangeSetting("03-10 09:00", "3", "5"),
            Open("03-10 10:00", 4, Ada, "Scanner is offline"),
            Answer("03-10 11:00", 4),
            Comment("03-15 11:00", 4, "Did this solve your problem?"),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from iridium import on, setting
            from tickets import add_comment

            DAYS: int = setting(3, "Days until the question")

            answers = 0
            asked = False

            @on("ticket.answered", per="subject")
            async def ask(event):
                global answers, asked
                answers += 1
                mine = answers
                await asyncio.sleep(DAYS * 86400)
                if mine == answers and not asked:
                    asked = True
                    add_comment(event.subject, "Did this solve your problem?")
            """
        );

    public override Mistake[] Mistakes =>
        [
            new("setting(3, \"Days until the question\")", "3"),
            new("mine == answers and ", ""),
            new(" and not asked", ""),
        ];
}
