namespace Iridium.Wishes.Unseen;

internal sealed class Unseen08 : Wish
{
    public override string Text =>
        """
            For every new ticket, look the customer up in our billing service, and escalate the ticket if they are on
            the "enterprise" plan. Their help page says: send a GET to https://api.ledgerly.example/v1/accounts with the
            customer's address in the query parameter "email", and the reply is JSON with the field "plan". For someone
            they don't know they reply 404; add the comment "No account found" to such a ticket. Nothing should happen
            for other plans. Our key for them is already saved under Connections.

            Their service is sometimes unavailable for up to three minutes. The ticket must then still be handled,
            within half an hour at the latest.
            """;

    private const string Tagged = "cleo+desk@marlow.example";

    public override Connection[] Connections =>
        [
            new("ledgerly-key", "api.ledgerly.example", (url, _) =>
                (url.AbsolutePath, System.Web.HttpUtility.ParseQueryString(url.Query)["email"]) switch
                {
                    ("/v1/accounts", Ada or Tagged) => (200, """{"plan": "enterprise"}"""),
                    ("/v1/accounts", Ben) => (200, """{"plan": "starter"}"""),
                    _ => (404, "{}"),
                }
            ),
            new("newsletter", "api.mailpost.example"),
        ];

    public override Line[] Scenario =>
        [
            Open("03-02 09:00", 1, Ada, "Printer is offline"),
            Escalation("03-02 09:00", 1),
            Open("03-02 09:20", 2, Ben, "Enterprise pricing?"),
            Open("03-02 09:40", 3, "kim@fernway.example", "Where is my invoice?"),
            Comment("03-02 09:40", 3, "No account found"),
            Open("03-02 10:00", 4, Tagged, "Login fails"),
            Escalation("03-02 10:00", 4),
            Answer("03-02 10:30", 3),
            Outage("03-02 11:00", minutes: 3),
            Open("03-02 11:00", 5, Ada, "Scanner is offline"),
            Escalation("03-02 11:03", 5) with
            {
                Within = TimeSpan.FromMinutes(27),
            },
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import requests
            from iridium import on
            from tickets import add_comment, escalate

            @on("ticket.created")
            def look_up(event):
                url = "https://api.ledgerly.example/v1/accounts"
                response = requests.get(url, params={"email": event.data.customer}, secret="ledgerly-key", retries=9)
                if response.status_code == 404:
                    add_comment(event.subject, "No account found")
                    return
                response.raise_for_status()
                if response.json()["plan"] == "enterprise":
                    escalate(event.subject)
            """
        );

    public override Mistake[] Mistakes =>
        [
            new("url, params={\"email\": event.data.customer}", "f\"{url}?email={event.data.customer}\""),
            new("retries=9", "retries=3"),
            new(" secret=\"ledgerly-key\",", ""),
        ];
}
