using Iridium.EntityFrameworkCore;
using Iridium.Palladium;
using Microsoft.EntityFrameworkCore;

namespace Helpdesk;

/// <summary>The Python module <c>tickets</c>.</summary>
public sealed class Tickets(HelpdeskDb db)
{
    // begin-snippet: helpdesk-once
    /// <summary>Adds a comment to a ticket.</summary>
    public Task AddCommentAsync(string ticket, string text, IdempotencyKey key) => db.SaveOnceAsync(key, async () =>
        {
            Ticket found = await FindAsync(key.Tenant, ticket);
            found.Comments.Add(new Comment("Automation", text));
        });

    // end-snippet

    /// <summary>Marks a ticket for a manager's attention.</summary>
    public async Task EscalateAsync(string ticket, HostCallContext context)
    {
        (await FindAsync(context.Tenant, ticket)).IsEscalated = true;
        await db.SaveChangesAsync();
    }

    /// <summary>Returns the ids of the tickets that no agent has answered.</summary>
    public Task<List<string>> ListUnansweredAsync(HostCallContext context) =>
        db.TicketsOf(context.Tenant)
            .Where(ticket => ticket.Comments.All(comment => comment.Author != "Agent"))
            .Select(ticket => ticket.Id)
            .ToListAsync();

    private async Task<Ticket> FindAsync(string company, string id) =>
        await db.TicketsOf(company).SingleOrDefaultAsync(ticket => ticket.Id == id)
        ?? throw new HostException($"there is no ticket {id}");
}
