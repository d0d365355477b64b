using System.Runtime.InteropServices;
using Iridium.Node.Options;

namespace Iridium.Node.Terminal;

/// <summary>
/// Turns the first Ctrl+C or SIGTERM into a cancellation, so that output is flushed. The second one terminates the
/// process.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly PosixSignalRegistration[] _signals;
    private volatile CancellationTokenSource _source = new();
    private ExitCode _code = ExitCode.Interrupted;

    public Interruption() =>
        _signals = [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
        ];

    public CancellationToken Token => _source.Token;

    /// <summary>Replaces <see cref="ExitCode.Interrupted"/> by the code of the signal that was received.</summary>
    public ExitCode CodeOf(ExitCode ended) => ended == ExitCode.Interrupted ? _code : ended;

    /// <summary>
    /// Returns a token for the next Ctrl+C after one was handled; <see langword="null"/> after SIGTERM, which is final.
    /// </summary>
    public CancellationToken? Rearm() => _code == ExitCode.Terminated ? null : (_source = new()).Token;

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals)
            signal.Dispose();
        _source.Dispose();
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = !_source.IsCancellationRequested;
        if (signal.Signal == PosixSignal.SIGTERM)
            _code = ExitCode.Terminated;
        StandardStreams.StopWaiting();
        _source.Cancel();
    }
}
