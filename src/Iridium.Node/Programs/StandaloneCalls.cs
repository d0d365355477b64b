using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Node.Programs;

/// <summary>
/// Completes the host calls of a script that runs without a node. It can sleep; any other host call raises an error.
/// </summary>
internal sealed class StandaloneCalls(Machine machine, ConsoleHost host)
{
    private PythonCalls? _calls;

    /// <exception cref="OperationCanceledException">The wait was interrupted.</exception>
    public void Complete(CancellationToken interrupted)
    {
        host.Flush();
        _calls ??= new PythonCalls((PythonMachine)machine, Palladium.Limits.Default, Naming.Default, host: null);
        Task<object?> call = _calls.Host.Begin(
            machine.PendingRequest!.Value,
            TimeProvider.System,
            CancellationToken.None
        );
        Task.WaitAny([call], interrupted);
        _calls.CompleteHostCall(call);
    }
}
