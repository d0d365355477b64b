using System.Numerics;
using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>A range of code that caches registers in locals instead of the machine's memory.</summary>
internal sealed class RegisterCachingScope(int start, int end)
{
    public int Start { get; } = start;

    /// <summary>The index after the last word.</summary>
    public int End { get; } = end;

    public uint Cached { get; init; }
    public uint CachedFloats { get; init; }

    /// <summary>The cached registers that the range writes, which must be stored on exit.</summary>
    public uint Written { get; init; }
    public uint WrittenFloats { get; init; }

    public LocalBuilder?[] Locals { get; } = new LocalBuilder?[32];
    public LocalBuilder?[] FloatLocals { get; } = new LocalBuilder?[32];
}

/// <summary>
/// Selects the scopes: the outermost call-free loops whose registers fit in CPU registers. With more registers, the
/// locals would spill to memory and be slower than the machine's own.
/// </summary>
internal static class RegisterCachingScopes
{
    /// <summary>
    /// Some of the 15 general-purpose registers are needed for the fuel, the heap, its end and so on.
    /// </summary>
    public const int MaxIntegers = 9;

    /// <summary>The rest of the 16 vector registers hold intermediate values.</summary>
    public const int MaxFloats = 13;

    /// <summary>
    /// Caching across a whole region with calls pays off only if registers remain for the stack pointers.
    /// </summary>
    public const int MaxIntegersWithCalls = 6;

    public static RegisterCachingScope?[] Choose(RegionGraph graph, SpeculatedConstants constants)
    {
        var scopes = new RegisterCachingScope?[graph.End - graph.Start];
        if (TryWholeRegion(graph, constants) is { } whole)
        {
            Array.Fill(scopes, whole);
            return scopes;
        }
        foreach ((int start, int end) in Loops(graph))
        {
            if (scopes[start - graph.Start] is not null)
                continue;
            bool innermost = !Loops(graph)
                .Any(other => other != (start, end) && other.Start >= start && other.End <= end);
            RegisterCachingScope? scope = TryScope(graph, constants, start, end, innermost);
            if (scope is not null)
                Array.Fill(scopes, scope, start - graph.Start, end - start);
        }
        return scopes;
    }

    private static RegisterCachingScope? TryWholeRegion(RegionGraph graph, SpeculatedConstants constants)
    {
        (uint reads, uint writes, uint floatReads, uint floatWrites) = Union(graph, constants, graph.Start, graph.End);
        bool fits =
            BitOperations.PopCount(reads | writes) <= MaxIntegersWithCalls
            && BitOperations.PopCount(floatReads | floatWrites) <= MaxFloats;
        return fits
            ? new RegisterCachingScope(graph.Start, graph.End)
            {
                Cached = reads | writes,
                Written = writes,
                CachedFloats = floatReads | floatWrites,
                WrittenFloats = floatWrites,
            }
            : null;
    }

    /// <summary>
    /// Returns the ranges spanned by backward jumps, widest first. Ranges with the same header are merged.
    /// </summary>
    private static List<(int Start, int End)> Loops(RegionGraph graph)
    {
        var ends = new SortedDictionary<int, int>();
        for (int index = graph.Start; index < graph.End; index = graph.Next(index))
        {
            if (graph.FlowOf(index) is Flow.Call or Flow.CallRegister or Flow.Return)
                continue;
            foreach (int target in graph.SuccessorsOf(index))
                if (target <= index && graph.IsInside(target))
                    ends[target] = Math.Max(ends.GetValueOrDefault(target), graph.Next(index));
        }
        return [.. ends.Select(loop => (loop.Key, loop.Value)).OrderByDescending(loop => loop.Value - loop.Key)];
    }

    private static RegisterCachingScope? TryScope(
        RegionGraph graph,
        SpeculatedConstants constants,
        int start,
        int end,
        bool innermost
    )
    {
        for (int index = start; index < end; index = graph.Next(index))
            if (graph.FlowOf(index) is Flow.Call or Flow.CallRegister or Flow.Return)
                return null;
        (uint reads, uint writes, uint floatReads, uint floatWrites) = Union(graph, constants, start, end);
        uint cached = reads | writes;
        uint floats = floatReads | floatWrites;
        bool fits = BitOperations.PopCount(cached) <= MaxIntegers && BitOperations.PopCount(floats) <= MaxFloats;
        if (!fits && !innermost)
            return null;
        cached = MostUsed(graph, start, end, cached, MaxIntegers, use => use.Integers);
        floats = MostUsed(graph, start, end, floats, MaxFloats, use => use.Floats);
        return new RegisterCachingScope(start, end)
        {
            Cached = cached,
            Written = writes & cached,
            CachedFloats = floats,
            WrittenFloats = floatWrites & floats,
        };
    }

    private static (uint Reads, uint Writes, uint FloatReads, uint FloatWrites) Union(
        RegionGraph graph,
        SpeculatedConstants constants,
        int start,
        int end
    )
    {
        var all = default(RegisterUse);
        for (int index = start; index < end; index = graph.Next(index))
        {
            RegisterUse use = RegisterUse.Of(in graph[index]);
            all = new(
                all.Reads | use.Reads,
                all.Writes | use.Writes,
                all.FloatReads | use.FloatReads,
                all.FloatWrites | use.FloatWrites
            );
        }
        // Constants are embedded in the code.
        uint others = ~constants.Registers;
        return (all.Reads & others, all.Writes & others, all.FloatReads, all.FloatWrites);
    }

    private static uint MostUsed(
        RegionGraph graph,
        int start,
        int end,
        uint candidates,
        int max,
        Func<RegisterUse, uint> registers
    )
    {
        if (BitOperations.PopCount(candidates) <= max)
            return candidates;
        int[] counts = new int[32];
        for (int index = start; index < end; index = graph.Next(index))
        {
            uint used = registers(RegisterUse.Of(in graph[index]));
            for (int register = 0; register < 32; register++)
                counts[register] += (int)((used >> register) & 1);
        }
        return Enumerable
            .Range(0, 32)
            .OrderByDescending(register => counts[register])
            .ThenBy(register => register)
            .Take(max)
            .Aggregate(0u, (chosen, register) => chosen | (1u << register));
    }
}
