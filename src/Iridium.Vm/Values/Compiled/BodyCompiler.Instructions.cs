using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>The common cases of each instruction.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private void Write(int index, Op* op)
    {
        switch (op->Code)
        {
            case Special.Integer or Special.Float or Special.Boolean or Special.None:
                Constant(op);
                return;
            case Special.ReturnNone:
                WriteReturn(index, op, 2);
                // Only an indirect call gets here. It returns through the next instruction.
                Call(nameof(FastPaths.None), op->A);
                return;
            case >= Special.CompareJump and < Special.CompareConstantJump:
                CompareUnlessIntegers(index, op);
                Call(nameof(FastPaths.Bits), op->B);
                Call(nameof(FastPaths.Bits), op->C);
                JumpUnless(op->Plain, index + 1);
                return;
            case >= Special.CompareConstantJump and < Special.MultiplyConstant:
                WithConstant(op, index + 3, () =>
                {
                    Call(nameof(FastPaths.Bits), op[1].B);
                    _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
                    JumpUnless(op[1].Plain, index + 2);
                });
                return;
            case Special.NextPair:
                CallWithMachine(nameof(FastPaths.NextPair), op[1].A, op->B);
                _il.Emit(OpCodes.Brtrue, _entries[index + 2]);
                break;
            case Special.ConstantItem or Special.IntegerItem:
                _il.Emit(OpCodes.Ldarg_2);
                LoadMachine();
                Load(op);
                _il.Emit(OpCodes.Call, Member(op->Code == Special.ConstantItem ? nameof(FastPaths.ConstantItem) : nameof(FastPaths.IntegerItem)));
                _il.Emit(OpCodes.Brtrue, _entries[index + 2]);
                WriteArgument(index, op);
                return;
            case Special.SliceItem:
                CallWithMachine(nameof(FastPaths.Slice), op[1].A, op[1].B, op->B);
                _il.Emit(OpCodes.Brtrue, _entries[index + 2]);
                break;
            case Special.MultiplyConstant:
                TryConstant(op, index, nameof(FastPaths.MultiplyBy));
                return;
            case Special.DivideConstant when *(long*)&op->D > 0:
                TryConstant(op, index, nameof(FastPaths.FloorDivideBy));
                return;
            case Special.RemainderConstant when *(long*)&op->D > 0:
                TryConstant(op, index, nameof(FastPaths.RemainderBy));
                return;
            case Special.DivideConstant or Special.RemainderConstant:
                Constant(op);
                return;
        }
        WritePlain(index, op);
    }

    private void WritePlain(int index, Op* op)
    {
        if (_held < 0 && op->Plain is Opcode.Getglobal or Opcode.Method) TryWriteHeld(index, op);
        switch (op->Plain)
        {
            case Opcode.Move: Call(nameof(FastPaths.Move), op->A, op->B); break;
            case Opcode.Const: CallWithMachine(nameof(FastPaths.Constant), op->A, op->D); break;
            case Opcode.Getglobal: TryWithMachine(index, nameof(FastPaths.GetGlobal), op->A, op->D); break;
            case Opcode.Setglobal: CallWithMachine(nameof(FastPaths.SetGlobal), op->A, op->D); break;
            case Opcode.Getcell: Try(index, nameof(FastPaths.GetCell), op->A, op->B); break;
            case Opcode.Setcell: Try(index, nameof(FastPaths.SetCell), op->A, op->B); break;
            case Opcode.Check: Try(index, nameof(FastPaths.IsReadable), op->A); break;
            case Opcode.Addv: Try(index, nameof(FastPaths.Add), op->A, op->B, op->C); break;
            case Opcode.Subv: Try(index, nameof(FastPaths.Subtract), op->A, op->B, op->C); break;
            case Opcode.Mulv: Try(index, nameof(FastPaths.Multiply), op->A, op->B, op->C); break;
            case Opcode.Divv: Try(index, nameof(FastPaths.Divide), op->A, op->B, op->C); break;
            case Opcode.Floordiv: Try(index, nameof(FastPaths.FloorDivide), op->A, op->B, op->C); break;
            case Opcode.Mod: Try(index, nameof(FastPaths.Remainder), op->A, op->B, op->C); break;
            case >= Opcode.Shlv and <= Opcode.Xorv: Try(index, nameof(FastPaths.Bitwise), op->A, op->B, op->C, (int)op->Plain); break;
            case Opcode.In or Opcode.Notin:
                _isOftenSlow[index] = true;
                Try(index, nameof(FastPaths.Contains), op->A, op->B, op->C, (int)op->Plain);
                break;
            case Opcode.Notv: Try(index, nameof(FastPaths.Not), op->A, op->B); break;
            case Opcode.Tuple: TryWithMachine(index, nameof(FastPaths.Tuple), op->A, op->B, op->D); break;
            case Opcode.Format when op->D == 0 && op->C == Op.NoRegister: Try(index, nameof(FastPaths.Format), op->A, op->B); break;
            case Opcode.Addiv: Try(index, nameof(FastPaths.AddTo), op->A, op->B, op->D); break;
            case >= Opcode.Eqv and <= Opcode.Ge:
                CompareUnlessIntegers(index, op);
                _il.Emit(OpCodes.Ldarg_2);
                _il.Emit(OpCodes.Ldc_I4, (int)op->A);
                Call(nameof(FastPaths.Bits), op->B);
                Call(nameof(FastPaths.Bits), op->C);
                Compare(op->Plain);
                _il.Emit(OpCodes.Conv_I8);
                _il.Emit(OpCodes.Call, Member(nameof(FastPaths.Boolean)));
                break;
            case Opcode.Is or Opcode.Isnot: Try(index, nameof(FastPaths.Is), op->A, op->B, op->C, (int)op->Plain); break;
            case Opcode.Neg: Try(index, nameof(FastPaths.Negate), op->A, op->B); break;
            case Opcode.Pow: Try(index, nameof(FastPaths.Square), op->A, op->B, op->C); break;
            case Opcode.Unbind: Call(nameof(FastPaths.Clear), op->A); break;
            case Opcode.Prelude: TryWithMachine(index, nameof(FastPaths.Prelude), op->A, op->E); break;
            case Opcode.List: TryWithMachine(index, nameof(FastPaths.List), op->A, op->B, op->D); break;
            case Opcode.Iter when op->C == 0: TryWithMachine(index, nameof(FastPaths.Iterate), op->A, op->B); break;
            case Opcode.Jump: Jump(index, op); break;
            case Opcode.Jumpf or Opcode.Jumpt:
                Call(nameof(FastPaths.Truth), op->A);
                _il.Emit(OpCodes.Stloc, _item);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Blt, Slow(index));
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(op->Plain == Opcode.Jumpf ? OpCodes.Brtrue : OpCodes.Brfalse, _entries[index + 1]);
                Jump(index, op);
                break;
            case Opcode.Next:
                _isOftenSlow[index] = true;
                Call(nameof(FastPaths.Next), op->A, op->B);
                _il.Emit(OpCodes.Stloc, _item);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Bgt, _entries[index + 1]);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Blt, Slow(index));
                Jump(index, op);
                break;
            case Opcode.Getattr: TryWithMachine(index, nameof(FastPaths.GetAttribute), op->A, op->B, op->E); break;
            case Opcode.Setattr: TryWithMachine(index, nameof(FastPaths.SetAttribute), op->A, op->B, op->E); break;
            case Opcode.Method or Opcode.Special: TryWithMachine(index, nameof(FastPaths.Method), op->A, op->B, op->E); break;
            case Opcode.Getitem: TryWithMachine(index, nameof(FastPaths.GetItem), op->A, op->B, op->C); break;
            case Opcode.Setitem: TryWithMachine(index, nameof(FastPaths.SetItem), op->A, op->B, op->C); break;
            case Opcode.Unpack: TryWithMachine(index, nameof(FastPaths.Unpack), op->A, op->B, op->D); break;
            case Opcode.Append: TryWithMachine(index, nameof(FastPaths.Append), op->A, op->B); break;
            case Opcode.Callv: WriteCall(index, op); break;
            case Opcode.Return:
                WriteReturn(index, op, 1);
                WriteTransfer(index, op, nameof(ValueMachine.TryReturn));
                break;
            case Opcode.Yield:
                WriteYieldInPlace(index, op);
                WriteTransfer(index, op, nameof(ValueMachine.TryYield));
                break;
            default:
                _isOftenSlow[index] = true;
                _il.Emit(OpCodes.Br, Slow(index));
                break;
        }
    }

    /// <summary>
    /// Emits the whole comparison for operands other than two integers. The code that follows handles integers.
    /// </summary>
    private void CompareUnlessIntegers(int index, Op* op)
    {
        Label integers = _il.DefineLabel();
        Call(nameof(FastPaths.AreIntegers), op->B, op->C);
        _il.Emit(OpCodes.Brtrue, integers);
        Try(index, nameof(FastPaths.Compare), op->A, op->B, op->C, (int)op->Plain);
        _il.Emit(OpCodes.Br, _entries[index + 1]);
        _il.MarkLabel(integers);
    }

    private void Constant(Op* op)
    {
        if (op->B == Special.None)
        {
            Call(nameof(FastPaths.None), op->A);
            return;
        }
        _il.Emit(OpCodes.Ldarg_2);
        _il.Emit(OpCodes.Ldc_I4, (int)op->A);
        _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
        _il.Emit(OpCodes.Call, Member(op->B switch
        {
            Special.Float => nameof(FastPaths.Float),
            Special.Boolean => nameof(FastPaths.Boolean),
            _ => nameof(FastPaths.Integer),
        }));
    }

    /// <summary>
    /// Emits an integer constant fused with the next instruction, falling back to the constant alone.
    /// </summary>
    private void WithConstant(Op* op, int next, Action write)
    {
        Label alone = _il.DefineLabel();
        Call(nameof(FastPaths.IsInteger), op[1].B);
        _il.Emit(OpCodes.Brfalse, alone);
        write();
        _il.Emit(OpCodes.Br, _entries[next]);
        _il.MarkLabel(alone);
        Constant(op);
    }

    private void TryConstant(Op* op, int index, string fast)
    {
        _il.Emit(OpCodes.Ldarg_2);
        _il.Emit(OpCodes.Ldc_I4, (int)op[1].A);
        _il.Emit(OpCodes.Ldc_I4, (int)op[1].B);
        _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
        _il.Emit(OpCodes.Call, Member(fast));
        _il.Emit(OpCodes.Brtrue, _entries[index + 2]);
        Constant(op);
    }

    /// <summary>
    /// Compares the two numbers on the IL stack and takes the given JUMPF if the comparison is false.
    /// </summary>
    private void JumpUnless(Opcode comparison, int jump)
    {
        Compare(comparison);
        _il.Emit(OpCodes.Brtrue, _entries[jump + 1]);
        Jump(jump, _body.Start + jump);
    }

    private void Compare(Opcode comparison)
    {
        _il.Emit(comparison switch
        {
            Opcode.Eqv or Opcode.Ne => OpCodes.Ceq,
            Opcode.Ltv or Opcode.Ge => OpCodes.Clt,
            _ => OpCodes.Cgt,
        });
        if (comparison is not (Opcode.Ne or Opcode.Ge or Opcode.Le)) return;
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Ceq);
    }
}
