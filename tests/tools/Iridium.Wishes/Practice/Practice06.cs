namespace Iridium.Wishes.Practice;

internal sealed class Practice06 : Wish
{
    public override string Text =>
        """
            We promise a first answer within six working hours. We work Monday to Friday from 9 am to 5 pm New York
            time; don't bother about public holidays. Escalate a new ticket at the moment when six working hours have
            gone by without an answer. For example, a ticket from Tuesday 3 pm is due on Wednesday at 1 pm. An answer
            counts whenever it is given, also outside working hours.
            """;

    public override Line[] Scenario =>
        [
            Open("03-10 06:30 -5", 1, Ada, "Printer is offline"),
            Open("03-10 10:15 -5", 2, Ben, "Wrong invoice"),
            Open("03-10 14:00 -5", 3, Cleo, "Login fails"),
            Escalation("03-10 15:00 -5", 1),
            Escalation("03-10 16:15 -5", 2),
            Open("03-10 20:30 -5", 4, Ada, "Cannot export my data"),
            Answer("03-11 11:45 -5", 3),
            Escalation("03-11 15:00 -5", 4),
            Open("03-12 15:30 -5", 5, Ben, "Where is my credit note?"),
            Open("03-12 16:00 -5", 6, Cleo, "Login fails again"),
            Open("03-13 11:00 -5", 7, Ada, "Scanner is offline"),
            Answer("03-13 12:00 -5", 6),
            // The clocks have gone forward on Sunday.
            Escalation("03-15 13:30 -4", 5),
            Escalation("03-15 15:00 -4", 7),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import asyncio
            from datetime import timedelta
            from zoneinfo import ZoneInfo
            from iridium import on
            from tickets import escalate

            answered = False

            def deadline(time):
                left = timedelta(hours=6)
                while True:
                    opens = time.replace(hour=9, minute=0, second=0, microsecond=0)
                    closes = opens.replace(hour=17)
                    time = max(time, opens)
                    if time.weekday() < 5 and time < closes:
                        if time + left <= closes:
                            return time + left
                        left -= closes - time
                    time = opens + timedelta(days=1)

            @on("ticket.created", per="subject")
            async def watch(event):
                opened = event.time.astimezone(ZoneInfo("America/New_York"))
                await asyncio.sleep((deadline(opened) - event.time).total_seconds())
                if not answered:
                    escalate(event.subject)

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """
        );

    public override Mistake[] Mistakes => [new("- event.time)", "- opened)"), new("weekday() < 5", "weekday() <= 5")];
}
