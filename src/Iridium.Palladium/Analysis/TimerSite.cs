using Iridium.Palladium.Errors;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Analysis;

/// <summary>A call of <c>send</c> or <c>schedule</c> in a function of the program.</summary>
/// <param name="Target">The name of the function that the timer calls.</param>
/// <param name="Code">Equal for two calls that are written alike, in any two versions.</param>
/// <param name="Reads">The slots that the enclosing function has read by then.</param>
internal sealed record TimerSite(string Target, string Code, ArraySegment<int> Reads)
{
    /// <summary>Bounds the search for the end of a call, which is repeated for every timer.</summary>
    private const int MaxInstructions = 200;

    public static IEnumerable<TimerSite> FindAll(ProgramCode program)
    {
        foreach (FunctionBody function in program.Functions.Take(program.Own.Functions))
        {
            if (program.Modules[function.Code.Module].IsLibrary || function.Code.Kind.HasFlag(FunctionKind.Module))
                continue;
            EncodedInstruction[] code = EncodedInstruction.AllOf(function);
            var reads = code.Index()
                .Where(one => one.Item.Opcode == Opcode.Getglobal)
                .DistinctBy(one => one.Item.D)
                .ToArray();
            int[] places = [.. reads.Select(one => one.Index)];
            int[] slots = [.. reads.Select(one => one.Item.D)];
            for (int start = 0; start + 1 < code.Length; start++)
            {
                bool readsTimerFunction =
                    code[start].Opcode is Opcode.Getglobal or Opcode.Method
                    && OperandOf(program, code[start]) is "send" or "schedule";
                if (!readsTimerFunction || code[start + 1].Opcode != Opcode.Getglobal)
                    continue;
                EncodedInstruction[] arguments =
                [
                    .. code.Skip(start + 1)
                        .Take(MaxInstructions)
                        .TakeWhile(one => one.Opcode is not (Opcode.Callv or Opcode.Callx) || one.A != code[start].A),
                ];
                yield return new TimerSite(
                    OperandOf(program, arguments[0]),
                    string.Join(' ', arguments.Select(one => $"{one.Opcode}:{OperandOf(program, one)}")),
                    new ArraySegment<int>(
                        slots,
                        0,
                        Array.BinarySearch(places, start + 1 + arguments.Length) is var end && end < 0 ? ~end : end
                    )
                );
            }
        }
    }

    private static string OperandOf(ProgramCode program, EncodedInstruction instruction) =>
        instruction.KindOfD switch
        {
            OperandKind.Global => program.Globals[instruction.D].Name,
            OperandKind.Constant => program.Constants[instruction.D] is var constant && constant.String is { } text
                ? Excerpt.Of(text)
                : $"{constant.Bits}",
            _ => instruction.Opcode is Opcode.Int or Opcode.Addiv ? $"{instruction.D}" : "",
        };
}
