using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>The store's instruments on the meter <c>Iridium</c>.</summary>
internal static class StoreMetrics
{
    private static readonly Meter Meter = Diagnostics.Telemetry.Meter;

    private static readonly Counter<long> Transactions = Meter.CreateCounter<long>(
        "iridium.store.transactions",
        "{transaction}",
        "Write transactions. One transaction can hold the commits of many programs."
    );

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "iridium.store.commit.duration",
        "s",
        "The duration of a write transaction, including the wait for locks and for the disk.",
        tags: null,
        new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10],
        }
    );

    public static Counter<long> Rewinds { get; } =
        Meter.CreateCounter<long>(
            "iridium.store.rewinds",
            "{rewind}",
            "How often this node has found that the store had gone back in time, and so had lost commits."
        );

    public static void RecordTransaction(string system, string operation, long startTimestamp, Exception? error)
    {
        if (!Transactions.Enabled && !Duration.Enabled)
            return;
        var tags = new TagList { { "db.system.name", system }, { "db.operation.name", operation } };
        if (error is not null)
            tags.Add("error.type", error.GetType().FullName);
        Transactions.Add(1, tags);
        Duration.Record(Stopwatch.GetElapsedTime(startTimestamp).TotalSeconds, tags);
    }
}
