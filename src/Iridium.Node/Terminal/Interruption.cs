using System.Runtime.InteropServices;
using Iridium.Node.Options;

namespace Iridium.Node.Terminal;

/// <summary>Ctrl+C and SIGTERM: what runs ends in order, and shows what it has printed. The second one ends the
/// process, whatever it waits for.</summary>
internal sealed class Interruption : IDisposable
{
    private readonly PosixSignalRegistration[] _signals;
    private volatile CancellationTokenSource _source = new();
    private ExitCode _code = ExitCode.Interrupted;

    public Interruption() => _signals =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
    ];

    public CancellationToken Token => _source.Token;

    /// <summary>The exit code of something that ended by itself, or because of a signal.</summary>
    public ExitCode CodeOf(ExitCode ended) => ended == ExitCode.Interrupted ? _code : ended;

    /// <summary>Ctrl+C was dealt with: the next one is a first one again. Null after SIGTERM, which is final.</summary>
    public CancellationToken? Rearm() => _code == ExitCode.Terminated ? null : (_source = new()).Token;

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals) signal.Dispose();
        _source.Dispose();
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = !_source.IsCancellationRequested;
        if (signal.Signal == PosixSignal.SIGTERM) _code = ExitCode.Terminated;
        StandardStreams.StopWaiting();
        _source.Cancel();
    }
}
