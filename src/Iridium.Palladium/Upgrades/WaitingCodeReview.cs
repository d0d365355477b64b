using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Reports where coroutines, generators and a script's frames wait, and what they will not get from the new version.
/// </summary>
/// <param name="machine">The merged machine.</param>
/// <param name="changedConstants">Their slots.</param>
/// <param name="report">Receives the findings.</param>
/// <param name="runner">Is charged for the work.</param>
internal sealed class WaitingCodeReview(
    ValueMachine machine,
    HashSet<int> changedConstants,
    ReportBuilder report,
    UpgradeRunner runner
)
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
            if (function.Code.Retained?.Lines.IsLibrary ?? machine.Program.Modules[function.Code.Module].IsLibrary)
                continue;
            string name = function.Code.QualifiedName;
            int line = function.PositionOf(instruction).Line;
            if (function.Code.Retained is { } source)
                report.OldCode.Add(
                    new WaitingCode
                    {
                        Function = name,
                        File = source.Lines.File,
                        Line = Math.Max(source.Lines.FirstLine, line),
                        Version = source.Version,
                    }
                );
            if (function.Code.Kind.HasFlag(FunctionKind.Module))
                continue;
            runner.Charge(function.Code.Length + (function.Code.Retained?.Lines.Source?.Length ?? 0) / 16);
            if (
                function.Code.Retained is { } old
                && (IsInWhileLoop(old.Lines, line) || IsInOpeningLoop(function, instruction))
            )
                report.Warnings.Add(
                    $"{name}() waits in a `while` loop, which keeps running the code of version {old.Version}; "
                        + $"to give it the new code, start it again in a @migration"
                );
            var reads = EncodedInstruction
                .AllOf(function)
                .Take(instruction)
                .Where(one => one.Opcode == Opcode.Getglobal)
                .Select(one => one.D);
            foreach (
                int slot in reads
                    .Where(changedConstants.Contains)
                    .Distinct()
                    .TakeWhile(_ => report.Warnings.Count < MaxWarnings)
            )
                report.Warnings.Add(
                    $"{name}() is waiting and has already read `{report.NameOf(slot)}`; what it derived from "
                        + $"the old value, such as a deadline, stays"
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
