using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Vm.Jit;

/// <summary>
/// An engine that interprets cold code and compiles hot code. A region becomes hot when it has used enough fuel, and is
/// compiled in the background while the interpreter continues. Compiled code returns to the interpreter for rare cases,
/// so both engines agree on faults, effects and text by construction, and on everything else by test.
/// </summary>
public sealed class JitEngine : IEngine
{
    /// <summary>
    /// The default threshold for compiling a region. Compiling takes about a millisecond, as does interpreting this
    /// many instructions.
    /// </summary>
    public const int DefaultHotFuel = 500_000;

    /// <summary>The fuel that cold code runs for before the engine checks again for compiled code.</summary>
    private const int ColdFuel = 256;

    /// <summary>The free stack slots provided on entry to compiled code, if the limit allows.</summary>
    private const int ReservedSlots = 32;

    private readonly TieringPolicy _tiering;

    /// <summary>Creates an engine.</summary>
    /// <param name="compileLater">
    /// Runs a compilation later, on any thread. If null, code is compiled synchronously.
    /// </param>
    /// <param name="hotFuel">The interpreted fuel at which a region becomes hot.</param>
    public JitEngine(Action<Action>? compileLater = null, int hotFuel = DefaultHotFuel) =>
        _tiering = new TieringPolicy(compileLater ?? (compile => compile()), hotFuel);

    /// <summary>Whether the runtime supports dynamic code. If not, the engine only interprets.</summary>
    public static bool IsSupported => RuntimeFeature.IsDynamicCodeSupported;

    /// <summary>Equals <see cref="IsSupported"/> unless a test overrides it.</summary>
    internal bool Compiles { get; init; } = IsSupported;

    /// <summary>Whether any of the image's code has been compiled yet.</summary>
    public static bool HasCompiled(VerifiedImage image) =>
        image.Decoded is DecodedProgram { JitState: CompiledProgram { HasCode: true } };

    /// <inheritdoc/>
    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(fuel, 1);
        if (!Compiles)
            return Interpreter.Instance.Run(machine, fuel, effects);
        if (!machine.CanRun)
            return machine.Last with { FuelUsed = 0 };
        return machine is AssemblyMachine assembly
            ? RunRegions(assembly, fuel, effects)
            : machine.RunSlice(fuel, effects, _tiering);
    }

    /// <summary>Runs a slice, and switches between compiled regions and the interpreter.</summary>
    private RunResult RunRegions(AssemblyMachine machine, long fuel, List<VmEffect> effects)
    {
        long outputEnd = machine.Output + machine.Limits.SliceOutputBytes;
        if (IsCold(machine.Program))
        {
            RunResult interpreted = Interpreter.Continue(machine, fuel, effects, outputEnd);
            machine.Program.ColdFuel += interpreted.FuelUsed;
            return interpreted;
        }
        CompiledProgram program = CompiledProgram.Of(machine.Program);
        long left = fuel;
        machine.EnsureIntegers();
        if (program.Program.UsesFloats)
            machine.EnsureFloats();
        bool mayEnd = false;
        while (true)
        {
            int region = program.RegionOf(machine.Index);
            bool canRun = left > 0 && machine.Index < program.Program.Length;
            if (
                program.At(region) is { } compiled
                && canRun
                && compiled.Entries[machine.Index - compiled.Start] is >= 0 and short entry
            )
            {
                mayEnd = Enter(machine, program, region, compiled, entry, ref left);
                if (mayEnd && left <= 0)
                    break;
                if (mayEnd)
                    continue;
            }
            // The interpreter takes over, at least until the next point where a slice can end.
            long max = program.HasCode ? ColdFuel : long.MaxValue;
            long cold = Math.Min(left, program.At(region) is null ? max : 1);
            RunResult result = Interpreter.Continue(machine, cold, effects, outputEnd);
            left -= result.FuelUsed;
            if (program.Heat(region, result.FuelUsed, _tiering.HotFuel))
                CompileLater(program, region);
            if (result.Stop != Stop.OutOfFuel)
                return machine.Last = result with { FuelUsed = fuel - left };
            if (left <= 0 || machine.Output >= outputEnd)
                break;
        }
        return machine.Last = new RunResult(Stop.OutOfFuel, Fault.None, 0, fuel - left);
    }

    /// <summary>
    /// Whether the program has used too little fuel for any region to be hot. Partitioning a long program takes longer
    /// than most runs.
    /// </summary>
    private bool IsCold(DecodedProgram program) =>
        program is { Length: > RegionPartitioner.MaxWords, JitState: null } && program.ColdFuel < _tiering.HotFuel;

    /// <summary>Compiles a whole program immediately, for tests and benchmarks.</summary>
    /// <param name="checksFuel">
    /// If false, jumps are free and never end a slice. Used to measure the cost of metering.
    /// </param>
    /// <param name="speculates">Whether registers can be assumed to hold constants.</param>
    internal static void CompileAll(VerifiedImage image, bool checksFuel = true, bool speculates = true)
    {
        CompiledProgram program = CompiledProgram.Of(DecodedProgram.Of(image));
        for (int region = 0; region < program.RegionCount; region++)
            Compile(program, region, checksFuel, speculates);
    }

    private void CompileLater(CompiledProgram program, int region, bool speculates = true) =>
        _tiering.CompileLater(() => Compile(program, region, checksFuel: true, speculates));

    private static void Compile(CompiledProgram program, int region, bool checksFuel = true, bool speculates = true)
    {
        (int start, int end) = program.BoundsOf(region);
        if (end > start)
            program.Install(region, RegionCompiler.Compile(program.Program, start, end, checksFuel, speculates));
    }

    /// <returns>Whether a slice can end at the exit point.</returns>
    private bool Enter(
        AssemblyMachine machine,
        CompiledProgram program,
        int region,
        CompiledRegion compiled,
        short entry,
        ref long left
    )
    {
        // Compiled code cannot grow the stack; with too few free slots it would return for every push.
        if (compiled.UsesStack && machine.Depth + ReservedSlots > machine.StackArray.Length)
            machine.TryReserve(machine.Depth, ReservedSlots);
        long now = compiled.Code(
            machine,
            ref MemoryMarshal.GetArrayDataReference(machine.IntegerFile),
            ref MemoryMarshal.GetArrayDataReference(machine.FloatFile),
            left,
            entry
        );
        if (now == CompiledRegion.GuardFailed)
        {
            if (compiled.CountGuardFailure())
                CompileLater(program, region, speculates: false);
            return false;
        }
        bool mayEnd = machine.Index < 0;
        if (mayEnd)
            machine.Index = ~machine.Index;
        machine.Fuel += left - now;
        left = now;
        return mayEnd;
    }
}
