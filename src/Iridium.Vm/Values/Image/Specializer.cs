using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Operations produced only by the decoder: instructions specialized for their operands, and fused sequences.
/// </summary>
internal static class Special
{
    /// <summary>CONST of a number or of None: D and E hold the bits.</summary>
    public const byte Integer = 187,
        Float = 188,
        None = 189,
        Boolean = 190;

    /// <summary>EQV … GE and JUMPF.</summary>
    public const byte CompareJump = 191;

    /// <summary>An integer constant, EQV … GE with it on the right, JUMPF.</summary>
    public const byte CompareConstantJump = 192;

    /// <summary>CONST None and RETURN.</summary>
    public const byte ReturnNone = 193;

    /// <summary>CALLV after METHOD, without keyword arguments.</summary>
    public const byte CallMethod = 194;

    /// <summary>CALLV with keyword arguments, or any other call that has no fast path.</summary>
    public const byte CallNamed = 195;

    /// <summary>An entry point into compiled code. <see cref="Op.Plain"/> holds the original instruction.</summary>
    public const byte Compiled = 196;

    /// <summary>NEXT followed by UNPACK into two registers.</summary>
    public const byte NextPair = 197;

    /// <summary>SLICE followed by GETITEM with it as the key.</summary>
    public const byte SliceItem = 198;

    /// <summary>
    /// CONST followed by GETITEM with it as the key. <see cref="Op.E"/> of the GETITEM is a hint for the search.
    /// </summary>
    public const byte ConstantItem = 199;

    /// <summary>An integer constant followed by GETITEM with it as the index.</summary>
    public const byte IntegerItem = 200;

    /// <summary>
    /// Any instruction while its operands are recorded for the JIT. <see cref="Op.Plain"/> holds the original
    /// instruction.
    /// </summary>
    public const byte Observed = 201;
}

/// <summary>Selects the fastest operation for each instruction.</summary>
internal static class Specializer
{
    /// <param name="ops">The decoded code of a function.</param>
    /// <param name="live">
    /// The live registers before each instruction, or null if unknown. Dead registers need not be written.
    /// </param>
    /// <param name="mayRewind">
    /// Whether an exception can rewind the function to a YIELD, and so into a loop that has ended.
    /// </param>
    public static void Specialize(Span<Op> ops, Value[] constants, RegisterSet[]? live, bool mayRewind)
    {
        // Go backwards, so that a pair can see how its second instruction was specialized.
        for (int index = ops.Length - 1; index >= 0; index--)
        {
            ref Op op = ref ops[index];
            switch (op.Plain)
            {
                case Opcode.Const:
                    Load(ref op, constants[op.D]);
                    break;
                case Opcode.Int:
                    Load(ref op, op.D);
                    break;
                case Opcode.Iter:
                    op.E = live is not null && !mayRewind && FeedsLoop(ops, index, live) ? 1 : 0;
                    break;
                case Opcode.List:
                    op.E = op.D == 0 ? DistanceToFillingLoop(ops[index..]) : 0;
                    break;
                case Opcode.Callv:
                    if (op.D != -1)
                        op.Code = Special.CallNamed;
                    else if (op.C != 0)
                        op.Code = Special.CallMethod;
                    break;
            }
            if (live is not null)
                op.Code = Fuse(ops[index..], live.AsSpan(index)) ?? op.Code;
        }
    }

    /// <summary>
    /// Whether the result of an ITER goes to a loop that follows, and is dead when that ends. A comprehension first
    /// creates its collection.
    /// </summary>
    private static bool FeedsLoop(ReadOnlySpan<Op> ops, int index, RegisterSet[] live)
    {
        // A short lookahead keeps decoding linear. A more distant loop only misses the optimization.
        const int MaxDistance = 8;
        ushort iterator = ops[index].A;
        for (int next = index + 1; next < ops.Length && next <= index + MaxDistance; next++)
        {
            Op op = ops[next];
            if (op.Plain == Opcode.Next)
                return op.B == iterator && !IsLiveAt(live, next + op.D / Op.Bytes, iterator);
            if (op.Plain != Opcode.Unbind && op is not { Plain: Opcode.List or Opcode.Set or Opcode.Dict, D: 0 })
                break;
        }
        return false;
    }

    /// <summary>
    /// Finds the NEXT of the list comprehension that an empty LIST begins, if it has no condition. Otherwise returns 0.
    /// </summary>
    private static int DistanceToFillingLoop(ReadOnlySpan<Op> ops)
    {
        // A bounded lookahead keeps decoding linear. A larger comprehension only misses the optimization.
        const int MaxDistance = 8,
            MaxBody = 190;
        int next = 1;
        while (next < ops.Length && next < MaxDistance && ops[next].Plain == Opcode.Unbind)
            next++;
        if (next == ops.Length || ops[next].Plain != Opcode.Next)
            return 0;
        int last = next + ops[next].D / Op.Bytes - 1;
        if (last - next is < 2 or > MaxBody || ops[last - 1].Plain != Opcode.Append || ops[last - 1].A != ops[0].A)
            return 0;
        for (int index = 0; index < next; index++)
            if (ops[index].A == ops[next].B)
                return 0;
        for (int index = next + 1; index < last; index++)
            if (
                ops[index].Plain is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt
                && index + ops[index].D / Op.Bytes == next
            )
                return 0;
        return next;
    }

    private static void Load(ref Op op, Value constant)
    {
        if (constant.IsInteger)
            op.Code = Special.Integer;
        else if (constant.IsFloat)
            op.Code = Special.Float;
        else if (constant.IsNone)
            op.Code = Special.None;
        else if (constant.IsBoolean)
            op.Code = Special.Boolean;
        // Preserve the specialization in case the instruction is later fused or compiled.
        op.B = op.Code;
        if (op.Code != (byte)Opcode.Const)
            Unsafe.As<int, long>(ref op.D) = constant.Bits;
    }

    /// <summary>
    /// Returns the fused operation for the leading instructions, if their intermediate results are dead.
    /// </summary>
    private static byte? Fuse(ReadOnlySpan<Op> ops, ReadOnlySpan<RegisterSet> live)
    {
        if (ops.Length < 2)
            return null;
        if (IsComparison(ops[0].Plain) && IsLast(ops[1], ops[0].A, live))
            return Special.CompareJump;
        bool unpacksResult = ops[1] is { Plain: Opcode.Unpack, D: 2 } && ops[1].B == ops[0].A;
        if (ops[0].Plain == Opcode.Next && unpacksResult && IsDeadAfterNext(ops, live))
            return Special.NextPair;
        bool indexesByResult = ops[1].Plain == Opcode.Getitem && ops[1].C == ops[0].A && ops[1].B != ops[0].A;
        if (indexesByResult && IsDeadAfterNext(ops, live))
        {
            return ops[0].Code switch
            {
                (byte)Opcode.Slice => Special.SliceItem,
                (byte)Opcode.Const => Special.ConstantItem,
                Special.Integer => Special.IntegerItem,
                _ => null,
            };
        }
        if (ops[0].Code == Special.None && ops[1].Plain == Opcode.Return && ops[1].A == ops[0].A)
            return Special.ReturnNone;
        if (ops[0].Code != Special.Integer || ops[1].C != ops[0].A || ops[1].B == ops[0].A)
            return null;
        bool isSeen = ops[1].A != ops[0].A && live[2].Contains(ops[0].A / Op.Bytes);
        bool onlyCompares = IsComparison(ops[1].Plain) && ops.Length > 2 && !isSeen;
        return onlyCompares && IsLast(ops[2], ops[1].A, live[1..]) && !IsLiveAt(live, 2 + ops[2].D / Op.Bytes, ops[0].A)
            ? Special.CompareConstantJump
            : null;
    }

    private static bool IsComparison(Opcode opcode) => opcode is >= Opcode.Eqv and <= Opcode.Ge;

    /// <summary>Whether an instruction branches on a boolean that is dead afterwards.</summary>
    /// <param name="truth">The register that the previous instruction writes.</param>
    /// <param name="live">The live sets, starting at the previous instruction.</param>
    private static bool IsLast(Op jump, ushort truth, ReadOnlySpan<RegisterSet> live) =>
        jump.Plain == Opcode.Jumpf
        && jump.A == truth
        && !live[2].Contains(truth / Op.Bytes)
        && !IsLiveAt(live, 1 + jump.D / Op.Bytes, truth);

    private static bool IsLiveAt(ReadOnlySpan<RegisterSet> live, int index, ushort distance) =>
        index < 0 || live[index].Contains(distance / Op.Bytes);

    /// <summary>Whether nothing reads the first instruction's result after the second instruction.</summary>
    private static bool IsDeadAfterNext(ReadOnlySpan<Op> ops, ReadOnlySpan<RegisterSet> live) =>
        ops[1].A == ops[0].A || !IsLiveAt(live, 2, ops[0].A);
}
