using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <remarks>Attributes, items and iteration.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private void WriteGetAttribute(int index, Op* op, Seen seen)
    {
        Assign(_other, CacheOf(op));
        WriteCase(seen, Seen.Instance, otherwise =>
        {
            Require<InstanceObject>(op->B, otherwise);
            RequireEqual(ShapeOfObject, _other.Field<InlineCache>(nameof(InlineCache.SlotShape)), otherwise);
            IlExpression slot = _other.Field<InlineCache>(nameof(InlineCache.Slot));
            Assign(_place, IlExpression.Call(typeof(InstanceObject), nameof(InstanceObject.SlotAt), _object, slot));
            SetFromPlace(op->A);
            Go(Entry(index + 1));
        });
        WriteCase(seen, seen.HasFlag(Seen.Instance) ? Seen.Polymorphic | Seen.Other : Seen.Other, otherwise =>
        {
            SetResult(op->A, Fast(nameof(FastPaths.ReadCached), Machine, _other, ValueIn(op->B)), otherwise);
            Go(Entry(index + 1));
        });
        WriteCase(seen, Seen.Property, otherwise =>
        {
            Assign(_object, Fast(nameof(FastPaths.GetterOf), _other, ValueIn(op->B)), otherwise);
            LoadCodeOfFunction(otherwise);
            WriteDirectCall(index, op->B, DirectCall.Of(ReturnKind.Store, 1, _body.Registers));
            SetFromValue(op->A);
            Arrive(index + 1);
        });
        WriteOtherwise(index, seen);
    }

    private void WriteMethod(int index, Op* op, Seen seen)
    {
        Assign(_other, CacheOf(op));
        WriteCase(seen, Seen.Receiver, otherwise =>
        {
            Assign(_object, Ref(op->B), otherwise);
            Branch(HasType(_object, typeof(string)), OpCodes.Brtrue, otherwise);
            Branch(HasType(_object, Integer.GetType()), OpCodes.Brtrue, otherwise);
            LoadMethod(ShapeOfObject, otherwise);
        });
        WriteCase(seen, Seen.String, otherwise =>
        {
            Require<string>(op->B, otherwise);
            LoadMethod(OfMachine(nameof(ValueMachine.StringShape)), otherwise);
        });
        WriteCase(seen, Seen.Polymorphic | Seen.Other, otherwise =>
        {
            Require(Fast(nameof(FastPaths.LoadCached), Machine, _other, ValueIn(op->B), Address(op->A)), otherwise);
            Go(Entry(index + 1));
        });
        WriteOtherwise(index, seen);

        void LoadMethod(IlExpression shape, Label otherwise)
        {
            RequireEqual(shape, _other.Field<InlineCache>(nameof(InlineCache.MethodShape)), otherwise);
            SetObject(op->A + Op.Bytes, _object);
            Assign(_place, _other.AddressOf<InlineCache>(nameof(InlineCache.Member)));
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
            IlExpression item = isName
                ? Fast(nameof(FastPaths.ItemByName), Machine, _object, ValueIn(op->C), op)
                : Fast(nameof(FastPaths.ItemOfDict), Machine, _object, ValueIn(op->C));
            SetResult(op->A, item, otherwise);
            Go(Entry(index + 1));
        });
        WriteCase(seen, Seen.Tuple | Seen.Other, otherwise =>
        {
            RequireTag(op->C, Integer, otherwise);
            SetResult(op->A, Fast(nameof(FastPaths.ItemAt), Machine, Ref(op->B), Bits(op->C)), otherwise);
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
            Require(Fast(nameof(FastPaths.SetInDict), Machine, Ref(op->A), Address(op->B), Address(op->C)), otherwise);
            Go(Entry(index + 1));
        });
        WriteOtherwise(index, (seen & (Seen.Dict | Seen.Instance)) != 0 ? Seen.Other : seen);
    }

    private void LocateListItem(int index, int list, int key, Label otherwise)
    {
        RequirePlainList(list, otherwise);
        long? constant = IntegerBefore(index, key);
        if (constant is null)
            RequireTag(key, Integer, otherwise);
        Assign(_y, LengthOf(_object).ToInt64());
        Assign(_x, IntegerIn(key, constant));
        // A negative index counts from the end.
        Assign(_x, _x + ((_x >> 63) & _y));
        LocateWithinLength(_object, otherwise);
    }

    private static IlExpression LengthOf(IlExpression list) => list.Field<ListObject>(nameof(ListObject.Length));

    /// <summary>
    /// Points <see cref="_place"/> at item <see cref="_x"/> of a list whose length is <see cref="_y"/>.
    /// </summary>
    private void LocateWithinLength(IlExpression list, Label otherwise)
    {
        Branch(_x, OpCodes.Bge_Un, _y, otherwise);
        Locate(list.Field<ListObject>(nameof(ListObject.Array)), _x);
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
            IlExpression hasPair = Fast(nameof(FastPaths.NextPair), Machine, Ref(op->B), Address(op[1].A));
            Branch(hasPair, OpCodes.Brtrue, Entry(index + 2));
        }
        WriteCase(seen, Seen.List | Seen.Iterator, otherwise =>
        {
            Label hasNone = NewLabel();
            Require<IteratorObject>(op->B, otherwise);
            SetResult(
                op->A,
                IlExpression.Call(typeof(IteratorObject), nameof(IteratorObject.TakePlain), _object),
                hasNone
            );
            Go(Entry(index + 1));
            Mark(hasNone);
            Branch(Fast(nameof(FastPaths.TryEnd), Machine, _object), OpCodes.Brtrue, ended);
        });
        if (seen.HasFlag(Seen.Other))
            ContinueIf(Step(nameof(CompiledSteps.PerformNext), Machine, op, Pointer(0)), index);
        else
            WriteOtherwise(index, seen.HasFlag(Seen.Iterator) ? Seen.Other : seen);
        Mark(ended);
        WriteJump(index);
    }

    private void WriteNextOfList(int index, Op* op, Label otherwise)
    {
        RequireIterator(op->B, IteratorKind.List, otherwise);
        Assign(_place, _object.AddressOf<IteratorObject>(nameof(IteratorObject.Source)));
        Assign(_other, PlaceRef, otherwise);
        Require(HasType(_other, typeof(ListObject)), otherwise);
        IlVariable position = OfIterator(nameof(IteratorObject.Position));
        Assign(_x, position);
        Assign(_y, LengthOf(_other).ToInt64());
        LocateWithinLength(_other, otherwise);
        Assign(position, position + 1L);
        SetFromPlace(op->A);
        Go(Entry(index + 1));
    }

    private void WriteNextOfRange(int index, Op* op, Label ended, Label otherwise)
    {
        RequireIterator(op->B, IteratorKind.Range, otherwise);
        IlVariable left = OfIterator(nameof(IteratorObject.Expected));
        IlVariable position = OfIterator(nameof(IteratorObject.Position));
        Branch(left, OpCodes.Ble, 0L, ended);
        Assign(left, left + -1L);
        SetRegister(op->A, Integer, position);
        Assign(position, position + OfIterator(nameof(IteratorObject.Step)));
        Go(Entry(index + 1));
    }

    private void RequireIterator(int register, IteratorKind kind, Label otherwise)
    {
        Require<IteratorObject>(register, otherwise);
        RequireEqual(OfIterator(nameof(IteratorObject.Kind)), (int)kind, otherwise);
    }

    private IlVariable OfIterator(string field) => _object.Field<IteratorObject>(field);
}
