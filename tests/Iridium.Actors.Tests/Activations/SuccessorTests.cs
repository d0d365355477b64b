using Akka.Actor;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Tests.Archives;
using Iridium.Palladium;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>A request that was meant for a deleted program never runs in a later one of that name.</summary>
public sealed class SuccessorTests : IAsyncLifetime
{
    private const string Tenant = "acme";

    private const string Bank = """
        charges = 0
        def charge():
            global charges
            charges += 1
        """;

    private const string Child = """
        import asyncio
        from iridium import instance
        async def work():
            instance("bank").charge()
            await asyncio.sleep(1_000_000_000)
        def ping(): return "pong"
        """;

    private const string Parent = """
        import temp
        from iridium import Ended, call, instance, start
        async def run():
            try:
                await call(instance("child").work)
            except Ended:
                return "Ended"
        def hire(): start(temp, name="temp")
        def ping(): return instance("child").ping()
        """;

    private readonly TestStore _store = new();
    private readonly FaultyStore _faults = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private TestNode _node = null!;

    /// <summary>A connection whose deletions nobody announces to the node.</summary>
    private ProgramStore _other = null!;

    public enum Removal
    {
        Deletion,
        DeletionAndSuccessor,
        Redeployment,
        Retention,
    }

    private IridiumClient Client => _node.Client.ForTenant(Tenant);

    public async Task InitializeAsync()
    {
        await StartNodeAsync();
        _other = new ProgramStore(new StoreOptions { Location = _store.Location }, NullLogger.Instance);
        await _node.DeployAsync("bank", Bank, tenant: Tenant);
        await _node.DeployAsync("child", Child, tenant: Tenant);
        await _node.DeployAsync("parent", Parent, tenant: Tenant, modules: ("temp", "def ping(): pass"));
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _other.DisposeAsync();
        _store.Dispose();
    }

    [Theory]
    [InlineData(Removal.Deletion)]
    [InlineData(Removal.DeletionAndSuccessor)]
    [InlineData(Removal.Redeployment)]
    [InlineData(Removal.Retention)]
    public async Task A_passivated_parent_learns_that_its_child_is_gone(Removal removal)
    {
        CallId run = await RunAndSleepAsync();
        await RemoveChildAsync(removal);

        await AssertEndedAsync(Client, run, hasSuccessor: removal == Removal.DeletionAndSuccessor);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task So_does_one_that_has_crashed_before_it_journaled_the_callee(bool hasNameExpired)
    {
        _faults.Before = operation => HasCallee(operation) ? new TaskCompletionSource().Task : Task.CompletedTask;
        CallId run = await RunAsync();
        await _node.CrashAsync();
        _faults.Before = FaultyStore.Pass;
        await _node.DisposeAsync();
        await DeleteUnannouncedAsync("child");
        if (hasNameExpired)
        {
            // The latest deletion never expires.
            await _other.DeletionJobs.DeleteDeploymentAsync(Tenant, "bank", null, _time.GetUtcNow());
            await _other.Sweeper.SweepAsync(_time.GetUtcNow().AddDays(30));
        }
        _store.ExpireLeases();
        await StartNodeAsync();

        Assert.Equal("Ended", await Client.GetResultAsync<string>(run));
        Assert.False(await ExistsAsync(Client, "child"));
    }

    [Fact]
    public async Task So_does_one_that_was_active_when_it_was_moved()
    {
        var isJournaled = new TaskCompletionSource();
        _faults.After = operation => Task.FromResult(HasCallee(operation) && isJournaled.TrySetResult());
        CallId run = await RunAsync();
        await isJournaled.Task.WaitAsync(TestNode.Patience);
        await Client.ExportAsync(new ExportOptions { Move = true });
        await RemoveChildAsync(Removal.Deletion);
        IridiumClient moved = _node.Client.ForTenant("globex");

        await moved.ImportAsync(await Client.ExportAsync());
        await moved.ResumeImportedAsync();

        await AssertEndedAsync(moved, run, hasSuccessor: false);
    }

    [Fact]
    public async Task A_parent_that_is_imported_with_its_child_gets_the_result()
    {
        CallId run = await RunAndSleepAsync();
        IridiumClient moved = _node.Client.ForTenant("globex");
        await moved.ImportAsync(await Client.ExportAsync());
        await moved.ResumeImportedAsync();

        _time.Advance(TimeSpan.FromSeconds(1_000_000_001));

        Assert.Null(await moved.GetResultAsync<string?>(run));
    }

    [Theory]
    [InlineData("quarantine")]
    [InlineData("termination")]
    [InlineData("import")]
    public async Task A_parent_is_woken_although_its_child_never_runs_again(string way)
    {
        await RunAndSleepAsync();
        IridiumClient client = Client;
        ProgramRecord child = (await _other.FindProgramAsync(ProgramId.Parse(Tenant, "child")))!;
        if (way == "import")
        {
            client = _node.Client.ForTenant("globex");
            await client.ImportAsync(await Client.ExportAsync());
            await client.GetProgram("child").DeleteAsync();
            await client.ResumeImportedAsync();
        }
        else
        {
            DateTimeOffset now = _time.GetUtcNow();
            CatalogState state =
                way == "quarantine" ? Quarantine.Fault(child.State, "", now) : Quarantine.Terminate(child.State, now);
            await _other.OverwriteAsync(child, state);
        }

        // A description activates nothing.
        await TestNode.Until(client.GetProgram("parent"), parent => parent is { Node: not null, Tasks: [] });
    }

    [Fact]
    public async Task A_cancellation_does_not_bring_the_child_back()
    {
        CallId run = await RunAndSleepAsync();
        await RemoveChildAsync(Removal.Deletion);

        await Client.CancelAsync(run);
        await TestNode.Until(Client.GetProgram("parent"), parent => parent.Pending == 0);

        Assert.False(await ExistsAsync(Client, "child"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("key")]
    public async Task A_call_whose_reply_was_lost_does_not_create_the_program_again(string? key)
    {
        DeleteAfterCreation("child");

        Task call = Client.GetProgram("child").CallAsync<string>("ping", [], new CallOptions { IdempotencyKey = key });

        await Assert.ThrowsAsync<ProgramEndedException>(() => call);
        Assert.False(await ExistsAsync(Client, "child"));
    }

    [Fact]
    public async Task Neither_does_a_start()
    {
        DeleteAfterCreation("temp");

        var failure = await Assert.ThrowsAsync<UncaughtException>(() => Client.GetProgram("parent").Call("hire"));

        Assert.Contains("was deleted", failure.Message, StringComparison.Ordinal);
        Assert.False(await ExistsAsync(Client, "temp"));
    }

    [Fact]
    public async Task A_start_from_before_a_deletion_does_not_replace_a_successor_that_has_ended()
    {
        ProgramHandle temp = Client.GetProgram("temp");
        await Client.GetProgram("parent").Call("hire");
        await temp.DeleteAsync();
        await Client.GetProgram("parent").Call("hire");
        await temp.TerminateAsync();
        await PassivateAsync();
        ProgramRecord successor = (await _other.FindProgramAsync(temp.Id))!;
        var copy = new Request(temp.Id, new Invoke("", [], CallMode.Call))
        {
            Sender = 7,
            Number = 1,
            Creation = new Creation(successor.Origin.Template.Hex, Node: null),
        };

        Reply reply = await _node.Services.Routes.LocalNode.Ask<Reply>(copy, TestNode.Patience);

        Assert.IsType<Outdated>(reply.Body);
        Assert.Equal(successor.Instance, (await _other.FindProgramAsync(temp.Id))?.Instance);
    }

    [Fact]
    public async Task A_call_from_before_the_deletion_of_its_deployment_is_not_refused_as_if_it_had_never_run()
    {
        ProgramHandle child = Client.GetProgram("child");
        await child.Call("ping");
        await Client.DeleteDeploymentAsync("child");
        var copy = new Request(child.Id, new Invoke("ping", [], CallMode.Call))
        {
            Sender = 7,
            Number = 1,
            Creation = Creation.FromDeployment,
        };

        Reply reply = await _node.Services.Routes.LocalNode.Ask<Reply>(copy, TestNode.Patience);

        Assert.IsType<Outdated>(reply.Body);
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => child.Call("ping"));
    }

    [Fact]
    public async Task A_call_that_waits_for_a_program_which_cannot_run_does_not_outlive_it()
    {
        await Client.GetProgram("child").Call("ping");
        await PassivateAsync();
        _store.Execute(
            $"UPDATE iridium_program SET reserved_until = {TestStore.Time(DateTimeOffset.UtcNow.AddYears(100))}"
        );
        _faults.Operations.Clear();
        Task call = Client.GetProgram("child").Call("ping");
        await TestNode.Until(() => _faults.Operations.Count(one => one.Lookup is not null) > 1);

        await Client.GetProgram("child").DeleteAsync();

        await Assert.ThrowsAsync<ProgramEndedException>(() => call);
        Assert.False(await ExistsAsync(Client, "child"));
    }

    [Theory]
    [InlineData("child")]
    [InlineData("parent")]
    public async Task A_new_call_reaches_the_successor_before_its_node_knows_of_the_deletion(string called)
    {
        await Client.GetProgram("child").Call("ping");
        await PassivateAsync();
        await Client.GetProgram("parent").StartAsync();
        await DeleteUnannouncedAsync("child");

        Assert.Equal("pong", await Client.GetProgram(called).Call<string>("ping"));
    }

    [Fact]
    public async Task So_does_one_with_an_idempotency_key()
    {
        await Client.GetProgram("child").Call("ping");
        await PassivateAsync();
        await DeleteUnannouncedAsync("child");
        var keyed = new CallOptions { IdempotencyKey = "key" };

        Assert.Equal("pong", await Client.GetProgram("child").CallAsync<string>("ping", [], keyed));
    }

    [Theory]
    [InlineData(Removal.Deletion)]
    [InlineData(Removal.DeletionAndSuccessor)]
    [InlineData(Removal.Redeployment)]
    public async Task An_imported_parent_that_had_not_journaled_its_callee_does_not_call_again(Removal removal)
    {
        _faults.Before = operation => HasCallee(operation) ? FaultyStore.Refuse(operation) : Task.CompletedTask;
        CallId run = await RunAsync();
        ProgramRecord parent = (await _other.FindProgramAsync(ProgramId.Parse(Tenant, "parent")))!;
        _store.PauseDeployment(Tenant, "parent");
        await _other.Pauses.FenceAsync(parent.Id.Tenant, [parent], _time.GetUtcNow());
        _faults.Before = FaultyStore.Pass;
        await RemoveChildAsync(removal);
        IridiumClient moved = _node.Client.ForTenant("globex");

        await moved.ImportAsync(await Client.ExportAsync());
        await moved.GetDeploymentHandle("parent").SetStateAsync(DeploymentState.Active);
        await moved.ResumeImportedAsync();

        await AssertEndedAsync(moved, run, hasSuccessor: removal == Removal.DeletionAndSuccessor);
    }

    [Fact]
    public async Task A_repeated_start_does_not_restart_the_service_that_it_has_started()
    {
        // The parent cannot commit the result of its start(), so each of its activations repeats that.
        _faults.Before = operation => HasHostResult(operation) ? FaultyStore.Refuse(operation) : Task.CompletedTask;
        ProgramHandle temp = Client.GetProgram("temp");
        Task hire = Client.GetProgram("parent").Call("hire");
        await TestNode.Until(() => _faults.Operations.Any(HasHostResult));
        await temp.TerminateAsync();
        _faults.Operations.Clear();
        await TestNode.Until(() => _faults.Operations.Count(HasHostResult) > 1);
        _faults.Before = FaultyStore.Pass;
        await hire;

        Assert.Equal(ProgramStatus.Terminated, (await temp.DescribeAsync()).Status);
        await Client.GetProgram("parent").Call("hire");
        Assert.False((await temp.DescribeAsync()).HasEnded);
    }

    [Fact]
    public async Task An_activation_that_nobody_tells_of_its_deletion_stops_answering()
    {
        // A node looks only at the oldest activation of a deployment by itself.
        await Client.GetProgram("bank", "oldest").StartAsync();
        ProgramHandle bank = Client.GetProgram("bank");
        await bank.StartAsync();

        await DeleteUnannouncedAsync("bank");

        await TestNode.Until(async () =>
            await Record.ExceptionAsync(() => bank.QueryAsync<int>("charges")) is ProgramNotFoundException
        );
    }

    private async Task StartNodeAsync() =>
        _node = await TestNode.StartAsync(
            _store.Location,
            build: iridium => _faults.Install(iridium, _store.Location),
            time: _time
        );

    /// <summary>Has the parent await the child, which has charged once.</summary>
    private async Task<CallId> RunAsync()
    {
        await Client.GetProgram("bank").StartAsync();
        CallId run = await Client.GetProgram("parent").SendAsync("run", []);
        await TestNode.Until(async () => await Client.GetProgram("bank").QueryAsync<int>("charges") == 1);
        await TestNode.Until(Client.GetProgram("child"), child => child.NextWakeUp > _time.GetUtcNow().AddDays(1));
        return run;
    }

    /// <summary>A parent that has waited for an hour asks again in another, which never comes.</summary>
    private async Task<CallId> RunAndSleepAsync()
    {
        CallId run = await RunAsync();
        // Its next activation has the child store a watch.
        await PassivateAsync();
        await TestNode.Until(() =>
            _faults.Operations.SelectMany(RecordsOf).Any(one => one.CalleeNoted?.WakesCaller == true)
        );
        await PassivateAsync();
        return run;
    }

    private async Task PassivateAsync()
    {
        _time.Advance(TimeSpan.FromHours(1));
        await _node.Tenants.SuspendAsync(Tenant);
        await TestNode.Until(() => _store.Scalar("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL") == 0);
        await _node.Tenants.UnsuspendAsync(Tenant);
    }

    private async Task RemoveChildAsync(Removal removal)
    {
        switch (removal)
        {
            case Removal.Redeployment:
                await Client.StartDeleteDeploymentAsync("child");
                await _node.DeployAsync("child", Child, tenant: Tenant);
                break;
            case Removal.Retention:
                await _node.Tenants.SuspendAsync(Tenant);
                await Client.GetProgram("child").TerminateAsync();
                await _other.Sweeper.SweepAsync(_time.GetUtcNow().AddDays(30));
                await _node.Tenants.UnsuspendAsync(Tenant);
                break;
            default:
                await Client.GetProgram("child").DeleteAsync();
                break;
        }
        Assert.False(await ExistsAsync(Client, "child"));
        if (removal == Removal.DeletionAndSuccessor)
            await Client.GetProgram("child").Call("ping");
    }

    private async Task DeleteUnannouncedAsync(string name) =>
        await _other.Deletions.DeleteProgramAsync((await _other.FindProgramAsync(ProgramId.Parse(Tenant, name)))!);

    /// <summary>Deletes a program as soon as its first commit has succeeded, and loses that commit's reply.</summary>
    private void DeleteAfterCreation(string name) =>
        _faults.After = async operation =>
        {
            if (operation.Commit?.Program.Id.Name != name)
                return;
            _faults.After = FaultyStore.Pass;
            await DeleteUnannouncedAsync(name);
            await FaultyStore.Refuse(operation);
        };

    private static bool HasCallee(FaultyStore.Operation operation) =>
        RecordsOf(operation).Any(record => record.CalleeNoted is not null);

    private static bool HasHostResult(FaultyStore.Operation operation) =>
        RecordsOf(operation).Any(record => record.HostCallCompleted is not null);

    private static IEnumerable<JournalRecord> RecordsOf(FaultyStore.Operation operation) =>
        operation.Commit?.Entry is { } entry ? JournalEntry.Parser.ParseFrom(entry.Data.Span).Records : [];

    private static async Task AssertEndedAsync(IridiumClient client, CallId run, bool hasSuccessor)
    {
        Task<string> result = client.GetResultAsync<string>(run);
        await TestNode.Until(async () => result.IsCompleted || await ChargesAsync() > 1);

        Assert.Equal(1, await ChargesAsync());
        Assert.Equal("Ended", await result);
        Assert.Equal(hasSuccessor, await ExistsAsync(client, "child"));

        Task<int> ChargesAsync() => client.GetProgram("bank").QueryAsync<int>("charges");
    }

    private static async Task<bool> ExistsAsync(IridiumClient client, string name) =>
        await client.ListProgramsAsync().AnyAsync(program => program.Id.Name == name);
}
