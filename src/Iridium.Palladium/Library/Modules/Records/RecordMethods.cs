using Iridium.Palladium.Library.Formatting;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>
/// The generated methods of dataclasses, for fields that hold plain data. Each takes the instances and then the names of the fields,
/// and returns None if user code is needed.
/// </summary>
internal static class RecordMethods
{
    public static Value Equal(ref NativeCall call)
    {
        if (SlotsOfPair(ref call) is not { } slots) return Value.None;
        for (int index = 0, count = call.Object<TupleObject>(2).Count; index < count; index++)
        {
            (Value left, Value right) = Pair(ref call, slots, index);
            if (!left.IsBound || !right.IsBound || MightDifferFromItself(left)
                || !PlainData.TryEquals(call.Meter, left, right, out bool equal)) return Value.None;
            if (!equal) return false;
        }
        return true;
    }

    /// <summary>Compares as the tuples of the fields would.</summary>
    public static Value Less(ref NativeCall call)
    {
        if (SlotsOfPair(ref call) is not { } slots) return Value.None;
        int count = call.Object<TupleObject>(2).Count;
        for (int index = 0; index < count; index++)
            if (Pair(ref call, slots, index) is not ({ IsBound: true }, { IsBound: true })) return Value.None;
        for (int index = 0; index < count; index++)
        {
            (Value left, Value right) = Pair(ref call, slots, index);
            if (!PlainData.TryEquals(call.Meter, left, right, out bool equal)) return Value.None;
            if (!equal) return PlainData.TryLess(call.Meter, left, right, out bool less) ? less : Value.None;
        }
        return false;
    }

    /// <summary>Returns the fields as a tuple.</summary>
    public static Value Values(ref NativeCall call)
    {
        var names = call.Object<TupleObject>(1);
        if (call[0].Ref is not InstanceObject instance || FieldSlots.Of(call.Machine, instance, names) is not { } slots) return Value.None;
        FieldValues buffer = default;
        for (int index = 0; index < names.Count; index++)
            if (!(buffer[index] = slots.Get(instance, index)).IsBound) return Value.None;
        call.Meter.Take(TupleObject.BytesFor(names.Count));
        return new TupleObject(buffer[..names.Count]);
    }

    public static Value Repr(ref NativeCall call)
    {
        var names = call.Object<TupleObject>(1);
        if (call[0].Ref is not InstanceObject instance || FieldSlots.Of(call.Machine, instance, names) is not { } slots) return Value.None;
        var text = new TextBuffer(call.Meter);
        text.Append(instance.Class.QualifiedName);
        text.Append('(');
        for (int index = 0; index < names.Count; index++)
        {
            if (index > 0) text.Append(", ");
            text.Append(names[index].String);
            text.Append('=');
            if (slots.Get(instance, index) is { IsBound: true } value && Representation.TryAppend(ref text, call.Machine, value)) continue;
            text.Release();
            return call.Machine.Outcome == NativeOutcome.Nothing ? Value.None : default;
        }
        text.Append(')');
        return text.Finish();
    }

    private static FieldSlots? SlotsOfPair(ref NativeCall call) =>
        call[0].Ref is InstanceObject left && call[1].Ref is InstanceObject right && left.Class == right.Class
            ? FieldSlots.Of(call.Machine, left, call.Object<TupleObject>(2)) : null;

    private static (Value Left, Value Right) Pair(ref NativeCall call, FieldSlots slots, int field) =>
        (slots.Get((InstanceObject)call[0].Ref!, field), slots.Get((InstanceObject)call[1].Ref!, field));

    /// <summary><see cref="PlainData.TryEquals(Meter, Value, Value, out bool)"/> takes an object to be equal to itself, but <c>==</c> does not.</summary>
    private static bool MightDifferFromItself(Value value) => value.Ref is HeapObject { Class.HasUserEquality: true } or ComplexObject or DecimalObject { IsFinite: false }
        || PlainData.Unwrap(value) is { IsFloat: true, Float: double.NaN };
}
