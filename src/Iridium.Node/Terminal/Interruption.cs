using System.Runtime.InteropServices;
using Iridium.Node.Options;
using Microsoft.Extensions.Hosting;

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

    private Interruption() =>
        _signals = [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
        ];

    public CancellationToken Token => _source.Token;

    /// <summary>Runs a command. If it ends as interrupted, the exit code is that of the signal.</summary>
    public static async Task<ExitCode> RunAsync(Func<Interruption, Task<ExitCode>> command)
    {
        using var interruption = new Interruption();
        try
        {
            return await command(interruption) is var code and not ExitCode.Interrupted ? code : interruption._code;
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            return interruption._code;
        }
    }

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

/// <summary>
/// Replaces the default lifetime of a host, which would take over Ctrl+C and SIGTERM from their owner.
/// </summary>
internal sealed class UnattendedLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
