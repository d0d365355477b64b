using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>A release renames a function, a parameter and a field while a workflow waits.</summary>
public sealed class RenameTests : IDisposable
{
    private const string Header = """
        import asyncio, shop
        from iridium import call
        go = asyncio.Event()
        def release(): go.set()

        """;

    private static readonly CallOptions Keyed = new() { IdempotencyKey = "k" };

    private readonly TestStore _store = new();
    private readonly ConcurrentQueue<string> _refunds = [];

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_moved_workflow_reads_and_changes_a_recorded_result_by_the_new_name()
    {
        await BeginAsync(Workflow("o = shop.get(1)", "o.title"));
        await using TestNode node = await StartRenamedAsync();
        string rest = "[o.subject, setattr(o, 'subject', 'changed'), shop.save(o)][::2]";
        ProgramHandle app = await UpgradeAsync(node, Workflow("o = shop.get(1)", rest));

        await app.RetryAsync(new RetryOptions { Waiting = true });

        await app.Call("release");
        Assert.Equal(["old", "changed"], await app.CallAsync<string[]>("run", [], Keyed));
    }

    [Fact]
    public async Task A_record_in_a_variable_and_a_new_one_answer_to_both_names_and_another_type_does_not()
    {
        const string Kept = "kept = []\ndef keep(): kept.append(shop.get(1))\n";
        const string Read = """
            def read():
                new = shop.get(1)
                return [kept[0].subject, kept[0].title, new.subject, new.title, getattr(shop.book(), 'subject', 'none')]
            """;
        await using (TestNode first = await StartFirstAsync())
            await (await first.DeployAsync("app", Header + Kept)).Call("keep");
        await using TestNode node = await StartRenamedAsync();

        ProgramHandle app = await UpgradeAsync(node, Header + Kept + Read);

        Assert.Equal(["old", "old", "new", "new", "none"], await app.Call<string[]>("read"));
    }

    [Theory]
    [InlineData("shop.refund('a', target='b')", "shop.repay('a', receiver='b')")]
    [InlineData("await call(shop.refund, 'a', 'b')", "await call(shop.repay, 'a', 'b')")]
    [InlineData("await call(shop.refund, 'a', target='b')", "await call(shop.repay, 'a', receiver='b')")]
    public async Task A_call_by_a_former_name_is_the_same_step_unless_its_arguments_differ(string was, string now)
    {
        await BeginAsync(Workflow($"done = {was}", "done"));
        await using TestNode node = await StartRenamedAsync();
        ProgramHandle app = await UpgradeAsync(node, Workflow($"done = {now.Replace("'b'", "'c'")}", "done"));
        Exception refusal = await Assert.ThrowsAnyAsync<IridiumException>(() =>
            app.RetryAsync(new RetryOptions { Waiting = true })
        );
        Assert.Contains("other arguments", refusal.Message);

        await UpgradeAsync(node, Workflow($"done = {now}", "done + '!'"));
        await app.RetryAsync(new RetryOptions { Waiting = true });

        await app.Call("release");
        Assert.Equal("a to b!", await app.CallAsync<string>("run", [], Keyed));
        Assert.Single(_refunds);
    }

    [Fact]
    public async Task A_plan_matches_a_renamed_function_and_prints_awaited_calls_as_they_are_written()
    {
        await BeginAsync(Workflow("await call(shop.refund, 'a', 'b')", "1"));
        await using TestNode node = await StartRenamedAsync();
        string source = Workflow("await call(shop.repay, 'a', receiver='c')", "1");

        Deployment deployed = await node.Client.DeployAsync("app", TestNode.Source(source, "app.py"));

        Assert.Equal(
            "calls repay('a', receiver='c'), was refund('a', 'b')",
            Assert.Single(deployed.Plan!.Differences).Description
        );
    }

    private static string Workflow(string step, string result) =>
        $"{Header}waits = False\nasync def run():\n  global waits\n  {step}\n  waits = True\n  await go.wait()\n"
        + $"  return {result}";

    private static async Task<ProgramHandle> UpgradeAsync(TestNode node, string source)
    {
        ProgramHandle app = await node.DeployAsync("app", source);
        Assert.Equal(0, (await node.Client.UpgradeAsync("app")).Rejected);
        return app;
    }

    private async Task BeginAsync(string source)
    {
        await using TestNode node = await StartFirstAsync();
        ProgramHandle app = await node.DeployAsync("app", source);
        await app.SendAsync("run", [], Keyed);
        await TestNode.Until(() => app.QueryAsync<bool>("waits"));
    }

    private string Refund(string source, string target)
    {
        _refunds.Enqueue(source);
        return $"{source} to {target}";
    }

    [FormerName("refund")]
    private string Repay(string source, [FormerName("target")] string receiver) => Refund(source, receiver);

    private Task<TestNode> StartFirstAsync() =>
        TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("shop.get", (int id) => new OldOrder(id, "old")).Add("shop.refund", Refund)
            )
        );

    private Task<TestNode> StartRenamedAsync() =>
        TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("shop.get", (int id) => new Order(id, "new"))
                    .Add("shop.save", (Order order) => order.Subject)
                    .Add("shop.book", () => new Book("book", "ada"))
                    .Add("shop.repay", Repay)
            )
        );

    private sealed record OldOrder(int Id, string Title);

    private sealed record Order(int Id, [FormerName("Title")] string Subject);

    private sealed record Book(string Title, string Author);
}
