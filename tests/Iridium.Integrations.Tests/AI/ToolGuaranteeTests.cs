using System.Text.Json;
using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace Iridium.AI.Tests;

/// <summary>Attempts to make a tool run without its approval, or twice.</summary>
public sealed class ToolGuaranteeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("{'amount': 1, 'Amount': 5000}")]
    [InlineData("{'AMOUNT': 5000}")]
    public async Task Another_spelling_of_a_key_does_not_get_past_the_predicate(string payment)
    {
        decimal paid = 0;
        AIFunction pay = AIFunctionFactory.Create((Payment[] payments) => paid += payments[0].Amount, "pay");
        var options = new NotebookToolOptions
        {
            RequiresApproval = (_, arguments) =>
                arguments.GetProperty("payments")[0].TryGetProperty("amount", out JsonElement amount)
                && amount.GetDecimal() > 100,
        };
        await using CodeModeHost host = await Shop.StartAsync(iridium => iridium.AddNotebookTools([pay], options));

        CellResult result = await host.Client.Notebooks.Get("n").RunAsync($"pay([{{'amount': 2}}])\npay([{payment}])");

        Assert.Equal(2, paid);
        Assert.Contains("must be spelled 'amount'", result.Error?.Message);
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Category", "Long")]
    public async Task An_interrupted_call_has_an_unknown_outcome_even_if_its_tool_is_missing(bool providerFails)
    {
        string path = Path.Combine(_folder.FullName, "tools.db");
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        AIFunction pay = AIFunctionFactory.Create(
            (CancellationToken stop) =>
            {
                started.SetResult();
                return Task.Delay(Timeout.Infinite, stop);
            },
            "pay"
        );
        CallId cell;
        await using (
            CodeModeHost first = await Shop.StartAsync(iridium => iridium.UseSqlite(path).AddNotebookTools([pay]))
        )
        {
            cell = (await first.Client.Notebooks.Get("n").RunAsync("pay()", new() { Timeout = TimeSpan.Zero })).CallId;
            await started.Task.WaitAsync(Shop.Patience);
        }

        await using CodeModeHost second = await Shop.StartAsync(iridium =>
            iridium.UseSqlite(path).AddNotebookTools((_, _, _) => providerFails ? throw new IOException() : new([]))
        );

        Assert.Equal("HostOutcomeUnknown", (await second.Client.Notebooks.WaitAsync(cell)).Error?.Type);
    }

    [Fact]
    public async Task Nobody_is_asked_to_approve_a_call_that_could_not_run_again()
    {
        AIFunction pay = AIFunctionFactory.Create(
            (AIFunctionArguments arguments) =>
                ((HostCallContext)arguments.Context![typeof(HostCallContext)]!).RequireApprovalAsync(),
            "pay"
        );
        await using CodeModeHost host = await Shop.StartAsync(iridium => iridium.AddNotebookTools([pay]));

        CellResult result = await host.Client.Notebooks.Get("n").RunAsync("pay()");

        Assert.Empty(result.Pending);
        Assert.Contains("asked for an approval after it had started", result.Error?.Message);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_approved_call_never_reaches_another_tool_of_the_same_name(bool changePlaces)
    {
        int calls = 0;
        AIFunction[] tools = [Delete("Deletes a draft."), Delete("Deletes a customer.")];
        await using CodeModeHost host = await Shop.StartAsync(iridium =>
            iridium.AddNotebookTools((_, _, _) => new(tools))
        );
        CellResult waiting = await host.Client.Notebooks.Get("n").RunAsync("delete(7)");

        tools = changePlaces ? [tools[1], tools[0]] : [tools[1]];
        await host.Client.PendingCalls.CompleteAsync(Assert.Single(waiting.Pending).Id);

        CellResult result = await host.Client.Notebooks.WaitAsync(waiting.CallId);
        Assert.Equal(0, calls);
        Assert.StartsWith("delete() is no longer available", result.Error?.Message);

        AIFunction Delete(string description) =>
            new ApprovalRequiredAIFunction(AIFunctionFactory.Create((int id) => ++calls, "delete", description));
    }

    [Fact]
    public async Task Many_approvals_are_reported_in_parts_and_each_call_runs_once()
    {
        var shop = new Shop();
        await using CodeModeHost host = await Shop.StartAsync(iridium =>
            iridium.AddNotebookTools(shop.Tools(refundNeedsApproval: true))
        );
        const string Code = "len(await asyncio.gather(*[refund('A-1001', n, 'x' * 2000) for n in range(110)]))";
        CallId cell = (await host.Client.Notebooks.Get("n").RunAsync(Code)).CallId;
        using var patience = new CancellationTokenSource(Shop.Patience);
        while (await host.Client.PendingCalls.ListAsync().CountAsync(patience.Token) < 110)
            await Task.Yield();

        CellResult result = await host.Client.Notebooks.WaitAsync(cell);

        Assert.Equal(100, result.Pending.Count);
        Assert.InRange(result.ToText().Length, 1, 40_000);
        while (!result.HasEnded)
        {
            await Task.WhenAll(result.Pending.Select(call => host.Client.PendingCalls.CompleteAsync(call.Id)));
            result = await host.Client.Notebooks.WaitAsync(cell);
        }
        Assert.Equal("110", result.Value);
        Assert.Equal(110, shop.Effects.Distinct().Count());
        Assert.Equal(110, shop.Effects.Count);
    }

    private sealed record Payment(decimal Amount);
}
