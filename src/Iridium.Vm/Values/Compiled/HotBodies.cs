namespace Iridium.Vm.Values;

/// <summary>
/// Finds hot functions by sampling the running program, has their operands recorded, and schedules their compilation.
/// </summary>
/// <param name="compileLater">Runs a compilation later, on any thread.</param>
/// <param name="hotFuel">The fuel that a short function must use before it is compiled.</param>
internal sealed unsafe class HotBodies(Action<Action> compileLater, int hotFuel)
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
    public void Sample(ValueMachine machine, long fuel)
    {
        Op* at = machine.Next;
        for (int depth = machine.Depth; depth > 0 && depth > machine.Depth - Callers; at = machine.Frames[depth--].Call)
            Warm(machine, at, fuel);
        // Slices can always end at the same point in a loop, and never in a short function that it calls.
        if (machine.Missed is not null)
            Warm(machine, machine.Missed, fuel);
        machine.Missed = null;
    }

    private void Warm(ValueMachine machine, Op* at, long fuel)
    {
        FunctionBody body = machine.Program.FunctionAt(at);
        if (body.Tiering is not { } tiering)
        {
            // A function that is sampled only once is not worth the memory for its feedback.
            if ((body.Heat += fuel) > Math.Min(Interval, hotFuel / 8))
                body.StartTiering();
            return;
        }
        if (!tiering.IsObserving)
            return;
        long threshold = (long)hotFuel * Math.Max(1, tiering.Observed / InstructionsPerThreshold);
        body.Heat += fuel;
        // The first executions are often atypical, as when a total starts as an integer.
        if (body.Heat >= threshold / 2 && body.Heat - fuel < threshold / 2)
            tiering.Observe();
        if (body.Heat >= threshold && tiering.TryBeginCompiling())
            compileLater(tiering.Compile);
    }
}
