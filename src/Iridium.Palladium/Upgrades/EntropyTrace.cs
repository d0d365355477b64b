using Iridium.Palladium.Analysis;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the variables that top-level statements compute directly from the clock or randomness. Comparing runs would
/// miss a value that rarely varies, such as <c>random.random() &lt; 0.01</c>.
/// </summary>
internal sealed class EntropyTrace(VersionFacts facts, UpgradeRunner runner)
{
    private readonly HashSet<(int Module, int Line)> _reads = [];

    /// <summary>
    /// Notes that the machine reads the clock or randomness. A function of the program might do so only to log, so that
    /// does not count.
    /// </summary>
    public void Note(ValueMachine machine)
    {
        for (int depth = machine.Stack.Depth; depth > 0; depth--)
        {
            (FunctionBody body, int instruction, _) = machine.FrameAt(depth);
            bool isLibrary = machine.Program.Modules[body.Code.Module].IsLibrary;
            bool isModule = body.Code.Kind.HasFlag(FunctionKind.Module);
            if (isModule && !isLibrary)
                _reads.Add((body.Code.Module, body.PositionOf(instruction).Line));
            if (isModule || !isLibrary)
                return;
        }
    }

    /// <summary>
    /// Returns the slots that those statements assign, and the numbers and strings that later statements derive from
    /// them.
    /// </summary>
    /// <param name="machine">The machine that was traced.</param>
    public HashSet<int> FindSlots(ValueMachine machine)
    {
        HashSet<int> slots = [];
        foreach (int module in _reads.Select(read => read.Module).Distinct())
        {
            FunctionBody main = machine.Program.Functions[machine.Program.Modules[module].Main];
            (int First, int Last)[] direct =
            [
                .. _reads.Where(read => read.Module == module).Select(read => LinesGovernedBy(read.Line)),
            ];
            int derivedUntil = 0;
            foreach ((int index, EncodedInstruction instruction) in EncodedInstruction.AllOf(main).Index())
            {
                int line = main.PositionOf(index).Line;
                runner.Charge(direct.Length / 8);
                if (instruction.Opcode == Opcode.Getglobal && slots.Contains(instruction.D))
                    derivedUntil = Math.Max(derivedUntil, LinesGovernedBy(line).Last);
                else if (instruction.Opcode == Opcode.Setglobal)
                {
                    bool isDirect = direct.Any(lines => lines.First <= line && line <= lines.Last);
                    bool isDerived = line <= derivedUntil && machine.Globals[instruction.D].Ref is not HeapObject;
                    if (isDirect || isDerived)
                        slots.Add(instruction.D);
                }
            }

            (int First, int Last) LinesGovernedBy(int line)
            {
                runner.Charge(main.Code.Length);
                return facts.LinesGovernedBy(module, line);
            }
        }
        return slots;
    }
}
