using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Computes which registers are live before each instruction. Variables are always live, because a debugger or
/// <c>locals()</c> can read them. Dead temporaries are not part of a program's state: snapshots omit them, memory
/// counting ignores them, and fused instructions need not write them.
/// </summary>
internal static unsafe class Liveness
{
    /// <summary>
    /// The analysis needs two passes, plus one per level of loop nesting, and the compiler cannot nest more loops than
    /// it has registers. No fuel pays for the analysis, so it gives up on an image that was crafted to need more.
    /// </summary>
    private const int MaxPasses = 300;

    /// <returns>
    /// The live set before each instruction and after the last, or null if the analysis would take too long.
    /// </returns>
    public static RegisterSet[]? Of(FunctionBody function)
    {
        ReadOnlySpan<Op> ops = new(function.Start, function.Code.Length);
        int[] handlers = FindHandlers(function.Code);
        var live = new RegisterSet[ops.Length + 1];
        // What each instruction reads, and what it leaves unchanged.
        var effects = new (RegisterSet Read, RegisterSet Kept)[ops.Length];
        RegisterSet variables = Variables(function.Code),
            all = default;
        AddRange(ref all, 0, function.Registers);
        for (int index = 0; index < ops.Length; index++)
        {
            effects[index].Kept = all;
            Apply(in ops[index], ref effects[index].Kept, function);
            Apply(in ops[index], ref effects[index].Read, function);
            // Only temporaries die at a write. Variables stay live.
            effects[index].Read |= variables;
        }
        bool changes = true;
        for (int pass = 0; changes; pass++)
        {
            if (pass == MaxPasses)
                return null;
            changes = false;
            for (int index = ops.Length - 1; index >= 0; index--)
            {
                RegisterSet before = FallsThrough(ops[index].Plain) ? live[index + 1] : default;
                if (IsJump(ops[index].Plain))
                    before |= live[index + ops[index].D / Op.Bytes];
                before = before & effects[index].Kept | effects[index].Read;
                if (handlers[index] >= 0)
                {
                    HandlerRange range = function.Code.Handlers[handlers[index]];
                    before |= live[range.Handler].Without(range.Register);
                }
                if (before == live[index])
                    continue;
                live[index] = before;
                changes = true;
            }
        }
        return live;
    }

    /// <summary>
    /// Returns the first handler that covers each instruction, or -1. An exception reaches the others only through that
    /// one's code.
    /// </summary>
    private static int[] FindHandlers(FunctionCode code)
    {
        int[] handlers = new int[code.Length];
        Array.Fill(handlers, -1);
        if (code.Handlers.IsEmpty)
            return handlers;
        var covering = new PriorityQueue<int, int>();
        int[] byStart = [.. Enumerable.Range(0, code.Handlers.Length).OrderBy(number => code.Handlers[number].First)];
        for (int index = 0, started = 0; index < handlers.Length; index++)
        {
            for (; started < byStart.Length && code.Handlers[byStart[started]].First <= index; started++)
                covering.Enqueue(byStart[started], byStart[started]);
            while (covering.Count > 0 && code.Handlers[covering.Peek()].End <= index)
                covering.Dequeue();
            if (covering.Count > 0)
                handlers[index] = covering.Peek();
        }
        return handlers;
    }

    private static RegisterSet Variables(FunctionCode code)
    {
        var variables = default(RegisterSet);
        for (int register = 0; register < code.Parameters.Length + code.Captures.Length; register++)
            variables = variables.With(register);
        foreach ((_, byte register) in code.Variables)
            variables = variables.With(register);
        if ((code.Kind & FunctionKind.ClassBody) != 0)
            variables = variables.With(0);
        return variables;
    }

    private static bool FallsThrough(Opcode opcode) => opcode is not (Opcode.Jump or Opcode.Return or Opcode.Raise);

    private static bool IsJump(Opcode opcode) => opcode is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt or Opcode.Next;

    /// <summary>Transforms the live set after an instruction into the live set before it.</summary>
    private static void Apply(in Op op, ref RegisterSet live, FunctionBody function)
    {
        int a = op.A / Op.Bytes;
        int b = op.B / Op.Bytes;
        int c = op.C / Op.Bytes;
        switch (op.Plain)
        {
            case Opcode.Callv:
                live = live.Without(a);
                // The argument count excludes the receiver's register.
                AddRange(ref live, a, 1 + op.B + (op.C != 0 ? 1 : 0));
                return;
            case Opcode.Callx:
                live = live.Without(a);
                AddRange(ref live, a, 3);
                return;
            case Opcode.Method or Opcode.Special:
                live = live.Without(a).Without(a + 1).With(b);
                return;
            case Opcode.List or Opcode.Tuple or Opcode.Set or Opcode.Join or Opcode.Dict or Opcode.Slice:
                live = live.Without(a);
                AddRange(
                    ref live,
                    b,
                    op.Plain == Opcode.Dict ? 2 * op.D
                        : op.Plain == Opcode.Slice ? 3
                        : op.D
                );
                return;
            case Opcode.Unpack or Opcode.Unpackx:
                int count = op.Plain == Opcode.Unpack ? op.D : (op.D & 0xFFFF) + (op.D >> 16) + 1;
                for (int register = a; register < a + count; register++)
                    live = live.Without(register);
                live = live.With(b);
                return;
            case Opcode.Function:
                live = live.Without(a);
                foreach (byte register in function.Program.Functions[op.D].Code.Captures)
                    live = live.With(register);
                break;
            case Opcode.Handle:
                live = live.Without(b).With(a);
                return;
        }
        Instruction row = InstructionSet.Get(op.Plain);
        if (Writes(op.Plain) && row.Form.Operands is [{ Kind: OperandKind.Register, Offset: 1 }, ..])
            live = live.Without(a);
        foreach (Operand operand in row.Form.Operands)
        {
            if (operand.Kind != OperandKind.Register)
                continue;
            ushort distance =
                operand.Offset == 1 ? op.A
                : operand.Offset == 2 ? op.B
                : op.C;
            if (distance != Op.NoRegister && (operand.Offset > 1 || Reads(op.Plain)))
                live = live.With(distance / Op.Bytes);
        }
    }

    private static void AddRange(ref RegisterSet live, int first, int count)
    {
        for (int register = first; register < first + count; register++)
            live = live.With(register);
    }

    /// <summary>Whether an instruction reads register a.</summary>
    private static bool Reads(Opcode opcode) =>
        opcode switch
        {
            Opcode.Setglobal
            or Opcode.Cell
            or Opcode.Setcell
            or Opcode.Delcell
            or Opcode.Check
            or Opcode.Setname
            or Opcode.Jumpf
            or Opcode.Jumpt
            or Opcode.Setattr
            or Opcode.Delattr
            or Opcode.Setitem
            or Opcode.Delitem
            or Opcode.Return
            or Opcode.Delegate
            or Opcode.Append
            or Opcode.Setadd
            or Opcode.Dictset
            or Opcode.Extend
            or Opcode.Merge
            or Opcode.Raise
            or Opcode.Reraise
            or Opcode.Handled
            or Opcode.Release => true,
            _ => false,
        };

    /// <summary>Whether an instruction always writes register a. NEXT does not at the end of iteration.</summary>
    private static bool Writes(Opcode opcode) => opcode == Opcode.Unbind || !Reads(opcode) && opcode != Opcode.Next;
}
