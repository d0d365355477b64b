namespace Iridium.Wishes.Unseen;

internal sealed class Unseen10 : Wish
{
    public override string Text =>
        """
            From Monday to Friday at 5:30 pm Sydney time, send me one mail with the numbers of all tickets that we have
            answered since the previous such mail, or since this was turned on. Name each ticket only once in a mail,
            even if it got several answers. A ticket that we answer again on a later day belongs in that later mail too.
            If there are none, don't send anything.
            """;

    public override Line[] Scenario =>
        [
            Inherit("04-01 08:00 +11", 9),
            Open("04-01 09:00 +11", 1, Ada, "Printer is offline"),
            Open("04-01 09:30 +11", 2, Ben, "Wrong invoice"),
            Open("04-01 09:45 +11", 3, Cleo, "Login fails"),
            Answer("04-01 10:00 +11", 1),
            Answer("04-01 11:00 +11", 1),
            Answer("04-01 17:15 +11", 9),
            MailListing("04-01 17:30 +11", 1, 9),
            Answer("04-02 17:50 +11", 2),
            Answer("04-03 12:00 +11", 1),
            // The clocks have gone back on Sunday.
            MailListing("04-05 17:30 +10", 1, 2),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from iridium import on, publish
            from mail import send

            tickets = []

            @on("ticket.answered")
            def forward(event):
                publish("answer.counted", {"ticket": event.subject})

            @on("answer.counted", per="subject")
            def add(event):
                if event.data.ticket not in tickets:
                    tickets.append(event.data.ticket)

            @on(cron="30 17 * * 1-5", tz="Australia/Sydney", per="subject")
            def report(event):
                if tickets:
                    send(f"Answered: {', '.join(tickets)}")
                tickets.clear()
            """
        );

    public override Mistake[] Mistakes =>
        [
            new("1-5\", tz=\"Australia/Sydney\"", "1-5\""),
            new("event.data.ticket not in tickets", "True"),
            new("tickets.clear()", "pass"),
        ];
}
