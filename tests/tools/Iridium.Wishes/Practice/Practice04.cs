namespace Iridium.Wishes.Practice;

internal sealed class Practice04 : Wish
{
    public override string Text =>
        """
            Some customers write in again and again, and I want a manager to look at those. When a customer opens a
            ticket and has already opened at least two others in the seven days before (7 times 24 hours, answered or
            not), escalate the new ticket. The very first time this happens for a customer, also put the note "Frequent
            contact" on their CRM record, but never a second time. Start counting from now; older tickets don't matter.
            """;

    public override Line[] Scenario =>
        [
            Open("03-04 09:00", 1, Ada, "Printer is offline"),
            Open("03-04 10:00", 2, Ben, "Wrong invoice"),
            Open("03-04 11:00", 3, Cleo, "Login fails"),
            Answer("03-04 12:00", 1),
            Open("03-06 09:00", 4, Ada, "Printer is offline again"),
            Open("03-09 09:00", 5, Ben, "Another wrong invoice"),
            Open("03-11 08:00", 6, Ada, "Printer is on fire"),
            Escalation("03-11 08:00", 6),
            Note("03-11 08:00", Ada, "Frequent contact"),
            // The first of these three is an hour too old.
            Open("03-11 11:00", 7, Ben, "Where is my credit note?"),
            Open("03-12 09:00", 8, Ada, "Need a new printer"),
            Escalation("03-12 09:00", 8),
            Open("03-12 15:00", 13, Ada, "Which printer do you recommend?"),
            Escalation("03-12 15:00", 13),
            Open("03-13 09:00", 9, Ben, "Still no credit note"),
            Escalation("03-13 09:00", 9),
            Note("03-13 09:00", Ben, "Frequent contact"),
            Open("04-20 09:00", 10, Ada, "Scanner is offline"),
            Open("04-20 10:00", 11, Ada, "Scanner is still offline"),
            Open("04-20 11:00", 12, Ada, "Scanner is on fire"),
            Escalation("04-20 11:00", 12),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from datetime import timedelta
            from crm import add_note
            from iridium import on, publish
            from tickets import escalate

            times = []
            noted = False

            @on("ticket.created")
            def forward(event):
                publish("customer.wrote", {"ticket": event.subject}, subject=event.data.customer)

            @on("customer.wrote", per="subject")
            def count(event):
                global times, noted
                times = [time for time in times if event.time - time <= timedelta(days=7)] + [event.time]
                if len(times) >= 3:
                    escalate(event.data.ticket)
                    if not noted:
                        noted = True
                        add_note(event.subject, "Frequent contact")
            """
        );

    public override Mistake[] Mistakes =>
        [new("days=7", "days=700"), new("noted = True", "noted = False"), new(">= 3", "== 3")];
}
