using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Runs scripts on a bare machine, whose fuel and meter a test can read.</summary>
internal static class Scripts
{
    public static long FuelOf(string source) => Run(source).FuelUsed;

    /// <summary>Runs a script, and asserts that it completes.</summary>
    public static PythonMachine Run(string source)
    {
        PythonMachine machine = Start(source);
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        return machine;
    }

    public static PythonMachine Start(string source) =>
        new(
            Verifier.Verify(PythonScript.Compile(source).Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!
        );
}
