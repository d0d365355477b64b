using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using Iridium.Actors;
using Iridium.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Helpdesk;

/// <summary>A customer has written in. The event's subject is the ticket's id.</summary>
public sealed record TicketCreated([Required, MaxLength(200)] string Customer, [Required, MaxLength(200)] string Title);

/// <summary>An agent has answered. The event's subject is the ticket's id.</summary>
public sealed record TicketAnswered([Required, MaxLength(10_000)] string Text);

/// <summary>Keeps a ticket from being opened.</summary>
public sealed record Refusal(string Reason);

/// <summary>What the page calls. The company always comes from the signed-in user, never from the request.</summary>
public static class TicketRoutes
{
    public static void MapTickets(this WebApplication app)
    {
        RouteGroupBuilder tickets = app.MapGroup("/tickets").RequireAuthorization();
        tickets.MapGet("/", (ClaimsPrincipal user, HelpdeskDb db) => db.TicketsOf(user.Company()).ToListAsync());
        tickets.MapPost("/", CreateAsync);
        tickets.MapDelete("/{id:regex(^[0-9a-f]+$):length(12)}", EraseAsync);
        tickets.MapPost("/{id}/answers", AnswerAsync);
        tickets.MapGet("/{id}/status", GetStatusAsync);
    }

    private static async Task<IResult> CreateAsync(
        TicketCreated created,
        ClaimsPrincipal user,
        HelpdeskDb db,
        IIridiumClient iridium
    )
    {
        var ticket = new Ticket
        {
            Company = user.Company(),
            Customer = created.Customer,
            Title = created.Title,
        };
        // A rule that has failed must not keep a customer from getting help, so its failure is ignored.
        HookResult<Refusal> result = await iridium
            .ForTenant(ticket.Company)
            .AskAsync<Refusal>("ticket.check", created, ticket.Id);
        if (result.Answers is [var first, ..])
            return Results.Problem(first.Value.Reason, statusCode: StatusCodes.Status422UnprocessableEntity);
        // begin-snippet: helpdesk-publish
        db.Add(ticket);
        db.Publish(ticket.Company, new TicketCreated(ticket.Customer, ticket.Title), subject: ticket.Id);
        await db.SaveChangesAsync(); // The event exists if, and only if, this commits.
        // end-snippet
        return Results.Ok(ticket);
    }

    private static async Task<IResult> AnswerAsync(
        string id,
        TicketAnswered answer,
        ClaimsPrincipal user,
        HelpdeskDb db
    )
    {
        if (await db.TicketsOf(user.Company()).SingleOrDefaultAsync(one => one.Id == id) is not { } ticket)
            return Results.NotFound();
        ticket.Comments.Add(new Comment("Agent", answer.Text));
        db.Publish(ticket.Company, answer, subject: ticket.Id);
        await db.SaveChangesAsync();
        return Results.Ok(ticket);
    }

    /// <summary>
    /// Removes a ticket, and all that its automations know about it. A failed request can be repeated.
    /// </summary>
    private static async Task EraseAsync(string id, ClaimsPrincipal user, HelpdeskDb db, IIridiumAdmin iridium)
    {
        db.RemoveRange(await db.TicketsOf(user.Company()).Where(ticket => ticket.Id == id).ToListAsync());
        await db.SaveChangesAsync();
        // An event that is still in the outbox would bring the ticket's data back.
        await db.Set<OutboxEvent>()
            .Where(row => row.Tenant == user.Company() && row.Subject == id)
            .ExecuteDeleteAsync();
        await iridium.ForTenant(user.Company()).EraseSubjectAsync(id);
    }

    /// <summary>Returns a variable of the ticket's automation.</summary>
    private static async Task<IResult> GetStatusAsync(string id, ClaimsPrincipal user, IIridiumClient iridium)
    {
        try
        {
            IProgramHandle automation = iridium.ForTenant(user.Company()).GetProgram("rules", id);
            return Results.Ok(await automation.QueryAsync<string>("status"));
        }
        catch (ProgramNotFoundException)
        {
            return Results.NotFound();
        }
    }

    private static string Company(this ClaimsPrincipal user) => user.Identity!.Name!;
}
