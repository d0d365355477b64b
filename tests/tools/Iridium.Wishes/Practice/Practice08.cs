namespace Iridium.Wishes.Practice;

internal sealed class Practice08 : Wish
{
    public override string Text =>
        """
            I'd like some tickets to be turned away before they are even opened. If the customer's address is at
            trashmail.example, exactly that domain, tell them "Please use your work address." Otherwise, if the title
            has fewer than three words, tell them "Please describe the problem in a few more words." Our own people,
            with addresses at ourshop.example, may write titles as short as they like. Capitals in an address make no
            difference. Our spam filter should keep working as it does.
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
            Open("03-02 09:00", 1, Ada, "Printer is offline"),
            Open("03-02 09:10", 2, Ada, "Printer  offline "),
            Refused("03-02 09:10", 2, "Please describe the problem in a few more words."),
            Open("03-02 09:20", 3, "x1@TrashMail.example", "Where is my parcel?"),
            Refused("03-02 09:20", 3, "Please use your work address."),
            Open("03-02 09:30", 4, "x2@trashmail.example", "Help"),
            Refused("03-02 09:30", 4, "Please use your work address."),
            Open("03-02 09:40", 5, "kim@notrashmail.example", "Where is my invoice?"),
            Open("03-02 09:50", 6, "Joe@OurShop.example", "Test"),
            Open("03-02 10:00", 7, "pat@yourshop.example", "Hello"),
            Refused("03-02 10:00", 7, "Please describe the problem in a few more words."),
            Open("03-02 10:10", 8, Ben, "Best casino bonus today"),
            Refused("03-02 10:10", 8, "This looks like spam."),
        ];

    public override Script Right =>
        new(
            "wish",
            """
            from host import Refusal
            from iridium import hook

            @hook("ticket.check")
            def check(ticket):
                address = ticket.customer.lower()
                if address.endswith("@trashmail.example"):
                    return Refusal(reason="Please use your work address.")
                if len(ticket.title.split()) < 3 and not address.endswith("@ourshop.example"):
                    return Refusal(reason="Please describe the problem in a few more words.")
            """
        );

    public override Mistake[] Mistakes => [new("(\"@", "(\""), new(".lower()", ""), new("< 3", "<= 3")];
}
