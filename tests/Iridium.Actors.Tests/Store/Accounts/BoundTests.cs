using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Xunit.Sdk;

namespace Iridium.Actors.Tests.Store;

/// <summary>The bound of a transaction, which <see cref="TransactionBoundAttribute"/> applies to every test.</summary>
public sealed class BoundTests : StoreTest
{
    private const int Rows = 17_000;

    private static readonly SqlText Numbers = $"""
        WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {Rows:literal})
        """;

    private readonly TransactionBoundAttribute _guard = new() { CountsOnPurpose = true };

    public BoundTests()
    {
        Database.Execute("CREATE TABLE sample (n BIGINT)");
        _guard.Before(null!);
    }

    [Fact]
    public async Task A_transaction_that_changes_too_many_rows_commits_and_fails_its_test()
    {
        await WriteAsync(write => write.Add($"INSERT INTO sample {Numbers} SELECT n FROM numbers"));

        Assert.Equal(Rows, Database.Count("sample"));
        Assert.Matches($"for the tenant {Tenant} had 170\\d\\d rows .* INSERT INTO sample", Report());
    }

    [Fact]
    public async Task A_transaction_that_reads_too_many_rows_fails_its_test_even_if_its_error_is_handled()
    {
        await Assert.ThrowsAsync<TimeZoneNotFoundException>(() =>
            Store.Database.ReadAsync<bool>(
                NodeTask.Polling,
                async read =>
                {
                    await read.QueryAsync<long>($"{Numbers} SELECT n FROM numbers");
                    throw new TimeZoneNotFoundException();
                },
                operation: TransactionBoundAttribute.OnPurpose
            )
        );

        Assert.Contains($"for the node's task Polling had {Rows} rows", Report());
    }

    [Fact]
    public async Task The_bytes_of_arguments_and_of_results_add_up()
    {
        byte[] value = new byte[1 << 20];

        await WriteAsync(write => Enumerable.Range(0, 7).Select(_ => write.Add<byte[]>($"SELECT {value}")).ToList());
        _guard.After(null!);
        await WriteAsync(write => Enumerable.Range(0, 9).Select(_ => write.Add<byte[]>($"SELECT {value}")).ToList());

        Assert.Matches("had 1\\d rows and 1887\\d{4} bytes", Report());
    }

    [Fact]
    public async Task The_bytes_of_deleted_rows_count()
    {
        await Store.OpenAsync();
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 17)
            INSERT INTO iridium_journal (tenant, instance, sequence, written_at, checksum, data)
            SELECT 1, 1, i, {TestStore.Time(Now)}, 0, @bytes FROM n
            """,
            new byte[1 << 20]
        );

        await WriteAsync(write => write.Add($"DELETE FROM iridium_journal WHERE tenant = 1"));

        Assert.Matches("had \\d+ rows and 1782\\d{4} bytes.* DELETE FROM iridium_journal", Report());
    }

    [Fact]
    public async Task The_bytes_of_updated_notices_count()
    {
        await Store.OpenAsync();
        Database.Execute(
            """
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 17)
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, arguments)
            SELECT 1, 'k' || i, 'watch', 'p', 'waiting', @bytes FROM n
            """,
            new byte[1 << 20]
        );

        await WriteAsync(write => write.Add($"UPDATE iridium_inbox AS n SET attempts = 1 WHERE n.tenant = 1"));

        Assert.Matches("had \\d+ rows and 1782\\d{4} bytes.* UPDATE iridium_inbox", Report());
    }

    [Fact]
    public async Task A_commit_of_the_largest_input_result_snapshot_and_image_fits()
    {
        int payload = new IridiumOptions().Limits.MaxPayloadBytes;
        ProgramRecord program = await CreateAsync("large");

        await CommitAsync(
            new ProgramCommit(program with { Origin = program.Origin with { Version = 1 } }, CommitKind.Append)
            {
                Entry = Entry(2, payload),
                Snapshot = Entry(2, payload + 1),
                State = Passivated,
                OriginBlobs = [Bytes(Vm.Isa.Limits.MaxImageBytes, seed: 2)],
                Results = [new StoredResult("key", Now.AddDays(1), Bytes(payload, seed: 1))],
            }
        );

        Assert.NotEqual(0, Database.Count("iridium_blob_piece"));
        Assert.Equal(2, (await Store.History.LoadAsync(program)).Snapshot?.SequenceNr);
        _guard.After(null!);
    }

    private Task WriteAsync<T>(Func<SqlTransaction, T> add) =>
        Store.Database.WriteAsync(Tenant, TransactionBoundAttribute.OnPurpose, write =>
            ValueTask.FromResult(add(write))
        );

    private string Report() => Assert.Throws<XunitException>(() => _guard.After(null!)).Message;
}
