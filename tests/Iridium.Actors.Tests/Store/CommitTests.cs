using System.Diagnostics.Metrics;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class CommitTests : StoreTest
{
    private const string Hostile = "nul \0, lone \ud800, pair \U0001F600";

    [Fact]
    public async Task Everything_in_a_commit_is_read_back_exactly()
    {
        var state = new CatalogState
        {
            Status = ProgramStatus.Stalled,
            Owner = -7,
            WakeAt = Engine.Store.Sql.StoredTime.Truncate(DateTimeOffset.MaxValue),
            EndedAt = Now,
            ExitCode = -1,
            Restarts = 2,
            Calls = 3,
            Fuel = long.MaxValue,
            MemoryBytes = 5,
            Detail = Hostile,
            Failures = 6,
            LastFailure = new ProgramFailure(Now, "", "E", Hostile, "\0"),
            Crashes = new CrashRecord(1, Now, 2, true, false) { Group = 3, IsAtRest = true },
        };
        ProgramRecord program = NewProgram("cart/ädä", state, await DeployAsync("cart")) with
        {
            PreferredNode = "node2",
        };
        OutputChunk[] output = [new(0, Now, Hostile, false), new(Hostile.Length, Now, "é\0", true)];
        string longKey = Convert.ToHexString(Bytes(5000, 1));
        await CommitAsync(
            Creation(program) with
            {
                Output = output,
                Results = [new(Hostile, Now, Bytes(9, 1)), new(longKey, Now, default)],
                UsedCalls = 3,
                UsedFuel = 4,
            }
        );
        await CommitAsync(
            new ProgramCommit(program, CommitKind.Append) { Entry = Entry(2, length: 0), Snapshot = Entry(1, 50) }
        );

        ProgramStore other = Connect();
        Assert.Equal(program, await other.FindProgramAsync(program.Id));
        StoredProgram stored = await other.History.LoadAsync(program);
        Assert.Equal(Bytes(50, 1), stored.Snapshot!.Value.Data.ToArray());
        Assert.Equal(
            [(2, Now, 0)],
            stored.Entries.Select(entry => (entry.SequenceNr, entry.Timestamp, entry.Data.Length))
        );
        Assert.Equal(output[1].End, stored.OutputEnd);
        Assert.Equal(output, await other.Output.ReadAsync(program.Id.Tenant, program.Instance, 0, 1000));
        Assert.Equal(Bytes(9, 1), (await other.Results.FindAsync(program, Hostile, Now.AddTicks(-1)))!.Data.ToArray());
        Assert.NotNull(await other.Results.FindAsync(program, longKey, Now.AddTicks(-1)));
        Assert.Null(await other.Results.FindAsync(program, Hostile, Now));
        Assert.Equal((1, 3, 4), await UsageAsync() is var usage ? (usage.Programs, usage.Calls, usage.Fuel) : default);
        await other.SetPreferredNodeAsync(program, null);
        Assert.Null((await Store.FindProgramAsync(program.Id))!.PreferredNode);
    }

    [Fact]
    public async Task A_fenced_commit_writes_nothing_and_spares_its_batch()
    {
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 7).Select(i => CreateAsync($"p{i}")));
        await Store.Deletions.DeleteProgramAsync(programs[5]);
        TenantUsage before = await UsageAsync();
        ProgramCommit[] fenced =
        [
            Append(programs[0] with { Epoch = 2 }, 2),
            Append(programs[1], 1),
            Activation(programs[2], 1),
            Activation(programs[3] with { Epoch = 0 }, 2),
            Checkpoint(programs[4] with { Epoch = 0 }, Passivated),
            Append(programs[5], 2),
            Creation(NewProgram("p0")),
            Creation(
                NewProgram("gone/1", of: new DeploymentRecord(Tenant, "gone", 1, BlobHash.Of([]), BlobHash.Of([]), Now))
            ),
        ];
        IEnumerable<ProgramCommit> loaded = fenced.Select(commit =>
            commit with
            {
                State = new CatalogState { Status = ProgramStatus.Failed },
                Snapshot = Entry(1),
                Output = [new(0, Now, "x", false)],
                Results = [new("key", Now, Bytes(1, 1))],
                UsedCalls = 1,
            }
        );

        CommitOutcome[] outcomes = await Task.WhenAll(await QueueTogetherAsync([.. loaded, Append(programs[6], 2)]));

        Assert.Equal([.. fenced.Select(_ => CommitOutcome.Fenced), CommitOutcome.Committed], outcomes);
        Assert.Equal(
            programs.Where(program => program != programs[5]),
            await Store.Catalog.ListAsync(Tenant, new ProgramQuery(), 10)
        );
        // Only the entry of the commit that was accepted has been added, with its row.
        Assert.Equal(before with { StoredBytes = before.StoredBytes + 130 + 64 }, await UsageAsync());
        Assert.Equal(
            0,
            Database.Count("iridium_snapshot") + Database.Count("iridium_output") + Database.Count("iridium_call")
        );
        Assert.Equal(7 + 1 + 2, Database.Count("iridium_journal"));
    }

    [Fact]
    public async Task An_activation_and_the_previous_one_never_both_win_a_race()
    {
        ProgramStore other = Connect();
        await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(async i =>
                {
                    ProgramRecord program = await CreateAsync($"p{i}");
                    CommitOutcome[] outcomes = await Task.WhenAll(
                        other.CommitAsync(Activation(program, 2)),
                        Store.CommitAsync(Append(program, 2))
                    );
                    Assert.Single(outcomes, CommitOutcome.Committed);
                    bool isActivated = outcomes[0] == CommitOutcome.Committed;
                    Assert.Equal(isActivated ? 2 : 1, (await Store.FindProgramAsync(program.Id))!.Epoch);
                    Assert.Equal(
                        isActivated ? CommitOutcome.Fenced : CommitOutcome.Committed,
                        await Store.CommitAsync(Append(program, 3))
                    );
                })
        );
    }

    [Theory]
    [InlineData("UPDATE iridium_program SET epoch = 2")]
    [InlineData("DELETE FROM iridium_program")]
    public async Task An_append_that_waited_for_a_lock_sees_the_fence(string fence)
    {
        ProgramRecord program = await CreateAsync("p");
        Task<CommitOutcome> append;
        using (Database.Begin(fence))
        {
            append = Store.CommitAsync(Append(program, 2));
            const string Blocked =
                "pg_stat_activity WHERE application_name = current_setting('application_name') AND "
                + "wait_event_type = 'Lock'";
            while (TestStore.IsPostgreSql && !append.IsCompleted && Database.Count(Blocked) == 0)
                await Task.Yield();

            // Reads do not wait for the writer.
            Assert.Equal(program, await Store.FindProgramAsync(program.Id));
        }
        Assert.Equal(CommitOutcome.Fenced, await append);
    }

    [Fact]
    public async Task An_activation_is_fenced_even_if_its_sequence_number_was_pruned()
    {
        Options.MaxHistoryBytes = 0;
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 4; i++)
            await CommitAsync(Append(program, i) with { Snapshot = Entry(i) });
        Assert.Equal([4], await JournalAsync(program));
        Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(Activation(program, 2)));
        await CommitAsync(Activation(program, 5));
    }

    [Fact]
    public async Task No_commit_is_accepted_unless_the_journal_ends_where_it_expects()
    {
        ProgramRecord program = await CreateAsync("p");
        await CommitAsync(Append(program, 2));
        ProgramCommit[] fenced =
        [
            Append(program, 4),
            Activation(program, 4),
            Checkpoint(program, Passivated) with
            {
                JournalEnd = 3,
            },
            Activation(program, 0) with
            {
                Entry = null,
                JournalEnd = 1,
            },
        ];
        foreach (ProgramCommit commit in fenced)
            Assert.Equal(CommitOutcome.Fenced, await Store.CommitAsync(commit));
        await CommitAsync(Checkpoint(program, Passivated) with { JournalEnd = 2 });
        Assert.Equal([1, 2], await JournalAsync(program));
    }

    [Fact]
    public async Task A_commit_that_the_database_rejects_fails_alone()
    {
        ProgramRecord[] programs = await Task.WhenAll(Enumerable.Range(0, 9).Select(i => CreateAsync($"p{i}")));
        Database.Fill(programs[4].Instance);
        Task<CommitOutcome>[] commits = await QueueTogetherAsync([.. programs.Select(program => Append(program, 2))]);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => commits[4]);
        Assert.All(await Task.WhenAll(commits.Where(commit => commit != commits[4])), outcome =>
            Assert.Equal(CommitOutcome.Committed, outcome)
        );
        Database.MakeRoom();
        await CommitAsync(Append(programs[4], 2));
    }

    [Fact]
    public async Task Waiting_commits_share_one_transaction_which_the_meter_counts()
    {
        var isThisTest = new AsyncLocal<bool> { Value = true };
        long transactions = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: "Iridium", Name: "iridium.store.transactions" })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, value, _, _) => Interlocked.Add(ref transactions, isThisTest.Value ? value : 0)
        );
        listener.Start();

        await Task.WhenAll(
            await QueueTogetherAsync([.. Enumerable.Range(0, 100).Select(i => Creation(NewProgram($"p{i}")))])
        );

        // The blocker's creation and its append come first. PostgreSQL also has free lanes for two of the commits.
        Assert.InRange(transactions, 2, TestStore.IsPostgreSql ? 5 : 3);
    }

    [Fact]
    public async Task Nodes_that_write_to_the_same_tenants_in_opposite_orders_all_succeed()
    {
        ProgramStore[] nodes = [Store, Connect(), Connect()];
        await Task.WhenAll(
            Enumerable
                .Range(0, 45)
                .Select(async i =>
                {
                    ProgramStore node = nodes[i % 3];
                    ProgramRecord program = NewProgram($"p{i}", tenant: $"t{(i % 3 == 0 ? 100 - i : i) % 5}");
                    foreach (
                        ProgramCommit commit in (ProgramCommit[])
                            [Creation(program), Append(program, 2), Activation(program, 3)]
                    )
                    {
                        Assert.Equal(CommitOutcome.Committed, await node.CommitAsync(commit));
                    }
                    Assert.NotNull(await nodes[(i + 1) % 3].Deletions.DeleteProgramAsync(program));
                })
        );
        foreach (TenantDescription tenant in await Store.Tenants.ListAsync(null, 10))
            await AssertUsageAsync(0, tenant.Name);
    }
}
