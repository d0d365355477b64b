namespace Iridium.Wishes.Practice;

internal sealed class Practice05 : Wish
{
    public override string Text =>
        """
            Every Monday at 8 in the morning, Berlin time, mail me how many tickets were opened since the previous
            Monday's mail. The first time, count from when this is turned on. The mail should say just "New tickets:
            12", with the right number of course, and I want it even when the number is 0.
            """;

    public override TimeSpan Silence => TimeSpan.FromDays(6);

    public override Line[] Scenario =>
        [
            Open("03-18 10:00 +1", 1, Ada, "Printer is offline"),
            Answer("03-18 11:00 +1", 1),
            Open("03-20 23:00 +1", 2, Ada, "Cannot export my data"),
            Open("03-22 07:45 +1", 3, Ben, "Wrong invoice"),
            MailSaying("03-22 08:00 +1", "New tickets: 3"),
            Open("03-22 08:20 +1", 4, Cleo, "Login fails"),
            Open("03-25 12:00 +1", 5, Ben, "Where is my credit note?"),
            MailSaying("03-29 08:00 +2", "New tickets: 2"),
            MailSaying("04-05 08:00 +2", "New tickets: 0"),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from iridium import on, publish
            from mail import send

            count = 0

            @on("ticket.created")
            def forward(event):
                publish("ticket.counted")

            @on("ticket.counted", per="subject")
            def add(event):
                global count
                count += 1

            @on(cron="0 8 * * 1", tz="Europe/Berlin", per="subject")
            def report(event):
                global count
                send(f"New tickets: {count}")
                count = 0
            """
        );

    public override Mistake[] Mistakes =>
        [
            new("\"0 8 * * 1\", tz=\"Europe/Berlin\"", "\"0 7 * * 1\""),
            new("\"ticket.counted\", per", "\"ticket.created\", per"),
            new("    count = 0", "    pass"),
        ];
}
