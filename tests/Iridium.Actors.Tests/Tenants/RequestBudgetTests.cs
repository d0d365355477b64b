using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Tenants;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Tenants;

[Trait("Category", "Core")]
public sealed class RequestBudgetTests
{
    private const long Megabyte = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, RequestAccount> _accounts = [];
    private readonly RequestBudget _budget;

    public RequestBudgetTests() => _budget = new RequestBudget(new NodeEnvironment(_time, Random.Shared));

    [Fact]
    public void One_tenant_cannot_take_the_whole_memory_and_its_admitted_requests_can_grow()
    {
        RequestTicket[] flood =
        [
            .. Enumerable.Range(0, 20).Select(_ => Admit("noisy")).Where(one => one.TryResize(12 * Megabyte)),
        ];

        Assert.Equal(4, flood.Length);
        Assert.True(flood[0].TryResize(25 * Megabyte));
        Assert.False(flood[1].TryResize(25 * Megabyte));
        Assert.True(Admit("quiet").TryResize(25 * Megabyte));
        Array.ForEach(flood, one => one.Dispose());
        Assert.True(Admit("noisy").TryResize(500 * Megabyte));
    }

    [Fact]
    public void Greedy_tenants_leave_memory_and_places_for_the_small_requests_of_others()
    {
        for (int megabytes = 64; megabytes > 2; megabytes--)
            Admit($"large {megabytes}").TryResize(megabytes * Megabyte);
        for (int request = 0; request < 8 * 2000; request++)
            _budget.TryEnter(AccountOf($"many {request / 2000}"), maxOwn: 2000, maxTotal: 8000);

        Assert.True(Admit("quiet").TryResize(Megabyte));
    }

    [Fact]
    public async Task A_backlog_of_background_work_delays_neither_another_tenants_nor_its_own_requests()
    {
        var done = new TaskCompletionSource<int>();
        int started = 0;
        _budget.Permits.NotePresence(AccountOf("quiet").Party);
        Task[] backlog =
        [
            .. Enumerable.Range(0, 1000).Select(_ => _budget.RunInBackgroundAsync(AccountOf("busy"), WorkAsync)),
        ];

        Assert.InRange(started, 1, 64);
        Assert.True(Admit("busy").TakePermitAsync().IsCompleted);
        Assert.True(_budget.RunInBackgroundAsync(AccountOf("quiet"), () => Task.FromResult(0)).IsCompleted);
        done.SetResult(0);
        await Task.WhenAll(backlog).WaitAsync(Patience);

        Task<int> WorkAsync()
        {
            Interlocked.Increment(ref started);
            return done.Task;
        }
    }

    [Fact]
    public async Task Events_pay_for_their_fuel_one_at_a_time_and_do_not_wait_for_later_debts()
    {
        var tenant = new Tenant("acme", new IridiumOptions(), new NodeEnvironment(_time, Random.Shared));
        tenant.Update(
            new TenantDescription
            {
                Name = "acme",
                Limits = new() { MaxFuelPerSecond = 1_000_000 },
            }
        );
        // That is the fuel of one second, and of the whole burst.
        TimeSpan work = TimeSpan.FromMilliseconds(200);
        await tenant.PayAsync(work);
        await tenant.PayAsync(work);

        Task third = tenant.PayAsync(work).AsTask();
        Task fourth = tenant.PayAsync(work).AsTask();
        Assert.Equal(1, tenant.FuelDelay.TotalSeconds, precision: 3);
        tenant.FuelRate!.Spend(5_000_000);
        Assert.False(third.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1.1));

        await third.WaitAsync(Patience);
        Assert.False(fourth.IsCompleted);
    }

    [Fact]
    public async Task Work_on_other_threads_is_charged_until_the_request_has_ended()
    {
        RequestTicket ticket = Admit("acme");
        var ended = new TaskCompletionSource();
        Task<RequestMeter?> leftOver = null!;

        await Task.Run(async () =>
        {
            ticket.Measure();
            await Task.Run(() =>
            {
                TimeSpan until = Palladium.ThreadBackstop.ThreadTime + TimeSpan.FromMilliseconds(20);
                while (Palladium.ThreadBackstop.ThreadTime < until)
                    Thread.SpinWait(100);
                // It is charged when it leaves its thread, which must happen before the request ends.
                ExecutionContext.Restore(Outside);
            });
            leftOver = ended.Task.ContinueWith(_ => RequestMeter.Current, TaskScheduler.Default);
            ticket.Dispose();
        });
        ended.SetResult();

        Assert.True(ticket.Account.Usage.CpuSeconds >= 0.019);
        Assert.Null(await leftOver);
    }

    private ExecutionContext Outside { get; } = ExecutionContext.Capture()!;

    private RequestAccount AccountOf(string tenant)
    {
        _accounts.TryAdd(tenant, new RequestAccount(tenant));
        return _accounts[tenant];
    }

    private RequestTicket Admit(string tenant)
    {
        Assert.True(_budget.TryEnter(AccountOf(tenant), maxOwn: 2000, maxTotal: 8000));
        return new RequestTicket(_budget, AccountOf(tenant), maxBytes: 128 * Megabyte);
    }
}
