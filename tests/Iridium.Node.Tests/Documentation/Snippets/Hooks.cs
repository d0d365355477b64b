using Iridium.Actors;
using Iridium.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The guide to hooks, with the script of the template.</summary>
[Trait("Category", "Core")]
public sealed class Hooks
{
    private sealed record Refusal(string Reason);

    [Fact]
    public async Task A_rule_refuses_an_order_and_a_broken_one_is_not_taken_for_consent()
    {
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
        {
            // begin-snippet: hooks-declare
            services
                .AddIridium()
                .AddHook<OrderPlaced, Refusal>("order.check", new() { Timeout = TimeSpan.FromSeconds(2) });
            // end-snippet
        });
        IIridiumClient acme = host.Client.ForTenant("acme");
        string script = File.ReadAllText(Path.Combine(Page.Root, "src/Iridium.Templates/App/Scripts/stock.py"));

        await acme.DeployAsync("stock", new ProgramSource(script, "stock.py"));
        Assert.Equal((409, 200), (await StatusAsync("cake"), await StatusAsync("tea")));
        await acme.DeployAsync(
            "typo",
            new ProgramSource("import iridium\n@iridium.hook('order.check')\ndef f(_): return False", "typo.py"),
            new() { AllowFailures = true } // The backtest would reject it, once the asks above are in the log.
        );
        Assert.Equal(503, await StatusAsync("tea"));

        async Task<int?> StatusAsync(string item) =>
            ((IStatusCodeHttpResult)await CheckAsync(acme, new(item))).StatusCode;
    }

    private static async Task<IResult> CheckAsync(IIridiumClient acme, OrderPlaced order)
    {
        // begin-snippet: hooks-ask
        HookResult<Refusal> result = await acme.AskAsync<Refusal>("order.check", order, subject: "ada");
        if (result.Answers is [var first, ..])
            return Results.Conflict(first.Value.Reason);
        if (result.Failures.Count > 0) // A rule has raised an exception, or has missed its deadline.
            return Results.Problem("The shop cannot take orders now.", statusCode: 503);
        // end-snippet
        return Results.Ok();
    }
}
