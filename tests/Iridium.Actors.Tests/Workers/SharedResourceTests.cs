using System.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Tests.Programs;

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
        var budget = new MemoryBudget(1000 * Megabyte, maxPrograms: 100);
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
    public async Task A_history_of_snapshots_that_compress_well_is_unpacked_only_in_part()
    {
        const string Source = "large = bytes(20_000_000)\ndef fail(): return len('x' * 10 ** 9)";
        await using TestNode node = await WorkerNode.StartAsync();
        IProgramHandle program = await node.DeployAsync("large", Source);
        for (int call = 0; call < 12; call++)
            await Assert.ThrowsAsync<Palladium.LimitException>(() => program.Call("fail"));

        IProgramStore store = node.Services.Session.Store!;
        StoredHistory stored = await store.LoadHistoryAsync((await store.FindProgramAsync(program.Id))!.Instance);

        Assert.InRange(stored.Snapshots.Sum(snapshot => (long)snapshot.Data.Length), 40_000_000, 128 * Megabyte);
        Assert.Contains((await program.OpenHistoryAsync()).GetTimeline(), entry => entry.Name == "fail");
    }

    [Fact]
    public async Task Workers_that_someone_else_kills_count_against_no_program()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        IProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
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
        IProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await node.Tenants.SetLimitsAsync(WorkerNode.Tenant, Small);
        int entries = 0;
        StepResult? honest = null;
        node.Tamper(
            (_, answer) =>
            {
                if (honest is null && answer.Response is StepResult { Commit.Entry: not null } first)
                    honest = first;
                if (honest is null)
                    return WorkerNode.Encode(answer);
                // After the call, it always has one more megabyte to commit.
                ProgramState state = honest.State with { NeedsCommit = entries < 1000, AwaitsConfirmation = false };
                if (answer.Response is StepResult { Handled: > 0 } call)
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

    [Fact]
    public async Task A_worker_cannot_make_the_node_hold_more_messages_than_its_tenant_has_memory_for()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        IProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await node.Tenants.SetLimitsAsync(WorkerNode.Tenant, Small);
        var invoke = new Invoke("add", new byte[Megabyte], CallMode.OneWay);
        StepEffect[] flood = [.. Enumerable.Range(1, 80).Select(number => new StepEffect.Send(number, "a", invoke, 0))];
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
        IProgramHandle busy = await node.DeployIsolatedAsync(
            "busy",
            "def work(): sum(range(500_000))",
            isDurable: false
        );
        IProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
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
        await Task.WhenAll(busy.Call("work"), counter.Call("add", 0));
        keeps = 1;
        Task<int> call = counter.Call<int>("add", 1);
        await kept.Task.WaitAsync(TestNode.Patience);

        await node.Tenants.SetIsolationAsync(WorkerNode.Tenant, TenantIsolation.InProcess);

        using var trickle = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (!call.IsCompleted && await trickle.WaitForNextTickAsync())
            await busy.Call("work");
        Assert.Equal(1, await call);
    }
}
