namespace Iridium.Wishes.Unseen;

internal sealed class Unseen06 : Wish
{
    public override string Text =>
        """
            We have a few key customers, at the moment ada@lindenhof.example and ben@kestrel.example. I want to be able
            to edit that list myself later, in a form. When a new ticket from one of them gets its first answer, put a
            note on their CRM record that says how long it took, like "First answer after 95 minutes", always in whole
            minutes. Later answers to the same ticket get no note, and other customers get none at all. Only tickets
            opened from now on count.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-01 08:00", 9),
            Open("03-01 09:00", 1, Ada, "Printer is offline"),
            Open("03-01 09:10", 2, Ada, "Cannot export my data"),
            Open("03-01 09:30", 3, Ben, "Wrong invoice"),
            Open("03-01 09:45", 4, Cleo, "Login fails"),
            Answer("03-01 09:52", 2),
            Note("03-01 09:52", Ada, "First answer after 42 minutes"),
            Answer("03-01 10:10", 4),
            Answer("03-01 10:20", 9),
            Answer("03-01 10:30", 2),
            Answer("03-01 11:00", 3),
            Note("03-01 11:00", Ben, "First answer after 90 minutes"),
            Answer("03-01 23:00", 3),
            Answer("03-01 23:30", 1),
            Note("03-01 23:30", Ada, "First answer after 870 minutes"),
            ChangeSetting("03-10 09:00", Ben, Cleo),
            Open("03-10 10:00", 5, Ben, "Another wrong invoice"),
            Open("03-10 10:30", 6, Cleo, "Login fails again"),
            Answer("03-10 11:00", 5),
            Answer("03-10 11:45", 6),
            Note("03-10 11:45", Cleo, "First answer after 75 minutes"),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from crm import add_note
            from iridium import on, setting

            KEY: list[str] = setting(["ada@lindenhof.example", "ben@kestrel.example"], "Key customers")

            opening = None

            @on("ticket.created", per="subject")
            def remember(event):
                global opening
                opening = event

            @on("ticket.answered", per="subject")
            def note(event):
                global opening
                if opening and opening.data.customer in KEY:
                    minutes = int((event.time - opening.time).total_seconds() // 60)
                    add_note(opening.data.customer, f"First answer after {minutes} minutes")
                opening = None
            """
        );

    public override Mistake[] Mistakes =>
        [
            new("    opening = None", "    pass"),
            new("if opening and ", "if "),
            new("in KEY", "in (\"ada@lindenhof.example\", \"ben@kestrel.example\")"),
        ];
}
