namespace Iridium.Vm.Values;

/// <summary>Finds the functions in which a program spends its time, by looking where it is every so often, and has them compiled.</summary>
/// <param name="compileLater">Runs a compilation some time, on any thread.</param>
/// <param name="hotFuel">How much fuel must have been used in a function.</param>
internal sealed unsafe class HotBodies(Action<Action> compileLater, int hotFuel)
{
    /// <summary>The functions that called count as well: a loop may spend all of its time in others.</summary>
    private const int Callers = 3;

    /// <summary>Fuel between two looks, at most.</summary>
    public const int Interval = 20_000;

    /// <param name="machine">Has stopped somewhere.</param>
    /// <param name="fuel">What it got for the way there.</param>
    public void Look(ValueMachine machine, long fuel)
    {
        Op* at = machine.Next;
        for (int depth = machine.Depth; depth > 0 && depth > machine.Depth - Callers; at = machine.Frames[depth--].Call)
            Warm(machine, at, fuel);
        // Slices may always end at the same place of a loop, and never in a short function that it calls.
        if (machine.Missed is not null) Warm(machine, machine.Missed, fuel);
        machine.Missed = null;
    }

    private void Warm(ValueMachine machine, Op* at, long fuel)
    {
        FunctionBody body = machine.Program.FunctionAt(at);
        if (body.Heat >= hotFuel || body.Code.Length > BodyCompiler.MaxInstructions) return;
        body.Heat += fuel;
        if (body.Heat >= hotFuel && machine.Program.MayCompile(body)) compileLater(body.Compile);
    }
}
