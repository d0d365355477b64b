using System.Diagnostics;
using System.Reflection.Emit;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

// One case per instruction: the same table as the interpreter's loop, in IL.
internal sealed partial class RegionCompiler
{
    // The current instruction, and the values of its first two registers.
    private ref Decoded Word => ref _graph[_current];
    private Opcode CurrentOpcode => (Opcode)Word.Code;
    private IlExpression A => Register(Word.A);
    private IlExpression B => Register(Word.B);
    private IlExpression FloatA => Register(RegisterUse.FirstFloat + Word.A);
    private IlExpression FloatB => Register(RegisterUse.FirstFloat + Word.B);

    /// <returns>The index after the emitted instructions.</returns>
    private int WriteInstruction(int index)
    {
        _current = index;
        switch (_graph.FlowOf(index))
        {
            case Flow.Straight or Flow.Guarded:
                WriteStraight();
                break;
            case Flow.Compare when !_graph.IsFusedWithNext(index):
                WriteCompare();
                break;
            case Flow.Compare or Flow.JumpIf or Flow.JumpIfNot or Flow.Loop or Flow.RegisterJumpIf:
                WriteConditionalJump();
                break;
            case Flow.Jump or Flow.RegisterJump:
                WriteJump();
                break;
            case Flow.Call:
                CheckStack();
                WriteInlinedCall(index);
                PushFrame();
                GoTo(Word.Target, mayEndSlice: true);
                break;
            case Flow.CallRegister:
                CheckStack();
                WriteRegisterJump(arriving: PushFrame);
                break;
            case Flow.Return:
                WriteReturn();
                break;
            default:
                Go(Leave());
                break;
        }
        return _graph.Next(_current);
    }

    private void WriteStraight()
    {
        switch (CurrentOpcode)
        {
            case Opcode.Nop:
            case Opcode.Add or Opcode.Sub or Opcode.Inc or Opcode.Dec or Opcode.Addi when TryStep():
            // The guard has checked that the register already holds the constant.
            case Opcode.Load or Opcode.Loadi32 or Opcode.Lui when _constants.Has(Word.A):
                break;
            case Opcode.Cloop:
                Assign(_counter, Word.Value);
                break;
            case Opcode.Setm or Opcode.Stb or Opcode.Stw or Opcode.Stf:
                Assign(GuardHeap(), CurrentOpcode == Opcode.Stf ? FloatB : B);
                break;
            case Opcode.Sts:
                Assign(GuardSlot(), A);
                break;
            case Opcode.Push or Opcode.Pop or Opcode.Pushf or Opcode.Popf or Opcode.Enter or Opcode.Drop:
                WriteStack();
                break;
            default:
                StoreResult(WriteResult());
                break;
        }
    }

    /// <summary>Emits the guards of an instruction that writes a register, and returns its result.</summary>
    private IlExpression WriteResult() =>
        CurrentOpcode switch
        {
            Opcode.Load or Opcode.Loadi32 => Word.Value,
            Opcode.Lui => (A << 16).Apply(OpCodes.Or, Word.Value),
            Opcode.Mov => A,
            Opcode.Add => A + B,
            Opcode.Addi => A + Word.Value,
            Opcode.Inc => A + 1,
            Opcode.Sub => A - B,
            Opcode.Dec => A - 1,
            Opcode.Mul => A * B,
            Opcode.Mulh => ((A.ToInt64() * B.ToInt64()) >> 32).ToInt32(),
            Opcode.Mulhu => ((A.ToUInt64() * B.ToUInt64()) >>> 32).ToInt32(),
            Opcode.Div or Opcode.Divu => WriteDivide(signed: CurrentOpcode == Opcode.Div),
            Opcode.Rem => _remainder,
            Opcode.And => A & B,
            Opcode.Or => A.Apply(OpCodes.Or, B),
            Opcode.Xor => A.Apply(OpCodes.Xor, B),
            Opcode.Not => A.Apply(OpCodes.Not),
            Opcode.Shl => A << Word.Value,
            Opcode.Shr => A >> Word.Value,
            Opcode.Shru => A >>> Word.Value,
            Opcode.Shlr => A << (B & 31),
            Opcode.Shrr => A >> (B & 31),
            Opcode.Sete when _knownFlag is { } isSet => isSet ? 1 : 0,
            Opcode.Sete => _flag,
            Opcode.Loadf64 => (double)Word.Value,
            Opcode.Constf64 => _graph.Constant(Word.Target),
            Opcode.Movf64 => FloatA,
            Opcode.Addf64 => FloatA + FloatB,
            Opcode.Subf64 => FloatA - FloatB,
            Opcode.Mulf64 => FloatA * FloatB,
            Opcode.Divf64 => FloatA.Apply(OpCodes.Div, FloatB),
            Opcode.Negf64 => FloatA.Apply(OpCodes.Neg),
            Opcode.Sqrtf64 => FloatA.Apply(MachineMembers.Sqrt),
            Opcode.Floorf64 => FloatA.Apply(MachineMembers.Floor),
            Opcode.Itof => A.Apply(OpCodes.Conv_R8),
            Opcode.Ftoi => FloatA.ToInt32(),
            Opcode.Heap => MachineMembers.HeapLength,
            Opcode.Loadm or Opcode.Ldb or Opcode.Ldw or Opcode.Ldf => GuardHeap(),
            Opcode.Ldrb => GuardData(sizeof(byte)),
            Opcode.Ldrw => GuardData(sizeof(int)),
            Opcode.Ldrf => GuardData(sizeof(double)),
            Opcode.Lds => GuardSlot(),
            _ => throw new UnreachableException($"{CurrentOpcode} has no IL"),
        };

    /// <summary>Adds a known number to a register later, once for all unrolled iterations.</summary>
    private bool TryStep()
    {
        byte a = Word.A;
        byte b = Word.B;
        byte c = Word.C;
        return CurrentOpcode switch
        {
            Opcode.Inc => TryDefer(a, 1),
            Opcode.Dec => TryDefer(a, -1),
            Opcode.Addi when a == b => TryDefer(a, Word.Value),
            Opcode.Add when a == c && _constants.Has(b) => TryDefer(c, _constants[b]),
            Opcode.Add when b == c && _constants.Has(a) => TryDefer(c, _constants[a]),
            Opcode.Sub when a == c && _constants.Has(b) => TryDefer(c, unchecked(-_constants[b])),
            Opcode.Add when c == _elimination?.Address => AdvanceHeapAddress(a == c ? b : a),
            _ => false,
        };
    }

    /// <summary>Division by zero and overflow exit to the interpreter, which reports the fault.</summary>
    private IlVariable WriteDivide(bool signed)
    {
        Branch(B, OpCodes.Brfalse, Leave());
        if (signed)
        {
            Label safe = NewLabel();
            Branch(B, OpCodes.Bne_Un, -1, safe);
            Branch(A, OpCodes.Beq, int.MinValue, Leave());
            Mark(safe);
        }
        Assign(_quotient, A.Apply(signed ? OpCodes.Div : OpCodes.Div_Un, B));
        Assign(_remainder, A - _quotient * B);
        return _quotient;
    }

    /// <summary>A compare whose flag is not used by the next instruction.</summary>
    private void WriteCompare()
    {
        (OpCode compare, bool negated) = CurrentOpcode switch
        {
            Opcode.Eq => (OpCodes.Ceq, false),
            Opcode.Neq => (OpCodes.Ceq, true),
            Opcode.Gt or Opcode.Gtf64 or Opcode.Neqf64 => (OpCodes.Cgt, false),
            Opcode.Lt or Opcode.Ltf64 or Opcode.Eqf64 => (OpCodes.Clt, false),
            Opcode.Gte => (OpCodes.Clt, true),
            Opcode.Lte => (OpCodes.Cgt, true),
            Opcode.Gtef64 => (OpCodes.Clt_Un, true),
            Opcode.Ltef64 => (OpCodes.Cgt_Un, true),
            Opcode.Ltu => (OpCodes.Clt_Un, false),
            _ => (OpCodes.Cgt_Un, false),
        };
        (IlExpression left, IlExpression right) = ComparedOperands();
        IlExpression result = left.Apply(compare, right);
        Assign(_flag, negated ? result.Apply(OpCodes.Ceq, 0) : result);
        _knownFlag = null;
    }

    /// <summary>Returns the two operands of a compare.</summary>
    private (IlExpression Left, IlExpression Right) ComparedOperands() =>
        CurrentOpcode switch
        {
            Opcode.Eqf64 or Opcode.Neqf64 => ((FloatA - FloatB).Apply(MachineMembers.Abs), Interpreter.Epsilon),
            >= Opcode.Gtf64 and <= Opcode.Ltef64 => (FloatA, FloatB),
            _ => (A, B),
        };

    private IlExpression Register(int register)
    {
        if (_constants.Has(register))
            return _constants[register];
        if (register == _elimination?.Address)
            return HeapAddress.ToInt32();
        return LocalOf(register)?.Offset(_deferred.StepOf(register)) ?? InMachine(register);
    }

    private void StoreResult(IlExpression value) =>
        Store(RegisterUse.In(RegisterUse.Of(in Word).Writes).Single(), value);

    private void Store(int register, IlExpression value)
    {
        Assign(LocalOf(register) ?? InMachine(register), value);
        _deferred = _deferred.WithoutStep(register);
    }

    /// <summary>
    /// Exits if the access is beyond the allocated heap. The interpreter then allocates it or faults.
    /// </summary>
    /// <returns>The accessed memory.</returns>
    private IlVariable GuardHeap()
    {
        int bytes = BoundsCheckElimination.BytesOf(CurrentOpcode);
        Assign(_memoryAddress, _elimination is null ? A.Offset(Word.Value).ToUInt64() : HeapAddress + (long)Word.Value);
        if (_elimination is null)
            Branch(_memoryAddress + ((long)bytes - sizeof(int)), OpCodes.Bgt, _heapTop, Leave());
        return Memory(_heap, bytes);
    }

    private IlVariable GuardData(int bytes)
    {
        Assign(_memoryAddress, A.Offset(Word.Value).ToUInt64());
        Branch(_memoryAddress, OpCodes.Bgt, _data.Apply(OpCodes.Ldlen).ToInt64() - (long)bytes, Leave());
        return Memory(_data.Apply(MachineMembers.FirstByte), bytes);
    }

    private IlVariable Memory(IlExpression start, int bytes) =>
        IlVariable.At(start + _memoryAddress.Apply(OpCodes.Conv_I), bytes, isAligned: bytes == 1);
}
