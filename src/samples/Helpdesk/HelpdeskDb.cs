using System.Security.Cryptography;
using Microsoft.EntityFrameworkCore;

namespace Helpdesk;

public sealed class HelpdeskDb(DbContextOptions<HelpdeskDb> options) : DbContext(options)
{
    public DbSet<Ticket> Tickets => Set<Ticket>();

    public IQueryable<Ticket> TicketsOf(string company) =>
        Tickets.Where(ticket => ticket.Company == company).Include(ticket => ticket.Comments.OrderBy(one => one.Id));
}

public sealed class Ticket
{
    /// <summary>It is known before the ticket is saved, so that an event can name it.</summary>
    public string Id { get; init; } = RandomNumberGenerator.GetHexString(12, lowercase: true);

    public required string Company { get; init; }

    public required string Customer { get; init; }

    public required string Title { get; init; }

    public bool IsEscalated { get; set; }

    public List<Comment> Comments { get; init; } = [];
}

public sealed record Comment(string Author, string Text, int Id = 0);
