using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class HistoryTests : StoreTest
{
    [Theory]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = 1", "entry 1 is missing")]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = 2", "entry 2 is missing")]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = 3", "entry 3 is missing")]
    [InlineData("UPDATE iridium_journal SET data = @bytes WHERE sequence = 2", "entry 2 is corrupt")]
    public async Task Gaps_and_corruption_stop_recovery(string corruption, string message)
    {
        ProgramRecord program = await CreateAsync("p");
        await CommitAsync(Append(program, 2));
        await CommitAsync(Append(program, 3) with { State = Passivated });
        Database.Execute(corruption, Bytes(130, 3));
        Assert.Contains(
            message,
            (await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAsync(program))).Message
        );
        await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAllAsync(program));
    }

    [Fact]
    public async Task Recovery_falls_back_to_the_previous_snapshot()
    {
        Options.MaxHistoryBytes = 0;
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 6; i++)
            await CommitAsync(Append(program, i) with { Snapshot = i % 2 == 0 ? Entry(i) : null });
        Database.Execute("UPDATE iridium_snapshot SET size = size + 1 WHERE sequence = 6");
        StoredProgram stored = await Store.History.LoadAsync(program);
        Assert.Equal([4, 5, 6], stored.Entries.Prepend(stored.Snapshot!.Value).Select(entry => entry.SequenceNr));

        Database.Execute("UPDATE iridium_snapshot SET data = @bytes", [1]);
        await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAsync(program));
    }

    [Fact]
    public async Task History_is_kept_up_to_the_size_limit()
    {
        Options.MaxHistoryBytes = 1000;
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 12; i++)
        {
            await CommitAsync(Append(program, i) with { Snapshot = Entry(i, 100) });

            // Four snapshots and the three entries between them are 790 bytes. One more of each would be 1,020.
            Assert.Equal(i <= 4 ? 1 : i - 2, (await JournalAsync(program))[0]);
        }
    }

    [Fact]
    public async Task Pinned_history_outlives_the_size_limit_but_not_the_age_limit()
    {
        (Options.MaxHistoryBytes, Options.MaxPinnedHistoryBytes) = (0, 500);
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 20; i++)
            await CommitAsync(
                Append(program, i) with
                {
                    Snapshot = i % 2 == 0 ? Entry(i, 100) : null,
                    PinsHistory = i is 2 or 8 or 14,
                }
            );
        await CommitAsync(Checkpoint(program, Passivated));

        // The first two pins use up the limit.
        StoredHistory history = await Store.History.LoadAllAsync(program);
        Assert.Equal([1, 2, 7, 8, 19, 20], history.Entries.Select(entry => entry.SequenceNr));
        Assert.Equal([2, 6, 8, 18, 20], history.Snapshots.Select(entry => entry.SequenceNr));
        Assert.Equal(DataBytes(), await CountedBytesAsync());

        await SweepAsync(Now.AddDays(6));
        Assert.Equal(6, (await JournalAsync(program)).Count());
        await SweepAsync(Now.AddDays(8));
        Assert.Equal([19, 20], await JournalAsync(program));
        Assert.Equal(DataBytes(), await CountedBytesAsync());
    }

    [Fact]
    public async Task The_sweep_applies_the_age_limit_and_keeps_enough_to_recover()
    {
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 5; i++)
        {
            await CommitAsync(
                Append(program, i) with
                {
                    Snapshot = Entry(i, time: Now.AddDays(i)),
                    Output = [new(i - 2, Now.AddDays(i), "x", false)],
                }
            );
        }
        await SweepAsync(Now.AddDays(7 + 3.5));
        Assert.Equal([4, 5], await JournalAsync(program));
        Assert.Equal(
            [2, 3],
            (await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 0, 100)).Select(chunk => chunk.Offset)
        );

        await SweepAsync(Now.AddDays(100));
        Assert.Equal(
            [4, 5],
            (await Store.History.LoadAllAsync(program)).Snapshots.Select(snapshot => snapshot.SequenceNr)
        );
        Assert.Empty(await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 0, 100));
        Assert.Equal(4, (await Store.History.LoadAsync(program)).OutputEnd);
        Assert.Equal(0, Database.Count("iridium_program WHERE oldest_at IS NOT NULL"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_sweep_removes_only_a_marked_segment_while_a_failure_may_be_retried(bool isMarked)
    {
        ProgramRecord program = await CreateAsync("p");
        for (int i = 2; i <= 5; i++)
            await CommitAsync(Append(program, i) with { Snapshot = Entry(i, time: Now.AddDays(i)) });
        await CommitAsync(Checkpoint(program, Passivated with { LastFailure = new(Now.AddDays(99), "", "", "", "") }));
        if (isMarked)
            Database.Execute($"UPDATE iridium_journal SET checksum = {HistoryCheck.Pruned} WHERE sequence = 4");

        await SweepAsync(Now.AddDays(100));

        Assert.Equal(4, Database.Count("iridium_journal WHERE sequence <> 4"));
        Assert.Equal(isMarked ? 0 : 1, Database.Count("iridium_journal WHERE sequence = 4"));
    }

    [Fact]
    public async Task The_sweep_pauses_although_waiting_programs_keep_history_beyond_a_short_retention()
    {
        Options.HistoryRetention = TimeSpan.FromMilliseconds(1);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(key => CreateAsync($"p/{key}")));
        Database.Execute($"UPDATE iridium_program SET owner = 1, oldest_at = {TestStore.Time(0)}");

        await Store.Sweeper.SweepAsync(Now);

        Assert.False(await Store.Sweeper.SweepAsync(Now.AddSeconds(1)));
    }

    [Fact]
    public async Task Output_is_kept_up_to_its_limit_and_read_in_pages()
    {
        Options.MaxOutputCharacters = 35;
        ProgramRecord program = await CreateAsync("p");
        for (int i = 0; i < 10; i++)
            await CommitAsync(new(program, CommitKind.Append) { Output = [new(i * 10, Now, "0123456789", false)] });
        Assert.Equal(
            [60, 70],
            (await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 0, 15)).Select(chunk => chunk.Offset)
        );
        Assert.Equal(
            [70],
            (await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 75, 1)).Select(chunk => chunk.Offset)
        );
        Assert.Equal(
            [80, 90],
            (await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 80, int.MaxValue)).Select(chunk =>
                chunk.Offset
            )
        );
        Assert.Empty(await Store.Output.ReadAsync(program.Id.Tenant, program.Instance, 100, 10));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Stored_bytes_equal_the_data_after_every_checkpoint()
    {
        (Options.MaxHistoryBytes, Options.MaxOutputCharacters) = (1500, 20);
        var random = new Random(1);
        ProgramRecord program = await CreateAsync("p");
        long offset = 0;
        for (int i = 2; i < 150; i++)
        {
            DateTimeOffset time = Now.AddDays(i);
            ProgramCommit commit = Append(program, i) with
            {
                Snapshot = random.Next(4) == 0 ? Entry(i - random.Next(2), random.Next(500), time) : null,
                Output = random.Next(3) == 0 ? [new((offset += 5) - 5, time, "héllo", false)] : [],
                Results =
                    random.Next(3) == 0 ? [new($"k{random.Next(4)}", time.AddDays(5), Bytes(random.Next(50), i))] : [],
                State = random.Next(5) == 0 ? Passivated : null,
            };
            await CommitAsync(commit);
            if (commit.State is not null)
                Assert.Equal(DataBytes(), await CountedBytesAsync());
            if (i % 10 == 0)
                await SweepAsync(time);
        }
        await CommitAsync(
            Checkpoint(program, Passivated) with
            {
                Results = [new("last", Now.AddDays(200), Bytes(10, 1))],
            }
        );
        await SweepAsync(Now.AddDays(1000));
        Assert.Equal(0, Database.Count("iridium_call"));
        Assert.Equal(DataBytes(), await CountedBytesAsync());

        await Store.Deletions.DeleteProgramAsync(program);
        await SweepAsync(Now);
        Assert.Equal(
            0,
            Database.Count("iridium_journal")
                + Database.Count("iridium_snapshot")
                + Database.Count("iridium_output")
                + Database.Count("iridium_call")
        );
        Assert.Equal(DataBytes(), await CountedBytesAsync());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_large_program_has_two_copies_and_its_space_is_returned()
    {
        const int Size = 20 << 20;
        ProgramRecord program = await CreateAsync("p");
        byte[] state = Bytes(Size, 1);
        for (int i = 2; i <= 4; i++)
            await CommitAsync(Append(program, i) with { Snapshot = new StoredEntry(i, Now, state) });
        Assert.Equal(2, Database.Count("iridium_snapshot"));
        Assert.True((await Store.History.LoadAsync(program)).Snapshot!.Value.Data.Span.SequenceEqual(state));

        await Store.Deletions.DeleteProgramAsync(program);
        await SweepAsync(Now);
        Assert.Equal(0, DataBytes());
        if (!TestStore.IsPostgreSql)
            Assert.InRange(FileBytes(), 0, 2 << 20);
    }

    [Fact]
    public async Task Large_values_are_stored_and_snapshots_compressed()
    {
        ProgramRecord program = await CreateAsync("p");
        byte[] state = new byte[64 << 20];
        byte[] payload = Bytes(17 << 20, 1);
        payload.AsSpan(0, 1 << 20).CopyTo(state);
        await CommitAsync(
            new(program, CommitKind.Append)
            {
                Snapshot = new StoredEntry(1, Now, state),
                Entry = new StoredEntry(2, Now, payload),
                Results = [new("key", Now.AddDays(1), payload)],
            }
        );
        Assert.InRange(Database.Scalar("SELECT length(data) FROM iridium_snapshot"), 1, 2 << 20);
        StoredProgram stored = await Store.History.LoadAsync(program);
        Assert.True(stored.Snapshot!.Value.Data.Span.SequenceEqual(state));
        Assert.True(stored.Entries.Single().Data.Span.SequenceEqual(payload));
        Assert.True((await Store.Results.FindAsync(program, "key", Now))!.Data.Span.SequenceEqual(payload));
    }

    private async Task<long> CountedBytesAsync()
    {
        TenantUsage usage = await UsageAsync();
        return usage.StoredBytes + usage.HistoryBytes;
    }

    /// <summary>The size of all rows, and of the two blobs that the origin names.</summary>
    private long DataBytes() =>
        2 * 400 * Database.Count("iridium_origin")
        + StoreTable
            .All.Append(StoreTable.Programs)
            .Sum(table =>
                Database.Scalar($"SELECT COALESCE(SUM({StoreTable.Expand(table.Size)}), 0) FROM {table.Name} r")
            );
}
