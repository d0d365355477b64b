using Akka.Actor;
using Iridium.Actors;
using Iridium.Runtime.Protocol;

namespace Iridium.MultiNode.Specs;

/// <summary>Members of a healthy cluster lose the store.</summary>
public sealed class CutOffNodeSpec : MultiNodeSpec
{
    private const string Alarm = """
        from iridium import send
        rings = 0
        def arm(): send(ring, after=1)
        def ring():
            global rings
            rings += 1
        """;

    private readonly FaultyStore[] _faults = [new(), new()];
    private readonly TaskCompletionSource _silence = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Microsoft.Extensions.Time.Testing.FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private TestNode _oldest = null!;
    private TestNode _other = null!;

    public override async Task InitializeAsync()
    {
        _oldest = await StartAsync("oldest", _faults[0]);
        _other = await StartAsync("other", _faults[1]);
        Nodes.AddRange([_oldest, _other]);
        await TestNode.JoinAsync(_oldest, _other);
        await _oldest.DeployAsync("counter", Sources.Counter);
    }

    public override Task DisposeAsync()
    {
        _silence.TrySetResult();
        return base.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Long")]
    public async Task The_others_take_its_programs_and_the_scheduler_and_it_forwards_calls(bool isSilent)
    {
        ProgramHandle inDoubt = await StartOnOldestAsync("counter", "in-doubt");
        ProgramHandle idle = await StartOnOldestAsync("counter", "idle");
        ProgramHandle alarm = await _oldest.DeployAsync("alarm", Alarm);
        await alarm.StartAsync("oldest");
        await alarm.Call("arm");

        // The connection fails while the reply to a commit is on its way.
        Func<FaultyStore.Operation, Task> fault = isSilent ? _ => _silence.Task : FaultyStore.Refuse;
        _faults[0].After = operation =>
            operation.Commit?.Program.Id == inDoubt.Id ? (_faults[0].Before = fault)(operation) : Task.CompletedTask;
        Task<int> call = inDoubt.Call<int>("add", 1);
        await TestNode.Until(() => _faults[0].Before == fault);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(2, await call);
        await TestNode.Until(_other.Client.GetProgram(alarm.Id), described =>
            described is { Node: "other", NextWakeUp: null }
        );
        Assert.Equal(1, await alarm.QueryAsync<int>("rings"));
        Assert.Equal(2, await _other.Client.GetProgram(idle.Id).Call<int>("add", 1));
        Assert.Equal(2, await idle.QueryAsync<int>("total"));
        Assert.All(await AddToNewInstancesAsync("while-cut-off"), total => Assert.Equal(1, total));
        Assert.False(_oldest.Cluster.Status.IsReady);

        _faults[0].Before = _faults[0].After = FaultyStore.Pass;
        _silence.SetResult();
        await TestNode.Until(() => _other.Services.Membership.View.Find("oldest")!.Profile.AcceptsNamedPrograms);
        await idle.MoveAsync("oldest");
        Assert.Equal(3, await idle.Call<int>("add", 1));
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_fails_reads_instead_of_waiting_for_the_store_and_answers_no_query(bool isSilent)
    {
        ProgramHandle counter = await StartOnOldestAsync("counter", "replaced");
        IssuedToken issued = await _other.Get<IIridiumTokens>().CreateAsync("shop", IridiumRoles.Call);
        using var patience = new CancellationTokenSource(TestNode.Patience);

        _faults[0].Before = isSilent ? _ => _silence.Task : FaultyStore.Refuse;

        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            _oldest.Client.GetDeploymentAsync("counter", patience.Token)
        );
        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            _oldest.Get<IIridiumTokens>().ValidateAsync(issued.Secret, patience.Token)
        );
        await TestNode.Until(() => !_other.Services.Membership.View.Leases.Contains(_oldest.Services.Id));
        Assert.Equal(2, await _other.Client.GetProgram(counter.Id).Call<int>("add", 1));
        var query = new Request(counter.Id, new Query("total"));
        Reply reply = await _oldest.Services.Routes.LocalNode.Ask<Reply>(query, TestNode.Patience);
        Assert.Equal("its node oldest has no lease", Assert.IsType<Busy>(reply.Body).Reason);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_change_of_limits_does_not_wait_the_timeout_of_a_call_for_it()
    {
        _faults[0].Before = _ => _silence.Task;
        // This stands for a read that hangs, so that the member does not acknowledge the change.
        await _oldest.Services.Tenants["acme"].Loading.WaitAsync();
        await TestNode.Until(() => !_other.Services.Membership.View.Leases.Contains(_oldest.Services.Id));
        _other.Services.Options.Node.ListTimeout = TimeSpan.FromMilliseconds(100);
        _other.Services.Options.Limits.CallTimeout = TestNode.Patience;

        Task change = _other.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxConcurrentJobs = 1 });

        await change.WaitAsync(TestNode.Patience / 3);
        Assert.True(_other.Services.Membership.View.Find("oldest")?.IsReachable);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Nothing_moves_after_a_general_outage_even_if_one_node_returns_later()
    {
        ProgramHandle durable = await StartOnOldestAsync("counter", "kept");
        long epochs = Store.Scalar("SELECT SUM(epoch % 1000003) FROM iridium_program");

        _faults[0].Before = _faults[1].Before = FaultyStore.Refuse;
        await TestNode.Until(() => _oldest.Services.Session.IsCutOff && _other.Services.Session.IsCutOff);
        _faults[1].Before = FaultyStore.Pass;
        await TestNode.Until(() => _other.Services.Session.HasLease);
        await _other.Services.Session.RefreshAsync();
        _faults[0].Before = FaultyStore.Pass;
        await TestNode.Until(() => _oldest.Services.Session.HasLease);

        Assert.Equal(2, await durable.Call<int>("add", 1));
        Assert.Equal(epochs, Store.Scalar("SELECT SUM(epoch % 1000003) FROM iridium_program"));
        Assert.DoesNotContain(_other.Log, line => line.Contains("is revoked", StringComparison.Ordinal));
    }

    private Task<TestNode> StartAsync(string alias, FaultyStore faults) =>
        TestNode.StartAsync(
            Store.Location,
            alias,
            build: iridium => faults.Install(iridium, Store.Location),
            time: _time
        );

    private async Task<ProgramHandle> StartOnOldestAsync(string deployment, string key)
    {
        ProgramHandle program = _oldest.Client.GetProgram(deployment, key);
        await program.StartAsync("oldest");
        await program.Call("add", 1);
        return program;
    }

    /// <summary>Calls enough instances that both nodes are the home of some.</summary>
    private Task<int[]> AddToNewInstancesAsync(string prefix) =>
        Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(key => _oldest.Client.GetProgram("counter", $"{prefix}{key}").Call<int>("add", 1))
        );
}
