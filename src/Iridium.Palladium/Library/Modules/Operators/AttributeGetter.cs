using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Operators;

/// <summary>The result of <c>operator.attrgetter("name")</c>. Names can be dotted.</summary>
internal sealed class AttributeGetter(TupleObject? names) : LibraryObject(Type), ICompound, IPlainGetter
{
    private TupleObject? _names = names;

    public static ClassObject Type { get; } =
        new("attrgetter", "operator", Classes.Object, static () => new AttributeGetter(null));

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, /, *attrs", New },
            { "__call__", "self, value, /", (ref call) => Get(ref call, alwaysTuple: false) },
            // For dataclasses, which compare all their fields at once.
            { "_tuple", "self, value, /", (ref call) => Get(ref call, alwaysTuple: true) },
        };

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _names);

    public void AddParts(Parts parts) => parts.Add("operator.attrgetter(").AddList(_names!.Items).Add(")");

    private static Value New(ref NativeCall call)
    {
        var names = call.Object<TupleObject>(1);
        if (names.Count == 0)
            return call.TypeError("attrgetter expected 1 argument, got 0");
        call.Meter.Loop(names.Count);
        foreach (Value name in names.Items)
            if (name.String is null)
                return call.TypeError("attribute name must be a string");
        return new AttributeGetter(names);
    }

    public Value TryGet(ValueMachine machine, Value source) => TryGet(machine, source, alwaysTuple: false);

    private static Value Get(ref NativeCall call, bool alwaysTuple)
    {
        var getter = call.Object<AttributeGetter>(0);
        return getter.TryGet(call.Machine, call[1], alwaysTuple) is { IsBound: true } found
            ? found
            : call.Defer("attributes_of", call[1], getter._names!, alwaysTuple);
    }

    private Value TryGet(ValueMachine machine, Value source, bool alwaysTuple)
    {
        if (_names!.Count == 1 && !alwaysTuple)
            return Find(machine, source, _names[0].String!);
        machine.Meter.Take(TupleObject.BytesFor(0));
        Value[] items = machine.Meter.NewArray<Value>(_names.Count);
        for (int index = 0; index < items.Length; index++)
        {
            items[index] = Find(machine, source, _names[index].String!);
            if (!items[index].IsBound)
                return default;
        }
        return new TupleObject(items);
    }

    private static Value Find(ValueMachine machine, Value source, string name)
    {
        machine.Meter.Work(1 + name.Length / 16);
        return PlainAttributes.Find(machine, source, name);
    }
}
