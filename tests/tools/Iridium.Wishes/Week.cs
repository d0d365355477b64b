using Iridium.Testing;

namespace Iridium.Wishes;

/// <summary>The seven days of tickets and answers that a model finds in a tenant's log.</summary>
internal static class Week
{
    public const int Days = 7;

    private static readonly PastTicket[] Tickets =
    [
        new("mira@lindenhof.example", "Cannot log in since this morning", "We have reset your password."),
        new("tom@kestrel.example", "Refund for order 88213", "I have passed this on to accounting."),
        new("sofia@marlow.example", "URGENT: checkout shows an error", "Fixed. Please try again."),
        new("mira@lindenhof.example", "Still cannot log in", "Your account was locked. It is open again."),
        new("jonas@tallgrass.example", "Help"),
        new("priya@northpier.example", "Invoice has the wrong address", "A corrected invoice is on its way."),
        new("li@harbourlane.example", "Is there an outage? Pages do not load", "There was one. It is over."),
        new("mira@lindenhof.example", "Two-factor code never arrives", "Please check your phone number."),
        new("omar@tallgrass.example", "How do I export my contacts?", "Choose Settings, and then Export."),
        new("eva@quillandco.example", "Feature request: dark mode"),
        new("tom@kestrel.example", "Where is my refund?", "You were refunded today."),
        new("noah@fernway.example", "Parcel arrived damaged", "Sorry! We are sending a new one."),
        new("sofia@marlow.example", "Change the owner of our account", "Done."),
        new("jonas@tallgrass.example", "Urgent - report is empty", "The filter was set to last year."),
        new("ines@northpier.example", "Security question about API keys", "Keys can be revoked at any time."),
        new("li@harbourlane.example", "Cancel my second subscription", "It ends this month."),
        new("noah@fernway.example", "Tracking link does not work"),
        new("priya@northpier.example", "Can we pay by bank transfer?"),
    ];

    /// <summary>The minutes from midnight UTC at which each day's tickets come.</summary>
    private static readonly int[] Openings = [8 * 60 + 12, 13 * 60 + 40, 21 * 60 + 5];

    private static readonly int[] MinutesToAnswer = [25, 310, 12, 95, 1700, 48, 640];

    /// <summary>Plays the week for all tenants, from the clock's time to <paramref name="now"/>.</summary>
    public static async Task PlayAsync(IEnumerable<Desk> desks, IridiumTestClock clock, DateTimeOffset now)
    {
        var steps =
            from desk in desks
            from step in Plan(desk.Wish, now)
            where step.At >= clock.UtcNow && step.At <= now
            orderby step.At
            group (desk, step) by step.At;
        foreach (var moment in steps.ToList())
        {
            await clock.AdvanceAsync(moment.Key - clock.UtcNow);
            foreach ((Desk desk, Step step) in moment)
                await step.PlayAsync(desk);
        }
        await clock.AdvanceAsync(now - clock.UtcNow);
    }

    private static IEnumerable<Step> Plan(Wish wish, DateTimeOffset now)
    {
        var first = new DateTimeOffset(now.UtcDateTime.Date.AddDays(1 - Days));
        var usual = Tickets.Select(
            (ticket, index) =>
                (
                    ticket,
                    At: first.AddDays(index / Openings.Length).AddMinutes(Openings[index % Openings.Length] + index)
                )
        );
        var own = wish.History.Reverse().Select((ticket, index) => (ticket, At: now.AddMinutes(-50 - index * 833)));
        foreach (
            (int index, (PastTicket ticket, DateTimeOffset at)) in usual.Concat(own).OrderBy(one => one.At).Index()
        )
        {
            string id = $"T-{4101 + index}";
            yield return new(at, desk => desk.OpenAsync(id, ticket.Customer, ticket.Title));
            // The delay is the same in all tenants, so that the clock stops less often.
            if (ticket.Answer is { } answer)
                yield return new(at.AddMinutes(MinutesToAnswer[ticket.Title.Length % MinutesToAnswer.Length]), desk =>
                    desk.AnswerAsync(id, answer)
                );
        }
    }
}
