using Iridium.Actors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;

namespace Iridium.Node.Programs;

/// <summary>Answers the calls of a script that runs without a node. It may sleep, and start programs: they get a node
/// within this process when the first is wanted. There are no functions of C#, and a call of one says so.</summary>
/// <param name="fuel">Instructions that those programs may take together.</param>
internal sealed class ScriptCalls(Machine machine, ConsoleHost host, long fuel) : IDisposable
{
    private ProgramCalls? _calls;
    private LocalPrograms? _node;

    /// <exception cref="OperationCanceledException">It was interrupted, or the fuel is used up.</exception>
    public void Answer(HostRequest request, CancellationToken interrupted)
    {
        host.Flush();
        if (_node is null && request.Call![0].String?.StartsWith(ProgramsModule.Prefix, StringComparison.Ordinal) == true)
            StartNode();
        _calls ??= new ProgramCalls(machine, Palladium.Limits.Default, Naming.Default, host: null, _node?.Programs);
        using CancellationTokenSource stop = StopOf(interrupted);
        Task<object?> call = _calls.CallHost(CancellationToken.None);
        Task.WaitAny([call], stop.Token);
        _calls.CompleteHostCall(call);
    }

    /// <summary>Waits until no call is under way, and names the timers that are left.</summary>
    /// <inheritdoc cref="Answer"/>
    public void Finish(TextWriter errors, CancellationToken interrupted)
    {
        if (_node is null) return;
        host.Flush();
        using CancellationTokenSource stop = StopOf(interrupted);
        foreach (string call in _node.Finish(stop.Token))
            errors.WriteLine(Shell.TextSanitizer.Of($"{call} was sent for later, and is dropped: only a node waits for timers."));
    }

    public void Dispose() => _node?.Dispose();

    private CancellationTokenSource StopOf(CancellationToken interrupted) =>
        CancellationTokenSource.CreateLinkedTokenSource(interrupted, _node?.Exhausted ?? default);

    private void StartNode()
    {
        _calls = null;
        _node = new LocalPrograms(new ProgramFile("main.py", machine.Image.ToBytes()), machine.Limits, fuel, text =>
        {
            host.Perform([new VmEffect.Print(text)]);
            host.Flush();
        });
    }
}
