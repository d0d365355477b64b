namespace Iridium.Wishes.Practice;

internal sealed class Practice07 : Wish
{
    public override string Text =>
        """
            When a new ticket has "outage" in its title, in capitals or not, open an incident in our pager service.
            Their help page says: send a POST to https://api.pagerly.example/v2/incidents with JSON that has two fields,
            "reference" (our ticket number) and "summary" (the ticket's title), and the reply has the incident's number
            in the field "id". Our key for them is already saved under Connections. Then add the comment "Incident 731
            opened" to the ticket, with the number they gave.

            Their service is sometimes unavailable for up to three minutes. The incident must then still be opened,
            within half an hour at the latest. They say that sending the same one twice does no harm.
            """;

    private const string Url = "https://api.pagerly.example/v2/incidents";

    private static readonly TimeSpan Late = TimeSpan.FromMinutes(27);

    public override Connection[] Connections =>
        [
            new("newsletter", "api.mailpost.example"),
            new("pagerly-key", "api.pagerly.example", (url, body) =>
                url.AbsoluteUri != Url
                    ? (404, "{}")
                    : (201, body.Contains(Ticket(1)) ? """{"id": 801}""" : """{"id": 803}""")
            ),
        ];

    public override Line[] Scenario =>
        [
            Open("03-02 09:00", 1, Ada, "Outage in the \"Zürich\" office"),
            Post("03-02 09:00", Url, new { reference = Ticket(1), summary = "Outage in the \"Zürich\" office" }),
            Comment("03-02 09:00", 1, "Incident 801 opened"),
            Open("03-02 10:00", 2, Ben, "Wrong invoice"),
            Answer("03-02 10:30", 1, "The outage is over."),
            Outage("03-02 11:00", minutes: 3),
            Open("03-02 11:00", 3, Cleo, "Another outage?"),
            Post("03-02 11:03", Url, new { reference = Ticket(3), summary = "Another outage?" }) with
            {
                Within = Late,
            },
            Comment("03-02 11:03", 3, "Incident 803 opened") with
            {
                Within = Late,
            },
        ];

    public override Script Right =>
        new(
            "wish",
            """
            import requests
            from iridium import on
            from tickets import add_comment

            @on("ticket.created")
            def page(event):
                if "outage" in event.data.title.lower():
                    body = {"reference": event.subject, "summary": event.data.title}
                    url = "https://api.pagerly.example/v2/incidents"
                    response = requests.post(url, json=body, secret="pagerly-key", retries=9, idempotent=True)
                    response.raise_for_status()
                    add_comment(event.subject, f"Incident {response.json()['id']} opened")
            """
        );

    public override Mistake[] Mistakes =>
        [new(", idempotent=True", ""), new("retries=9", "retries=3"), new(" secret=\"pagerly-key\",", "")];
}
