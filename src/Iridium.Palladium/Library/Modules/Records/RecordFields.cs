using Iridium.Palladium.Library.Formatting;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>
/// Compares, hashes and shows some fields of a dataclass. Its Python methods return None if user code is needed.
/// </summary>
internal sealed class RecordFields(TupleObject? names) : ComparedFields(Type)
{
    /// <summary>Deeper records are left to Python code, which can nest much further than native code.</summary>
    private const int MaxNesting = 32;

    private TupleObject? _names = names;

    public static ClassObject Type { get; } =
        new("record_fields", "_records", Classes.Object, static () => new RecordFields(null));

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, names, /", (ref call) => new RecordFields(call.Object<TupleObject>(1)) },
            {
                "equal",
                "self, left, right, /",
                (ref call) =>
                    Pair(ref call) is var (left, right)
                    && Self(ref call).TryEqual(call.Heap, left, right, out bool equal)
                        ? equal
                        : Value.None
            },
            {
                "order",
                "self, left, right, is_less, /",
                (ref call) =>
                    Pair(ref call) is var (left, right)
                    && Self(ref call).TryOrder(call.Heap, left, right, call[3].Bits != 0 ? "<" : ">", out bool holds)
                        ? holds
                        : Value.None
            },
            {
                "hash",
                "self, instance, /",
                (ref call) =>
                    call[1].Ref is InstanceObject instance && Self(ref call).TryHash(call.Heap, instance, out long hash)
                        ? hash
                        : Value.None
            },
            { "repr", "self, instance, /", Repr },
        };

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _names);

    public override bool TryEqual(Heap heap, InstanceObject left, InstanceObject right, out bool equal)
    {
        equal = true;
        if (SlotsOf(heap.Meter, left) is not { } slots)
            return false;
        for (int index = 0; index < _names!.Count && equal; index++)
        {
            (Value first, Value second) = (slots.Get(left, index), slots.Get(right, index));
            bool needsGeneralPath =
                !first.IsBound || !second.IsBound || MightDifferFromItself(first) && first.Ref == second.Ref;
            if (needsGeneralPath || !PlainData.TryEquals(heap, first, second, out equal))
                return false;
        }
        return true;
    }

    /// <summary>Compares as the tuples of the fields would, with <c>&lt;</c> or <c>&gt;</c>.</summary>
    public override bool TryOrder(
        Heap heap,
        InstanceObject left,
        InstanceObject right,
        string comparison,
        out bool holds
    )
    {
        holds = false;
        if (SlotsOf(heap.Meter, left) is not { } slots)
            return false;
        for (int index = 0; index < _names!.Count; index++)
            if (!slots.Get(left, index).IsBound || !slots.Get(right, index).IsBound)
                return false;
        for (int index = 0; index < _names.Count; index++)
        {
            (Value first, Value second) = (slots.Get(left, index), slots.Get(right, index));
            if (!PlainData.TryEquals(heap, first, second, out bool equal))
                return false;
            if (!equal)
                return PlainData.TryOrder(heap, first, second, comparison, out holds);
        }
        return true;
    }

    public override bool TryHash(Heap heap, InstanceObject instance, out long hash)
    {
        hash = 0;
        FieldValues values = default;
        if (
            SlotsOf(heap.Meter, instance)?.TryGetAll(instance, values) != true
            || !PlainData.TryHashAll(heap, values[.._names!.Count], heap.Seed, 0, out hash)
        )
            return false;
        if (hash == -1)
            hash = -2;
        return true;
    }

    private FieldSlots? SlotsOf(Meter meter, InstanceObject instance) =>
        meter.Nesting < MaxNesting ? FieldSlots.Of(meter, instance, _names!) : null;

    private static RecordFields Self(ref NativeCall call) => call.Object<RecordFields>(0);

    private static (InstanceObject Left, InstanceObject Right)? Pair(ref NativeCall call) =>
        call[1].Ref is InstanceObject left && call[2].Ref is InstanceObject right && left.Class == right.Class
            ? (left, right)
            : null;

    private static Value Repr(ref NativeCall call)
    {
        RecordFields self = Self(ref call);
        if (call[1].Ref is not InstanceObject instance || self.SlotsOf(call.Meter, instance) is not { } slots)
            return Value.None;
        var text = new TextBuffer(call.Heap);
        text.Append(instance.Class.QualifiedName);
        text.Append('(');
        for (int index = 0; index < self._names!.Count; index++)
        {
            if (index > 0)
                text.Append(", ");
            text.Append(self._names[index].String);
            text.Append('=');
            if (
                slots.Get(instance, index) is { IsBound: true } value
                && Representation.TryAppend(ref text, call.Machine, value)
            )
                continue;
            text.Release();
            return call.Machine.Outcome == NativeOutcome.Nothing ? Value.None : default;
        }
        text.Append(')');
        return text.Finish();
    }

    /// <summary>
    /// Containers take an object to be equal to itself, but the <c>==</c> between two fields does not.
    /// </summary>
    private static bool MightDifferFromItself(Value value) =>
        value.Object
            is { Class: { HasUserEquality: true, GeneratedMethods.Equal: null } }
                or ComplexObject
                or DecimalObject { IsFinite: false }
        || PlainData.Unwrap(value) is { IsFloat: true, Float: double.NaN };
}
