using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Testing;

/// <summary>
/// Installs a test's fakes whenever a program continues. Once for each slice would be too late, because one slice can
/// run both the top-level code, which defines the functions, and the first handler.
/// </summary>
internal sealed class FakingEngine(IEngine inner, TestFakes fakes, ProgramRuntime program, Action<int> spend) : IEngine
{
    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        spend(fakes.InstallFuel);
        if (machine is PythonMachine python && fakes.Install(python.Values))
            program.Current.Calls!.NoteChangeByHost();
        return inner.Run(machine, fuel, effects);
    }
}
