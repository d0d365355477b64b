using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary><c>_records</c>: native support for dataclasses and named tuples.</summary>
internal static class RecordsModule
{
    private static readonly string[] CopyHooks =
    [
        "__new__",
        "__reduce__",
        "__reduce_ex__",
        "__getstate__",
        "__setstate__",
        "__getnewargs__",
        "__getnewargs_ex__",
        "__getattribute__",
        "__getattr__",
    ];

    public static NativeModule Module { get; } =
        new(
            "_records",
            new MemberTable
            {
                { "bind", "function, parameters, defaults, positional, keywords, keyword_only=, /", Bind },
                { "assign", "instance, names, values, raw, /", Assign },
                { "plain_state", "instance, /", PlainState },
                {
                    "field",
                    "index, documentation, /",
                    static (ref call) => new TupleField(call.Integer(0), call.String(1))
                },
                { "maker", NamedTupleFactory.Type },
                { "initializer", RecordInitializer.Type },
                { "replace_fields", "instance, changes, /", RecordInitializer.Replace },
                { "record_fields", RecordFields.Type },
                { "replace_items", "items, fields, changes, /", ReplaceItems },
            }
        )
        {
            Types = new Dictionary<ClassObject, MemberTable>
            {
                [NamedTupleFactory.Type] = NamedTupleFactory.Table,
                [RecordInitializer.Type] = RecordInitializer.Table,
                [RecordFields.Type] = RecordFields.Table,
                [TupleField.Type] = new()
                {
                    { "__doc__", static (ref call) => call.Object<TupleField>(0).Documentation! },
                },
            },
        };

    /// <summary>
    /// Returns the names and values of an object's attributes, or None if its class has a say in how it is copied.
    /// </summary>
    [Prepaid("It charges for the three tuples.")]
    private static Value PlainState(ref NativeCall call)
    {
        if (
            call[0].Ref
            is not InstanceObject { Shape.IsOpen: false, Payload.IsBound: false, Class.IsBuiltIn: false } instance
        )
            return Value.None;
        call.Work(8 + instance.Shape.Count);
        foreach (string hook in CopyHooks)
            if (call.Machine.Members.FindOverride(instance.Class, hook).IsBound)
                return Value.None;
        call.Meter.Take(TupleObject.BytesFor(2) + 2 * TupleObject.BytesFor(instance.Shape.Count));
        return new TupleObject(
            new TupleObject(Array.ConvertAll(instance.Shape.Names, name => (Value)name)),
            new TupleObject(Array.ConvertAll(instance.Shape.Names, instance.GetAttribute))
        );
    }

    /// <summary>
    /// A named tuple's <c>_replace</c>. Returns None for invalid arguments, and if the class has its own <c>_make</c>.
    /// </summary>
    private static Value ReplaceItems(ref NativeCall call)
    {
        TupleObject fields = call.Object<TupleObject>(1);
        DictObject changes = call.Object<DictObject>(2);
        if (call[0].Ref is not TupleObject tuple)
            return Value.None;
        bool fitsFields =
            tuple.Count == fields.Count && tuple.Count <= FieldSlots.MaxFields && changes.End <= tuple.Count;
        if (!fitsFields || tuple.Class.Has(ClassTraits.Iteration | ClassTraits.Length))
            return Value.None;
        bool usesLibraryMake =
            call.Machine.Members.FindMember(tuple.Class, "_make").Ref
                is MethodWrapper { Function.Ref: FunctionObject make }
            && call.Machine.Program.Modules[make.Code.Module].IsLibrary;
        if (!usesLibraryMake)
            return Value.None;
        call.Work(changes.End * (1 + ArgumentBinder.WorkFor(fields.Items)));
        Value[] items = call.Meter.Copy(tuple.Items);
        for (int index = 0; index < changes.End; index++)
        {
            if (
                !changes.IsAt(index)
                || FieldValues.IndexOf(fields.Items, changes.KeyAt(index)) is not (>= 0 and var place)
            )
                return Value.None;
            items[place] = changes.ItemAt(index);
        }
        return new TupleObject(items, tuple.Class);
    }

    private static Value Bind(ref NativeCall call)
    {
        ReadOnlySpan<Value> keywordOnly = call.Has(5) ? call.Object<TupleObject>(5).Items : default;
        CheckNames(call.Meter, keywordOnly);
        CheckNames(call.Meter, call.Object<TupleObject>(1).Items);
        var binder = new ArgumentBinder(
            call.String(0),
            call.Object<TupleObject>(1).Items,
            keywordOnly,
            call.Object<DictObject>(2)
        );
        Value[] values = binder.Bind(call.Heap, call.Object<TupleObject>(3).Items, call.Object<DictObject>(4));
        call.Meter.Take(TupleObject.BytesFor(values.Length));
        return new TupleObject(values);
    }

    /// <summary>
    /// Sets the attributes of a new object. If <c>raw</c> is true, a frozen class's <c>__setattr__</c> is bypassed.
    /// </summary>
    /// <returns>False, with no change, if any attribute needs user code.</returns>
    private static Value Assign(ref NativeCall call)
    {
        if (call[0].Ref is not InstanceObject instance)
            return false;
        ReadOnlySpan<Value> names = call.Object<TupleObject>(1).Items;
        ReadOnlySpan<Value> values = call.Object<TupleObject>(2).Items;
        CheckNames(call.Meter, names);
        if (values.Length != names.Length)
            throw ProgramErrors.Value("the numbers of names and values differ");
        call.Work(names.Length + ArgumentBinder.WorkFor(names));
        foreach (Value name in names)
            if (!PlainAttributes.CanSet(call.Machine, instance.Class, name.String!, isRaw: call[3].Bits != 0))
                return false;
        for (int index = 0; index < names.Length; index++)
            instance.SetComputedAttribute(call.Machine, names[index].String!, values[index]);
        return true;
    }

    public static void CheckNames(Meter meter, ReadOnlySpan<Value> names)
    {
        meter.Loop(names.Length);
        foreach (Value name in names)
            if (name.String is null)
                throw ProgramErrors.Type("attribute name must be a string");
    }
}
