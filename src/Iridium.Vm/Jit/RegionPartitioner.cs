using Iridium.Vm.Execution;

namespace Iridium.Vm.Jit;

/// <summary>
/// Partitions a program into regions that .NET compiles well, splitting where the fewest jumps cross. .NET stops
/// optimizing beyond 2,000 blocks or 60,000 bytes of IL, and its compile time grows superlinearly long before that.
/// </summary>
internal static class RegionPartitioner
{
    /// <summary>Keeps a region below the size at which .NET compiles slowly or stops optimizing.</summary>
    public const int MaxWords = 400;

    /// <summary>Leaves a range in which to find a good split, without producing tiny regions.</summary>
    private const int MinWords = 200;

    /// <returns>Indices where regions start, and the program's end: at least two numbers.</returns>
    public static int[] Partition(DecodedProgram program)
    {
        var bounds = new List<int> { 0 };
        int[] crossings = Crossings(program);
        while (program.Length - bounds[^1] > MaxWords)
        {
            int best = bounds[^1] + MaxWords;
            for (int cut = bounds[^1] + MaxWords; cut >= bounds[^1] + MinWords; cut--)
                if (
                    program.Words[cut].Code != Operation.Extension
                    && (crossings[cut] < crossings[best] || program.Words[best].Code == Operation.Extension)
                )
                    best = cut;
            bounds.Add(best);
        }
        bounds.Add(program.Length);
        return [.. bounds];
    }

    /// <summary>Counts, for each index, the direct jumps that cross it and the fall-throughs into it.</summary>
    private static int[] Crossings(DecodedProgram program)
    {
        int[] change = new int[program.Length + 2];
        for (int index = 0; index < program.Length; index++)
        {
            Flow flow = Flows.Of(in program.Words[index]);
            if (Flows.IsDirectJump(flow))
            {
                int target = program.Words[index].Target;
                change[Math.Min(index, target) + 1]++;
                change[Math.Max(index, target) + 1]--;
            }
            if (Flows.FallsThrough(flow) || flow is Flow.Call or Flow.CallRegister)
            {
                change[index + 1]++;
                change[index + 2]--;
            }
        }
        for (int index = 1; index < change.Length; index++)
            change[index] += change[index - 1];
        return change;
    }
}
