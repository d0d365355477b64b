using System.Runtime.InteropServices;
using Iridium.Node.Options;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary>Ends the program in order at the first signal, and at once at the second.</summary>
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
        // A terminal that is closed ends the input and hangs up, and its shell hangs up once more.
        context.Cancel = result.Code is null || signal == PosixSignal.SIGHUP;
        result.End(code);
    }));
}
