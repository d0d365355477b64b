namespace Iridium.Wishes.Practice;

internal sealed class Practice09 : Wish
{
    public override string Text =>
        """
            We already have something that greets customers and escalates a ticket after 24 hours without an answer.
            Make that 12 hours, also in the greeting. And whenever it escalates a ticket, it should put the note
            "Escalated: " followed by the ticket's title on the customer's CRM record. Everything else should stay as it
            is.
            """;

    public override Script[] Existing =>
        [
            new(
                "first-response",
                """"
                """Greet and escalate."""
                import asyncio
                from iridium import on, setting
                from tickets import add_comment, escalate

                HOURS: int = setting(48, "Hours until a ticket without an answer is escalated")
                TEAM: str = setting("Support", "Who signs the greeting")

                answered = False

                @on("ticket.created", per="subject")
                async def greet_and_watch(event):
                    add_comment(event.subject, f"Thank you. We will answer within {HOURS} hours. {TEAM}")
                    await asyncio.sleep(HOURS * 3600)
                    if not answered:
                        escalate(event.subject)

                @on("ticket.answered", per="subject")
                def note_answer(event):
                    global answered
                    answered = True
                """",
                """{"HOURS": 24, "TEAM": "Team Fernway"}"""
            ),
            new(
                "spam",
                """"
                """Turn away spam."""
                from host import Refusal
                from iridium import hook

                @hook("ticket.check")
                def check(ticket):
                    if "casino" in ticket.title.lower():
                        return Refusal(reason="This looks like spam.")
                """"
            ),
        ];

    public override Line[] Scenario =>
        [
            Open("03-02 09:00", 1, Ada, "Printer is offline"),
            Comment("03-02 09:00", 1, "Thank you. We will answer within 12 hours. Team Fernway"),
            Open("03-02 10:00", 2, Ben, "Wrong invoice"),
            Comment("03-02 10:00", 2, "Thank you. We will answer within 12 hours. Team Fernway"),
            Escalation("03-02 21:00", 1),
            Note("03-02 21:00", Ada, "Escalated: Printer is offline"),
            Answer("03-02 21:30", 2),
            Open("03-03 10:00", 3, Cleo, "Best casino bonus today"),
            Refused("03-03 10:00", 3, "This looks like spam."),
        ];

    public override Script Right =>
        new(
            "first-response",
            """"
            """Greet and escalate."""
            import asyncio
            from crm import add_note
            from iridium import on, setting
            from tickets import add_comment, escalate

            HOURS: int = setting(48, "Hours until a ticket without an answer is escalated")
            TEAM: str = setting("Support", "Who signs the greeting")

            answered = False

            @on("ticket.created", per="subject")
            async def greet_and_watch(event):
                add_comment(event.subject, f"Thank you. We will answer within {HOURS} hours. {TEAM}")
                await asyncio.sleep(HOURS * 3600)
                if not answered:
                    escalate(event.subject)
                    add_note(event.data.customer, f"Escalated: {event.data.title}")

            @on("ticket.answered", per="subject")
            def note_answer(event):
                global answered
                answered = True
            """",
            """{"HOURS": 12}"""
        );

    public override Mistake[] Mistakes => [new("\"HOURS\": 12", ""), new("        add_note", "    add_note")];
}
