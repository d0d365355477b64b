using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The snippets of events.md, and tests that run them and its Python.</summary>
public sealed class Events
{
    public sealed record TicketCreated(string Customer);

    [Fact]
    public async Task A_ticket_without_an_answer_is_escalated_after_two_days()
    {
        const string Pager = """
            from host import TicketCreated
            from iridium import Event, on
            paged = []
            @on("ticket.escalated", per="subject")
            def page(event: Event[TicketCreated]): paged.append(event.data.customer)
            """;
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            // begin-snippet: events-declare
            services.AddIridium().AddEvent<TicketCreated>("ticket.created");
            // end-snippet
        });
        IIridiumClient iridium = host.Client;
        IIridiumClient acme = iridium.ForTenant("acme");
        await acme.DeployAsync("rules", new ProgramSource(Block("escalation"), "rules.py"));
        await acme.DeployAsync("pager", new ProgramSource(Pager, "pager.py"));

        // begin-snippet: events-publish
        var created = new IridiumEvent("ticket.created", new TicketCreated("Ada")) { Subject = "ticket-7" };
        await iridium.ForTenant("acme").PublishAsync(created);
        // end-snippet
        await acme.PublishAsync(created with { Id = "another", Subject = "ticket-8" });
        await acme.PublishAsync(new IridiumEvent("ticket.answered") { Subject = "ticket-8" });
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal(["Ada"], await acme.GetProgram("pager", "ticket-7").QueryAsync<string[]>("paged"));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            acme.GetProgram("pager", "ticket-8").QueryAsync<string[]>("paged")
        );
    }

    [Fact]
    public void The_test_of_the_guide_passes()
    {
        PythonTests tests = PythonTests.Compile(Block("test"), find: name =>
            name == "rules" ? new PythonModule(Block("escalation"), "rules.py") : null
        );

        TestOutcome outcome = Assert.Single(tests.Run(host: PythonHost.Default.WithVirtualTime()));

        Assert.True(outcome.HasPassed, outcome.Traceback ?? outcome.Message);
    }

    private static string Block(string name, [CallerFilePath] string here = "")
    {
        string guide = File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "../../../../docs/embed/events.md"));
        return Regex
            .Match(guide, $@"<!-- tested: {name} -->\s*```\w+\s(.*?)```", RegexOptions.Singleline)
            .Groups[1]
            .Value;
    }
}
