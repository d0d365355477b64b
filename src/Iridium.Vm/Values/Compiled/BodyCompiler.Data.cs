using System.Reflection.Emit;
using Iridium.Vm.Isa;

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
                Locate(nameof(ValueMachine.Constants), op->D);
                SetFromPlace(op->A);
                break;
            case Opcode.Const or Opcode.Int:
                SetRegister(
                    op->A,
                    () =>
                        Load(
                            op->B switch
                            {
                                Special.Float => Float,
                                Special.Boolean => Boolean,
                                Special.None => None,
                                _ => Integer,
                            }
                        ),
                    () => Load(*(long*)&op->D)
                );
                break;
            case Opcode.Unbind:
                SetObject(op->A, () => Emit(OpCodes.Ldnull));
                break;
            case Opcode.Getglobal:
                WriteGetGlobal(op);
                break;
            case Opcode.Setglobal:
                Locate(nameof(ValueMachine.Globals), op->D);
                CopyToPlace(op->A);
                break;
            case Opcode.Getcell:
                LocateCell(op->B);
                JumpIfPlaceIsUnbound(_fallback);
                SetFromPlace(op->A);
                break;
            case Opcode.Setcell:
                LocateCell(op->A);
                CopyToPlace(op->B);
                break;
            case Opcode.Check:
                LoadRef(op->A);
                Store(_object, _fallback);
                RequireType(_object, typeof(GrowingString), _fallback, isWanted: false);
                break;
            case Opcode.Prelude:
                LoadCache(op);
                LocateField<InlineCache>(nameof(InlineCache.Member));
                JumpIfPlaceIsUnbound(_fallback);
                SetFromPlace(op->A);
                break;
            default:
                return false;
        }
        return true;
    }

    private void WriteGetGlobal(Op* op)
    {
        Locate(nameof(ValueMachine.Globals), op->D);
        if (_body.Program.BuiltIns[op->D].IsBound)
        {
            Label found = NewLabel();
            Load(_place, ValueRef);
            Emit(OpCodes.Brtrue, found);
            Locate(nameof(ValueMachine.BuiltIns), op->D);
            Mark(found);
        }
        else
            JumpIfPlaceIsUnbound(_fallback);
        SetFromPlace(op->A);
    }

    private void LocateCell(int register)
    {
        Require<CellObject>(register, _fallback);
        Load(_object);
        LocateField<CellObject>(nameof(CellObject.Content));
    }

    private void LocateField<T>(string name)
    {
        _il.Emit(OpCodes.Ldflda, Field<T>(name));
        Store(_place);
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
                return Attempt(otherwise =>
                {
                    Load(Argument.Machine);
                    LoadValue(op[op->E].B);
                    SetCreated(nameof(FastPaths.NewListFor), otherwise);
                });
            case Opcode.Tuple when op->D is > 0 and <= FastPaths.FreeItems:
            case Opcode.List when op->D <= FastPaths.FreeItems:
                Load(Argument.Machine);
                Address(op->B);
                Load(op->D);
                SetCreated(
                    op->Plain == Opcode.Tuple ? nameof(FastPaths.NewTuple) : nameof(FastPaths.NewList),
                    _fallback
                );
                return true;
            case Opcode.Cell:
                Load(Argument.Machine);
                LoadValue(op->A);
                SetCreated(nameof(FastPaths.NewCell), _fallback);
                return true;
            case Opcode.Iter when op->C == 0:
                return Attempt(otherwise =>
                {
                    Load(Argument.Machine);
                    LoadValue(op->B);
                    Load(op->E);
                    SetCreated(nameof(FastPaths.Iterate), otherwise);
                });
            case Opcode.Format when op->D == 0 && op->C == Op.NoRegister:
                return Attempt(otherwise =>
                {
                    Load(Argument.Machine);
                    LoadValue(op->B);
                    Call(typeof(Strings), nameof(Strings.StringWithoutRecount));
                    Store(_object, otherwise);
                    SetObject(op->A, () => Load(_object));
                });
            case Opcode.Unpack when op->D <= FastPaths.FreeItems:
                return Attempt(otherwise => WriteUnpack(op, otherwise));
            case Opcode.Append:
                return Attempt(otherwise => WriteAppend(op->A, op->B, otherwise));
            case Opcode.Setattr:
                return Attempt(otherwise =>
                {
                    LoadCache(op);
                    LoadRef(op->A);
                    LoadValue(op->B);
                    Require(nameof(FastPaths.SetAttribute), otherwise);
                });
            case Opcode.Setadd or Opcode.Dictset:
                return Attempt(otherwise =>
                {
                    Load(Argument.Machine);
                    LoadRef(op->A);
                    Address(op->B);
                    if (op->Plain == Opcode.Dictset)
                        Address(op->C);
                    Require(
                        op->Plain == Opcode.Dictset ? nameof(FastPaths.AddToDict) : nameof(FastPaths.AddToSet),
                        otherwise
                    );
                });
            case Opcode.Neg:
                return Attempt(otherwise =>
                {
                    Address(op->A);
                    Address(op->B);
                    Require(nameof(FastPaths.Negate), otherwise);
                });
            case Opcode.Slice when _body.Tiering!.CodeAt(index) == Special.SliceItem:
                return Attempt(
                    otherwise =>
                    {
                        Load(Argument.Machine);
                        LoadValue(op[1].B);
                        Address(op->B);
                        CallFastPath(nameof(FastPaths.SliceItem));
                        SetResult(op[1].A, otherwise);
                    },
                    instructions: 2
                );
            default:
                return false;
        }

        void SetCreated(string fastPath, Label otherwise)
        {
            CallFastPath(fastPath);
            Store(_object, otherwise);
            SetObject(op->A, () => Load(_object));
        }

        bool Attempt(Action<Label> write, int instructions = 1)
        {
            Label otherwise = NewLabel();
            write(otherwise);
            Go(Entry(index + instructions));
            Mark(otherwise);
            return false;
        }
    }

    private void Require(string fastPath, Label otherwise)
    {
        CallFastPath(fastPath);
        Emit(OpCodes.Brfalse, otherwise);
    }

    private void WriteUnpack(Op* op, Label otherwise)
    {
        Load(Argument.Machine);
        LoadRef(op->B);
        Load(op->D);
        CallFastPath(nameof(FastPaths.ItemsToUnpack));
        Store(_place, otherwise);
        for (int offset = 0; offset < op->D * Op.Bytes; offset += Op.Bytes)
            SetFromPlace(op->A + offset, offset);
    }

    private void WriteAppend(int list, int item, Label otherwise)
    {
        Require<ListObject>(list, otherwise);
        Load(Argument.Machine);
        Load(_object);
        Address(item);
        Require(nameof(FastPaths.TryAppend), otherwise);
    }
}
