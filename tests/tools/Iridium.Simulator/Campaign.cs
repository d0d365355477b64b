using System.Diagnostics;
using System.Diagnostics.Metrics;
using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Simulator;

/// <summary>Runs consecutive seeds, and reports progress, failures and the branches that none has reached.</summary>
internal sealed class Campaign
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly HashSet<RareBranch> _reached = [];

    /// <summary>A crashed node disposes of nothing, and its meters would keep the whole run in memory.</summary>
    private readonly List<Meter> _metersOfNodes = [];
    private TimeSpan _reportedAt;
    private TimeSpan _simulated;
    private long _events;
    private long _transactions;
    private int _seeds;
    private int _failures;

    public required int FirstSeed { get; init; }

    public required int MaxSeeds { get; init; }

    public required TimeSpan MaxTime { get; init; }

    public required Focus Focus { get; init; }

    public bool PrintsTrace { get; init; }

    public bool PrintsDigests { get; init; }

    public bool KeepsGoing { get; init; }

    /// <returns>Whether all seeds have passed.</returns>
    public async Task<bool> RunAsync()
    {
        using MeterListener listener = ListenToCoverage();
        while (_seeds < MaxSeeds && _clock.Elapsed < MaxTime && (_failures == 0 || KeepsGoing))
        {
            await RunAsync(FirstSeed + _seeds);
            if (_clock.Elapsed - _reportedAt >= ProgressInterval)
                ReportProgress();
        }
        ReportProgress();
        RareBranch[] missed = [.. Enum.GetValues<RareBranch>().Except(_reached)];
        if (_seeds > 1)
            Console.WriteLine(
                $"Rare branches that no seed has reached: {(missed is [] ? "none" : string.Join(", ", missed))}."
            );
        return _failures == 0;
    }

    private async Task RunAsync(int seed)
    {
        using var simulation = new Simulation(seed, focus: Focus);
        try
        {
            await simulation.RunAsync();
        }
        catch (Exception escaped)
        {
            simulation.Log.Fail(null, $"An event has thrown {escaped}");
        }
        _seeds++;
        _simulated += simulation.Timeline.Now;
        _events += simulation.Timeline.Events;
        _transactions += simulation.Store.Transactions;
        Report(seed, simulation);
        _metersOfNodes.ForEach(meter => meter.Dispose());
        _metersOfNodes.Clear();
    }

    private void Report(int seed, Simulation simulation)
    {
        string? failure = simulation.Log.Failure;
        IEnumerable<string> lines =
            PrintsTrace ? simulation.Log.AllLines
            : failure is not null && !KeepsGoing ? simulation.Log.RelevantLines
            : [];
        foreach (string line in lines)
            Console.WriteLine(line);
        if (PrintsDigests)
            Console.WriteLine($"Seed {seed}: {simulation.Log.Digest:x16}");
        if (failure is null)
            return;
        _failures++;
        Console.WriteLine($"Seed {seed} has failed. {failure}");
        if (!KeepsGoing)
            Console.WriteLine(
                $"Repeat it, with everything that happens: scripts/dev/simulate --seed {seed}{Focus.Options} --trace"
            );
    }

    private void ReportProgress()
    {
        _reportedAt = _clock.Elapsed;
        Console.WriteLine(
            $"{_clock.Elapsed:h\\:mm\\:ss}  {_seeds:N0} seeds from {FirstSeed}, {_simulated.TotalHours:0.0} simulated "
                + $"hours, {_events:N0} events, {_transactions:N0} transactions, {_failures} failed"
        );
    }

    private MeterListener ListenToCoverage()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == Coverage.MeterName)
                listener.EnableMeasurementEvents(instrument);
            else if (instrument.Meter.Scope is not null)
                _metersOfNodes.Add(instrument.Meter);
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => _reached.Add((RareBranch)tags[0].Value!));
        listener.Start();
        return listener;
    }
}
