using System.Diagnostics;
using Iridium.Actors;

namespace Iridium.Benchmarks.Durable;

/// <summary>
/// Whether retention keeps up. A node writes as fast as it can, all that it has written is then made to expire, and
/// the same node deletes it.
/// </summary>
internal sealed class RetentionBenchmark : IBenchmark
{
    private const int Callers = 1000;

    private static readonly string Month = BenchmarkStore.Interval(TimeSpan.FromDays(30));

    private const string Source = """
        from iridium import end, me
        def add(amount): return amount
        def finish(): end(me())
        """;

    public string Verb => "retention";

    public string Summary => "expired rows deleted, beside the rate at which they are written: --filter results, ended";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(settings =>
        {
            settings.Store.Location = store.Location;
            settings.Node.PassivateAfter = TimeSpan.FromSeconds(2);
        });
        node.Client.DeployAsync("keyed", new ProgramSource(Source, "keyed.py")).Wait();
        int calls = 0;
        if (options.Wants("results"))
        {
            yield return Compare(
                "results",
                options.Scaled(100_000),
                number =>
                    node.Client.GetProgram("keyed", $"{number % 100}")
                        .CallAsync<int>("add", [1], new CallOptions { IdempotencyKey = $"{Guid.NewGuid()}" }),
                $"UPDATE iridium_call SET expires_at = expires_at - {Month}",
                "SELECT COUNT(*) FROM iridium_call"
            );
        }
        if (options.Wants("ended"))
        {
            yield return Compare(
                "ended programs",
                options.Scaled(10_000),
                number => node.Client.GetProgram("keyed", $"ending-{number}").CallAsync<object?>("finish", []),
                $"UPDATE iridium_program SET ended_at = ended_at - {Month}",
                "SELECT (SELECT COUNT(*) FROM iridium_tombstone) + COUNT(*) FROM iridium_program "
                    + "WHERE name LIKE 'keyed/ending-%'"
            );
        }

        Figure Compare(string name, int count, Func<int, Task> write, string expire, string remaining)
        {
            Write(count / 2, write);
            double written = Write(count, write);
            WaitUntilZero("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL");
            long rows = Read(remaining);
            store.Execute(expire);
            // The time includes the wait for the next sweep, as it does whenever a backlog begins.
            long start = Stopwatch.GetTimestamp();
            WaitUntilZero(remaining);
            double deleted = rows / Stopwatch.GetElapsedTime(start).TotalSeconds;
            return new Figure($"{name} deleted, {BenchmarkStore.Kind}", deleted, "1/s", "written", written, 0, "2");
        }

        double Write(int count, Func<int, Task> write)
        {
            long start = Stopwatch.GetTimestamp();
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = Callers };
            Parallel.ForAsync(0, count, parallel, (_, _) => new(write(Interlocked.Increment(ref calls)))).Wait();
            return count / Stopwatch.GetElapsedTime(start).TotalSeconds;
        }

        long Read(string sql) => Convert.ToInt64(store.Execute(sql));

        void WaitUntilZero(string sql)
        {
            while (Read(sql) > 0)
                Thread.Sleep(100);
        }
    }
}
