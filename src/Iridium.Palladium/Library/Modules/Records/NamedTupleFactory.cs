using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>The <c>__new__</c> of a named tuple: it takes the fields by position or name.</summary>
internal sealed class NamedTupleFactory(string? name, TupleObject? fields, DictObject? defaults)
    : CallShortcut(Type, isFunction: true)
{
    private string? _name = name;
    private TupleObject? _fields = fields;
    private DictObject? _defaults = defaults;

    public static ClassObject Type { get; } =
        new("function", "types", Classes.Object, static () => new NamedTupleFactory(null, null, null));

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, name, fields, defaults, /", New },
            { "__call__", "self, cls, /, *args, **kwargs", Make },
            { "__name__", (ref call) => "__new__" },
            { "__qualname__", (ref call) => call.Object<NamedTupleFactory>(0)._name! },
            { "__defaults__", GetDefaults, SetDefaults },
        };

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _name);
        fields.Visit(ref _fields);
        fields.Visit(ref _defaults);
    }

    public override Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords)
    {
        ReadOnlySpan<Value> fields = _fields!.Items;
        if (arguments.Length <= keywords.Length || arguments[0].Ref is not ClassObject type)
            return default;
        if (fields.Length > FieldSlots.MaxFields || !type.IsSubclassOf(Classes.Tuple))
            return default;
        machine.Meter.Work(1 + keywords.Length);
        machine.Meter.Take(TupleObject.BytesFor(fields.Length));
        if (arguments.Length - 1 == fields.Length && keywords.IsEmpty)
            return new TupleObject(type, arguments[1..]);
        var values = new Value[fields.Length];
        if (
            new ParameterList(fields, fields.Length).Bind(machine.Heap, arguments[1..], keywords, values)
            != ParameterList.Fits
        )
            return default;
        for (int index = arguments.Length - 1 - keywords.Length; index < values.Length; index++)
        {
            if (values[index].IsBound)
                continue;
            string field = fields[index].String!;
            machine.Meter.Work(field.Length / RecordsModule.CharactersPerFuel);
            values[index] = _defaults!.Get(field);
            if (!values[index].IsBound)
                return default;
        }
        return new TupleObject(values, type);
    }

    private static Value New(ref NativeCall call)
    {
        RecordsModule.CheckNames(call.Meter, call.Object<TupleObject>(2).Items);
        return new NamedTupleFactory(call.String(1), call.Object<TupleObject>(2), call.Object<DictObject>(3));
    }

    private static Value GetDefaults(ref NativeCall call)
    {
        DictObject defaults = call.Object<NamedTupleFactory>(0)._defaults!;
        call.Work(defaults.End);
        call.Meter.Take(TupleObject.BytesFor(defaults.Count));
        Value[] values = [.. defaults.Indexes.Select(index => defaults.ItemAt(index))];
        return values.Length == 0 ? Value.None : new TupleObject(values);
    }

    /// <summary>
    /// Supports setting <c>__new__.__defaults__</c>, the idiom from before <c>namedtuple</c> accepted defaults.
    /// </summary>
    private static Value SetDefaults(ref NativeCall call)
    {
        var maker = call.Object<NamedTupleFactory>(0);
        ReadOnlySpan<Value> values = call[1].IsNone ? [] : call.Object<TupleObject>(1).Items;
        call.Work(values.Length + RecordsModule.WorkFor(maker._fields!.Items));
        maker._defaults = new DictObject(call.Heap);
        for (int back = Math.Min(values.Length, maker._fields!.Count); back > 0; back--)
            maker._defaults.Set(call.Heap, maker._fields.Items[^back].String!, values[^back]);
        return Value.None;
    }

    private static Value Make(ref NativeCall call)
    {
        var maker = call.Object<NamedTupleFactory>(0);
        ClassObject type = call.Object<ClassObject>(1);
        if (!type.IsSubclassOf(Classes.Tuple))
            return call.TypeError($"tuple.__new__({type.Name}): {type.Name} is not a subtype of tuple");
        ReadOnlySpan<Value> fields = maker._fields!.Items;
        Value[] values = RecordsModule.Bind(ref call, 2, maker._name!, fields, fields.Length, maker._defaults!);
        return new TupleObject(values, type);
    }
}
