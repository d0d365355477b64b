using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary><c>_records</c>: native support for dataclasses and named tuples.</summary>
internal static class RecordsModule
{
    private static readonly string[] CopyHooks =
        ["__new__", "__reduce__", "__reduce_ex__", "__getstate__", "__setstate__", "__getnewargs__", "__getnewargs_ex__", "__getattribute__", "__getattr__"];

    public static NativeModule Module { get; } = new("_records", new MemberTable
    {
        { "bind", "function, parameters, defaults, positional, keywords, keyword_only=, /", Bind },
        { "assign", "instance, names, values, raw, /", Assign },
        { "plain_state", "instance, /", PlainState },
        { "field", "index, documentation, /", static (ref call) => new TupleField(call.Integer(0), call.String(1)) },
        { "maker", NamedTupleFactory.Type },
        { "initializer", RecordInitializer.Type },
        { "replace_fields", "instance, changes, /", RecordInitializer.Replace },
        { "fields_equal", "left, right, names, /", RecordMethods.Equal },
        { "fields_less", "left, right, names, /", RecordMethods.Less },
        { "field_values", "instance, names, /", RecordMethods.Values },
        { "fields_repr", "instance, names, /", RecordMethods.Repr },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [NamedTupleFactory.Type] = NamedTupleFactory.Table,
            [RecordInitializer.Type] = RecordInitializer.Table,
            [TupleField.Type] = new() { { "__doc__", static (ref call) => call.Object<TupleField>(0).Documentation! } },
        },
    };

    /// <summary>Returns the names and values of an object's attributes, or None if its class has a say in how it is copied.</summary>
    private static Value PlainState(ref NativeCall call)
    {
        if (call[0].Ref is not InstanceObject { Shape.IsOpen: false, Payload.IsBound: false, Class.IsBuiltIn: false } instance) return Value.None;
        call.Work(8 + instance.Shape.Count);
        foreach (string hook in CopyHooks)
            if (call.Machine.FindOverride(instance.Class, hook).IsBound) return Value.None;
        call.Meter.Take(TupleObject.BytesFor(2) + 2 * TupleObject.BytesFor(instance.Shape.Count));
        return new TupleObject(
            new TupleObject(Array.ConvertAll(instance.Shape.Names, name => (Value)name)), new TupleObject(instance.Slots.AsSpan(0, instance.Shape.Count)));
    }

    private static Value Bind(ref NativeCall call)
    {
        ReadOnlySpan<Value> keywordOnly = call.Has(5) ? call.Object<TupleObject>(5).Items : default;
        var binder = new ArgumentBinder(
            call.String(0), call.Object<TupleObject>(1).Items, keywordOnly, call.Object<DictObject>(2));
        Value[] values = binder.Bind(call.Meter, call.Object<TupleObject>(3).Items, call.Object<DictObject>(4));
        call.Meter.Take(TupleObject.BytesFor(values.Length));
        return new TupleObject(values);
    }

    /// <summary>
    /// Sets the attributes of a new object. If <c>raw</c> is true, a frozen class's <c>__setattr__</c> is bypassed.
    /// </summary>
    /// <returns>False, with no change, if any attribute needs user code.</returns>
    private static Value Assign(ref NativeCall call)
    {
        if (call[0].Ref is not InstanceObject instance) return false;
        ReadOnlySpan<Value> names = call.Object<TupleObject>(1).Items;
        ReadOnlySpan<Value> values = call.Object<TupleObject>(2).Items;
        call.Work(ArgumentBinder.WorkFor(names));
        foreach (Value name in names)
            if (!PlainAttributes.CanSet(call.Machine, instance.Class, name.String!, isRaw: call[3].Bits != 0)) return false;
        for (int index = 0; index < names.Length; index++)
            instance.SetAttribute(call.Meter, names[index].String!, values[index]);
        return true;
    }
}
