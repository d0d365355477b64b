using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary><c>_records</c>: native support for dataclasses and named tuples.</summary>
internal static class RecordsModule
{
    public static NativeModule Module { get; } = new("_records", new MemberTable
    {
        { "bind", "function, parameters, defaults, positional, keywords, keyword_only=, /", Bind },
        { "assign", "instance, names, values, raw, /", Assign },
        { "field", "index, documentation, /", static (ref call) => new TupleField(call.Integer(0), call.String(1)) },
        { "maker", NamedTupleFactory.Type },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [NamedTupleFactory.Type] = NamedTupleFactory.Table,
            [TupleField.Type] = new() { { "__doc__", static (ref call) => call.Object<TupleField>(0).Documentation! } },
        },
    };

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
