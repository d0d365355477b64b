using System.Collections.Concurrent;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Store;

/// <summary>The turns that accounts take at the store. Two transactions run at once, as on SQLite.</summary>
public sealed class TurnTests : StoreTest
{
    private readonly FakeTimeProvider _time = new();
    private readonly HeldDatabase _database;

    public TurnTests() => _database = new HeldDatabase(Store.Database) { Environment = new(_time, Random.Shared) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tenants_transactions_wait_for_each_other_and_hold_up_no_other_account(bool isWrite)
    {
        await _database.OpenAsync();
        TaskCompletionSource held = _database.HoldNext();
        Task[] flood = [.. Enumerable.Range(0, 20).Select(_ => RunAsync("noisy", isWrite))];

        await RunAsync("quiet", isWrite);
        await RunAsync(NodeTask.Settings, isWrite);
        await RunAsync(SqlAccount.For(NodeTask.Settings, "noisy"), isWrite);

        Assert.DoesNotContain(flood, one => one.IsCompleted);
        held.SetResult();
        await Task.WhenAll(flood);
    }

    [Fact]
    public async Task Reads_of_one_tenants_usage_do_not_hold_up_those_of_another()
    {
        await _database.OpenAsync();
        var tenants = new TenantTable(_database);
        TaskCompletionSource held = _database.HoldNext();
        Task[] flood = [tenants.FindAsync("noisy"), tenants.ListUsageAsync("noisy")];

        await tenants.FindAsync("quiet").WaitAsync(TestNode.Patience);

        Assert.DoesNotContain(flood, one => one.IsCompleted);
        held.SetResult();
        await Task.WhenAll(flood);
    }

    [Fact]
    public async Task All_accounts_of_one_tenant_leave_a_reader_of_SQLite_to_another()
    {
        if (TestStore.IsPostgreSql)
            return;
        await Store.OpenAsync();
        using var release = new ManualResetEventSlim();
        NodeTask[] tasks = [NodeTask.Settings, NodeTask.Housekeeping, NodeTask.Administration];
        SqlAccount[] accounts = ["noisy", .. tasks.Select(task => SqlAccount.For(task, "noisy"))];
        Task[] flood =
        [
            .. accounts
                .Concat(accounts)
                .Select(account =>
                    Store.Database.ReadAsync(account, _ => ValueTask.FromResult(release.Wait(TestNode.Patience)))
                ),
        ];

        await Store.Database.FindAsync<long>("quiet", $"SELECT 1");

        Assert.DoesNotContain(flood, one => one.IsCompleted);
        release.Set();
        await Task.WhenAll(flood);
    }

    [Fact]
    public async Task A_lease_and_a_shared_transaction_wait_for_no_turn()
    {
        await _database.OpenAsync();
        TaskCompletionSource[] held = [_database.HoldNext(), _database.HoldNext()];
        Task[] busy =
        [
            RunAsync("one", isWrite: true),
            RunAsync("two", isWrite: true),
            RunAsync("three", isWrite: true),
        ];

        await RunAsync(NodeTask.Lease, isWrite: true);
        await RunAsync((string[])["one", "two"], isWrite: true);

        Assert.DoesNotContain(busy, one => one.IsCompleted);
        Array.ForEach(held, one => one.SetResult());
        await Task.WhenAll(busy);
    }

    [Fact]
    public async Task An_account_whose_transactions_are_larger_gets_fewer_turns()
    {
        await _database.OpenAsync();
        TaskCompletionSource[] held = [_database.HoldNext(), _database.HoldNext()];
        Task[] busy = [RunAsync("one", isWrite: false), RunAsync("two", isWrite: false)];
        ConcurrentQueue<string> order = [];
        Task[] reads =
        [
            .. Enumerable.Range(0, 3).Select(_ => ReadAsync("large", 100 << 10)),
            .. Enumerable.Range(0, 20).Select(_ => ReadAsync("small", 1)),
        ];

        held[0].SetResult();
        await Task.WhenAll(reads).WaitAsync(TestNode.Patience);

        Assert.Equal(["large", .. Enumerable.Repeat("small", 20), "large", "large"], order);
        held[1].SetResult();
        await Task.WhenAll(busy);

        Task ReadAsync(string tenant, int bytes) => _database.ReadAsync(tenant, read =>
            {
                order.Enqueue(tenant);
                return read.FindAsync<long>($"SELECT length({new byte[bytes]})");
            });
    }

    [Fact]
    public async Task A_tenant_pays_for_the_time_of_its_reads_and_of_its_parts_but_not_for_waiting()
    {
        await _database.OpenAsync();
        ConcurrentQueue<(string Tenant, TimeSpan Duration)> counted = [];
        _database.CountRead = (tenant, duration) => counted.Enqueue((tenant, duration));
        TaskCompletionSource[] held = [_database.HoldNext(), _database.HoldNext()];
        Task[] reads =
        [
            RunAsync("noisy", isWrite: false),
            RunAsync("noisy", isWrite: false),
            RunAsync((string[])["noisy", "quiet"], isWrite: false),
        ];

        _time.Advance(TimeSpan.FromMilliseconds(100));
        Array.ForEach(held, one => one.SetResult());
        await Task.WhenAll(reads);

        Assert.Equal((150, 50), (MillisecondsOf("noisy"), MillisecondsOf("quiet")));

        double MillisecondsOf(string tenant) =>
            Math.Round(counted.Where(one => one.Tenant == tenant).Sum(one => one.Duration.TotalMilliseconds));
    }

    [Fact]
    public async Task A_transaction_that_gets_no_turn_in_time_fails_as_in_an_outage()
    {
        await _database.OpenAsync();
        TaskCompletionSource held = _database.HoldNext();
        Task first = RunAsync("noisy", isWrite: true);
        Task second = RunAsync("noisy", isWrite: true);

        _time.Advance(_database.Timeout);

        await Assert.ThrowsAsync<StoreUnavailableException>(() => second);
        held.SetResult();
        await first;
    }

    private Task RunAsync(SqlAccount account, bool isWrite) =>
        (
            isWrite
                ? _database.WriteAsync(account, "test", _ => ValueTask.FromResult(true))
                : _database.ReadAsync(account, _ => ValueTask.FromResult(true))
        ).WaitAsync(TestNode.Patience);

    /// <summary>Holds transactions that have their turns.</summary>
    private sealed class HeldDatabase(SqlDatabase inner) : SqlDatabase(inner.Location, NullLogger.Instance)
    {
        private readonly ConcurrentQueue<TaskCompletionSource> _holds = [];

        public TaskCompletionSource HoldNext()
        {
            var hold = new TaskCompletionSource();
            _holds.Enqueue(hold);
            return hold;
        }

        public override bool IsRejection(Exception? cause) => inner.IsRejection(cause);

        public override ValueTask DisposeAsync() => default;

        protected internal override async Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
        {
            if (_holds.TryDequeue(out TaskCompletionSource? hold))
                await hold.Task;
            return await inner.RunAsync(body, isWrite);
        }

        protected internal override Task ConfigureAsync() => inner.ConfigureAsync();

        protected internal override Task<bool> VacuumAsync() => inner.VacuumAsync();

        protected internal override string? Advise(Exception error) => null;
    }
}
