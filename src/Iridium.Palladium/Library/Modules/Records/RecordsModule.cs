using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary><c>_records</c>: native support for dataclasses and named tuples.</summary>
internal static class RecordsModule
{
    /// <summary>The program chooses the names of fields, so long ones must cost more.</summary>
    public const int CharactersPerFuel = 32;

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
                { "field", "index, documentation, /", (ref call) => new TupleField(call.Integer(0), call.String(1)) },
                { "maker", NamedTupleFactory.Type },
                { "initializer", RecordInitializer.Type },
                { "replace_fields", "instance, changes, /", RecordInitializer.Replace },
                { "record_fields", RecordFields.Type },
                { "replace_items", "items, fields, changes, /", ReplaceItems },
            }
        )
        {
            Types =
            {
                [NamedTupleFactory.Type] = NamedTupleFactory.Table,
                [RecordInitializer.Type] = RecordInitializer.Table,
                [RecordFields.Type] = RecordFields.Table,
                [TupleField.Type] = new()
                {
                    {
                        "__doc__",
                        (ref call) => call.Object<TupleField>(0).Documentation is { } text ? text : Value.None,
                        (ref call) =>
                        {
                            call.Object<TupleField>(0).Documentation = call[1].IsNone ? null : call.String(1);
                            return Value.None;
                        }
                    },
                },
            },
        };

    /// <summary>
    /// Returns the names and values of an object's attributes, or None if its class has a say in how it is copied.
    /// </summary>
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
        call.Work(changes.End);
        Value[] items = call.Meter.Copy(tuple.Items);
        return TryChange(fields.Items, changes, items) ? new TupleObject(items, tuple.Class) : Value.None;
    }

    /// <returns>False if a change is not that of a field.</returns>
    public static bool TryChange(ReadOnlySpan<Value> fields, DictObject changes, Span<Value> values)
    {
        var parameters = new ParameterList(fields, fields.Length);
        for (int index = 0; index < changes.End; index++)
        {
            if (!changes.IsAt(index) || parameters.PlaceOf(changes.KeyAt(index).String) is not (>= 0 and var place))
                return false;
            values[place] = changes.ItemAt(index);
        }
        return true;
    }

    private static Value Bind(ref NativeCall call)
    {
        ReadOnlySpan<Value> positional = call.Object<TupleObject>(1).Items;
        ReadOnlySpan<Value> keywordOnly = call.Has(5) ? call.Object<TupleObject>(5).Items : default;
        call.Meter.TakeScratch(TupleObject.BytesFor(positional.Length + keywordOnly.Length));
        ReadOnlySpan<Value> names = [.. positional, .. keywordOnly];
        CheckNames(call.Meter, names);
        return new TupleObject(Bind(ref call, 3, call.String(0), names, positional.Length, call.Object<DictObject>(2)));
    }

    /// <summary>Returns a record's fields, and charges for a tuple of them. The errors are those of a method.</summary>
    /// <exception cref="ProgramError">TypeError: the arguments do not match.</exception>
    /// <param name="first">The index of the positional arguments, which the named ones follow.</param>
    public static Value[] Bind(
        ref NativeCall call,
        int first,
        string function,
        scoped ReadOnlySpan<Value> names,
        int positional,
        DictObject defaults
    )
    {
        ValueMachine machine = call.Machine;
        (TupleObject given, DictObject named) = (call.Object<TupleObject>(first), call.Object<DictObject>(first + 1));
        machine.Meter.Work(WorkFor(names) * (8L + named.End) / 8 + named.End);
        machine.Meter.Take(TupleObject.BytesFor(names.Length));
        Value[] keywords = machine.Meter.Scratch<Value>(named.Count);
        Value[] arguments = machine.Meter.Scratch<Value>(given.Count + named.Count);
        given.Items.CopyTo(arguments);
        int at = 0;
        foreach (int index in named.Indexes)
        {
            keywords[at] = PlainData.Unwrap(named.KeyAt(index)).String
                ?? throw ProgramErrors.Type("keywords must be strings");
            arguments[given.Count + at++] = named.ItemAt(index);
        }
        var values = new Value[names.Length];
        var parameters = new ParameterList(names, positional);
        int outcome = parameters.Bind(machine.Heap, arguments, keywords, values);
        for (int place = 0; place < values.Length && outcome == ParameterList.Fits; place++)
            if (!values[place].IsBound)
                values[place] = defaults.Get(names[place].String!);
        if (outcome == ParameterList.Fits && Array.TrueForAll(values, static value => value.IsBound))
            return values;
        int optional = names[..positional].ToArray().Count(name => defaults.Contains(name.String!));
        throw ProgramErrors.Type(
            parameters.Explain(machine, function, outcome, given.Count, keywords, values, optional, self: 1)
        );
    }

    /// <summary>
    /// Returns the fuel for looking up names. A script can repeat one huge name many times, and the backstop cannot
    /// interrupt a single call.
    /// </summary>
    [Bounded("Callers charge its result, which covers this loop too.")]
    public static long WorkFor(ReadOnlySpan<Value> names)
    {
        long work = names.Length;
        foreach (Value name in names)
            work += name.String!.Length / CharactersPerFuel;
        return work;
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
        call.Work(WorkFor(names));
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
