using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>An operator's symbol and special methods.</summary>
/// <param name="Symbol">The symbol for error messages.</param>
/// <param name="Method">The left operand's method.</param>
/// <param name="Reflected">The right operand's method.</param>
/// <param name="InPlace">The method for augmented assignment, such as <c>+=</c>.</param>
internal sealed record OperatorNames(string Symbol, string Method, string Reflected, string InPlace = "")
{
    private static readonly OperatorNames?[] ByOpcode = MakeTable();

    public static OperatorNames Of(Opcode opcode) => ByOpcode[(int)opcode]!;

    [Bounded("It builds a static table.")]
    private static OperatorNames?[] MakeTable()
    {
        // Interned names are the same objects as those in the library's tables, which makes comparing them quick.
        var table = new OperatorNames?[256];
        foreach (
            (Opcode opcode, string symbol, string name) in new[]
            {
                (Opcode.Addv, "+", "add"),
                (Opcode.Subv, "-", "sub"),
                (Opcode.Mulv, "*", "mul"),
                (Opcode.Divv, "/", "truediv"),
                (Opcode.Floordiv, "//", "floordiv"),
                (Opcode.Mod, "%", "mod"),
                (Opcode.Pow, "** or pow()", "pow"),
                (Opcode.Matmul, "@", "matmul"),
                (Opcode.Shlv, "<<", "lshift"),
                (Opcode.Shrv, ">>", "rshift"),
                (Opcode.Andv, "&", "and"),
                (Opcode.Orv, "|", "or"),
                (Opcode.Xorv, "^", "xor"),
            }
        )
            table[(int)opcode] = new(
                symbol,
                LibraryStrings.Intern($"__{name}__"),
                LibraryStrings.Intern($"__r{name}__"),
                LibraryStrings.Intern($"__i{name}__")
            );
        table[(int)Opcode.Addiv] = table[(int)Opcode.Addv];
        table[(int)Opcode.Eqv] = new("==", "__eq__", "__eq__");
        table[(int)Opcode.Ne] = new("!=", "__ne__", "__ne__");
        table[(int)Opcode.Ltv] = new("<", "__lt__", "__gt__");
        table[(int)Opcode.Le] = new("<=", "__le__", "__ge__");
        table[(int)Opcode.Gtv] = new(">", "__gt__", "__lt__");
        table[(int)Opcode.Ge] = new(">=", "__ge__", "__le__");
        table[(int)Opcode.Neg] = new("-", "__neg__", "");
        table[(int)Opcode.Pos] = new("+", "__pos__", "");
        table[(int)Opcode.Invert] = new("~", "__invert__", "");
        return table;
    }
}
