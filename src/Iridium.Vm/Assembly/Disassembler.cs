using System.Globalization;
using System.Text;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Assembly;

/// <summary>
/// Converts instructions to source text that assembles to the same bytes. Bytes that no instruction would produce are
/// written as <c>.byte</c>.
/// </summary>
internal static class Disassembler
{
    /// <summary>Disassembles the instruction at an address.</summary>
    public static string ToText(VerifiedImage image, int address)
    {
        int at = address - image.CodeStart;
        return at >= 0 && at < image.CodeBytes.Length
            ? Line(image.CodeBytes.AsSpan(at), image.Version, out _)
            : "(end)";
    }

    /// <summary>
    /// Returns a listing with one instruction per line, including addresses and labels. <c>=&gt;</c> marks the pc, and
    /// a star marks a breakpoint.
    /// </summary>
    public static string Listing(
        VerifiedImage image,
        SymbolTable? symbols = null,
        int? marked = null,
        IReadOnlyCollection<int>? breakpoints = null
    )
    {
        ILookup<double, string> labels = (symbols ?? SymbolTable.Empty)
            .Symbols.Where(symbol => symbol.Kind == SymbolKind.Code)
            .ToLookup(symbol => symbol.Value, symbol => symbol.Name);
        var text = new StringBuilder();
        foreach ((int address, string line) in Lines(image))
        {
            foreach (string label in labels[address])
                text.Append(label).Append(":\n");
            string pointer = marked == address ? "=>" : "  ";
            string star = breakpoints?.Contains(address) == true ? "*" : " ";
            text.Append(string.Create(CultureInfo.InvariantCulture, $"{pointer}{star}{address, 6}  {line}\n"));
        }
        return text.ToString();
    }

    public static IEnumerable<(int Address, string Line)> Lines(VerifiedImage image)
    {
        for (int at = 0, length; at < image.CodeBytes.Length; at += length)
            yield return (image.CodeStart + at, Line(image.CodeBytes.AsSpan(at), image.Version, out length));
    }

    private static string Line(ReadOnlySpan<byte> code, int version, out int length)
    {
        Instruction? row = InstructionSet.Find(code[0], version);
        length = (row?.Form.Words ?? 1) * InstructionSet.WordBytes;
        if (row is not null && length <= code.Length && TryWrite(row, code[..length]) is { } line)
            return line;
        length = Math.Min(length, code.Length);
        return $".byte #{string.Join(" #", code[..length].ToArray())}";
    }

    /// <summary>Returns null if the text would assemble to different bytes.</summary>
    private static string? TryWrite(Instruction row, ReadOnlySpan<byte> bytes)
    {
        Span<byte> same = stackalloc byte[bytes.Length];
        same.Clear();
        same[0] = bytes[0];
        var text = new StringBuilder(row.Name.ToLowerInvariant());
        foreach (Operand operand in row.Form.Operands)
        {
            long value = operand.Read(bytes);
            if (value > operand.Maximum)
                return null;
            operand.Write(same, value);
            switch (operand.Kind)
            {
                case OperandKind.Register or OperandKind.FloatRegister:
                    text.Append($" ${value}");
                    break;
                case OperandKind.Float:
                    double real = BitConverter.Int64BitsToDouble(value);
                    // NaNs and infinities have no literal.
                    if (!double.IsFinite(real))
                        return null;
                    text.Append(" #").Append(RealText(real));
                    break;
                default:
                    text.Append($" #{value}");
                    break;
            }
        }
        return same.SequenceEqual(bytes) ? text.ToString() : null;
    }

    private static string RealText(double value)
    {
        string text = value.ToString("R", CultureInfo.InvariantCulture);
        return text.Contains('.') || text.Contains('E') ? text : text + ".0";
    }
}
