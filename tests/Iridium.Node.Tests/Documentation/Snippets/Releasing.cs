using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The application of docs/embed/releasing-your-application.md, and its releases.</summary>
internal static class Releasing
{
    /// <returns>Null if the application has only written its contract.</returns>
    public static async Task<WebApplication?> StartAsync<THelpdesk>(string[] args, string store, Comments comments)
        where THelpdesk : class
    {
        var builder = WebApplication.CreateBuilder([
            .. args,
            "--urls=http://127.0.0.1:0",
            "--Logging:LogLevel:Default=None",
        ]);
        builder.Services.AddSingleton(comments);
        IIridiumBuilder iridium = builder
            .Services.AddIridium(options => options.Node.Alias = $"replica-{Guid.NewGuid():N}"[..16])
            .UseSqlite(store)
            .AddHostModule<THelpdesk>("helpdesk");
        iridium.UseCluster("127.0.0.1");
        builder.Services.AddHealthChecks().AddIridium();
        return await RunAsync(builder, args);
    }

    // begin-snippet: releasing-event
    public enum Urgency
    {
        Normal,

        [FormerName("High")]
        Urgent,
    }

    public sealed record TicketBilled(
        [FormerName("Email")] string Contact,
        Urgency Urgency,
        decimal Amount,
        string Currency = "EUR"
    );

    // end-snippet

    public sealed record TicketCharged(string Contact, long Cents);

    public static void DeclareEvents(IIridiumBuilder iridium)
    {
        // begin-snippet: releasing-event-replaced
        iridium.AddEvent<TicketBilled>("ticket.billed").AddEvent<TicketCharged>("ticket.charged");
        // end-snippet
    }

    private static async Task<WebApplication?> RunAsync(WebApplicationBuilder builder, string[] args)
    {
        WebApplication? started = null;
        await Main();
        return started;

        async Task Main()
        {
            // begin-snippet: releasing-contract
            var app = builder.Build();
            if (args is ["--write-contract", var file])
            {
                await app.Services.WriteHostContractAsync(file);
                return;
            }
            app.MapIridiumApi("/iridium");
            app.MapHealthChecks("/health/ready");
            // end-snippet
            await app.StartAsync();
            started = app;
        }
    }

    public sealed class Comments
    {
        public ConcurrentQueue<string> All { get; } = [];

        public void Add(int ticket, string text, string author) => All.Enqueue($"{ticket} {author}: {text}");

        public string SubjectOf(int ticket) => $"Printer {ticket}";
    }

    public static class First
    {
        // begin-snippet: releasing-first
        public sealed record Ticket(int Id, string Title);

        public sealed class Helpdesk(Comments comments)
        {
            public Ticket GetTicket(int id) => new(id, comments.SubjectOf(id));

            public void AddComment(int ticket, string text) => comments.Add(ticket, text, "system");
        }
        // end-snippet
    }

    public static class Extended
    {
        public sealed class Helpdesk(Comments comments)
        {
            public First.Ticket GetTicket(int id) => new(id, comments.SubjectOf(id));

            // begin-snippet: releasing-extended
            public void AddComment(string text, int ticket, string author = "system") =>
                comments.Add(ticket, text, author);
            // end-snippet
        }
    }

    public static class Renamed
    {
        // begin-snippet: releasing-renamed
        public sealed record Ticket(int Id, [FormerName("Title")] string Subject);

        public sealed class Helpdesk(Comments comments)
        {
            [FormerName("GetTicket")]
            public Ticket FindTicket([FormerName("id")] int number) => new(number, comments.SubjectOf(number));

            public void AddComment(int ticket, string text) => comments.Add(ticket, text, "system");
        }
        // end-snippet
    }

    public static class Breaking
    {
        public sealed class Helpdesk(Comments comments)
        {
            [FormerName("GetTicket")]
            public Renamed.Ticket FindTicket([FormerName("id")] int number) => new(number, comments.SubjectOf(number));

            public void AddComment(int ticket, string text, string author) => comments.Add(ticket, text, author);
        }
    }

    public static class Expanded
    {
        public sealed class Helpdesk(Comments comments)
        {
            [FormerName("GetTicket")]
            public Renamed.Ticket FindTicket([FormerName("id")] int number) => new(number, comments.SubjectOf(number));

            // begin-snippet: releasing-expanded
            /// <summary>Deprecated: use <c>reply</c>.</summary>
            public void AddComment(int ticket, string text) => Reply(ticket, text, "system");

            public void Reply(int ticket, string text, string author) => comments.Add(ticket, text, author);
            // end-snippet
        }
    }

    public static class Contracted
    {
        public sealed class Helpdesk(Comments comments)
        {
            [FormerName("GetTicket")]
            public Renamed.Ticket FindTicket([FormerName("id")] int number) => new(number, comments.SubjectOf(number));

            public void Reply(int ticket, string text, string author) => comments.Add(ticket, text, author);
        }
    }
}
