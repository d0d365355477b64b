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
            return Find(machine.Heap, source, _keys[0]);
        machine.Meter.Work(_keys.Count);
        machine.Meter.Take(TupleObject.BytesFor(0));
        Value[] items = machine.Meter.NewArray<Value>(_keys.Count);
        for (int index = 0; index < items.Length; index++)
        {
            items[index] = Find(machine.Heap, source, _keys[index]);
            if (!items[index].IsBound)
                return default;
        }
        return new TupleObject(items);
    }

    /// <returns>An unbound value if the machine must perform the lookup or raise the error.</returns>
    private static Value Find(Heap heap, Value source, Value key) =>
        source.Ref switch
        {
            TupleObject tuple when key.IsInteger => ItemAt(tuple.Items, key.Bits),
            ListObject { Class.IsBuiltIn: true } list when key.IsInteger => ItemAt(list.Items, key.Bits),
            DictObject { Class.IsBuiltIn: true } dict when dict.TryFind(heap, key, out int place) && place >= 0 =>
                dict.ItemAt(place),
            _ => default,
        };

    private static Value ItemAt(ReadOnlySpan<Value> items, long index)
    {
        if (index < 0)
            index += items.Length;
        return (ulong)index < (ulong)items.Length ? items[(int)index] : default;
    }
}
