using Iridium.Vm.Isa;

namespace Iridium.Vm.Tests;

internal static class TestLimits
{
    /// <summary>Very small limits, for tests that need to reach them quickly.</summary>
    public static Limits Tiny { get; } =
        new()
        {
            HeapBytes = 128,
            StackSlots = 16,
            OutputBytes = 256,
            SliceOutputBytes = 64,
            ImageBytes = 4096,
        };
}
