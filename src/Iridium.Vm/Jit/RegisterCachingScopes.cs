namespace Iridium.Vm.Jit;

/// <summary>A range of code that caches registers in locals instead of the machine's memory.</summary>
internal sealed class RegisterCachingScope(ulong cached, ulong written)
{
    /// <summary>A mask as in <see cref="RegisterUse"/>.</summary>
    public ulong Cached { get; } = cached;

    /// <summary>The cached registers that the range writes, which must be stored on exit.</summary>
    public ulong Written { get; } = written & cached;

    public Dictionary<int, IlVariable> Locals { get; } = [];
}

/// <summary>
/// Selects the scopes: the outermost call-free loops whose registers fit in CPU registers. With more registers, the
/// locals would spill to memory and be slower than the machine's own.
/// </summary>
internal sealed class RegisterCachingScopes(RegionGraph graph, SpeculatedConstants constants)
{
    /// <summary>
    /// Some of the 15 general-purpose registers are needed for the fuel, the heap, its end and so on.
    /// </summary>
    private const int MaxIntegers = 9;

    /// <summary>The rest of the 16 vector registers hold intermediate values.</summary>
    private const int MaxFloats = 13;

    /// <summary>
    /// Caching across a whole region with calls pays off only if registers remain for the stack pointers.
    /// </summary>
    private const int MaxIntegersWithCalls = 6;

    /// <summary>Returns the scope of each word of the region.</summary>
    public RegisterCachingScope?[] Choose()
    {
        var scopes = new RegisterCachingScope?[graph.End - graph.Start];
        if (TryScope(graph.Start, graph.End, MaxIntegersWithCalls, mustCacheAll: true) is { } whole)
        {
            Array.Fill(scopes, whole);
            return scopes;
        }
        List<(int Start, int End)> loops = Loops();
        foreach ((int start, int end) in loops)
        {
            if (scopes[start - graph.Start] is not null || graph.Instructions(start, end).Any(IsCallOrReturn))
                continue;
            bool hasInnerLoop = loops.Exists(other => other.Start > start && other.End <= end);
            if (TryScope(start, end, MaxIntegers, mustCacheAll: hasInnerLoop) is { } scope)
                Array.Fill(scopes, scope, start - graph.Start, end - start);
        }
        return scopes;
    }

    private bool IsCallOrReturn(int index) => graph.FlowOf(index) is Flow.Call or Flow.CallRegister or Flow.Return;

    /// <summary>
    /// Returns the ranges spanned by backward jumps, widest first. Ranges with the same header are merged.
    /// </summary>
    private List<(int Start, int End)> Loops()
    {
        var ends = new SortedDictionary<int, int>();
        foreach (int index in graph.Instructions())
        {
            foreach (int target in graph.SuccessorsOf(index))
                if (target <= index && graph.IsInside(target))
                    ends[target] = graph.Next(index);
        }
        return [.. ends.Select(loop => (loop.Key, loop.Value)).OrderByDescending(loop => loop.Value - loop.Key)];
    }

    private RegisterCachingScope? TryScope(int start, int end, int maxIntegers, bool mustCacheAll)
    {
        RegisterUse[] uses = [.. graph.Instructions(start, end).Select(index => RegisterUse.Of(in graph[index]))];
        // Constants are embedded in the code.
        ulong used = uses.Aggregate(0UL, (all, use) => all | use.All) & ~constants.Registers;
        ulong written = uses.Aggregate(0UL, (all, use) => all | use.Writes);
        ulong cached =
            MostUsed(used & RegisterUse.Integers, maxIntegers) | MostUsed(used & RegisterUse.Floats, MaxFloats);
        return mustCacheAll && cached != used ? null : new RegisterCachingScope(cached, written);

        ulong MostUsed(ulong candidates, int max) =>
            RegisterUse
                .In(candidates)
                .OrderByDescending(register => uses.Count(use => (use.All >> register & 1) != 0))
                .Take(max)
                .Aggregate(0UL, (chosen, register) => chosen | (1UL << register));
    }
}
