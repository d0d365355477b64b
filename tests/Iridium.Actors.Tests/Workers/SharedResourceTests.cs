using System.Diagnostics;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Tests.Workers;

/// <summary>
/// The node bounds what a tenant takes of its memory, store and time, whatever the tenant's worker says.
/// </summary>
[Trait("Category", "Long")]
public sealed class SharedResourceTests
{
    private const int Megabyte = 1 << 20;

    private static readonly TenantLimits Small = new() { MaxMemoryBytes = 8 * Megabyte, MaxStoredBytes = Megabyte };

    [Fact]
    public void A_tenant_that_claims_all_memory_and_does_not_leave_holds_up_no_other()
    {
        var budget = new MemoryBudget(1000 * Megabyte, maxPrograms: 100, () => Environment.TickCount64);
        var liar = new MemoryBudget.Reservation(new() { Limit = 250 * Megabyte }, isDurable: true, _ => { });
        var other = new MemoryBudget.Reservation(new() { Limit = 250 * Megabyte }, isDurable: true, _ => { });
        budget.TryAdmit(liar, 0);

        budget.Update(liar, 1L << 40, MemoryBudget.Activity.Idle, isBlocked: true);

        Assert.True(budget.TryAdmit(other, 100 * Megabyte));
        Assert.True(budget.MayRun(other));
        Assert.False(budget.MayRun(liar));
        budget.Release(liar);
        Assert.Equal(100 * Megabyte, budget.UsedBytes);
    }

    [Fact]
    public void A_program_that_wants_more_than_its_tenant_may_have_displaces_no_other_tenant()
    {
        var budget = new MemoryBudget(1000 * Megabyte, maxPrograms: 100, () => Environment.TickCount64);
        List<MemoryBudget.Notice> notices = [];
        var other = new MemoryBudget.Reservation(new() { Limit = 250 * Megabyte }, isDurable: true, notices.Add);
        var liar = new MemoryBudget.Reservation(new() { Limit = 250 * Megabyte }, isDurable: true, _ => { });
        budget.TryAdmit(other, 100 * Megabyte);
        budget.Update(other, 100 * Megabyte, MemoryBudget.Activity.Idle, isBlocked: true);

        budget.TryAdmit(liar, 1L << 40);

        Assert.Empty(notices);
    }

    [Fact]
    public void A_worker_can_answer_a_request_only_a_few_times()
    {
        var requesters = new Requesters();
        var call = new Request(ProgramId.Create("tenant", "p"), new Invoke("f", [], CallMode.Call)) { Attempt = 1 };
        long number = requesters.Add(new Requester(call, "caller"));
        var accepted = new ProgramEffect.Respond(number, Attempt: 1, new Accepted());

        int passed = Enumerable.Range(0, 1000).Count(_ => requesters.Resolve(accepted) is not null);

        Assert.InRange(passed, 1, 2);
        Assert.NotNull(requesters.Resolve(accepted with { Response = new Returned([]) }));
    }

    [Fact]
    public async Task Large_stored_results_are_read_and_sent_to_the_worker_a_few_at_a_time()
    {
        const int Keys = 12;
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployIsolatedAsync("large", "def make(n): return str(n % 10) * 1_500_000");
        long mostInOneStep = 0;
        long waiting = 0;
        node.Tamper(
            (_, answer) =>
            {
                // The step's count of requests would include the confirmations of earlier results.
                if (answer.Response is StepResult step)
                {
                    long passed = step.Effects.OfType<ProgramEffect.Respond>().Sum(one => ResultSize.Of(one.Response));
                    mostInOneStep = Math.Max(mostInOneStep, (passed + step.State.WaitingBytes - waiting) / 1_500_000);
                    waiting = step.State.WaitingBytes;
                }
                return WorkerNode.Encode(answer);
            }
        );
        for (int key = 0; key < Keys; key++)
            await CallAsync(key);

        string[] repeated = await Task.WhenAll(Enumerable.Range(0, 3 * Keys).Select(call => CallAsync(call % Keys)));

        Assert.All(repeated, (result, call) => Assert.Equal((char)('0' + call % Keys % 10), result[^1]));
        Assert.InRange(mostInOneStep, 1, 2);
        ProgramStore store = node.Services.Session.Store!;
        ProgramRecord record = (await store.FindProgramAsync(program.Id))!;
        string[] keys = ["absent", .. Enumerable.Range(0, Keys).Select(key => $"k{key}")];
        Assert.Equal(3, (await store.Results.FindAllAsync(record, keys, DateTimeOffset.UtcNow)).Length);

        Task<string> CallAsync(int key) =>
            program.CallAsync<string>("make", [key], new CallOptions { IdempotencyKey = $"{key}" });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public async Task Large_results_stay_in_the_worker_until_earlier_ones_are_delivered_and_none_is_lost(int instances)
    {
        const string Source = "large = 'x' * 2_000_000\ndef get(): return large\ndef small(): return 1";
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle other = await node.DeployAsync("maker", Source);
        await node.DeployIsolatedAsync("maker", Source);
        IridiumClient client = node.Client.ForTenant(WorkerNode.Tenant);
        Tenant tenant = node.Services.Tenants[WorkerNode.Tenant];
        long delivered = 0;
        int largestFrame = 0;
        node.Tamper(
            (_, answer) =>
            {
                byte[] frame = WorkerNode.Encode(answer);
                largestFrame = Math.Max(largestFrame, frame.Length);
                foreach (ProgramEffect effect in (answer.Response as StepResult)?.Effects ?? [])
                    delivered += effect is ProgramEffect.Respond respond ? ResultSize.Of(respond.Response) : 0;
                return frame;
            }
        );
        await tenant.ResultPermit.WaitAsync();

        Task<string>[] calls =
        [
            .. Enumerable
                .Range(0, 30)
                .Select(call => client.GetProgram("maker", $"{call % instances}").Call<string>("get")),
        ];

        await TestNode.Until(() => tenant.Requests.Results.HasWaiting);
        Assert.Equal(1, await client.GetProgram("maker", "other").Call<int>("small"));
        Assert.Equal(2_000_000, (await other.Call<string>("get")).Length);
        Assert.InRange(Volatile.Read(ref delivered), 0, 2 * RequestAccount.MaxResultBytes);
        tenant.ResultPermit.Release();
        Assert.All(await Task.WhenAll(calls), result => Assert.Equal(2_000_000, result.Length));
        Assert.InRange(largestFrame, 2_000_000, 40 * Megabyte);
        await tenant.Requests.Results.Ask(long.MaxValue).Granted.WaitAsync(TestNode.Patience);
    }

    [Fact]
    public async Task A_large_stored_result_that_waits_for_room_delays_no_other_read()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployAsync("maker", "def make(size): return 'x' * size");
        CallId large = await program.SendAsync("make", [Megabyte]);
        CallId small = await program.SendAsync("make", [1]);
        await node.Client.GetResultAsync<string>(small);
        ByteWindow window = node.Services.Tenants[ProgramId.DefaultTenant].Requests.Results;
        Task<string> waiting;

        using (window.Hold(RequestAccount.MaxResultBytes))
        {
            waiting = node.Client.GetResultAsync<string>(large);
            await TestNode.Until(() => window.HasWaiting);

            Assert.Equal("x", await node.Client.GetResultAsync<string>(small).WaitAsync(TestNode.Patience));
            Assert.True(await node.Client.IsCompletedAsync(large).WaitAsync(TestNode.Patience));
            Assert.False(waiting.IsCompleted);
        }

        Assert.Equal(Megabyte, (await waiting).Length);
    }

    [Fact]
    public async Task A_result_that_waits_for_room_counts_as_its_tenants_memory()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployAsync("maker", "def small(): return 1");
        await program.Call<int>("small");
        Tenant tenant = node.Services.Tenants[ProgramId.DefaultTenant];
        long before = tenant.Memory.Used;
        Task<string> waiting;

        using (tenant.Requests.Results.Hold(RequestAccount.MaxResultBytes))
        {
            waiting = program.QueryAsync<string>("'x' * 3_000_000");

            await TestNode.Until(() => tenant.Memory.Used > before + 2_000_000);
        }

        Assert.Equal(3_000_000, (await waiting).Length);
        await TestNode.Until(() => tenant.Memory.Used < before + 2_000_000);
    }

    [Fact]
    public void A_worker_keeps_only_a_few_replies_to_the_repetitions_of_a_call()
    {
        var results = new WaitingResults();
        var result = new Returned(new byte[3 * Megabyte]);

        for (int requester = 1; requester <= 100; requester++)
            Assert.Empty(results.Pass([new ProgramEffect.Respond(requester, Attempt: 1, result)], room: 0));

        Assert.Equal(3, results.Pass([], room: int.MaxValue).Length);
    }

    [Fact]
    public async Task A_large_failure_keeps_its_room_until_the_commit_that_lets_it_leave()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployIsolatedAsync("maker", "def fail(): raise KeyError('x' * 500_000)");
        ByteWindow window = node.Services.Tenants[WorkerNode.Tenant].Requests.Results;
        bool isFetched = false;
        bool? hadRoomAtCommit = null;
        node.Tamper(
            (_, answer) =>
            {
                if (isFetched && answer.Response is StepResult { Commit: not null })
                {
                    using ByteWindow.Claim all = window.Ask(long.MaxValue);
                    hadRoomAtCommit ??= !all.Granted.IsCompleted;
                }
                isFetched |=
                    answer.Response is StepResult step
                    && step.Effects.Any(effect => effect is ProgramEffect.Respond { Response: Failed });
                return WorkerNode.Encode(answer);
            }
        );

        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => program.Call<string>("fail"));

        Assert.True(hadRoomAtCommit);
        await window.Ask(long.MaxValue).Granted.WaitAsync(TestNode.Patience);
    }

    [Fact]
    public async Task A_program_drops_a_large_result_that_its_caller_has_received()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployIsolatedAsync("maker", "def get(): return 'x' * 3_000_000");
        long liveBytes = 0;
        node.Tamper(
            (_, answer) =>
            {
                liveBytes = (answer.Response as StepResult)?.State.LiveBytes ?? liveBytes;
                return WorkerNode.Encode(answer);
            }
        );
        await program.Call<string>("get");
        await program.QueryAsync<int>("1");
        long withoutResult = liveBytes;

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => program.Call<string>("get")));

        await TestNode.Until(() => Volatile.Read(ref liveBytes) < withoutResult + 9_000_000);
    }

    [Fact]
    public async Task A_commit_has_only_one_large_result()
    {
        const string Source = "large = 'x' * 1_500_000\ndef get(): return large";
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployIsolatedAsync("maker", Source);
        int most = 0;
        node.Tamper(
            (_, answer) =>
            {
                most = Math.Max(most, (answer.Response as StepResult)?.Commit?.Results.Count ?? 0);
                return WorkerNode.Encode(answer);
            }
        );

        CallId[] sent = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => program.SendAsync("get", [])));
        await node.Client.ForTenant(WorkerNode.Tenant).GetResultAsync<string>(sent[^1]);

        Assert.Equal(1, most);
    }

    [Fact]
    public async Task Failures_count_toward_the_limit_of_a_tenant_on_the_log()
    {
        const string Source = """
            from iridium import send
            def fail(): raise type("x" * 15_000, (Exception,), {})
            def begin():
                for _ in range(300): send(fail)
            """;
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployAsync("failing", Source);

        await program.Call("begin");
        await TestNode.Until(program, described => described.Failures == 300);

        Assert.Contains(node.Log, line => line.Contains("were left out", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_worker_of_a_deleted_tenant_does_not_serve_the_next_tenant_of_that_name()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        await (await node.DeployIsolatedAsync("counter", Sources.Counter)).Call("add", 1);
        int earlier = node.WorkerOf()!.ProcessId;

        await node.Tenants.DeleteAsync(WorkerNode.Tenant);

        await TestNode.Until(() => !WorkerNode.IsAlive(earlier));
    }

    [Fact]
    public async Task A_history_of_snapshots_that_compress_well_is_unpacked_only_in_part()
    {
        const string Source = "large = bytes(20_000_000)\ndef fail(): return len('x' * 10 ** 9)";
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle program = await node.DeployAsync("large", Source);
        for (int call = 0; call < 12; call++)
            await Assert.ThrowsAsync<Palladium.LimitException>(() => program.Call("fail"));

        ProgramStore store = node.Services.Session.Store!;
        StoredHistory stored = await store.History.LoadAllAsync((await store.FindProgramAsync(program.Id))!);

        Assert.InRange(stored.Snapshots.Sum(snapshot => (long)snapshot.Data.Length), 40_000_000, 128 * Megabyte);
        Assert.Contains((await program.OpenHistoryAsync()).GetTimeline(), entry => entry.Name == "fail");
    }

    [Fact]
    public async Task Workers_that_someone_else_kills_count_against_no_program()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        await WorkerNode.KillAsync(node.WorkerOf()!.ProcessId);
        int kills = 0;
        node.Tamper(
            (worker, answer) =>
            {
                if (answer.Response is not StepResult || Interlocked.Increment(ref kills) > 6)
                    return WorkerNode.Encode(answer);
                using var process = Process.GetProcessById(worker.ProcessId);
                process.Kill();
                return [];
            }
        );

        Assert.Equal(2, await counter.Call<int>("add", 1));
        Assert.True(kills > 6);
    }

    [Fact]
    public async Task A_worker_that_ignores_the_limit_of_stored_bytes_gets_no_further_steps()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await node.Tenants.SetLimitsAsync(WorkerNode.Tenant, Small);
        int entries = 0;
        StepResult? honest = null;
        node.Tamper(
            (_, answer) =>
            {
                // A call that was sent again while its worker started runs only after the first commit.
                if (honest is null && answer.Response is StepResult { Commit.Entry: not null, State.Calls: > 0 } first)
                    honest = first;
                if (honest is null)
                    return WorkerNode.Encode(answer);
                // After the call, it always has one more megabyte to commit.
                ProgramState state = honest.State with { NeedsCommit = entries < 1000, AwaitsConfirmation = false };
                if (answer.Response is StepResult call && (call.Handled > 0 || ReferenceEquals(call, honest)))
                    return WorkerNode.Encode(answer with { Response = call with { State = state } });
                entries++;
                var commit = new RuntimeCommit(honest.Commit!.SequenceNr + entries, new byte[Megabyte], null, [], []);
                return WorkerNode.Encode(answer with { Response = new StepResult(0, commit, [], [], state) });
            }
        );

        await counter.Call("add", 1);

        await TestNode.Until(counter, program => entries >= 1000 || program.Detail?.Contains("far over") == true);
        Assert.InRange(entries, 1, 999);
    }

    [Theory]
    [InlineData("arguments")]
    [InlineData("keys")]
    [InlineData("chain")]
    public async Task A_worker_cannot_make_the_node_hold_more_messages_than_its_tenant_has_memory_for(string large)
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await node.Tenants.SetLimitsAsync(WorkerNode.Tenant, Small);
        var invoke = new Invoke("add", new byte[large == "arguments" ? Megabyte : 0], CallMode.OneWay)
        {
            KeptKeys = large == "keys" ? new byte[Megabyte] : null,
            Chain = large == "chain" ? [new string('a', (int)Megabyte / 2)] : null,
        };
        ProgramEffect[] flood =
        [
            .. Enumerable.Range(1, 80).Select(number => new ProgramEffect.Send(number, "a", invoke, 0, new(0, false))),
        ];
        int answers = 0;
        node.Tamper(
            (_, answer) =>
                WorkerNode.Encode(
                    answer.Response is StepResult result && Interlocked.Increment(ref answers) == 1
                        ? answer with
                        {
                            Response = result with { Effects = [.. flood, .. result.Effects] },
                        }
                        : answer
                )
        );

        Assert.Equal(1, await counter.Call<int>("add", 1));

        Assert.Contains(node.Log, line => line.Contains("calls in flight hold", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_program_leaves_a_worker_that_keeps_its_step_and_stays_just_busy_enough_not_to_be_ended()
    {
        await using TestNode node = await WorkerNode.StartAsync(options =>
            options.Isolation.Deadline = TimeSpan.FromSeconds(4)
        );
        int keeps = 0;
        var kept = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Tamper(
            (_, answer) =>
                answer.Response is StepResult { Commit.Entry: not null }
                && Interlocked.Exchange(ref keeps, 0) == 1
                && kept.TrySetResult()
                    ? []
                    : WorkerNode.Encode(answer)
        );
        // Only workers that start from now on are tampered with.
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        ProgramHandle busy = await node.SpawnIsolatedAsync("while input(): sum(range(500_000))");
        await counter.Call("add", 0);
        keeps = 1;
        Task<int> call = counter.Call<int>("add", 1);
        await kept.Task.WaitAsync(TestNode.Patience);

        await node.Tenants.SetIsolationAsync(WorkerNode.Tenant, TenantIsolation.InProcess);

        using var trickle = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (!call.IsCompleted && await trickle.WaitForNextTickAsync())
            await busy.WriteLineAsync("work");
        Assert.Equal(1, await call);
    }
}
