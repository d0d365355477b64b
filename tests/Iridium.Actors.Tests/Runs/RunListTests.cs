using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Tests.Archives;
using Iridium.Palladium;
using Iridium.Runtime.Runs;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Runs;

/// <summary>The list of runs, on SQLite or, under <c>scripts/postgres</c>, on PostgreSQL.</summary>
public sealed class RunListTests : IAsyncLifetime
{
    private const string Source = """
        import asyncio
        from host import block
        from iridium import on, send

        gate = asyncio.Event()
        print("starting")

        @on("ticket.created")
        def greet(event):
            print("hello", event.data.name)
            return 1 / event.data.divisor

        @on("ticket.opened", per="subject")
        async def follow(event):
            print("before")
            await gate.wait()
            return "closed"

        def close(): gate.set()
        def add(one, other): return one + other
        def tick(): return "tock"
        def later(): send(tick)
        async def wait(): await gate.wait()
        async def work():
            block()
            await gate.wait()
        def invert(number): return 1 / number
        async def divide(): 1 / 0
        async def detach(): asyncio.create_task(divide())
        """;

    private readonly TestStore _store = new();
    private readonly TaskCompletionSource _unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestNode _node = null!;

    private IridiumClient Client => _node.Client;

    public async Task InitializeAsync()
    {
        await StartNodeAsync();
        await _node.DeployAsync("app", Source);
    }

    public async Task DisposeAsync()
    {
        _unblocked.TrySetResult();
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Events_calls_and_timers_are_listed_newest_first_by_tenant_deployment_and_program()
    {
        ProgramHandle other = await _node.DeployAsync("other", "def add(one, other): return one + other");
        await (await _node.DeployAsync("app", Source, tenant: "rival")).Call("add", 0, 0);
        await GreetAsync(divisor: 2);
        ListedRun greeting = (await UntilAsync("greet Succeeded"))[0];
        await Client.GetProgram("app", "one").Call("later");
        await UntilAsync("tick Succeeded", "later Succeeded", "greet Succeeded");
        await other.Call("add", 3, 4);

        ListedRun[] runs = await ListAsync(new(10));
        Assert.Equal(
            ["Call add(3, 4) 7", "Timer tick() 'tock'", "Call later() None"],
            runs[..3]
                .Select(one => one.Run)
                .Select(run => $"{run.Cause.Trigger} {run.Cause.Function}({run.Cause.Input}) {run.Outcome}")
        );
        RunCause cause = greeting.Run.Cause;
        Assert.Equal(("ticket.created", "ticket-7", "41"), (cause.EventType, cause.Subject, cause.EventId));
        Assert.Contains("'Ada'", cause.Input);
        Assert.Equal(
            ("starting\n".Length, "starting\nhello Ada\n".Length),
            ((int)greeting.Run.OutputStart, (int)greeting.Run.OutputEnd!)
        );
        Assert.Equal(runs[1..], await ListAsync(new(10, Deployment: "app")));
        Assert.Equal(runs[1..3], await ListAsync(new(10, Program: "app/one")));
        Assert.Equal(runs[2..3], await ListAsync(new(1) { From = runs[2].Number }));
        Assert.Empty(await ListAsync(new(10, Status: RunStatus.Failed)));

        await Client.GetProgram("app", "one").DeleteAsync();
        await Client.DeleteDeploymentAsync("other");
        await UntilAsync("greet Succeeded");
        await Until(() => _store.Count("iridium_run") == 2);
    }

    [Theory, InlineData("retry"), InlineData("again"), InlineData("dismiss")]
    public async Task A_failure_says_what_has_become_of_it(string remedy)
    {
        await GreetAsync(divisor: 0);
        ListedRun failed = (await UntilAsync("greet Failed"))[0];
        Assert.StartsWith("ZeroDivisionError", failed.Run.Outcome);
        Assert.Contains("app.py:11", failed.Run.Traceback);
        ProgramHandle program = Client.GetProgram(ProgramId.Parse(ProgramId.DefaultTenant, failed.Program));
        await _node.DeployAsync("app", Source.Replace("1 / event.data.divisor", "5"));

        if (remedy == "dismiss")
        {
            await program.DismissFailuresAsync();
            await UntilAsync("greet Dismissed");
            return;
        }
        if (remedy == "again")
            await Client.GetDeploymentHandle("app").StartRedeliveryAsync(new() { Event = "41", Again = true });
        else
            await program.RetryAsync();

        ListedRun[] runs = await UntilAsync("greet Succeeded", "greet Retried");
        Assert.Equal(("5", "41"), (runs[0].Run.Outcome, runs[0].Run.Cause.EventId));
        Assert.Equal(failed.Run.Outcome, runs[1].Run.Outcome);
        Assert.Equal(runs[1..], await ListAsync(new(10, Status: RunStatus.Retried)));
        await _node.AssertIntactAsync();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_failed_task_has_a_run_that_no_replay_opens_again(bool isRetried)
    {
        ProgramHandle app = Client.GetProgram("app");
        await app.Call("detach");
        await UntilAsync("divide Failed", "detach Succeeded");
        await _node.DeployAsync("app", Source.Replace("divide(): 1 / 0", "divide(): pass"));

        await (isRetried ? app.RetryAsync() : (Task)app.DismissFailuresAsync());
        await _node.DisposeAsync();
        await StartNodeAsync();
        await Client.GetProgram("app").Call("tick");

        await UntilAsync("tick Succeeded", isRetried ? "divide Retried" : "divide Dismissed", "detach Succeeded");
        Assert.Equal(0, (await Client.GetProgram("app").DescribeAsync()).OpenFailures);
    }

    [Fact]
    public async Task Only_a_failure_that_no_caller_has_received_is_open_and_outlasts_the_history()
    {
        ProgramHandle app = Client.GetProgram("app");
        await app.SendAsync("invert", [0]);
        await Assert.ThrowsAsync<UncaughtException>(() => app.Call("add", 1, "two"));
        await UntilAsync("add Failed", "invert Failed");
        Assert.Equal(2, (await ListAsync(new(10, Status: RunStatus.Failed))).Length);
        Assert.Equal([new OpenRuns("app", RunStatus.Failed, 1)], await Client.Runs.CountOpenAsync(default));

        await _node.Services.Session.Store!.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(30));

        await UntilAsync("invert Failed");
        Assert.Equal(1, await app.DismissFailuresAsync());
    }

    [Fact]
    public async Task The_retry_of_a_run_is_not_that_of_a_later_failure()
    {
        ProgramHandle app = Client.GetProgram("app");
        await app.SendAsync("add", [1, "two"]);
        await UntilAsync("add Failed");
        await app.SendAsync("invert", [0]);
        ListedRun[] runs = await UntilAsync("invert Failed", "add Failed");

        RetryResult latest = await app.RetryAsync(new RetryOptions { Run = runs[0].Run.Key, DryRun = true });
        var earlier = await Assert.ThrowsAsync<RetryRejectedException>(() =>
            app.RetryAsync(new RetryOptions { Run = runs[1].Run.Key, DryRun = true })
        );

        Assert.Equal(("invert", RetryRejection.ProgramContinued), (latest.Function, earlier.Reason));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_run_says_what_it_waits_for_and_ends_in_a_later_activation(bool crashes)
    {
        await Client.PublishAsync(new IridiumEvent("ticket.opened") { Subject = "ticket-7" });
        await UntilAsync("follow Waiting");
        await Until(async () => (await ListAsync(new(1)))[0].WaitsFor?.Contains("gate, at app.py:16") == true);

        if (crashes)
            await _node.CrashAsync();
        await _node.DisposeAsync();
        _store.ExpireLeases();
        await StartNodeAsync();
        await Client.GetProgram("app", "ticket-7").Call("close");

        ProgramRun run = (await UntilAsync("close Succeeded", "follow Succeeded"))[1].Run;
        Assert.Equal(("ticket.opened", "'closed'"), (run.Cause.EventType, run.Outcome));
        Assert.Equal("before\n".Length, run.OutputEnd - run.OutputStart);
        await _node.AssertIntactAsync();
    }

    [Fact]
    public async Task A_run_is_running_then_waiting_and_is_cancelled_by_its_caller_or_with_its_program()
    {
        ProgramHandle app = Client.GetProgram("app");
        CallId call = await app.SendAsync("work", []);
        await UntilAsync("work Running");
        _unblocked.SetResult();
        await UntilAsync("work Waiting");
        await app.SendAsync("wait", []);
        await Client.CancelAsync(call);
        await UntilAsync("wait Waiting", "work Cancelled");

        await app.TerminateAsync();

        await UntilAsync("wait Cancelled", "work Cancelled");
    }

    [Fact]
    public async Task A_tenant_beyond_its_rate_writes_rows_only_for_events_and_failures()
    {
        ProgramHandle app = Client.GetProgram("app");
        _node.Services.Tenants[ProgramId.DefaultTenant].Runs.Spend(1e9);

        await app.Call("add", 1, 2);
        await Assert.ThrowsAsync<UncaughtException>(() => app.Call("add", 1, "two"));
        await GreetAsync(divisor: 1);

        await UntilAsync("greet Succeeded", "add Failed");
    }

    [Fact]
    public async Task A_program_keeps_its_latest_runs_for_a_time_and_those_that_have_not_ended()
    {
        await Client.GetProgram("app").SendAsync("wait", []);
        ProgramRun waiting = (await UntilAsync("wait Waiting"))[0].Run;
        ProgramStore store = _node.Services.Session.Store!;
        ProgramRecord program = (await store.FindProgramAsync(Client.GetProgram("app").Id))!;
        ProgramRun ended = waiting with { Status = RunStatus.Succeeded, EndedAt = DateTimeOffset.UtcNow };
        ProgramRun[] runs = [.. Enumerable.Range(1, 5 * 256).Select(number => ended with { Key = -number })];

        await store.CommitAsync(new ProgramCommit(program, CommitKind.Append) { Runs = runs });
        Assert.Equal(RunTable.MaxPerProgram + 1, _store.Count("iridium_run"));
        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location)).Findings);

        await store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(8), DateTimeOffset.UtcNow);
        await UntilAsync("wait Waiting");
    }

    private async Task StartNodeAsync() =>
        _node = await StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("block", () => _unblocked.Task.Wait(Patience)))
        );

    private Task<EventReceipt> GreetAsync(int divisor) =>
        Client.PublishAsync(
            new IridiumEvent("ticket.created", new { Name = "Ada", Divisor = divisor })
            {
                Subject = "ticket-7",
                Id = "41",
            }
        );

    private Task<ListedRun[]> ListAsync(RunSelection query) => Client.Runs.ListAsync(query, CancellationToken.None);

    /// <summary>Waits until the tenant's runs have these functions and statuses, the newest first.</summary>
    private async Task<ListedRun[]> UntilAsync(params string[] expected)
    {
        ListedRun[] runs = [];
        await Until(async () => Summarize(runs = await ListAsync(new(10))).SequenceEqual(expected))
            .ContinueWith(_ => Assert.Equal(expected, Summarize(runs)), TaskScheduler.Default);
        return runs;

        static string[] Summarize(ListedRun[] runs) =>
            [.. runs.Select(one => $"{one.Run.Cause.Function} {one.Run.Status}")];
    }
}
