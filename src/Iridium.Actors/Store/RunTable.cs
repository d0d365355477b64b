using System.Text;
using Google.Protobuf;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>A run as it is listed.</summary>
/// <param name="Number">Identifies it, and ascends in the order in which runs were first written.</param>
internal sealed record ListedRun(long Number, string Program, ProgramRun Run)
{
    /// <summary>What it waits for, if its status is <see cref="RunStatus.Waiting"/> and that is known.</summary>
    public string? WaitsFor { get; init; }
}

/// <summary>Selects the newest runs that match each property that is set.</summary>
internal sealed record RunQuery(int Limit, string? Deployment = null, string? Program = null, RunStatus? Status = null)
{
    /// <summary>The highest <see cref="ListedRun.Number"/>.</summary>
    public long? From { get; init; }

    /// <summary>Only runs that have failed, whether or not they were retried or dismissed.</summary>
    public bool HasFailed { get; init; }
}

/// <summary>The list of runs. A program's own commits write its rows, so they agree with its journal.</summary>
internal sealed class RunTable(SqlDatabase database)
{
    /// <summary>About how many runs a program keeps, apart from older ones that have not ended.</summary>
    public const int MaxPerProgram = 1000;

    /// <summary>Pruning reads all runs of a program. Keys are hashes, so one run in this many does it.</summary>
    private const int PruneInterval = 256;

    private static readonly long[] FailedCodes =
    [
        (long)RunStatus.Failed,
        (long)RunStatus.Retried,
        (long)RunStatus.Dismissed,
    ];

    public static void Write(SqlTransaction transaction, PendingCommit pending, TimeSpan retention)
    {
        (ProgramCommit commit, long instance) = (pending.Commit, pending.Instance);
        foreach (ProgramRun run in commit.Runs)
        {
            transaction.Add(run.Status == RunStatus.Retried ? Retry(instance, run.Key) : Put(pending, run, retention));
            if (run.Key % PruneInterval == 0)
                transaction.Add(
                    $"""
                    DELETE FROM iridium_run WHERE instance = {instance} AND ended_at IS NOT NULL AND +number <= (
                        SELECT number FROM iridium_run WHERE instance = {instance}
                        ORDER BY +number DESC LIMIT 1 OFFSET {MaxPerProgram:literal})
                    """
                );
        }
        // A termination or a restore ends calls without running them, and may not even load their program.
        bool mayHaveOpenRuns = commit.Kind != CommitKind.Create || commit.Runs.Any(run => run.EndedAt is null);
        if (!commit.DeletesPendingCalls && !(pending.HasEnded && mayHaveOpenRuns))
            return;
        DateTimeOffset now = commit.State?.EndedAt ?? commit.SettledAt;
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = {(long)RunStatus.Cancelled}, ended_at = {now},
                expires_at = {After(now, retention)}
            WHERE instance = {instance} AND ended_at IS NULL
            """
        );
    }

    /// <summary>Follows a dismissal. A failure that has happened since then keeps them all as they are.</summary>
    public static void Dismiss(SqlTransaction transaction, long instance) =>
        transaction.Add(
            $"""
            UPDATE iridium_run SET status = {(long)RunStatus.Dismissed}
            WHERE instance = {instance} AND status = {(long)RunStatus.Failed} AND EXISTS (
                SELECT 1 FROM iridium_program WHERE instance = {instance} AND dismissed_failures >= unobserved_failures)
            """
        );

    public Task MarkRetriedAsync(long instance, long key) => database.ExecuteAsync("dismiss", Retry(instance, key));

    /// <remarks>The join hides the runs of deleted programs until they are purged.</remarks>
    public Task<IReadOnlyList<ListedRun>> ListAsync(string tenant, RunQuery query)
    {
        SqlText owner = TenantTable.IdOf(tenant);
        SqlText scope = SqlText.If(
            query.Program is null,
            $"r.tenant = {owner}",
            $"r.instance = (SELECT instance FROM iridium_program WHERE tenant = {owner} AND name = {query.Program})"
        );
        // Most runs succeed, so the index of statuses leaves those out.
        SqlText isIndexed = $"AND r.status <> {(long)RunStatus.Succeeded:literal}";
        return database.QueryAsync(
            $"""
            SELECT r.*, p.name FROM iridium_run r CROSS JOIN iridium_program p
            WHERE p.instance = r.instance AND {CatalogTable.IsVisible} AND {scope}
                AND r.number <= {query.From ?? long.MaxValue}
                {SqlText.If(query.Deployment is not null, $"AND r.deployment = {query.Deployment}")}
                {SqlText.If(query.Status is not null, $"AND r.status = {(long?)query.Status}")}
                {SqlText.If(query.Status is not (null or RunStatus.Succeeded), isIndexed)}
                {SqlText.If(query.HasFailed, $"AND r.status IN {FailedCodes}")}
            ORDER BY {SqlText.If(query.Program is null, $"r.number", $"+r.number")} DESC LIMIT {query.Limit}
            """,
            row => new ListedRun(row.Long("number"), row.Text("name"), Read(row))
        );
    }

    private static DateTimeOffset? After(DateTimeOffset? end, TimeSpan retention) =>
        DateTimeOffset.MaxValue - end > retention ? end + retention : null;

    /// <summary>The row gives up its key, so that the continuation of its call gets a row of its own.</summary>
    private static SqlText Retry(long instance, long key) =>
        $"""
            UPDATE iridium_run SET status = {(long)RunStatus.Retried}, key = number
            WHERE instance = {instance} AND key = {key} AND ended_at IS NOT NULL
            """;

    private static SqlText Put(PendingCommit pending, ProgramRun run, TimeSpan retention) =>
        $"""
            INSERT INTO iridium_run (tenant, deployment, instance, key, started_at, output_start, cause,
                status, ended_at, expires_at, output_end, outcome, traceback)
            VALUES ({TenantTable.IdOf(pending.Tenant)}, {pending.Commit.Program.Origin.Deployment}, {pending.Instance},
                {run.Key}, {run.StartedAt}, {run.OutputStart}, {run.Cause.ToByteArray()}, {(long)run.Status},
                {run.EndedAt}, {After(run.EndedAt, retention)}, {run.OutputEnd}, {run.Outcome:encoded},
                {run.Traceback:encoded})
            ON CONFLICT (instance, key) DO UPDATE SET status = excluded.status, ended_at = excluded.ended_at,
                expires_at = excluded.expires_at, output_end = excluded.output_end, outcome = excluded.outcome,
                traceback = excluded.traceback
            """;

    private static ProgramRun Read(SqlRow row) =>
        new(
            row.Long("key"),
            RunCause.Parser.ParseFrom(row.Bytes("cause")),
            row.Time("started_at"),
            row.Long("output_start")
        )
        {
            Status = (RunStatus)row.Int("status"),
            EndedAt = row.TimeOrNull("ended_at"),
            OutputEnd = row.LongOrNull("output_end"),
            Outcome = row.Decoded("outcome"),
            Traceback = row.Decoded("traceback"),
        };
}
