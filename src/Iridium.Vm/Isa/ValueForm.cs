namespace Iridium.Vm.Isa;

/// <summary>
/// The forms of value instructions. Each takes eight bytes: the opcode, a, b, c, and the 32-bit number D. Registers
/// range from 0 to 254, and 255 marks an absent optional register.
/// </summary>
internal static class ValueForm
{
    /// <summary>Marks an absent register operand.</summary>
    public const byte NoRegister = 255;

    private static readonly Operand RegisterA = Register(1, "a");
    private static readonly Operand RegisterB = Register(2, "b");
    private static readonly Operand RegisterC = Register(3, "c");
    private static readonly Operand MaybeB = RegisterB with { Maximum = NoRegister };
    private static readonly Operand MaybeC = RegisterC with { Maximum = NoRegister };
    private static readonly Operand CountB = Operand.Unsigned(2, 1, "b");
    private static readonly Operand FlagC = Operand.Unsigned(3, 1, "c");
    private static readonly Operand NumberD = Operand.Signed(4, 4, "D");
    private static readonly Operand ConstantD = NumberD with { Kind = OperandKind.Constant };
    private static readonly Operand GlobalD = NumberD with { Kind = OperandKind.Global };
    private static readonly Operand FunctionD = NumberD with { Kind = OperandKind.Function };
    private static readonly Operand TargetD = NumberD with { Kind = OperandKind.Instruction };

    public static readonly OperandForm A = Form("a", RegisterA);
    public static readonly OperandForm OptionalA = Form("a or 255", RegisterA with { Maximum = NoRegister });
    public static readonly OperandForm AB = Form("a, b", RegisterA, RegisterB);
    public static readonly OperandForm ABC = Form("a, b, c", RegisterA, RegisterB, RegisterC);
    public static readonly OperandForm ABCFlag = Form(
        "a, b, c, D (1: augmented)",
        RegisterA,
        RegisterB,
        RegisterC,
        NumberD
    );
    public static readonly OperandForm AD = Form("a, D", RegisterA, NumberD);
    public static readonly OperandForm ABD = Form("a, b, D", RegisterA, RegisterB, NumberD);
    public static readonly OperandForm ABFlag = Form("a, b, c (flag)", RegisterA, RegisterB, FlagC);
    public static readonly OperandForm ABFlagD = Form("a, b, c (flag), D", RegisterA, RegisterB, FlagC, NumberD);
    public static readonly OperandForm ABOptionalD = Form("a, b, c or 255, D", RegisterA, RegisterB, MaybeC, NumberD);
    public static readonly OperandForm AOptionalFlag = Form("a, b or 255, c (flag)", RegisterA, MaybeB, FlagC);
    public static readonly OperandForm Constant = Form("constant D", ConstantD);
    public static readonly OperandForm AConstant = Form("a, constant D", RegisterA, ConstantD);
    public static readonly OperandForm ABConstant = Form("a, b, constant D", RegisterA, RegisterB, ConstantD);

    public static readonly OperandForm ABFlagConstant = Form(
        "a, b, c (flag), constant D",
        RegisterA,
        RegisterB,
        FlagC,
        ConstantD
    );

    public static readonly OperandForm AOptionalConstant = Form(
        "a, b or 255, constant D",
        RegisterA,
        MaybeB,
        ConstantD
    );

    public static readonly OperandForm ACountFlagConstant = Form(
        "a, b (count), c (flag), constant D or -1",
        RegisterA,
        CountB,
        FlagC,
        ConstantD
    );

    public static readonly OperandForm Global = Form("global D", GlobalD);
    public static readonly OperandForm AGlobal = Form("a, global D", RegisterA, GlobalD);

    public static readonly OperandForm AOptional2Function = Form(
        "a, b or 255, c or 255, function D",
        RegisterA,
        MaybeB,
        MaybeC,
        FunctionD
    );

    public static readonly OperandForm Target = Form("target D", TargetD);
    public static readonly OperandForm ATarget = Form("a, target D", RegisterA, TargetD);
    public static readonly OperandForm ABTarget = Form("a, b, target D", RegisterA, RegisterB, TargetD);

    private static Operand Register(int offset, string name) =>
        Operand.Register(offset, name) with
        {
            Maximum = NoRegister - 1,
        };

    private static OperandForm Form(string name, params Operand[] operands) => new(name, operands) { Words = 2 };
}
