using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// Finds hot functions by sampling the running program, has their operands recorded, and schedules their compilation.
/// </summary>
internal static unsafe class HotBodies
{
    /// <summary>Callers are credited too, because a loop can spend all its time in other functions.</summary>
    private const int Callers = 3;

    /// <summary>
    /// Compiling takes time in proportion to the instructions that have run, so a longer function must first use more
    /// fuel.
    /// </summary>
    private const int InstructionsPerThreshold = 32;

    /// <summary>The maximum fuel between two samples.</summary>
    public const int Interval = 20_000;

    /// <param name="machine">The paused machine to sample.</param>
    /// <param name="fuel">The fuel used since the previous sample.</param>
    public static void Sample(ValueMachine machine, TieringPolicy policy, long fuel)
    {
        Op* at = machine.Next;
        for (
            int depth = machine.Stack.Depth;
            depth > 0 && depth > machine.Stack.Depth - Callers;
            at = machine.Stack.Frames[depth--].Call
        )
            Warm(machine, policy, at, fuel);
        // Slices can always end at the same point in a loop, and never in a short function that it calls.
        if (machine.Missed is not null)
            Warm(machine, policy, machine.Missed, fuel);
        machine.Missed = null;
    }

    private static void Warm(ValueMachine machine, TieringPolicy policy, Op* at, long fuel)
    {
        FunctionBody body = machine.Program.FunctionAt(at);
        if (body.Tiering is not { } tiering)
        {
            // A function that is sampled only once is not worth the memory for its feedback.
            body.Heat += fuel;
            if (body.Heat > Math.Min(Interval, policy.HotFuel / 8))
                body.StartTiering();
            return;
        }
        if (!tiering.IsObserving)
            return;
        long threshold = (long)policy.HotFuel * Math.Max(1, tiering.Observed / InstructionsPerThreshold);
        body.Heat += fuel;
        // The first executions are often atypical, as when a total starts as an integer.
        if (body.Heat >= threshold / 2 && body.Heat - fuel < threshold / 2)
            tiering.Observe();
        if (body.Heat >= threshold && tiering.TryBeginCompiling())
            policy.CompileLater(tiering.Compile);
    }
}
