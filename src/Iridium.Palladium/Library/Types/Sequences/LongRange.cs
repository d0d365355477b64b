using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A <c>range</c> with numbers beyond 64 bits. It is rare, so the code favors brevity over speed.</summary>
internal sealed class LongRange(Value start, Value stop, Value step) : LibraryObject(Type), ICompound
{
    private Value _start = start;
    private Value _stop = stop;
    private Value _step = step;

    public static ClassObject Type { get; } =
        new("range", "builtins", Classes.Range, static () => new LongRange(0, 0, 1));

    public static MemberTable Table { get; } =
        new()
        {
            {
                "__len__",
                "self, /",
                (ref call) =>
                    ChargedSelf(ref call).Count is var count && count <= long.MaxValue
                        ? (long)count
                        : call.Raise(ErrorKind.OverflowError, "Python int too large to convert to C ssize_t")
            },
            { "__iter__", "self, /", (ref call) => call.Defer("long_range_items", call[0]) },
            { "__bool__", "self, /", (ref call) => !ChargedSelf(ref call).Count.IsZero },
            {
                "__reversed__",
                "self, /",
                (ref call) => call.Defer("long_range_items", ChargedSelf(ref call).Reversed(ref call))
            },
            { "__getitem__", "self, key, /", GetItem },
            {
                "__contains__",
                "self, key, /",
                (ref call) => ChargedSelf(ref call).IndexOf(call.Meter, call[1]) is not null
            },
            {
                "count",
                "self, value, /",
                (ref call) => ChargedSelf(ref call).IndexOf(call.Meter, call[1]) is null ? 0 : 1
            },
            {
                "index",
                "self, value, /",
                (ref call) =>
                    ChargedSelf(ref call).IndexOf(call.Meter, call[1]) is { } index
                        ? call.NewInteger(index)
                        : call.ValueError("sequence.index(x): x not in sequence")
            },
            { "start", (ref call) => ChargedSelf(ref call)._start },
            { "stop", (ref call) => ChargedSelf(ref call)._stop },
            { "step", (ref call) => ChargedSelf(ref call)._step },
        };

    [ChargedByCaller("A division by the step; see Charge.")]
    private BigInteger Count
    {
        get
        {
            (BigInteger start, BigInteger stop, BigInteger step) = Bounds;
            BigInteger distance = step.Sign > 0 ? stop - start : start - stop;
            return distance.Sign <= 0 ? 0 : (distance - 1) / BigInteger.Abs(step) + 1;
        }
    }

    private (BigInteger Start, BigInteger Stop, BigInteger Step) Bounds =>
        (PlainData.Integer(_start), PlainData.Integer(_stop), PlainData.Integer(_step));

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _start);
        fields.Visit(ref _stop);
        fields.Visit(ref _step);
    }

    public void AddParts(Parts parts)
    {
        parts.Add("range(").Add(_start).Add(", ").Add(_stop);
        if (_step is not { IsInteger: true, Bits: 1 })
            parts.Add(", ").Add(_step);
        parts.Add(")");
    }

    public override long? Hash(Heap heap, int seed)
    {
        long count = PlainData.HashInteger(Charge(heap.Meter).Count);
        var parts = new TupleObject(count, Count > 0 ? _start : Value.None, Count > 1 ? _step : Value.None);
        return PlainData.TryHash(heap, parts, seed, out long hash) ? hash : null;
    }

    public override bool? IsEqual(Heap heap, Value other) =>
        other.Ref is LongRange range
        && Charge(heap.Meter).Count == range.Charge(heap.Meter).Count
        && (Count.IsZero || Bounds.Start == range.Bounds.Start && (Count.IsOne || Bounds.Step == range.Bounds.Step));

    [ChargedByCaller("A division and a multiplication by the step; see Charge.")]
    private LongRange Reversed(ref NativeCall call) =>
        new(
            call.NewInteger(Bounds.Start + (Count - 1) * Bounds.Step),
            call.NewInteger(Bounds.Start - Bounds.Step),
            call.NewInteger(-Bounds.Step)
        );

    private static LongRange ChargedSelf(ref NativeCall call) => call.Object<LongRange>(0).Charge(call.Meter);

    /// <summary>Charges for an operation, each of which takes a few divisions by the step.</summary>
    private LongRange Charge(Meter meter)
    {
        (BigInteger start, BigInteger stop, BigInteger step) = Bounds;
        meter.Work(4 + (1 + (start.GetBitLength() + stop.GetBitLength()) / 64) * (1 + step.GetBitLength() / 64));
        return this;
    }

    [ChargedByCaller("The count; see Charge.")]
    private BigInteger? IndexOf(Meter meter, Value value)
    {
        if (value.IsFloat && double.IsInteger(value.Float))
            value = Value.Of(new BigInteger(value.Float));
        if (!IntegerMembers.IsInteger(value))
            return null;
        BigInteger distance = IntegerArithmetic.Add(meter, PlainData.Integer(PlainData.Unwrap(value)), -Bounds.Start);
        (BigInteger index, BigInteger rest) = IntegerArithmetic.Divide(meter, distance, Bounds.Step);
        return rest.IsZero && index >= 0 && index < Count ? index : null;
    }

    [Bounded("The index is below the count, so its product with the step costs no more than the count does.")]
    private static Value GetItem(ref NativeCall call)
    {
        LongRange range = ChargedSelf(ref call);
        if (call[1].Ref is SliceObject slice)
            return RangeMembers.Slice(call.Meter, slice, range.Bounds.Start, range.Bounds.Step, range.Count);
        if (!IntegerMembers.IsInteger(call[1]))
            return call.TypeError($"range indices must be integers or slices, not {call[1].TypeName}");
        BigInteger index = IntegerMembers.Read(call[1]);
        if (index.Sign < 0)
            index = IntegerArithmetic.Add(call.Meter, index, range.Count);
        return index.Sign >= 0 && index < range.Count
            ? call.NewInteger(range.Bounds.Start + index * range.Bounds.Step)
            : call.Raise(ErrorKind.IndexError, "range object index out of range");
    }
}
