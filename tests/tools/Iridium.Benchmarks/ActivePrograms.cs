using System.Diagnostics.Metrics;

namespace Iridium.Benchmarks;

/// <summary>Follows the metric of the programs in this process's memory. Create it before the node.</summary>
internal sealed class ActivePrograms : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource? _none;
    private long _count;

    public ActivePrograms()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is { Meter.Name: "Iridium", Name: "iridium.program.active" })
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>((_, change, _, _) => Add(change));
        _listener.Start();
    }

    /// <summary>Completes when no program is active.</summary>
    public Task WhenNone()
    {
        lock (_lock)
            return _count == 0
                ? Task.CompletedTask
                : (_none ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    public void Dispose() => _listener.Dispose();

    private void Add(long change)
    {
        lock (_lock)
        {
            if ((_count += change) > 0)
                return;
            _none?.SetResult();
            _none = null;
        }
    }
}
