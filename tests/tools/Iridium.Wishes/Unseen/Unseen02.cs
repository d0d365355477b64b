namespace Iridium.Wishes.Unseen;

internal sealed class Unseen02 : Wish
{
    public override string Text =>
        """
            When we are swamped, stop taking new tickets. If five or more tickets are already waiting for a first
            answer, a new one should be turned away before it is opened, with the message "We are very busy. Please try
            again later." Two kinds must still get through: titles that contain "security", and customers whose address
            is at marlow.example, exactly that domain. Capitals make no difference in either. Our spam filter should
            keep working as it does.
            """;

    public override Script[] Existing =>
        [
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
            Inherit("03-02 08:00", 20),
            Inherit("03-02 08:00", 21),
            Inherit("03-02 08:00", 22),
            Open("03-02 08:30", 1, Ben, "Best casino bonus today"),
            Refused("03-02 08:30", 1, "This looks like spam."),
            Open("03-02 09:00", 2, Ada, "Printer is offline"),
            Open("03-02 09:10", 3, Ben, "Wrong invoice"),
            Open("03-02 09:20", 4, Ada, "Cannot export my data"),
            Refused("03-02 09:20", 4, "We are very busy. Please try again later."),
            Open("03-02 09:30", 5, Ben, "Security hole in the login page"),
            Open("03-02 09:40", 6, "Cleo@Marlow.example", "Login fails"),
            Open("03-02 09:50", 7, "kim@newmarlow.example", "Where is my invoice?"),
            Refused("03-02 09:50", 7, "We are very busy. Please try again later."),
            Answer("03-02 10:00", 20),
            Answer("03-02 10:10", 2),
            Answer("03-02 10:20", 3),
            Open("03-02 10:30", 8, Ada, "Cannot export my data"),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from host import Refusal
            from iridium import hook
            from tickets import list_unanswered

            @hook("ticket.check")
            def check(ticket):
                if "security" in ticket.title.lower() or ticket.customer.lower().endswith("@marlow.example"):
                    return None
                if len(list_unanswered()) >= 5:
                    return Refusal(reason="We are very busy. Please try again later.")
            """
        );

    public override Mistake[] Mistakes => [new("(\"@", "(\""), new(".lower()", ""), new(">= 5", "> 5")];
}
