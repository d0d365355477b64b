using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <remarks>Arithmetic, comparisons and branches.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>Integers below this size are exact as floats.</summary>
    private const long MaxExact = 1L << 52;

    private void WriteArithmetic(int index, Op* op, Seen seen)
    {
        long? constant = op->Plain == Opcode.Addiv ? op->D : IntegerBefore(index, op->C);
        if (op->Plain is not (Opcode.Divv or Opcode.Pow or Opcode.Matmul))
        {
            // Two integers must never reach the code for floats.
            WriteCase(seen, Seen.Integers | Seen.Mixed, otherwise =>
            {
                LoadIntegers(op, constant, otherwise);
                WriteIntegerOperation(op);
                Go(Entry(index + 1));
            });
        }
        if (op->Plain == Opcode.Pow && constant == 2)
            WriteCase(seen, Seen.Integers | Seen.Mixed, otherwise =>
            {
                Require(Fast(nameof(FastPaths.Square), Address(op->A), Address(op->B)), otherwise);
                Go(Entry(index + 1));
            });
        // x - 0 is not x + 0 for -0.0.
        bool hasFloatCode =
            op->Plain is Opcode.Addv or Opcode.Subv or Opcode.Mulv or Opcode.Divv
            || op->Plain == Opcode.Addiv && constant != 0;
        Seen floats = Seen.Floats | Seen.Mixed | (op->Plain == Opcode.Divv ? Seen.Integers : 0);
        WriteCase(hasFloatCode ? seen : 0, floats, otherwise =>
        {
            LoadFloats(op, constant, (seen & floats & ~Seen.Floats) != 0, otherwise);
            if (op->Plain == Opcode.Divv)
                Branch(_right, OpCodes.Beq, 0.0, _fallback);
            SetRegister(op->A, Float, Combine(_left, op->Plain, _right), isFloat: true);
            Go(Entry(index + 1));
        });
        WriteCase(op->Plain == Opcode.Addv ? seen : 0, Seen.Total, otherwise =>
        {
            Require<RunningTotal>(op->B, otherwise);
            Require(
                IlExpression.Call(typeof(RunningTotal), nameof(RunningTotal.TryAddInline), _object, ValueIn(op->C)),
                otherwise
            );
            Move(op->A, op->B);
            Go(Entry(index + 1));
        });
        if (op->Plain != Opcode.Addiv)
            WriteSpecialMethod(index, op, seen);
        WriteOtherwise(
            index,
            op->Plain == Opcode.Pow || seen.HasFlag(Seen.Total) || !hasFloatCode && (seen & floats) != 0
                ? Seen.Other
                : seen
        );
    }

    /// <summary>
    /// Computes with <see cref="_x"/> and <see cref="_y"/>. A result that is not a 64-bit integer is left to the
    /// machine.
    /// </summary>
    private void WriteIntegerOperation(Op* op)
    {
        string? check = op->Plain switch
        {
            Opcode.Addv or Opcode.Addiv => nameof(Integers.CanAdd),
            Opcode.Subv => nameof(Integers.CanSubtract),
            Opcode.Mulv => nameof(Integers.CanMultiply),
            Opcode.Floordiv or Opcode.Mod => nameof(Integers.CanDivide),
            Opcode.Shlv => nameof(Integers.CanShiftLeft),
            Opcode.Shrv => nameof(Integers.CanShiftRight),
            _ => null,
        };
        if (check is not null)
            Require(IlExpression.Call(typeof(Integers), check, _x, _y), _fallback);
        Assign(_x, Combine(_x, op->Plain, _y));
        SetRegister(op->A, Integer, _x);
    }

    /// <summary>Applies an operator that the caller has found to suit two integers, or two floats.</summary>
    private static IlExpression Combine(IlExpression left, Opcode operation, IlExpression right) =>
        operation switch
        {
            Opcode.Subv => left - right,
            Opcode.Mulv => left * right,
            Opcode.Divv => left.Apply(OpCodes.Div, right),
            Opcode.Floordiv => IlExpression.Call(typeof(Integers), nameof(Integers.FloorDivide), left, right),
            Opcode.Mod => IlExpression.Call(typeof(Integers), nameof(Integers.Remainder), left, right),
            Opcode.Shlv => left << right.ToInt32(),
            Opcode.Shrv => left >> right.ToInt32(),
            Opcode.Andv => left & right,
            Opcode.Orv => left.Apply(OpCodes.Or, right),
            Opcode.Xorv => left.Apply(OpCodes.Xor, right),
            _ => left + right,
        };

    /// <summary>Loads operands b and c into <see cref="_x"/> and <see cref="_y"/>.</summary>
    private void LoadIntegers(Op* op, long? constant, Label otherwise)
    {
        RequireTag(op->B, Integer, otherwise);
        if (constant is null)
            RequireTag(op->C, Integer, otherwise);
        Assign(_x, Bits(op->B));
        Assign(_y, IntegerIn(op->C, constant));
    }

    /// <param name="constant">What the register is known to hold, or null.</param>
    private IlExpression IntegerIn(int register, long? constant) =>
        constant is { } number ? (IlExpression)number : Bits(register);

    /// <summary>Loads operands b and c into <see cref="_left"/> and <see cref="_right"/>.</summary>
    private void LoadFloats(Op* op, long? constant, bool acceptsIntegers, Label otherwise)
    {
        LoadFloat(op->B, _left);
        if (constant is > -MaxExact and < MaxExact)
            Assign(_right, (double)constant);
        else
            LoadFloat(op->C, _right);

        void LoadFloat(int register, IlVariable target)
        {
            (Label isInteger, Label done) = (NewLabel(), NewLabel());
            RequireTag(register, Float, acceptsIntegers ? isInteger : otherwise);
            Assign(target, FloatBits(register));
            if (!acceptsIntegers)
                return;
            Go(done);
            Mark(isInteger);
            RequireTag(register, Integer, otherwise);
            Branch(Bits(register) + MaxExact, OpCodes.Bge_Un, 2 * MaxExact, _fallback);
            Assign(target, Bits(register).Apply(OpCodes.Conv_R8));
            Mark(done);
        }
    }

    /// <summary>
    /// An instruction whose result is a boolean. If the next instruction branches on it, this one does so too.
    /// </summary>
    private void WriteCondition(int index, Op* op, Seen seen)
    {
        (Label whenTrue, Label whenFalse) = (NewLabel(), NewLabel());
        switch (op->Plain)
        {
            case Opcode.Notv:
                WriteTruth(op->B, seen, whenFalse, whenTrue);
                break;
            case Opcode.Is:
                WriteIdentity(index, op, seen, whenTrue, whenFalse);
                break;
            case Opcode.Isnot:
                WriteIdentity(index, op, seen, whenFalse, whenTrue);
                break;
            case Opcode.In or Opcode.Notin:
                Decide(
                    Fast(nameof(FastPaths.Contains), Address(op->B), Ref(op->C)),
                    op->Plain == Opcode.In ? whenTrue : whenFalse,
                    op->Plain == Opcode.In ? whenFalse : whenTrue
                );
                break;
            default:
                WriteComparison(index, op, seen, whenTrue, whenFalse);
                break;
        }
        if (op->Plain is not (Opcode.Notv or Opcode.Is or Opcode.Isnot))
            WriteSpecialMethod(index, op, seen);
        WriteOtherwise(index, op->Plain is Opcode.In or Opcode.Notin ? Seen.Other : seen);
        Op* next = op + 1;
        bool isFused = next->Plain is Opcode.Jumpf or Opcode.Jumpt && next->A == op->A;
        foreach (bool truth in (ReadOnlySpan<bool>)[true, false])
        {
            Mark(truth ? whenTrue : whenFalse);
            bool jumps = isFused && truth == (next->Plain == Opcode.Jumpt);
            int then =
                jumps ? index + 1 + next->D / Op.Bytes
                : isFused ? index + 2
                : index + 1;
            if (_body.IsLive(then, op->A / Op.Bytes))
                SetRegister(op->A, Boolean, truth ? 1L : 0L);
            if (jumps)
                WriteJump(index + 1);
            else
                Go(Entry(then));
        }
    }

    private void WriteBranch(int index, Op* op, Seen seen)
    {
        Label jump = NewLabel();
        Label next = Entry(index + 1);
        WriteTruth(op->A, seen, op->Plain == Opcode.Jumpt ? jump : next, op->Plain == Opcode.Jumpt ? next : jump);
        WriteOtherwise(index, seen.HasFlag(Seen.Instance) ? Seen.Other : seen);
        Mark(jump);
        WriteJump(index);
    }

    /// <summary>Branches on the result of a fast path: 1 for true and 0 for false. Falls through for -1.</summary>
    private void Decide(IlExpression test, Label whenTrue, Label whenFalse)
    {
        Assign(_number, test);
        Require(_number, whenFalse);
        Branch(_number, OpCodes.Bgt, 0, whenTrue);
    }

    private void WriteTruth(int register, Seen seen, Label whenTrue, Label whenFalse)
    {
        WriteCase(seen, Seen.Boolean, otherwise => TestBits(Boolean, otherwise));
        WriteCase(seen, Seen.Integers, otherwise => TestBits(Integer, otherwise));
        WriteCase(seen, Seen.None, otherwise => TestBits(None, otherwise));
        WriteCase(seen, Seen.List, otherwise =>
        {
            RequirePlainList(register, otherwise);
            Require(LengthOf(_object), whenFalse);
            Go(whenTrue);
        });
        if ((seen & (Seen.Other | Seen.Instance | Seen.Dict | Seen.Tuple)) != 0)
            Decide(Fast(nameof(FastPaths.TruthOfAny), Address(register)), whenTrue, whenFalse);

        void TestBits(Type tag, Label otherwise)
        {
            RequireTag(register, tag, otherwise);
            Require(Bits(register), whenFalse);
            Go(whenTrue);
        }
    }

    private void WriteIdentity(int index, Op* op, Seen seen, Label whenSame, Label whenOther)
    {
        if (ConstantBefore(index, op->C) is var constant && constant is not null && constant->B == Special.None)
        {
            RequireTag(op->B, None, whenOther);
            Go(whenSame);
            return;
        }
        WriteCase(seen, Seen.Instance, otherwise =>
        {
            Require<InstanceObject>(op->B, otherwise);
            RequireEqual(_object, Ref(op->C), whenOther);
            Go(whenSame);
        });
        Decide(Fast(nameof(FastPaths.AreIdentical), Address(op->B), Address(op->C)), whenSame, whenOther);
    }

    private void WriteComparison(int index, Op* op, Seen seen, Label whenTrue, Label whenFalse)
    {
        long? constant = IntegerBefore(index, op->C);
        // For floats, these branches are not taken if an operand is NaN, except for the one that tests inequality.
        OpCode holds = op->Plain switch
        {
            Opcode.Eqv => OpCodes.Beq,
            Opcode.Ne => OpCodes.Bne_Un,
            Opcode.Ltv => OpCodes.Blt,
            Opcode.Le => OpCodes.Ble,
            Opcode.Gtv => OpCodes.Bgt,
            _ => OpCodes.Bge,
        };
        WriteCase(seen, Seen.Integers, otherwise =>
        {
            LoadIntegers(op, constant, otherwise);
            Branch(_x, holds, _y, whenTrue);
            Go(whenFalse);
        });
        WriteCase(seen, Seen.Floats | Seen.Mixed, otherwise =>
        {
            LoadFloats(op, constant, seen.HasFlag(Seen.Mixed), otherwise);
            Branch(_left, holds, _right, whenTrue);
            Go(whenFalse);
        });
        if (!seen.HasFlag(Seen.Other))
            return;
        string test = op->Plain is Opcode.Eqv or Opcode.Ne
            ? nameof(FastPaths.TestEquality)
            : nameof(FastPaths.TestOrder);
        Decide(Fast(test, Address(op->B), Address(op->C), FastPaths.OutcomesOf(op->Plain)), whenTrue, whenFalse);
    }
}
