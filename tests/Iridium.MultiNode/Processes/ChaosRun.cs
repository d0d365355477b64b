using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Iridium.MultiNode.Processes;

/// <summary>
/// The options that <c>scripts/dev/chaos</c> has given to a story, its random choices and its timeline.
/// </summary>
internal sealed class ChaosRun
{
    private readonly ConcurrentQueue<string> _timeline = [];
    private readonly long _began = Stopwatch.GetTimestamp();

    public ChaosRun() => Random = new Random(Seed);

    public int Seed { get; } = (int)Setting("CHAOS_SEED", Random.Shared.Next(1_000_000));

    public double Minutes { get; } = Setting("CHAOS_MINUTES", 1);

    public bool IsLowCpu { get; } = Setting("CHAOS_LOW_CPU", 0) > 0;

    public Random Random { get; }

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_began);

    public string Timeline => string.Join('\n', _timeline);

    public static double Setting(string name, double otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? double.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;

    /// <summary>Adds a line to the timeline.</summary>
    public void Note(string what)
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"{Elapsed.TotalSeconds, 8:0.0} s  {what}");
        _timeline.Enqueue(line);
        // The test runner shows output only at the end.
        if (Environment.GetEnvironmentVariable("CHAOS_LOG") is { Length: > 0 } log)
            lock (_timeline)
                File.AppendAllLines(log, [line]);
    }
}
