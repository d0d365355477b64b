using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;

namespace Iridium.Wishes;

/// <summary>A customer has written in. The event's subject is the ticket's id.</summary>
public sealed record TicketCreated(string Customer, string Title);

/// <summary>An agent has answered. The event's subject is the ticket's id.</summary>
public sealed record TicketAnswered(string Text);

/// <summary>Keeps a ticket from being opened.</summary>
public sealed record Refusal(string Reason);

/// <summary>The Python module <c>tickets</c>.</summary>
public sealed class Tickets(Desk desk)
{
    /// <summary>Adds a comment to a ticket.</summary>
    public void AddComment(string ticket, string text) => desk.Record(EffectKind.Comment, desk.Find(ticket), text);

    /// <summary>Marks a ticket for a manager's attention.</summary>
    public void Escalate(string ticket) => desk.Record(EffectKind.Escalation, desk.Find(ticket), "");

    /// <summary>Returns the ids of the tickets that no agent has answered.</summary>
    public List<string> ListUnanswered() => desk.ListUnanswered();
}

/// <summary>The Python module <c>crm</c>.</summary>
public sealed class Crm(Desk desk)
{
    /// <summary>Adds a note to a customer's record, and returns the id of the note.</summary>
    public string AddNote(string customer, string text, IdempotencyKey key)
    {
        if (text.Length is 0 or > 1000)
            throw new HostException("a note must have 1 to 1,000 characters");
        desk.Record(EffectKind.Note, customer, text);
        return key.ToString();
    }
}

/// <summary>The Python module <c>mail</c>.</summary>
public sealed class Mail(Desk desk)
{
    /// <summary>Sends a mail to your company's administrator.</summary>
    public void Send(string text) => desk.Record(EffectKind.Mail, "", text);
}

/// <summary>The events, the hook and the host modules of the Helpdesk sample, on desks that record effects.</summary>
public static class Contract
{
    public const string Hook = "ticket.check";

    public static void AddHelpdesk(this IServiceCollection services, IReadOnlyList<Wish> wishes)
    {
        services
            .AddSingleton(provider => wishes.ToDictionary(wish => wish.Id, wish => new Desk(wish, provider)))
            .AddScoped(provider => provider.GetDesks()[provider.GetRequiredService<HostCallContext>().Tenant])
            .AddSingleton(provider => new HttpNetwork
            {
                Resolve = _ => [Internet.Address],
                IsPrivate = _ => false,
                Handler = new Internet(provider.GetDesks().Values),
            })
            .AddIridium(options =>
            {
                options.Secrets.Keys = Convert.ToBase64String(new byte[32]);
                // The week must still be in the log when the model looks at it.
                options.Store.HistoryRetention = TimeSpan.FromDays(60);
            })
            .AddEvent<TicketCreated>("ticket.created")
            .AddEvent<TicketAnswered>("ticket.answered")
            // The deadline is in real time, and a busy machine must not decide a check.
            .AddHook<TicketCreated, Refusal>(Hook, new() { Timeout = TimeSpan.FromSeconds(30) })
            .AddHostModule<Tickets>("tickets", method =>
                new() { IsReadOnly = method.Name == nameof(Tickets.ListUnanswered) }
            )
            .AddHostModule<Crm>("crm")
            .AddHostModule<Mail>("mail");
    }

    /// <summary>Returns the desk of each tenant.</summary>
    public static Dictionary<string, Desk> GetDesks(this IServiceProvider services) =>
        services.GetRequiredService<Dictionary<string, Desk>>();
}
