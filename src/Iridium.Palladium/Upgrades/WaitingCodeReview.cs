using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Reports where coroutines, generators and a script's frames wait, and what they will not get from the new version.
/// </summary>
/// <param name="machine">The merged machine.</param>
/// <param name="changedConstants">Their slots.</param>
internal sealed class WaitingCodeReview(ValueMachine machine, HashSet<int> changedConstants, UpgradeContext upgrade)
{
    /// <summary>Far more than a report shows.</summary>
    private const int MaxWarnings = 10_000;

    /// <param name="frames">The calls that a script is in.</param>
    /// <param name="generators">The coroutines and generators that the state reaches.</param>
    public void Run(IEnumerable<TracebackEntry> frames, IEnumerable<GeneratorObject> generators)
    {
        var suspended = generators
            .Where(one => one is { IsCompleted: false, IsRunning: false })
            .Select(one => new TracebackEntry(one.Body.Number, one.HasStarted ? Math.Max(0, one.Instruction - 1) : 0));
        foreach ((int number, int instruction) in frames.Concat(suspended).Distinct())
        {
            FunctionBody function = machine.Program.Functions[number];
            RetainedSource? old = function.Code.Retained;
            if (old?.Lines.IsLibrary ?? machine.Program.Modules[function.Code.Module].IsLibrary)
                continue;
            string name = function.Code.QualifiedName;
            int line = function.PositionOf(instruction).Line;
            if (old is not null)
                upgrade.Report.OldCode.Add(
                    new WaitingCode
                    {
                        Function = name,
                        File = old.Lines.File,
                        Line = Math.Max(old.Lines.FirstLine, line),
                        Version = old.Version,
                    }
                );
            if (function.Code.Kind.HasFlag(FunctionKind.Module))
                continue;
            upgrade.Runner.Charge(function.Code.Length + (old?.Lines.Source?.Length ?? 0) / 16);
            if (old is not null && (IsInWhileLoop(old.Lines, line) || IsInOpeningLoop(function, instruction)))
                upgrade.Report.Warnings.Add(
                    $"{name}() waits in a `while` loop, which keeps running the code of version {old.Version}; "
                        + $"to give it the new code, start it again in a @migration"
                );
            var reads = EncodedInstruction
                .AllOf(function)
                .Take(instruction)
                .Where(one => one.Opcode == Opcode.Getglobal)
                .Select(one => one.D);
            IEnumerable<int> changed = reads.Where(changedConstants.Contains).Distinct();
            foreach (int slot in changed.TakeWhile(_ => upgrade.Report.Warnings.Count < MaxWarnings))
                upgrade.Report.Warnings.Add(
                    $"{name}() is waiting and has already read `{upgrade.Report.NameOf(slot)}`; "
                        + "what it derived from the old value, such as a deadline, stays"
                );
        }
    }

    /// <summary>
    /// A <c>while True</c> has no instruction, so its line is not retained if the function begins with it.
    /// </summary>
    private static bool IsInOpeningLoop(FunctionBody function, int instruction)
    {
        EncodedInstruction[] code = EncodedInstruction.AllOf(function);
        int start = Array.FindIndex(code, one => one.Opcode is not (Opcode.Cell or Opcode.Unbind));
        return code.Skip(instruction).Any(one => one.Opcode == Opcode.Jump && one.D <= start);
    }

    private static bool IsInWhileLoop(ModuleCode source, int line)
    {
        for (int indent = int.MaxValue; line >= source.FirstLine; line--)
        {
            string text = source.LineOf(line);
            string code = source.LineOf(line).TrimStart();
            if (code is "" or ['#', ..] || text.Length - code.Length >= indent)
                continue;
            if (code.StartsWith("while ", StringComparison.Ordinal))
                return true;
            indent = text.Length - code.Length;
        }
        return false;
    }
}
