namespace Iridium.Wishes.Unseen;

internal sealed class Unseen01 : Wish
{
    public override string Text =>
        """
            Mail me the customer's address as soon as one customer has three tickets waiting for a first answer at the
            same time. I only want the mail at the moment when they go from two waiting tickets to three, not for a
            fourth or fifth. If we answer some and they later go from two to three again, mail me again. Only tickets
            opened from now on count.
            """;

    public override Line[] Scenario =>
        [
            Inherit("03-01 08:00", 20),
            Open("03-01 09:00", 1, Ada, "Printer is offline"),
            Open("03-01 09:20", 2, Ben, "Wrong invoice"),
            Open("03-01 09:40", 3, Ada, "Cannot export my data"),
            Open("03-01 10:00", 4, Ben, "Another wrong invoice"),
            Answer("03-01 10:20", 2),
            Answer("03-01 10:30", 20),
            Open("03-01 10:40", 5, Ben, "Where is my credit note?"),
            Open("03-02 09:00", 6, Ada, "Scanner is offline"),
            MailWith("03-02 09:00", Ada),
            Open("03-02 10:00", 7, Ada, "Scanner is on fire"),
            Answer("03-02 11:00", 1),
            // A second answer to a ticket does not make one fewer wait.
            Answer("03-02 11:20", 1),
            Open("03-02 12:00", 8, Ada, "Need a new scanner"),
            Answer("03-03 09:00", 3),
            Answer("03-03 09:20", 6),
            Open("03-03 10:00", 9, Ada, "Need a new printer"),
            MailWith("03-03 10:00", Ada),
            Open("03-15 10:00", 10, Ben, "Still no credit note"),
            MailWith("03-15 10:00", Ben),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from iridium import on, publish
            from mail import send
            from tickets import list_unanswered

            tickets = []

            @on("ticket.created")
            def forward(event):
                publish("customer.wrote", {"ticket": event.subject}, subject=event.data.customer)

            @on("customer.wrote", per="subject")
            def count(event):
                global tickets
                unanswered = list_unanswered()
                tickets = [ticket for ticket in tickets if ticket in unanswered] + [event.data.ticket]
                if len(tickets) == 3:
                    send(f"{event.subject} has three tickets waiting")
            """
        );

    public override Mistake[] Mistakes => [new("== 3", ">= 3"), new(" if ticket in unanswered", "")];
}
