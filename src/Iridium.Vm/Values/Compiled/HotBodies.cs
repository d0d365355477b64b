namespace Iridium.Vm.Values;

/// <summary>Finds hot functions by sampling the running program, and schedules their compilation.</summary>
/// <param name="compileLater">Runs a compilation later, on any thread.</param>
/// <param name="hotFuel">The fuel that a short function must use before it is compiled.</param>
internal sealed unsafe class HotBodies(Action<Action> compileLater, int hotFuel)
{
    /// <summary>Callers are credited too, because a loop can spend all its time in other functions.</summary>
    private const int Callers = 3;

    /// <summary>Compiling takes time in proportion to a function's length, so a longer one must first use more fuel.</summary>
    private const int InstructionsPerThreshold = 32;

    /// <summary>The maximum fuel between two samples.</summary>
    public const int Interval = 20_000;

    /// <param name="machine">The paused machine to sample.</param>
    /// <param name="fuel">The fuel granted since the previous sample.</param>
    public void Sample(ValueMachine machine, long fuel)
    {
        Op* at = machine.Next;
        for (int depth = machine.Depth; depth > 0 && depth > machine.Depth - Callers; at = machine.Frames[depth--].Call)
            Warm(machine, at, fuel);
        // Slices can always end at the same point in a loop, and never in a short function that it calls.
        if (machine.Missed is not null) Warm(machine, machine.Missed, fuel);
        machine.Missed = null;
    }

    private void Warm(ValueMachine machine, Op* at, long fuel)
    {
        FunctionBody body = machine.Program.FunctionAt(at);
        long threshold = (long)hotFuel * Math.Max(1, body.Code.Length / InstructionsPerThreshold);
        if (body.Heat >= threshold || body.Code.Length > BodyCompiler.MaxInstructions) return;
        body.Heat += fuel;
        if (body.Heat >= threshold && machine.Program.MayCompile(body)) compileLater(body.Compile);
    }
}
