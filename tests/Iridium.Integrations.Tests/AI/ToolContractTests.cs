using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Actors.Operations;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.AI.Tests;

/// <summary>A tool changes under a notebook that uses it.</summary>
public sealed class ToolContractTests
{
    private readonly ConcurrentQueue<string> _calls = [];
    private AIFunction _tool = AIFunctionFactory.Create((int source, int target) => "", "move");

    private sealed record Account(int Number);

    private sealed record NewAccount(int Number, string Bank);

    [Fact]
    public async Task A_position_that_has_changed_its_meaning_is_rejected()
    {
        await using CodeModeHost host = await StartAsync();
        INotebook notebook = host.Client.Notebooks.Get("n");
        await notebook.RunAsync("def run(): move(1, 2)");
        _tool = AIFunctionFactory.Create((int target, int source) => _calls.Enqueue($"{source} to {target}"), "move");

        CellResult result = await notebook.RunAsync("move(source=3, target=4)\nrun()");

        Assert.Equal(["3 to 4"], _calls);
        Assert.Contains("has changed the order of its parameters", result.Error?.Message);
    }

    [Fact]
    public async Task A_function_from_an_earlier_cell_follows_former_names()
    {
        await using CodeModeHost host = await StartAsync();
        INotebook notebook = host.Client.Notebooks.Get("n");
        await notebook.RunAsync("def run(): move(1, target=2)");

        foreach (string name in (string[])["transfer", "move"])
        {
            _tool = AIFunctionFactory.Create(
                [FormerName("move")]
                ([FormerName("source")] int sender, [FormerName("target")] int receiver) =>
                    _calls.Enqueue($"{sender} to {receiver}"),
                name
            );
            Assert.Null((await notebook.RunAsync("move\nrun()")).Error);
        }

        Assert.Equal(["1 to 2", "1 to 2"], _calls);
    }

    [Fact]
    public async Task A_call_that_no_longer_fits_is_rejected_with_the_change_named()
    {
        _tool = AIFunctionFactory.Create((Account account, int cents) => "", "move");
        await using CodeModeHost host = await StartAsync();
        INotebook notebook = host.Client.Notebooks.Get("n");
        await notebook.RunAsync("def run(): move({'number': 1}, 2)");
        (Delegate Release, string Error)[] releases =
        [
            ((Account account) => _calls.Enqueue("removed"), "it has no 'cents'"),
            ((Account account, string cents) => _calls.Enqueue("retyped"), "'cents' must be string, not integer"),
            ((NewAccount account, int cents) => _calls.Enqueue("added"), "it requires 'account.bank'"),
        ];

        foreach ((Delegate release, string error) in releases)
        {
            _tool = AIFunctionFactory.Create(release, "move");
            Assert.Contains($"move() was not called: {error}", (await notebook.RunAsync("run()")).Error?.Message);
        }

        Assert.Empty(_calls);
    }

    [Fact]
    public async Task A_check_finds_the_calls_that_wait_for_approval_and_would_no_longer_fit()
    {
        AIFunction ofTenant = new ApprovalRequiredAIFunction(AIFunctionFactory.Create(() => "", "own"));
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
            services
                .AddIridium()
                .AddNotebookTools([new ApprovalRequiredAIFunction(_tool)])
                .AddNotebookTools((_, _, _) => new([ofTenant]))
        );
        IIridiumAdmin acme = host.Client.ForTenant("acme");
        await acme.Notebooks.Get("n").RunAsync("await asyncio.gather(move(1, 2), move(3, 4), own())");
        await host.Clock.AdvanceAsync(TimeSpan.Zero);

        Assert.Empty(await CheckAsync([FormerName("move")] ([FormerName("source")] int from, int target) => "", "pay"));
        Assert.Equal(
            ["move: the change after which it requires 'cents' breaks the approvals of 1 notebook"],
            await CheckAsync((int source, int target, int cents) => "", "move")
        );
        Assert.Equal(
            ["move: the missing tool breaks the approvals of 1 notebook"],
            await CheckAsync((int source, int target) => "", "pay")
        );

        async Task<IEnumerable<string>> CheckAsync(Delegate tool, string name)
        {
            await using ServiceProvider release = new ServiceCollection()
                .AddIridium()
                .AddNotebookTools([AIFunctionFactory.Create(tool, name)])
                .Services.BuildServiceProvider();
            string file = Path.GetTempFileName();
            await release.WriteHostContractAsync(file);
            string contract = await File.ReadAllTextAsync(file);
            File.Delete(file);
            var cluster = host.Services.GetRequiredService<IridiumCluster>();
            return (await cluster.CheckHostContractAsync(contract)).Changes.Select(change => change.Message);
        }
    }

    private Task<CodeModeHost> StartAsync() =>
        Shop.StartAsync(iridium => iridium.AddNotebookTools((_, _, _) => new([_tool])));
}
