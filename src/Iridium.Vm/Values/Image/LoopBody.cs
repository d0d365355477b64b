using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Loop bodies of one instruction, as in <c>list</c>, <c>sum</c>, <c>any</c> and <c>all</c>. A generator that feeds
/// such a loop does the loop's work at its YIELD and keeps running, so its frame stays in place. Fuel and state are as
/// if it had been suspended and resumed.
/// </summary>
/// <remarks>
/// The NEXT of such a loop has the kind in <see cref="Op.C"/> and the fuel for one iteration in <see cref="Op.E"/>.
/// </remarks>
internal enum LoopBody : ushort
{
    Other,
    Append,
    Add,

    /// <summary>The loop continues while its items are true.</summary>
    WhileTrue,

    /// <summary>The loop continues while its items are false.</summary>
    WhileFalse,
}

internal static class LoopBodies
{
    private const int MaxJumps = 3;

    /// <summary>Records in a NEXT what its loop does with each item.</summary>
    public static void Classify(Span<Op> ops, int next)
    {
        ref Op loop = ref ops[next];
        loop.C = (ushort)LoopBody.Other;
        if (next + 2 >= ops.Length)
            return;
        Op body = ops[next + 1];
        (LoopBody kind, int then) = body.Plain switch
        {
            Opcode.Append when body.B == loop.A && body.A != loop.A => (LoopBody.Append, next + 2),
            Opcode.Addv when body.C == loop.A && body.B != loop.A && body.A != loop.B => (LoopBody.Add, next + 2),
            Opcode.Jumpt when body.A == loop.A => (LoopBody.WhileTrue, next + 1 + body.D / Op.Bytes),
            Opcode.Jumpf when body.A == loop.A => (LoopBody.WhileFalse, next + 1 + body.D / Op.Bytes),
            _ => (LoopBody.Other, next),
        };
        int jumps = 0;
        for (; jumps < MaxJumps && ops[then].Plain == Opcode.Jump; jumps++)
            then += ops[then].D / Op.Bytes;
        if (then == next && loop.A != loop.B)
        {
            loop.C = (ushort)kind;
            loop.E = (2 + jumps) * Op.Bytes;
        }
    }
}
