using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Iridium.Benchmarks.Durable;

/// <summary>A cluster of three processes, with a durable program on the third that prints continuously.</summary>
internal sealed class Failover : IDisposable
{
    private readonly BenchmarkStore _store = new();
    private readonly Process _shell;
    private readonly string _victim;
    private bool _isPaused;
    private long _lastLine;
    private double _longestSilence;

    private Failover(bool isBusy)
    {
        string root = Start.StartBenchmark.Root();
        string config = Path.Combine(_store.Folder, "store.conf"),
            ticker = Path.Combine(_store.Folder, "ticker.py");
        File.WriteAllText(config, $"iridium.store.location = \"{_store.Location}\"");
        File.WriteAllText(ticker, "import time\nwhile True:\n    print('tick')\n    time.sleep(0.02)\n");
        _shell = Process.Start(
            new ProcessStartInfo(
                Start.StartBenchmark.PrecompileTool(),
                ["dev", "--nodes=3", $"--config={config}", $"--data-root-dir={_store.Folder}"]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _shell.BeginErrorReadLine();
        for (int news = 0; news < 5; news++)
            Read("node. joined|Hello from");
        Type($"!spawn {ticker} --durable --on node3");
        _victim = Read(@"on node3 \(process (\d+)").Groups[1].Value;
        for (int node = 1; isBusy && node <= 2; node++)
            Type($"!spawn {root}/src/samples/endless.iasm --on node{node}");
        Ticks(150);
    }

    /// <summary>The longest silence that the subscriber sees, in seconds.</summary>
    /// <param name="fault">A command of the shell, or a signal for the program's node.</param>
    /// <param name="isBusy">Other programs keep two cores busy.</param>
    public static double Measure(string fault, bool isBusy)
    {
        using var cluster = new Failover(isBusy) { _longestSilence = 0, _isPaused = fault == "STOP" };
        if (fault.StartsWith('!'))
            cluster.Type(fault);
        else
            cluster.Signal(fault);
        cluster.Read("resumed on node[12]");
        cluster.Ticks(20);
        return cluster._longestSilence;
    }

    public void Dispose()
    {
        if (_isPaused)
            Signal("KILL");
        Type("!quit");
        _shell.StandardOutput.ReadToEnd();
        _shell.WaitForExit();
        _shell.Dispose();
        _store.Dispose();
    }

    private void Type(string line) => _shell.StandardInput.WriteLine(line);

    private void Signal(string name) => Process.Start("kill", ["-s", name, _victim]).WaitForExit();

    private void Ticks(int count)
    {
        for (; count > 0; count--)
            Read(@"\| tick");
    }

    private Match Read(string pattern)
    {
        while (_shell.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(5)).Result is { } line)
        {
            if (line.EndsWith("| tick", StringComparison.Ordinal))
            {
                _longestSilence = Math.Max(_longestSilence, Stopwatch.GetElapsedTime(_lastLine).TotalSeconds);
                _lastLine = Stopwatch.GetTimestamp();
            }
            if (Regex.Match(line, pattern) is { Success: true } match)
                return match;
        }
        throw new InvalidOperationException($"The cluster exited before it printed: {pattern}");
    }
}
