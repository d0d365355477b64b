using Iridium.Vm.Execution;

namespace Iridium.Vm.Jit;

/// <summary>
/// The compiled code of one region. It runs from an entry point until the fuel is used up or it reaches something that
/// only the interpreter handles, and then stores the whole state.
/// </summary>
/// <param name="r">The first integer register.</param>
/// <param name="f">The first float register.</param>
/// <param name="fuel">The remaining fuel.</param>
/// <param name="entry">The entry point's number.</param>
/// <returns>The remaining fuel, or <see cref="CompiledRegion.GuardFailed"/>.</returns>
internal delegate long RegionCode(AssemblyMachine machine, ref int r, ref double f, long fuel, int entry);

/// <summary>A compiled region and its entry points.</summary>
/// <param name="Start">The index of its first word.</param>
/// <param name="Entries">The entry number of each word, or -1.</param>
/// <param name="UsesStack">Whether the stack should have free slots on entry.</param>
internal sealed record CompiledRegion(int Start, short[] Entries, bool UsesStack, RegionCode Code)
{
    /// <summary>The result when a register does not hold its speculated constant.</summary>
    public const long GuardFailed = long.MinValue;

    /// <summary>The number of guard failures after which the region is recompiled without speculation.</summary>
    private const int MaxGuardFailures = 1000;

    private int _guardFailures;

    /// <returns>True exactly once, when the region should be recompiled without speculation.</returns>
    public bool CountGuardFailure() => Interlocked.Increment(ref _guardFailures) == MaxGuardFailures;
}

/// <summary>
/// The compiled regions of a program and the hotness of the rest. Shared by all machines that run it.
/// </summary>
internal sealed class CompiledProgram
{
    private readonly int[] _bounds;
    private readonly CompiledRegion?[] _regions;
    private readonly int[] _heat;
    private readonly int[] _requested;
    private bool _hasCode;

    public CompiledProgram(DecodedProgram program)
    {
        Program = program;
        _bounds = RegionPartitioner.Partition(program);
        _regions = new CompiledRegion?[_bounds.Length - 1];
        _heat = new int[_regions.Length];
        _requested = new int[_regions.Length];
    }

    public DecodedProgram Program { get; }

    public int RegionCount => _regions.Length;

    public bool HasCode
    {
        get => Volatile.Read(ref _hasCode);
        private set => Volatile.Write(ref _hasCode, value);
    }

    public (int Start, int End) BoundsOf(int region) => (_bounds[region], _bounds[region + 1]);

    public int RegionOf(int index)
    {
        int found = Array.BinarySearch(_bounds, index);
        return Math.Min(found >= 0 ? found : ~found - 1, _regions.Length - 1);
    }

    public CompiledRegion? At(int region) => Volatile.Read(ref _regions[region]);

    /// <summary>Records fuel that the interpreter used in a region.</summary>
    /// <returns>True exactly once, when the region should be compiled.</returns>
    public bool Heat(int region, long fuel, int hot)
    {
        // A race can lose a count, which is harmless.
        int heat = _heat[region] = (int)Math.Min(int.MaxValue, _heat[region] + fuel);
        return heat >= hot && _requested[region] == 0 && Interlocked.Exchange(ref _requested[region], 1) == 0;
    }

    public void Install(int region, CompiledRegion code)
    {
        Volatile.Write(ref _regions[region], code);
        HasCode = true;
    }

    /// <summary>Returns the JIT's state for a program. If two threads race to create it, the first wins.</summary>
    public static CompiledProgram Of(DecodedProgram program)
    {
        if (Volatile.Read(ref program.JitState) is CompiledProgram known)
            return known;
        var created = new CompiledProgram(program.Grows ? program.Copy() : program);
        return (CompiledProgram?)Interlocked.CompareExchange(ref program.JitState, created, null) ?? created;
    }
}
