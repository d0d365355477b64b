using Akka.Configuration;
using Iridium.Actors;
using Iridium.Vm.Isa;

namespace Iridium.Node.Options;

/// <summary>Reads the options of Iridium.Actors for the parts of the tool that run without a node.</summary>
internal static class RuntimeOptions
{
    /// <exception cref="ConfigurationException">A value is invalid. The message names its key.</exception>
    public static IridiumOptions From(Config config)
    {
        var options = new IridiumOptions();
        options.ReadHocon(config);
        return options;
    }

    /// <summary>Returns the limits of a machine that the tool creates itself.</summary>
    public static Limits ToLimits(this VmOptions vm) =>
        new()
        {
            HeapBytes = vm.MaxHeapBytes,
            StackSlots = vm.MaxStackSlots,
            OutputBytes = vm.Output.Total,
        };
}
