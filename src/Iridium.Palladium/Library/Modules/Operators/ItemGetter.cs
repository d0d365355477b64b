using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Operators;

/// <summary>The result of <c>operator.itemgetter(1)</c>. As a sort key, it needs no call into user code.</summary>
internal sealed class ItemGetter(TupleObject? keys) : LibraryObject(Type), ICompound, IPlainGetter
{
    private TupleObject? _keys = keys;

    public static ClassObject Type { get; } =
        new("itemgetter", "operator", Classes.Object, static () => new ItemGetter(null));

    public static MemberTable Table { get; } =
        new() { { "__new__", "cls, *items", New }, { "__call__", "self, value, /", Call } };

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _keys);

    public void AddParts(Parts parts) => parts.Add("operator.itemgetter(").AddList(_keys!.Items).Add(")");

    private static Value New(ref NativeCall call)
    {
        var keys = call.Object<TupleObject>(1);
        return keys.Count == 0 ? call.TypeError("itemgetter expected 1 argument, got 0") : new ItemGetter(keys);
    }

    private static Value Call(ref NativeCall call)
    {
        var getter = call.Object<ItemGetter>(0);
        return getter.TryGet(call.Machine, call[1]) is { IsBound: true } found ? found
            : getter._keys!.Count == 1 ? call.Defer("item_of", call[1], getter._keys[0])
            : call.Defer("items_of", call[1], getter._keys);
    }

    public Value TryGet(ValueMachine machine, Value source)
    {
        if (_keys!.Count == 1)
            return TryGet(machine.Heap, source, _keys[0], out Value only) ? only : default;
        machine.Meter.Work(_keys.Count);
        machine.Meter.Take(TupleObject.BytesFor(0));
        Value[] items = machine.Meter.NewArray<Value>(_keys.Count);
        for (int index = 0; index < items.Length; index++)
            if (!TryGet(machine.Heap, source, _keys[index], out items[index]))
                return default;
        return new TupleObject(items);
    }

    /// <returns>False if the machine must perform the lookup or raise the error.</returns>
    private static bool TryGet(Heap heap, Value source, Value key, out Value item)
    {
        item = default;
        switch (source.Ref)
        {
            case TupleObject tuple when key.IsInteger:
                return TryGet(tuple.Items, key.Bits, out item);
            case ListObject { Class.IsBuiltIn: true } list when key.IsInteger:
                return TryGet(list.Items, key.Bits, out item);
            case DictObject { Class.IsBuiltIn: true } dict when dict.TryFind(heap, key, out int place) && place >= 0:
                item = dict.ItemAt(place);
                return true;
            default:
                return false;
        }
    }

    private static bool TryGet(ReadOnlySpan<Value> items, long index, out Value item)
    {
        if (index < 0)
            index += items.Length;
        bool isThere = (ulong)index < (ulong)items.Length;
        item = isThere ? items[(int)index] : default;
        return isThere;
    }
}
