namespace Iridium.Vm.Execution;

/// <summary>
/// The reference engine, which defines how programs behave. It dispatches over decoded words, keeps hot values in
/// locals, and leaves the loop for rare operations.
/// </summary>
/// <remarks>
/// Straight-line code needs no fuel accounting. <c>budget</c> is the remaining fuel plus the index of the current word,
/// so each step spends fuel implicitly and a taken jump adds its distance. The budget is checked only where the pc can
/// move backward. The unchecked references into the registers and code are safe because decoding has validated every
/// index.
/// </remarks>
public sealed partial class Interpreter : IEngine
{
    /// <summary>The shared interpreter. It is stateless and thread-safe.</summary>
    public static Interpreter Instance { get; } = new();

    private Interpreter() { }

    /// <inheritdoc/>
    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(fuel, 1);
        return machine.CanRun ? machine.RunSlice(fuel, effects, tiering: null) : machine.Last with { FuelUsed = 0 };
    }

    /// <summary>
    /// Continues a slice that another engine started. With fuel of 1 or less, runs to the next point where a slice can
    /// end.
    /// </summary>
    internal static RunResult Continue(AssemblyMachine machine, long fuel, List<VmEffect> effects, long outputEnd) =>
        Begin<Freely>(machine, fuel, effects, outputEnd);

    internal static RunResult StepOnce(AssemblyMachine machine, List<VmEffect> effects) =>
        Begin<ByStep>(machine, 1, effects, long.MaxValue);

    /// <summary>Stores rarely used values in the machine to keep CPU registers free for the loop.</summary>
    private static RunResult Begin<TMode>(AssemblyMachine machine, long fuel, List<VmEffect> effects, long outputEnd)
        where TMode : struct, IMode
    {
        machine.EnsureIntegers();
        if (machine.Program.UsesFloats)
            machine.EnsureFloats();
        machine.SliceFuel = fuel;
        machine.SliceEffects = effects;
        machine.SliceOutputEnd = outputEnd;
        Loop<TMode>(machine, fuel);
        machine.SliceEffects = null;
        return machine.Last;
    }

    /// <summary>Runs exactly the given number of instructions, or fewer if the machine stops first.</summary>
    public static RunResult Step(Machine machine, long instructions, List<VmEffect> effects)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(instructions, 1);
        if (!machine.CanRun)
            return machine.Last with { FuelUsed = 0 };
        RunResult result = default;
        long used = 0;
        for (long count = 0; count < instructions && result.Stop == Stop.OutOfFuel; count++)
        {
            result = machine.RunInstruction(effects);
            used += result.FuelUsed;
        }
        return result with { FuelUsed = used };
    }

    /// <summary>A compile-time switch, so that normal execution pays nothing for single-stepping.</summary>
    private interface IMode
    {
        static abstract bool StopsEverywhere { get; }
    }

    private readonly struct Freely : IMode
    {
        public static bool StopsEverywhere => false;
    }

    private readonly struct ByStep : IMode
    {
        public static bool StopsEverywhere => true;
    }
}
