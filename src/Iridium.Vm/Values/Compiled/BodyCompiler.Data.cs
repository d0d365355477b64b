using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <remarks>Variables, and instructions that have one fast path.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>Emits an instruction that moves a value, and falls through to the next one.</summary>
    private bool TryWriteTransfer(Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.Move:
                Move(op->A, op->B);
                break;
            case Opcode.Const when op->B == (byte)Opcode.Const:
                Locate(OfMachine(nameof(ValueMachine.Constants)), op->D);
                SetFromPlace(op->A);
                break;
            case Opcode.Const or Opcode.Int:
                Type tag = op->B switch
                {
                    Special.Float => Float,
                    Special.Boolean => Boolean,
                    Special.None => None,
                    _ => Integer,
                };
                SetRegister(op->A, tag, *(long*)&op->D);
                break;
            case Opcode.Unbind:
                SetObject(op->A, Null);
                break;
            case Opcode.Getglobal:
                WriteGetGlobal(op);
                break;
            case Opcode.Setglobal:
                Locate(OfMachine(nameof(ValueMachine.Globals)), op->D);
                CopyToPlace(op->A);
                break;
            case Opcode.Getcell:
                LocateCell(op->B);
                Require(PlaceRef, _fallback);
                SetFromPlace(op->A);
                break;
            case Opcode.Setcell:
                LocateCell(op->A);
                CopyToPlace(op->B);
                break;
            case Opcode.Check:
                Assign(_object, Ref(op->A), _fallback);
                Branch(HasType(_object, typeof(GrowingString)), OpCodes.Brtrue, _fallback);
                break;
            case Opcode.Prelude:
                Assign(_place, CacheOf(op).AddressOf<InlineCache>(nameof(InlineCache.Member)));
                Require(PlaceRef, _fallback);
                SetFromPlace(op->A);
                break;
            default:
                return false;
        }
        return true;
    }

    private void WriteGetGlobal(Op* op)
    {
        Locate(OfMachine(nameof(ValueMachine.Globals)), op->D);
        if (_body.Program.BuiltIns[op->D].IsBound)
        {
            Label found = NewLabel();
            Branch(PlaceRef, OpCodes.Brtrue, found);
            Locate(OfMachine(nameof(ValueMachine.BuiltIns)), op->D);
            Mark(found);
        }
        else
            Require(PlaceRef, _fallback);
        SetFromPlace(op->A);
    }

    private void LocateCell(int register)
    {
        Require<CellObject>(register, _fallback);
        Assign(_place, _object.AddressOf<CellObject>(nameof(CellObject.Content)));
    }

    /// <summary>Emits the fast path of an instruction that has one for all operands.</summary>
    /// <returns>
    /// True if the code falls through when it has succeeded; false if it falls through to let the machine execute the
    /// instruction.
    /// </returns>
    private bool TryWriteFastPath(int index, Op* op)
    {
        switch (op->Plain)
        {
            case Opcode.List when op->E != 0:
                return AttemptToCreate(Fast(nameof(FastPaths.NewListFor), Machine, ValueIn(op[op->E].B)));
            case Opcode.Tuple when op->D is > 0 and <= FastPaths.FreeItems:
                SetCreated(Fast(nameof(FastPaths.NewTuple), Machine, Address(op->B), op->D), _fallback);
                return true;
            case Opcode.List when op->D <= FastPaths.FreeItems:
                SetCreated(Fast(nameof(FastPaths.NewList), Machine, Address(op->B), op->D), _fallback);
                return true;
            case Opcode.Cell:
                SetCreated(Fast(nameof(FastPaths.NewCell), Machine, ValueIn(op->A)), _fallback);
                return true;
            case Opcode.Iter when op->C == 0:
                return AttemptToCreate(Fast(nameof(FastPaths.Iterate), Machine, ValueIn(op->B), op->E));
            case Opcode.Format when op->D == 0 && op->C == Op.NoRegister:
                return AttemptToCreate(
                    IlExpression.Call(typeof(Strings), nameof(Strings.StringWithoutRecount), Machine, ValueIn(op->B))
                );
            case Opcode.Unpack when op->D <= FastPaths.FreeItems:
                return Attempt(otherwise => WriteUnpack(op, otherwise));
            case Opcode.Append:
                return Attempt(otherwise => WriteAppend(op->A, op->B, otherwise));
            case Opcode.Setattr:
                return AttemptCall(nameof(FastPaths.SetAttribute), CacheOf(op), Ref(op->A), ValueIn(op->B));
            case Opcode.Setadd:
                return AttemptCall(nameof(FastPaths.AddToSet), Machine, Ref(op->A), Address(op->B));
            case Opcode.Dictset:
                return AttemptCall(nameof(FastPaths.AddToDict), Machine, Ref(op->A), Address(op->B), Address(op->C));
            case Opcode.Neg:
                return AttemptCall(nameof(FastPaths.Negate), Address(op->A), Address(op->B));
            case Opcode.Slice when _body.Tiering!.CodeAt(index) == Special.SliceItem:
                IlExpression part = Fast(nameof(FastPaths.SliceItem), Machine, ValueIn(op[1].B), Address(op->B));
                return Attempt(otherwise => SetResult(op[1].A, part, otherwise), instructions: 2);
            default:
                return false;
        }

        void SetCreated(IlExpression item, Label ifNull)
        {
            Assign(_object, item, ifNull);
            SetObject(op->A, _object);
        }

        bool AttemptToCreate(IlExpression item) => Attempt(otherwise => SetCreated(item, otherwise));

        bool AttemptCall(string fastPath, params IlExpression[] arguments) =>
            Attempt(otherwise => Require(Fast(fastPath, arguments), otherwise));

        bool Attempt(Action<Label> write, int instructions = 1)
        {
            Label otherwise = NewLabel();
            write(otherwise);
            Go(Entry(index + instructions));
            Mark(otherwise);
            return false;
        }
    }

    private void WriteUnpack(Op* op, Label otherwise)
    {
        Assign(_place, Fast(nameof(FastPaths.ItemsToUnpack), Machine, Ref(op->B), op->D), otherwise);
        for (int offset = 0; offset < op->D * Op.Bytes; offset += Op.Bytes)
            SetFromPlace(op->A + offset, offset);
    }

    private void WriteAppend(int list, int item, Label otherwise)
    {
        Require<ListObject>(list, otherwise);
        Require(Fast(nameof(FastPaths.TryAppend), Machine, _object, Address(item)), otherwise);
    }
}
