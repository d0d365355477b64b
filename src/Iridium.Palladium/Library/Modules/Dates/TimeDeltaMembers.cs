using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Members of <c>timedelta</c>.</summary>
internal static class TimeDeltaMembers
{
    private static readonly (string Name, long Microseconds)[] Units =
    [
        ("days", TimeDeltaObject.Day),
        ("seconds", TimeDeltaObject.Second),
        ("microseconds", 1),
        ("milliseconds", 1000),
        ("minutes", 60 * TimeDeltaObject.Second),
        ("hours", 3600 * TimeDeltaObject.Second),
        ("weeks", 7 * TimeDeltaObject.Day),
    ];

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, days=0, seconds=0, microseconds=0, milliseconds=0, minutes=0, hours=0, weeks=0", Make },
            { "min", TimeDeltaObject.Of(-999_999_999, 0) },
            { "max", TimeDeltaObject.Of(999_999_999, TimeDeltaObject.Day - 1) },
            { "resolution", TimeDeltaObject.Of(0, 1) },
            { "days", (ref call) => Self(ref call).Days },
            { "seconds", (ref call) => Self(ref call).Seconds },
            { "microseconds", (ref call) => Self(ref call).Microseconds },
            {
                "total_seconds",
                "self, /",
                (ref call) =>
                    Self(ref call).ShortTotal is { } total
                        ? (double)total / TimeDeltaObject.Second
                        : ToSeconds(call.Meter, Self(ref call))
            },
            { "__repr__", "self, /", (ref call) => call.NewString(Self(ref call).Describe()) },
            { "__str__", "self, /", (ref call) => call.NewString(Self(ref call).ToString()) },
            { "__bool__", "self, /", (ref call) => Self(ref call) is not { Days: 0, OfDay: 0 } },
            { "__neg__", "self, /", (ref call) => TimeDeltaObject.Of(-Self(ref call).Days, -Self(ref call).OfDay) },
            { "__pos__", "self, /", (ref call) => call[0] },
            { "__abs__", "self, /", (ref call) => TimeDeltaObject.Of(Int128.Abs(Self(ref call).Total)) },
            { "__add__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__radd__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__sub__", "self, other, /", (ref call) => Add(ref call, -1) },
            {
                "__rsub__",
                "self, other, /",
                (ref call) =>
                    call[1].Ref is TimeDeltaObject other
                        ? TimeDeltaObject.Of(other.Total - Self(ref call).Total)
                        : SingletonObject.NotImplemented
            },
            { "__mul__", "self, other, /", Multiply },
            { "__rmul__", "self, other, /", Multiply },
            { "__truediv__", "self, other, /", Divide },
            { "__floordiv__", "self, other, /", FloorDivide },
            { "__mod__", "self, other, /", Remainder },
            { "__divmod__", "self, other, /", DivMod },
        };

    public static double ToSeconds(Meter meter, Int128 microseconds) =>
        IntegerArithmetic.TrueDivide(meter, (BigInteger)microseconds, TimeDeltaObject.Second);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static double ToSeconds(Meter meter, TimeDeltaObject duration) => ToSeconds(meter, duration.Total);

    private static TimeDeltaObject Self(ref NativeCall call) => call.Object<TimeDeltaObject>(0);

    private static void ChargeForLargeIntegers(ref NativeCall call)
    {
        for (int index = 1; index < call.Count; index++)
            if (PlainData.Unwrap(call[index]).Ref is BigIntegerObject big)
                call.Work(big.Size);
    }

    [Bounded("Each argument is multiplied by one word, and a float has at most 1,024 bits.")]
    private static Value Make(ref NativeCall call)
    {
        if (SumOfSmallIntegers(ref call) is { } duration)
            return Payloads.WithClass(ref call, duration);
        ChargeForLargeIntegers(ref call);
        BigInteger sum = 0;
        double fraction = 0;
        for (int index = 0; index < Units.Length; index++)
        {
            Value value = PlainData.Unwrap(call[index + 1]);
            (string name, long unit) = Units[index];
            if (value.IsFloat)
            {
                double whole = Math.Truncate(value.Float);
                if (!double.IsFinite(whole))
                    Formatting.NumberText.ToInteger(whole);
                sum += new BigInteger(whole) * unit;
                double part = (value.Float - whole) * unit;
                sum += (long)part;
                fraction += part - Math.Truncate(part);
            }
            else if (PlainData.IsNumber(value))
                sum += PlainData.Integer(value) * unit;
            else
                throw ProgramErrors.Type($"unsupported type for timedelta {name} component: {value.TypeName}");
        }
        // Ties round the total number of microseconds to even.
        int odd = sum.IsEven ? 0 : 1;
        double rounded = Math.Round(fraction, MidpointRounding.AwayFromZero);
        if (Math.Abs(rounded - fraction) == 0.5)
            rounded = 2 * Math.Round((fraction + odd) * 0.5, MidpointRounding.AwayFromZero) - odd;
        return Payloads.WithClass(ref call, TimeDeltaObject.Of(sum + (long)rounded));
    }

    /// <summary>Returns the duration, or null unless every argument is a 32-bit integer.</summary>
    private static TimeDeltaObject? SumOfSmallIntegers(ref NativeCall call)
    {
        long days = 0;
        long microseconds = 0;
        for (int index = 0; index < Units.Length; index++)
        {
            if (call[index + 1] is not { IsInteger: true, Bits: >= int.MinValue and <= int.MaxValue } count)
                return null;
            if (count.Bits == 0)
                continue;
            long unit = Units[index].Item2;
            if (unit >= TimeDeltaObject.Day)
                days += count.Bits * (unit / TimeDeltaObject.Day);
            else
                microseconds += count.Bits * unit;
        }
        return TimeDeltaObject.Of(days, microseconds);
    }

    private static Value Add(ref NativeCall call, int sign)
    {
        if (call[1].Ref is not TimeDeltaObject other)
            return SingletonObject.NotImplemented;
        call.Meter.Take(64);
        return TimeDeltaObject.Of(Self(ref call).Days + sign * other.Days, Self(ref call).OfDay + sign * other.OfDay);
    }

    [Bounded("A duration has at most 67 bits, so the work is linear.")]
    private static Value Multiply(ref NativeCall call)
    {
        Value factor = PlainData.Unwrap(call[1]);
        if (factor is { IsIntegral: true, Bits: > -100_000_000 and < 100_000_000 })
            return TimeDeltaObject.Of(Self(ref call).Days * factor.Bits, Self(ref call).OfDay * factor.Bits);
        ChargeForLargeIntegers(ref call);
        BigInteger total = (BigInteger)Self(ref call).Total;
        if (factor.IsFloat)
        {
            (BigInteger above, BigInteger below) = FloatArithmetic.Ratio(factor.Float);
            return TimeDeltaObject.Of(IntegerArithmetic.DivideRounded(total * above, below));
        }
        return PlainData.IsNumber(factor)
            ? TimeDeltaObject.Of(total * PlainData.Integer(factor))
            : SingletonObject.NotImplemented;
    }

    [Bounded("A duration has at most 67 bits, so the work is linear.")]
    private static Value Divide(ref NativeCall call)
    {
        if (
            call[1].Ref is TimeDeltaObject { ShortTotal: not 0 and { } unit }
            && Self(ref call).ShortTotal is { } duration
        )
            return (double)duration / unit;
        Value divisor = PlainData.Unwrap(call[1]);
        ChargeForLargeIntegers(ref call);
        BigInteger total = (BigInteger)Self(ref call).Total;
        if (divisor.Ref is TimeDeltaObject other)
            return IntegerArithmetic.TrueDivide(call.Meter, total, (BigInteger)other.Total);
        if (!PlainData.IsNumber(divisor))
            return SingletonObject.NotImplemented;
        (BigInteger above, BigInteger below) = divisor.IsFloat
            ? FloatArithmetic.Ratio(divisor.Float)
            : (PlainData.Integer(divisor), 1);
        if (above.IsZero)
        {
            return call.Raise(
                ErrorKind.ZeroDivisionError,
                divisor.IsFloat ? "division by zero" : "integer division or modulo by zero"
            );
        }
        return TimeDeltaObject.Of(IntegerArithmetic.DivideRounded(total * below, above));
    }

    private static Value FloorDivide(ref NativeCall call) =>
        call[1].Ref is TimeDeltaObject other ? Value.Of(DivideBy(ref call, (BigInteger)other.Total).Quotient)
        : IntegerMembers.IsInteger(call[1])
            ? TimeDeltaObject.Of(DivideBy(ref call, IntegerMembers.Read(call[1])).Quotient)
        : SingletonObject.NotImplemented;

    private static (BigInteger Quotient, BigInteger Remainder) DivideBy(ref NativeCall call, BigInteger divisor) =>
        IntegerArithmetic.Divide(call.Meter, (BigInteger)Self(ref call).Total, divisor);

    private static Value Remainder(ref NativeCall call) =>
        call[1].Ref is TimeDeltaObject other
            ? TimeDeltaObject.Of(DivideBy(ref call, (BigInteger)other.Total).Remainder)
            : SingletonObject.NotImplemented;

    private static Value DivMod(ref NativeCall call)
    {
        if (call[1].Ref is not TimeDeltaObject other)
            return SingletonObject.NotImplemented;
        (BigInteger quotient, BigInteger rest) = DivideBy(ref call, (BigInteger)other.Total);
        return new TupleObject(Value.Of(quotient), TimeDeltaObject.Of(rest));
    }
}
