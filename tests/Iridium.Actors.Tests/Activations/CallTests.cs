using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Activations;

/// <summary>What the rules for calls need from a real node: its transmitter, its catalog and its client.</summary>
public sealed class CallTests : IDisposable
{
    private const string Source = """
        import asyncio
        from iridium import call, end, info, instance, me, until, watch
        VERSION = 1
        log, started = [], VERSION
        class Declined(Exception):
            def __init__(self, code):
                self.code, self.items, self._secret, self.retry = code, ["tea"], 1, lambda: 0
        def at(key): return instance(info().deployment, key)
        def decline(): raise Declined(51)
        async def relay(): await call(at("bank").decline)
        def note(text):
            log.append(text)
            return [log, started]
        async def wait():
            log.append("waits")
            try: await asyncio.Event().wait()
            finally: log.append("finally")
        async def has(text): await until(lambda: text in log)
        async def parent(): await call(at("child").wait)
        async def last():
            log.append("last waits")
            await until(lambda: "go" in log)
            end(me(), delete=True)
            return "last"
        async def await_last(): return await call(at("child").last)
        def follow(key): watch(at(key), note, f"{key} ended")
        def delete(key): end(at(key), delete=True)
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_client_gets_the_public_attributes_of_an_exception_and_its_whole_traceback()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle app = await tenant.DeployAsync("app", Source);

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => app.CallAsync<object>("relay", []));

        Assert.Equal("Declined", raised.Type);
        Assert.Equal("""{"code":51,"items":["tea"]}""", JsonSerializer.Serialize(raised.Attributes));
        Assert.Matches(@"(?s)await call.*raised in the program 'app/bank'.*raise Declined\(51\)", raised.Traceback);
    }

    [Fact]
    public async Task Attributes_that_expand_are_limited_together()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle app = await tenant.DeployAsync(
            "app",
            """
            def fail():
                error, large = ValueError(), [[["x" * 100] * 10] * 30] * 30
                for number in range(30): setattr(error, f"a{number}", large)
                raise error
            """
        );

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => app.CallAsync<object>("fail", []));

        Assert.InRange(raised.Attributes.Count, 1, 9);
    }

    [Fact]
    public async Task A_large_failure_is_converted_in_its_turn_as_a_large_result_is()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle app = await tenant.DeployAsync(
            "app",
            """
            def fail():
                error = ValueError()
                error.text = "x" * 200_000
                raise error
            """
        );

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => app.CallAsync<object>("fail", []));
        long before = GC.GetAllocatedBytesForCurrentThread();
        int count = raised.Attributes.Count;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1000);
        Assert.Equal((1, 200_000), (count, raised.Attributes["text"].GetString()!.Length));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_cancellation_reaches_a_child_after_a_crash()
    {
        CallId call;
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle app = await first.DeployAsync("app", Source);
            call = await app.SendAsync("parent", []);
            await first.Client.GetProgram("app", "child").CallAsync<object>("has", ["waits"]);
            await first.CrashAsync();
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        await node.Client.CancelAsync(call);

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => node.Client.GetResultAsync<object>(call));
        Assert.Equal("CancelledError", raised.Type);
        Assert.Equal(["waits", "finally"], await node.Client.GetProgram("app", "child").QueryAsync<string[]>("log"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_deleted_instance_starts_again_on_the_latest_version_without_its_state_and_watches()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: Passivate);
        ProgramHandle app = await node.DeployAsync("app", Source);
        ProgramHandle child = node.Client.GetProgram("app", "child");
        ProgramHandle other = node.Client.GetProgram("app", "other");
        await other.CallAsync<object>("note", ["exists"]);
        await child.CallAsync<object>("follow", ["other"]);
        Task waiting = child.CallAsync<object>("wait", []);
        await child.CallAsync<object>("has", ["waits"]);
        await app.CallAsync<object>("follow", ["child"]);

        await app.CallAsync<object>("delete", ["child"]);

        Assert.Contains("had started", (await Assert.ThrowsAsync<ProgramEndedException>(() => waiting)).Message);
        await app.CallAsync<object>("has", ["child ended"]);
        await node.DeployAsync("app", Source.Replace("VERSION = 1", "VERSION = 2", StringComparison.Ordinal));
        await TestNode.Until(async () =>
            (await node.Services.Session.Store!.FindProgramAsync(child.Id))!.State.Owner is null
        );
        Assert.Equal("""[["new"],2]""", $"{await child.CallAsync<JsonElement>("note", ["new"])}");
        await app.CallAsync<object>("delete", ["other"]);
        Assert.Equal("""[["new","again"],2]""", $"{await child.CallAsync<JsonElement>("note", ["again"])}");
        Assert.False((await child.DescribeAsync()).HasEnded);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_passivated_parent_gets_the_result_of_a_child_that_has_deleted_itself()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: Passivate);
        ProgramHandle app = await node.DeployAsync("app", Source);
        ProgramHandle child = node.Client.GetProgram("app", "child");
        CallId call = await app.SendAsync("await_last", []);
        await child.CallAsync<object>("has", ["last waits"]);
        await TestNode.Until(app, described => described.Node is null);

        await child.CallAsync<object>("note", ["go"]);
        JsonElement ofSuccessor = await child.CallAsync<JsonElement>("note", ["new"]);

        Assert.Equal("last", await node.Client.GetResultAsync<string>(call));
        Assert.Equal("""[["new"],1]""", $"{ofSuccessor}");
        Assert.Equal(["new"], await child.QueryAsync<string[]>("log"));
    }

    private static void Passivate(IridiumOptions options) =>
        options.Node.PassivateAfter = TimeSpan.FromMilliseconds(300);
}
