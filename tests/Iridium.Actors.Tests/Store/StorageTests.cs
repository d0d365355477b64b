using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Runtime.Runs;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Store;

/// <summary>What counts as stored, what as history, and which history a budget removes.</summary>
[Trait("Category", "Core")]
public sealed class StorageTests : StoreTest
{
    private StorageAccount Account => Store.Database.Storage[Tenant];

    [Theory, InlineData(1), InlineData(3_600_000)]
    public async Task The_oldest_ended_programs_go_first(int millisecondsApart)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 300)
                .Select(n => CreateAsync($"p/{n:000}", EndedAt(Now.AddMilliseconds(n * millisecondsApart))))
        );
        StorageCount before = await Account.CountAsync();

        StorageCount after = await EnforceAsync(before.History / 2);

        Assert.InRange(before.Stored, 0, 2000);
        Assert.InRange(after.History, before.History / 3, before.History / 2);
        string[] kept = [.. (await Store.Catalog.ListAsync(Tenant, new(), 300)).Select(one => one.Id.Name)];
        Assert.Equal(Enumerable.Range(0, 300).TakeLast(kept.Length).Select(n => $"p/{n:000}"), kept);
        Assert.Equal(kept.Length, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task An_ended_program_stays_while_a_repeated_call_needs_its_result()
    {
        ProgramRecord program = await CreateAsync("p", EndedAt(Now));
        await CreateAsync("q", EndedAt(Now.AddHours(1)));
        await CommitAsync(Append(program, 2) with { Results = [new("key", Now.AddDays(1), Bytes(10, 1))] });

        Assert.Equal(0, (await EnforceAsync(1)).History);
        Assert.NotNull(await Store.Results.FindAsync(program, "key", Now));

        await SweepAsync(Now.AddDays(2));
        await EnforceAsync(1);
        Assert.Equal(0, Database.Count("iridium_program"));
    }

    [Theory, InlineData("idle", 10), InlineData("waiting", 5), InlineData("failing", 1)]
    public async Task A_budget_leaves_only_what_recovery_and_retries_need_and_that_counts_as_stored(
        string state,
        int firstKept
    )
    {
        ProgramRecord program = await CreateAsync("p", Passivated);
        var run = new ProgramRun(-1, new RunCause(), Now, 0) { Status = RunStatus.Failed, EndedAt = Now };
        if (state == "failing")
            await CommitAsync(new(program, CommitKind.Append) { Runs = [run] });
        for (int n = 2; n <= 10; n++)
        {
            DateTimeOffset time = Now.AddSeconds(n);
            await CommitAsync(
                new(program, CommitKind.Append)
                {
                    Entry = Entry(n, time: time),
                    Snapshot = Entry(n, time: time),
                    PinsHistory = n == 3,
                    Output = [new(n - 2, time, "x", false)],
                    WaitingSince = state == "waiting" && n >= 5 ? Now.AddSeconds(5) : null,
                }
            );
        }
        StorageCount before = await Account.CountAsync();

        StorageCount after = await EnforceAsync(1);

        Assert.Equal((before.Stored, 0), (after.Stored, after.History));
        Assert.Equal(firstKept, (await JournalAsync(program))[0]);
        Assert.Equal(10, (await Store.History.LoadAsync(program)).SequenceNr);
    }

    [Fact]
    public async Task The_ceiling_outlasts_a_node_and_follows_a_lower_limit_only_as_the_bytes_do()
    {
        const int Megabyte = 1 << 20;
        ProgramRecord program = await CreateAsync("p");
        await OvershootAsync(Store, limit: Megabyte);
        await Store.CommitAsync(Append(program, 2) with { Entry = Entry(2, 3 * Megabyte) });
        Assert.Equal(0, await OvershootAsync(Store, limit: 1000));

        await Store.CommitAsync(Append(program, 3) with { Entry = Entry(3, Megabyte) });
        await Account.CountAsync();

        Assert.InRange(await OvershootAsync(Connect(), limit: 1000), Megabyte, Megabyte + 1000);

        static async Task<long> OvershootAsync(ProgramStore node, long limit)
        {
            StorageAccount account = node.Database.Storage[Tenant];
            var usage = new TenantUsage { StoredBytes = (await account.CountAsync()).Stored };
            account.Observe(usage, new() { MaxStoredBytes = limit }, null);
            await account.CountAsync();
            return account.Overshoot!.Value;
        }
    }

    [Fact]
    public async Task An_estimate_never_refuses()
    {
        await CreateAsync("p");
        Store.Database.Storage[Tenant].Add(1_000_000);

        Assert.Null(await Account.AdmitAsync(StorageNeed.NewData, 10, limit: 10_000));
        Assert.NotNull(await Account.AdmitAsync(StorageNeed.NewData, 10_000, limit: 10_000));
    }

    [Theory, InlineData(200_000, 5000, 0), InlineData(200_000, 100_000, 1), InlineData(900_000_000, 5000, 1)]
    public async Task A_small_change_far_below_the_limit_schedules_no_count(long stored, long added, int timers)
    {
        var time = new TimerCounter();
        await using var database = new SqliteDatabase(StoreLocation.Parse(":memory:"), NullLogger.Instance)
        {
            Environment = new NodeEnvironment(time, Random.Shared),
        };
        database.Storage[Tenant].Observe(new() { StoredBytes = stored }, new() { MaxStoredBytes = 1L << 30 }, null);

        database.Storage[Tenant].Add(added);

        Assert.Equal(timers, time.Timers);
    }

    /// <summary>
    /// Each node starts from the same count, never hears of the others, and writes until it is refused.
    /// </summary>
    [Fact]
    public async Task Three_nodes_overshoot_by_at_most_a_quarter_of_the_limit_each()
    {
        const int Limit = 2_000_000;
        const int Size = 50_000;
        ProgramStore[] nodes = [Store, Connect(), Connect()];
        ProgramRecord[] programs = await Task.WhenAll(CreateAsync("a"), CreateAsync("b"), CreateAsync("c"));
        await Task.WhenAll(nodes.Select(node => node.Database.Storage[Tenant].CountAsync()));

        await Task.WhenAll(
            nodes.Zip(programs, (node, program) =>
                Assert.ThrowsAsync<QuotaExceededException>(() => FloodAsync(node, program))
            )
        );

        Assert.InRange((await Account.CountAsync()).Stored, Limit - Size, Limit + 3 * Limit / 4);

        static async Task FloodAsync(ProgramStore node, ProgramRecord program)
        {
            for (int n = 2; n < 2 * Limit / Size; n++)
            {
                await node.Database.Storage.RequireRoomAsync(Tenant, Size, Limit, "The entry");
                await node.CommitAsync(Append(program, n) with { Entry = Entry(n, Size) });
            }
        }
    }

    private static CatalogState EndedAt(DateTimeOffset time) =>
        new() { Status = ProgramStatus.Completed, EndedAt = time };

    private async Task<StorageCount> EnforceAsync(long budget)
    {
        await Store.Tenants.UpdateAsync(Tenant, new() { Limits = new() { MaxHistoryBytes = budget } });
        await Account.MaintainAsync();
        return await Account.CountAsync();
    }

    private sealed class TimerCounter : FakeTimeProvider
    {
        public int Timers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers++;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
