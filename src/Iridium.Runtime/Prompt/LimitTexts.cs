using Iridium.Palladium;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Prompt;

/// <summary>Adds the names of the tool's settings to messages about a machine's limits.</summary>
internal static class LimitTexts
{
    /// <summary>
    /// Returns <see cref="PythonTraceback.Of"/>, followed by the setting of the limit that was exceeded.
    /// </summary>
    public static string? Traceback(Machine machine)
    {
        if (PythonTraceback.Of(machine) is not { } traceback)
            return null;
        string memory =
            $"iridium.vm.max-heap-bytes (in the file of --config) allows {machine.Limits.HeapBytes} bytes of memory.\n";
        return machine.State switch
        {
            { Fault: Fault.HeapLimit } => $"{traceback.TrimEnd()} {memory}",
            { Fault: Fault.OutputLimit } =>
                $"{traceback.TrimEnd()} iridium.vm.output.total allows {machine.Limits.OutputBytes} bytes.\n",
            { Stop: Stop.Raised } when machine is PythonMachine { Values.IsOutOfMemory: true } => traceback + memory,
            { Fault: Fault.WorkLimit } =>
                $"{traceback.TrimEnd()} One operation may cost {machine.Limits.InstructionFuel} fuel.\n",
            _ => traceback,
        };
    }
}
