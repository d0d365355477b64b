using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Reports where retained code waits, and where it no longer fits the new definitions.</summary>
internal static class OldCodeReview
{
    /// <param name="machine">The merged machine.</param>
    /// <param name="frames">The calls that a script is in.</param>
    /// <param name="retention">What the state reaches.</param>
    /// <param name="report">Receives the findings.</param>
    public static void Run(ValueMachine machine, IEnumerable<TracebackEntry> frames, Retention retention, ReportBuilder report)
    {
        if (retention.Runnable.Count == 0) return;
        var suspended = retention.Walker.Objects.OfType<GeneratorObject>().Where(one => one is { IsCompleted: false, IsRunning: false })
            .Select(one => new TracebackEntry(one.Body.Number, one.HasStarted ? Math.Max(0, one.Instruction - 1) : 0));
        foreach ((int number, int instruction) in frames.Concat(suspended).Distinct())
        {
            FunctionBody function = machine.Program.Functions[number];
            if (function.Code.Retained is { Lines.IsLibrary: false } source)
                report.OldCode.Add(new WaitingCode(function.Code.QualifiedName, source.Lines.File, Math.Max(source.Lines.FirstLine, function.PositionOf(instruction).Line), source.Version));
        }
        // Top-level code mentions every old function of its module, but has already defined them.
        foreach (FunctionBody function in retention.Runnable.Where(one => !one.Code.Retained!.Lines.IsLibrary).OrderBy(one => one.Number)) Review(machine, function, report);
    }

    private static void Review(ValueMachine machine, FunctionBody function, ReportBuilder report)
    {
        var loaded = new (Value Value, string Name)[256];
        foreach ((int index, EncodedInstruction instruction) in EncodedInstruction.AllOf(function).Index())
        {
            (Value Value, string Name) result = default;
            if (instruction.Opcode == Opcode.Getglobal) result = (machine.Globals[instruction.D], machine.Program.Globals[instruction.D].Name);
            else if (instruction.Opcode is Opcode.Getattr or Opcode.Method && machine.Program.Constants[instruction.D].String is { } name)
            {
                (Value owner, string ownerName) = loaded[instruction.B];
                if (owner.Ref is ModuleObject { IsLibrary: false } module) result = (machine.FindInModule(module, name), $"{ownerName}.{name}");
                else if (owner.Ref is ClassObject type && DefinitionMap.MembersOf(type) is not null && !name.StartsWith('_') && !machine.FindMember(type, name).IsBound && !machine.FindMember(type.Class, name).IsBound)
                    Warn($"uses {ownerName}.{name}, which no longer exists");
            }
            else if (instruction.Opcode == Opcode.Callv)
            {
                string[] keywords = instruction.D < 0 ? [] : [.. ((TupleObject)machine.Program.Constants[instruction.D].Ref!).Items.ToArray().Select(one => one.String!)];
                if (CallSignature.FindMismatch(loaded[instruction.A].Value, instruction.B - keywords.Length, keywords) is { } mismatch)
                    Warn($"calls {loaded[instruction.A].Name}() with arguments that no longer fit: {mismatch}");
            }
            loaded[instruction.A] = result;

            void Warn(string problem) => report.Warnings.Add(
                $"old code in {function.Code.QualifiedName}() at line {function.PositionOf(index).Line} of version {function.Code.Retained!.Version} {problem}");
        }
    }
}
