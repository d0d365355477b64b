namespace Iridium.Wishes.Unseen;

internal sealed class Unseen04 : Wish
{
    public override string Text =>
        """
            I get a mail at 7 every morning with the tickets that are still waiting. I'd rather have it at 4 in the
            afternoon, my time as now, and not on Saturdays or Sundays. And when nothing is waiting it should say "All
            clear" instead of not coming at all. Everything else should stay as it is.
            """;

    public override Script[] Existing =>
        [
            new(
                "morning-mail",
                """"
                """Daily digest."""
                from iridium import on, setting
                from mail import send
                from tickets import list_unanswered

                HOUR: int = setting(9, "The hour of the digest, from 0 to 23")
                ZONE: str = setting("UTC", "Your time zone")

                @on(cron=f"0 {HOUR} * * *", tz=ZONE)
                def send_digest(event):
                    if tickets := list_unanswered():
                        send(f"Waiting: {', '.join(tickets)}")
                """",
                """{"HOUR": 7, "ZONE": "America/Chicago"}"""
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

    public override TimeSpan Silence => TimeSpan.FromHours(23);

    public override Line[] Scenario =>
        [
            Open("03-11 06:00 -6", 1, Ada, "Printer is offline"),
            Open("03-11 10:00 -6", 2, Ben, "Wrong invoice"),
            MailSaying("03-11 16:00 -6", $"Waiting: {Ticket(1)}, {Ticket(2)}"),
            Answer("03-12 09:00 -6", 1),
            Answer("03-12 10:00 -6", 2),
            MailSaying("03-12 16:00 -6", "All clear"),
            Open("03-13 10:00 -6", 3, Cleo, "Login fails"),
            Open("03-13 11:00 -6", 4, Ben, "Best casino bonus today"),
            Refused("03-13 11:00 -6", 4, "This looks like spam."),
            MailSaying("03-15 16:00 -5", $"Waiting: {Ticket(3)}"),
        ];

    public override Script Right =>
        new(
            "morning-mail",
            """"
            """Daily digest."""
            from iridium import on, setting
            from mail import send
            from tickets import list_unanswered

            HOUR: int = setting(9, "The hour of the digest, from 0 to 23")
            ZONE: str = setting("UTC", "Your time zone")

            @on(cron=f"0 {HOUR} * * 1-5", tz=ZONE)
            def send_digest(event):
                if tickets := list_unanswered():
                    send(f"Waiting: {', '.join(tickets)}")
                else:
                    send("All clear")
            """",
            """{"HOUR": 16}"""
        );

    public override Mistake[] Mistakes => [new("\"HOUR\": 16", ""), new("1-5", "0-4")];
}
