using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>range</c> and <c>slice</c>.</summary>
internal static class RangeMembers
{
    public static MemberTable Table { get; } = MakeTable();

    public static MemberTable SliceTable { get; } =
        new()
        {
            { "__new__", "cls, start, stop=, step=None, /", NewSlice },
            { "start", (ref call) => call.Object<SliceObject>(0).Start },
            { "stop", (ref call) => call.Object<SliceObject>(0).Stop },
            { "step", (ref call) => call.Object<SliceObject>(0).Step },
            { "indices", "self, length, /", Indices },
        };

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, start, stop=, step=, /", New },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__bool__", "self, /", (ref call) => Self(ref call).Count > 0 },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.Range, call[0]) },
            { "__reversed__", "self, /", (ref call) => Reverse(Self(ref call)) },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__contains__", "self, key, /", Contains },
            { "start", (ref call) => Self(ref call).Start },
            { "stop", (ref call) => Self(ref call).Stop },
            { "step", (ref call) => Self(ref call).Step },
            { "count", "self, value, /", Count },
            { "index", "self, value, /", Index },
        };
        Comparisons.AddTo(table, static value => value.Ref is RangeObject, isOrdered: false);
        Comparisons.AddHash(table);
        return table;
    }

    private static RangeObject Self(ref NativeCall call) => call.Object<RangeObject>(0);

    private static Value New(ref NativeCall call)
    {
        bool isLong = false;
        for (int index = 1; index < 4; index++)
        {
            if (RetriedCalls.NeedsIndex(call.Machine, call[index]))
                return RetriedCalls.After(ref call, "with_index", index);
            isLong |= PlainData.Unwrap(call[index]).Ref is BigIntegerObject;
        }
        if (isLong && PlainData.Unwrap(call[3]) is not { IsIntegral: true, Bits: 0 })
        {
            Value stride = call.Has(3) ? IntegerAt(ref call, 3) : 1;
            return call.Has(2)
                ? new LongRange(IntegerAt(ref call, 1), IntegerAt(ref call, 2), stride)
                : new LongRange(0, IntegerAt(ref call, 1), 1);
        }
        if (!call.Has(2))
            return new RangeObject(0, call.Integer(1), 1);
        long step = call.Integer(3, 1);
        if (step == 0)
            return call.ValueError("range() arg 3 must not be zero");
        var range = new RangeObject(call.Integer(1), call.Integer(2), step);
        bool isCounted =
            range.Count < long.MaxValue || range.Start + (System.Numerics.BigInteger)range.Count * step == range.Stop;
        return isCounted ? range : new LongRange(range.Start, range.Stop, step);
    }

    private static Value IntegerAt(ref NativeCall call, int index) =>
        PlainData.Unwrap(call[index]) is { Ref: BigIntegerObject } big ? big : call.Integer(index);

    private static Value NewSlice(ref NativeCall call) =>
        call.Has(2) ? new SliceObject(call[1], call[2], call[3]) : new SliceObject(Value.None, call[1], Value.None);

    /// <summary>Reverses by count, because the stop of the reversed range might not fit in 64 bits.</summary>
    private static IteratorObject Reverse(RangeObject range) =>
        new(IteratorKind.Range, range) { Position = range[range.Count - 1], Step = -range.Step };

    private static Value GetItem(ref NativeCall call)
    {
        RangeObject range = Self(ref call);
        if (call[1].Ref is SliceObject slice)
            return Slice(call.Meter, slice, range.Start, range.Step, range.Count);
        Value key = PlainData.Unwrap(call[1]);
        if (key.Ref is BigIntegerObject)
            key = long.MaxValue;
        if (!key.IsIntegral)
            return call.TypeError($"range indices must be integers or slices, not {call[1].TypeName}");
        long index = key.Bits < 0 ? key.Bits + range.Count : key.Bits;
        return (ulong)index < (ulong)range.Count
            ? range[index]
            : call.Raise(ErrorKind.IndexError, "range object index out of range");
    }

    /// <summary>Slices the range given by a first value, a step and a count.</summary>
    public static Value Slice(Meter meter, SliceObject slice, BigInteger first, BigInteger stride, BigInteger count)
    {
        (BigInteger start, BigInteger stop, BigInteger step) = SliceIndexes.Exactly(meter, slice, count);
        if (first.GetBitLength() > 64)
            IntegerArithmetic.Charge(meter, 2 * first.GetBitLength());
        return Of(first + Strides(start), first + Strides(stop), Strides(step));

        BigInteger Strides(BigInteger many) =>
            many.GetBitLength() < 64 && stride.GetBitLength() < 64
                ? many * stride
                : IntegerArithmetic.Multiply(meter, many, stride);
    }

    [Bounded("It computes only with numbers of 64 bits.")]
    private static Value Of(BigInteger start, BigInteger stop, BigInteger step) =>
        start.GetBitLength() < 64
        && stop.GetBitLength() < 64
        && step.GetBitLength() < 64
        && (stop - start) / step <= long.MaxValue
            ? new RangeObject((long)start, (long)stop, (long)step)
            : new LongRange(Value.Of(start), Value.Of(stop), Value.Of(step));

    /// <returns>-1 if the value is not in the range.</returns>
    private static Value IndexOf(ref NativeCall call, string prelude)
    {
        RangeObject range = Self(ref call);
        Value wanted = PlainData.Unwrap(call[1]);
        if (wanted.IsFloat && wanted.Float == Math.Floor(wanted.Float) && Math.Abs(wanted.Float) < 1L << 62)
            wanted = (long)wanted.Float;
        if (!wanted.IsIntegral)
            return wanted.Ref is InstanceObject or LibraryObject or ComplexObject
                ? call.Defer(prelude, range, wanted)
                : -1;
        Int128 distance = (Int128)wanted.Bits - range.Start;
        return distance % range.Step == 0 && distance / range.Step is var index && index >= 0 && index < range.Count
            ? (long)index
            : -1;
    }

    private static Value Contains(ref NativeCall call) =>
        IndexOf(ref call, "items_contain") is { IsBound: true } index ? index.Bits >= 0 : default(Value);

    private static Value Count(ref NativeCall call) =>
        IndexOf(ref call, "items_count") is not { IsBound: true } index ? default(Value)
        : index.Bits >= 0 ? 1
        : 0;

    private static Value Index(ref NativeCall call)
    {
        Value index = IndexOf(ref call, "range_index");
        return !index.IsBound || index.Bits >= 0
            ? index
            : call.ValueError(
                PlainData.Unwrap(call[1]).IsIntegral
                    ? $"{PlainData.Unwrap(call[1]).Bits} is not in range"
                    : "sequence.index(x): x not in sequence"
            );
    }

    private static Value Indices(ref NativeCall call)
    {
        if (RetriedCalls.NeedsIndex(call.Machine, call[0]))
            return RetriedCalls.After(ref call, "with_index", 0);
        BigInteger length = PlainData.Integer(IntegerAt(ref call, 1));
        if (length < 0)
            return call.ValueError("length should not be negative");
        (BigInteger start, BigInteger stop, BigInteger step) = SliceIndexes.Exactly(
            call.Meter,
            call.Object<SliceObject>(0),
            length
        );
        return new TupleObject(Value.Of(start), Value.Of(stop), Value.Of(step));
    }
}
