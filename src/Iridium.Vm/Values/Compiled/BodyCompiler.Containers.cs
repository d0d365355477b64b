using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Attributes, items and iteration.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private void WriteGetAttribute(int index, Op* op, Seen seen)
    {
        LoadCache(op);
        Store(_other);
        WriteCase(seen, Seen.Instance, otherwise =>
        {
            Require<InstanceObject>(op->B, otherwise);
            Load(_object, ShapeOfObject);
            Load(_other, Field<InlineCache>(nameof(InlineCache.SlotShape)));
            Emit(OpCodes.Bne_Un, otherwise);
            Load(_object);
            Load(_other, Field<InlineCache>(nameof(InlineCache.Slot)));
            Call(typeof(InstanceObject), nameof(InstanceObject.SlotAt));
            Store(_place);
            SetFromPlace(op->A);
            Go(Entry(index + 1));
        });
        WriteCase(seen, seen.HasFlag(Seen.Instance) ? Seen.Polymorphic | Seen.Other : Seen.Other, otherwise =>
        {
            Load(Argument.Machine);
            Load(_other);
            LoadValue(op->B);
            CallFastPath(nameof(FastPaths.ReadCached));
            SetResult(op->A, otherwise);
            Go(Entry(index + 1));
        });
        WriteCase(seen, Seen.Property, otherwise =>
        {
            Load(_other);
            LoadValue(op->B);
            CallFastPath(nameof(FastPaths.GetterOf));
            Store(_object, otherwise);
            LoadCodeOfFunction(otherwise);
            WriteDirectCall(index, op->B, DirectCall.Of(ReturnKind.Store, 1, _body.Registers));
            SetFromValue(op->A);
            Arrive(index + 1);
        });
        WriteOtherwise(index, seen);
    }

    private void WriteMethod(int index, Op* op, Seen seen)
    {
        LoadCache(op);
        Store(_other);
        WriteCase(seen, Seen.Receiver, otherwise =>
        {
            LoadRef(op->B);
            Store(_object, otherwise);
            RequireType(_object, typeof(string), otherwise, isWanted: false);
            RequireType(_object, Integer.GetType(), otherwise, isWanted: false);
            Load(_object, ShapeOfObject);
            LoadMethod(otherwise);
        });
        WriteCase(seen, Seen.String, otherwise =>
        {
            Require<string>(op->B, otherwise);
            Load(Argument.Machine, Field<ValueMachine>(nameof(ValueMachine.StringShape)));
            LoadMethod(otherwise);
        });
        WriteCase(seen, Seen.Polymorphic | Seen.Other, otherwise =>
        {
            Load(Argument.Machine);
            Load(_other);
            LoadValue(op->B);
            Address(op->A);
            Require(nameof(FastPaths.LoadCached), otherwise);
            Go(Entry(index + 1));
        });
        WriteOtherwise(index, seen);

        void LoadMethod(Label otherwise)
        {
            Load(_other, Field<InlineCache>(nameof(InlineCache.MethodShape)));
            Emit(OpCodes.Bne_Un, otherwise);
            SetObject(op->A + Op.Bytes, () => Load(_object));
            Load(_other);
            LocateField<InlineCache>(nameof(InlineCache.Member));
            SetFromPlace(op->A);
            Go(Entry(index + 1));
        }
    }

    private void WriteGetItem(int index, Op* op, Seen seen)
    {
        WriteCase(seen, Seen.List, otherwise =>
        {
            LocateListItem(index, op->B, op->C, otherwise);
            SetFromPlace(op->A);
            Go(Entry(index + 1));
        });
        Op* constant = ConstantBefore(index, op->C);
        bool isName =
            constant is not null
            && constant->B == (byte)Opcode.Const
            && _body.Program.Constants[constant->D].Ref is string;
        WriteCase(seen, Seen.Dict, otherwise =>
        {
            Require<DictObject>(op->B, otherwise);
            Load(Argument.Machine);
            Load(_object);
            LoadValue(op->C);
            if (isName)
                Load(op);
            CallFastPath(isName ? nameof(FastPaths.ItemByName) : nameof(FastPaths.ItemOfDict));
            SetResult(op->A, otherwise);
            Go(Entry(index + 1));
        });
        WriteCase(seen, Seen.Tuple | Seen.Other, otherwise =>
        {
            RequireTag(op->C, Integer, otherwise);
            Load(Argument.Machine);
            LoadRef(op->B);
            LoadBits(op->C);
            CallFastPath(nameof(FastPaths.ItemAt));
            SetResult(op->A, otherwise);
            Go(Entry(index + 1));
        });
        WriteSpecialMethod(index, op, seen);
        WriteOtherwise(index, (seen & (Seen.Dict | Seen.Instance)) != 0 ? Seen.Other : seen);
    }

    private void WriteSetItem(int index, Op* op, Seen seen)
    {
        WriteCase(seen, Seen.List, otherwise =>
        {
            LocateListItem(index, op->A, op->B, otherwise);
            CopyToPlace(op->C);
            Go(Entry(index + 1));
        });
        WriteCase(seen, Seen.Dict, otherwise =>
        {
            Load(Argument.Machine);
            LoadRef(op->A);
            Address(op->B);
            Address(op->C);
            Require(nameof(FastPaths.SetInDict), otherwise);
            Go(Entry(index + 1));
        });
        WriteOtherwise(index, (seen & (Seen.Dict | Seen.Instance)) != 0 ? Seen.Other : seen);
    }

    private void LocateListItem(int index, int list, int key, Label otherwise)
    {
        Require<ListObject>(list, otherwise);
        RequireShape(nameof(ValueMachine.ListShape), otherwise);
        long? constant = IntegerBefore(index, key);
        if (constant is null)
            RequireTag(key, Integer, otherwise);
        LoadLength(_object);
        Store(_y);
        // A negative index counts from the end: x += (x >> 63) & length.
        if (constant is { } number)
            Load(number);
        else
            LoadBits(key);
        Emit(OpCodes.Dup);
        Load(63);
        Emit(OpCodes.Shr);
        Load(_y);
        Emit(OpCodes.And);
        Emit(OpCodes.Add);
        Store(_x);
        LocateWithinLength(_object, otherwise);
    }

    private void LoadLength(LocalBuilder list)
    {
        Load(list, Field<ListObject>(nameof(ListObject.Length)));
        Emit(OpCodes.Conv_I8);
    }

    /// <summary>
    /// Points <see cref="_place"/> at item <see cref="_x"/> of a list whose length is <see cref="_y"/>.
    /// </summary>
    private void LocateWithinLength(LocalBuilder list, Label otherwise)
    {
        Load(_x);
        Load(_y);
        Emit(OpCodes.Bge_Un, otherwise);
        Load(list, Field<ListObject>(nameof(ListObject.Array)));
        Locate(() => Load(_x));
    }

    private void WriteNext(int index, Op* op, Seen seen)
    {
        Label ended = NewLabel();
        WriteCase(seen, Seen.List, otherwise => WriteNextOfList(index, op, otherwise));
        WriteCase(seen, Seen.Range, otherwise => WriteNextOfRange(index, op, ended, otherwise));
        WriteCase(seen, Seen.Generator, otherwise =>
        {
            WriteDirectResume(index, op->B, ReturnKind.Next, otherwise, ended);
            SetFromValue(op->A);
            Arrive(index + 1);
        });
        if (_body.Tiering!.CodeAt(index) == Special.NextPair && (seen & (Seen.Iterator | Seen.Other)) != 0)
        {
            Load(Argument.Machine);
            LoadRef(op->B);
            Address(op[1].A);
            CallFastPath(nameof(FastPaths.NextPair));
            Emit(OpCodes.Brtrue, Entry(index + 2));
        }
        WriteCase(seen, Seen.List | Seen.Iterator, otherwise =>
        {
            Label hasNone = NewLabel();
            Require<IteratorObject>(op->B, otherwise);
            Load(_object);
            Call(typeof(IteratorObject), nameof(IteratorObject.TakePlain));
            SetResult(op->A, hasNone);
            Go(Entry(index + 1));
            Mark(hasNone);
            Load(Argument.Machine);
            Load(_object);
            CallFastPath(nameof(FastPaths.TryEnd));
            Emit(OpCodes.Brtrue, ended);
        });
        if (seen.HasFlag(Seen.Other))
        {
            Load(Argument.Machine);
            Load(op);
            Pointer(0);
            CallStep(nameof(CompiledSteps.PerformNext));
            ContinueIfDone(index);
        }
        else
            WriteOtherwise(index, seen.HasFlag(Seen.Iterator) ? Seen.Other : seen);
        Mark(ended);
        WriteJump(index);
    }

    private void WriteNextOfList(int index, Op* op, Label otherwise)
    {
        RequireIterator(op->B, IteratorKind.List, otherwise);
        Load(_object);
        LocateField<IteratorObject>(nameof(IteratorObject.Source));
        Load(_place, ValueRef);
        Store(_other, otherwise);
        RequireType(_other, typeof(ListObject), otherwise);
        Load(_object, Field<IteratorObject>(nameof(IteratorObject.Position)));
        Store(_x);
        LoadLength(_other);
        Store(_y);
        LocateWithinLength(_other, otherwise);
        AddToIterator(nameof(IteratorObject.Position), () => Load(1L));
        SetFromPlace(op->A);
        Go(Entry(index + 1));
    }

    private void WriteNextOfRange(int index, Op* op, Label ended, Label otherwise)
    {
        RequireIterator(op->B, IteratorKind.Range, otherwise);
        Load(_object, Field<IteratorObject>(nameof(IteratorObject.Expected)));
        Load(0L);
        Emit(OpCodes.Ble, ended);
        AddToIterator(nameof(IteratorObject.Expected), () => Load(-1L));
        SetNumber(op->A, Integer, () => Load(_object, Field<IteratorObject>(nameof(IteratorObject.Position))));
        AddToIterator(nameof(IteratorObject.Position), () =>
            Load(_object, Field<IteratorObject>(nameof(IteratorObject.Step)))
        );
        Go(Entry(index + 1));
    }

    private void RequireIterator(int register, IteratorKind kind, Label otherwise)
    {
        Require<IteratorObject>(register, otherwise);
        Load(_object, Field<IteratorObject>(nameof(IteratorObject.Kind)));
        Load((int)kind);
        Emit(OpCodes.Bne_Un, otherwise);
    }

    private void AddToIterator(string field, Action loadAmount)
    {
        Load(_object);
        Load(_object, Field<IteratorObject>(field));
        loadAmount();
        Emit(OpCodes.Add);
        _il.Emit(OpCodes.Stfld, Field<IteratorObject>(field));
    }
}
