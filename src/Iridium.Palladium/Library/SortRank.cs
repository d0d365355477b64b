using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Summarizes a sort key as an integer, such that a lower rank means a lower key. Most comparisons of a sort then need
/// not look at the keys. A tuple has the rank of its first item.
/// </summary>
internal static class SortRank
{
    /// <summary>What all keys of a sort have in common.</summary>
    [Flags]
    public enum Kind
    {
        Integer = 1,
        Float = 2,
        String = 4,
        Date = 8,

        /// <summary>A <c>datetime</c> without a zone.</summary>
        DateTime = 16,

        /// <summary>A decimal of up to 15 digits. No two different ones have the same nearest float.</summary>
        Decimal = 32,
        Other = 64,
    }

    /// <summary>Determines how keys are ranked.</summary>
    /// <param name="keys">At least one key.</param>
    /// <param name="isExact">Whether keys of equal rank are equal.</param>
    public static Kind KindOf(ReadOnlySpan<Value> keys, out bool isExact)
    {
        Kind kinds = 0;
        bool areTuples = keys[0].Ref is TupleObject;
        foreach (Value key in keys)
        {
            Value first =
                !areTuples ? key
                : key.Ref is TupleObject { Count: > 0, Class.HasUserOrdering: false } tuple ? tuple[0]
                : default;
            kinds |=
                first.IsIntegral ? Kind.Integer
                : first.IsFloat && !double.IsNaN(first.Float) ? Kind.Float
                : first.Ref is string ? Kind.String
                : KindOf(first.Object);
        }
        isExact = !areTuples && kinds is Kind.Integer or Kind.Float or Kind.Date or Kind.DateTime or Kind.Decimal;
        return kinds == (Kind.Integer | Kind.Float) ? Kind.Float
            : int.IsPow2((int)kinds) ? kinds
            : Kind.Other;
    }

    public static long Of(Value key, Kind kind)
    {
        if (kind == Kind.Other)
            return 0;
        if (key.Ref is TupleObject tuple)
            key = tuple[0];
        if (kind == Kind.Integer)
            return PlainData.Unwrap(key).Bits;
        if (kind == Kind.Date)
            return ((DateObject)key.Ref!).DayNumber;
        if (kind == Kind.DateTime)
            return ((DateTimeObject)key.Ref!).Microseconds;
        if (kind == Kind.String)
            return OfString((string)key.Ref!);
        key = key.Ref is DecimalObject number ? SmallDecimals.ToFloat(number) : PlainData.Unwrap(key);
        // Adding zero turns -0.0 into 0.0. Negative floats ascend as their bits descend.
        long bits = BitConverter.DoubleToInt64Bits((key.IsFloat ? key.Float : key.Bits) + 0.0);
        return bits < 0 ? bits ^ long.MaxValue : bits;
    }

    private static Kind KindOf(HeapObject? key) =>
        key switch
        {
            null or { Class.HasUserOrdering: true } or { Class.HasUserEquality: true } => Kind.Other,
            InstanceObject { Payload.IsIntegral: true } => Kind.Integer,
            DateObject => Kind.Date,
            DateTimeObject { Zone: null } => Kind.DateTime,
            DecimalObject number when SmallDecimals.HasExactDigits(number) => Kind.Decimal,
            _ => Kind.Other,
        };

    /// <summary>Packs the first nine characters. One that is not ASCII ends the rank.</summary>
    private static long OfString(string text)
    {
        // Nine ASCII characters of seven bits fill a long without reaching its sign bit.
        const int Characters = 9,
            Bits = 7,
            Highest = (1 << Bits) - 1;
        long rank = 0;
        for (int index = 0; index < Math.Min(text.Length, Characters); index++)
        {
            rank |= (long)Math.Min((int)text[index], Highest) << Bits * (Characters - 1 - index);
            if (text[index] >= Highest)
                break;
        }
        return rank;
    }
}
