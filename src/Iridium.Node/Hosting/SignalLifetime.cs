using System.Runtime.InteropServices;
using Iridium.Node.Options;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary>Shuts down gracefully on the first signal, and exits immediately on the second.</summary>
internal sealed class SignalLifetime(ShutdownResult result) : IHostLifetime, IDisposable
{
    private readonly List<PosixSignalRegistration> _signals = [];

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        On(PosixSignal.SIGTERM, ExitCode.Ok);
        On(PosixSignal.SIGHUP, ExitCode.Ok);
        On(PosixSignal.SIGINT, ExitCode.Interrupted);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _signals.ForEach(signal => signal.Dispose());

    private void On(PosixSignal signal, ExitCode code) => _signals.Add(PosixSignalRegistration.Create(signal, context =>
            {
                // Closing a terminal sends SIGHUP twice: once from the terminal and once from its shell.
                context.Cancel = result.Code is null || signal == PosixSignal.SIGHUP;
                result.End(code);
            }));
}
