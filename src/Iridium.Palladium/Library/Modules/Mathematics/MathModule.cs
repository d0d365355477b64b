using System.Numerics;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Values;
using static Iridium.Palladium.Library.Modules.Mathematics.FloatFunctions;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary>The module <c>math</c>.</summary>
internal static class MathModule
{
    public static NativeModule Module { get; } =
        new(
            "math",
            new MemberTable
            {
                { "pi", Math.PI },
                { "e", Math.E },
                { "tau", Math.Tau },
                { "inf", double.PositiveInfinity },
                { "nan", Math.Abs(double.NaN) },
                { "sqrt", "x, /", Of(Math.Sqrt) },
                { "cbrt", "x, /", Of(Cbrt) },
                { "exp", "x, /", Of(Exponentials.Exp, mayOverflow: true) },
                { "exp2", "x, /", Of(static x => Exponentials.Pow(2, x), mayOverflow: true) },
                { "expm1", "x, /", Slow(Of(Exponentials.Expm1, mayOverflow: true)) },
                { "log", "x, base=None, /", Log },
                { "log2", "x, /", (ref call) => Log(ref call, Exponentials.Log2) },
                { "log10", "x, /", (ref call) => Log(ref call, Exponentials.Log10) },
                { "log1p", "x, /", Slow(Of(Exponentials.Log1p)) },
                { "sin", "x, /", OfAngle(Trigonometry.Sin) },
                { "cos", "x, /", OfAngle(Trigonometry.Cos) },
                { "tan", "x, /", OfAngle(Trigonometry.Tan) },
                { "asin", "x, /", Of(Trigonometry.Asin) },
                { "acos", "x, /", Of(Trigonometry.Acos) },
                { "atan", "x, /", Of(Trigonometry.Atan) },
                { "sinh", "x, /", Of(Exponentials.Sinh, mayOverflow: true) },
                { "cosh", "x, /", Of(Exponentials.Cosh, mayOverflow: true) },
                { "tanh", "x, /", Of(Exponentials.Tanh) },
                { "asinh", "x, /", Of(Asinh) },
                { "acosh", "x, /", Of(Acosh) },
                { "atanh", "x, /", Of(Atanh) },
                { "gamma", "x, /", Slow(Of(SpecialFunctions.Gamma, mayOverflow: true)) },
                {
                    "lgamma",
                    "x, /",
                    Slow((ref call) => Of(SpecialFunctions.Lgamma, mayOverflow: call.Float(0) > 0)(ref call))
                },
                { "erf", "x, /", Slow(Of(SpecialFunctions.Erf)) },
                { "erfc", "x, /", Slow(Of(SpecialFunctions.Erfc)) },
                { "fabs", "x, /", Of(Math.Abs) },
                { "degrees", "x, /", Of(static x => x * (180 / Math.PI)) },
                { "radians", "x, /", Of(static x => x * (Math.PI / 180)) },
                { "ulp", "x, /", Of(Ulp) },
                {
                    "pow",
                    "x, y, /",
                    Of(
                        static (x, y) => x == 0 && y < 0 && double.IsFinite(y) ? double.NaN : Exponentials.Pow(x, y),
                        mayOverflow: true
                    )
                },
                { "atan2", "y, x, /", Of(Trigonometry.Atan2) },
                { "fmod", "x, y, /", Of(static (x, y) => x % y) },
                { "remainder", "x, y, /", Of(Math.IEEERemainder) },
                { "copysign", "x, y, /", Of(Math.CopySign) },
                { "fma", "x, y, z, /", MultiplyAndAdd },
                { "nextafter", "x, y, /, *, steps=None", NextAfter },
                { "isnan", "x, /", (ref call) => double.IsNaN(call.Float(0)) },
                { "isinf", "x, /", (ref call) => double.IsInfinity(call.Float(0)) },
                { "isfinite", "x, /", (ref call) => double.IsFinite(call.Float(0)) },
                { "isclose", "a, b, *, rel_tol=, abs_tol=0", IsClose },
                { "frexp", "x, /", SplitExponent },
                { "ldexp", "x, i, /", AddExponent },
                { "modf", "x, /", SplitFraction },
                { "floor", "x, /", (ref call) => Round(ref call, "__floor__", Math.Floor) },
                { "ceil", "x, /", (ref call) => Round(ref call, "__ceil__", Math.Ceiling) },
                { "trunc", "x, /", (ref call) => Round(ref call, "__trunc__", Math.Truncate) },
                { "fsum", "seq, /", Sums.Exact },
                { "sumprod", "p, q, /", Sums.OfProducts },
                { "prod", "iterable, /, *, start=1", Sums.Product },
                { "hypot", "*coordinates", Sums.Length },
                { "dist", "p, q, /", Sums.Distance },
                { "factorial", "n, /", IntegerFunctions.Factorial },
                { "comb", "n, k, /", IntegerFunctions.Combinations },
                { "perm", "n, k=None, /", IntegerFunctions.Permutations },
                { "gcd", "*integers", IntegerFunctions.Gcd },
                { "lcm", "*integers", IntegerFunctions.Lcm },
                { "isqrt", "n, /", IntegerFunctions.Root },
            }
        );

    private static Value Log(ref NativeCall call)
    {
        Value number = Log(ref call, Exponentials.Log);
        if (!number.IsBound || call[1].IsNone)
            return number;
        if (NeedsMethod(ref call, 1))
            return RetriedCalls.After(ref call, "with_float", 1);
        double @base = call[1].Ref is BigIntegerObject big
            ? LogOf(call.Meter, big.Number, Exponentials.Log)
            : call.Float(1);
        if (call[1].Ref is not BigIntegerObject)
            @base = @base > 0 || double.IsNaN(@base) ? Exponentials.Log(@base) : throw DomainError();
        return @base != 0 ? number.Float / @base : call.Raise(ErrorKind.ZeroDivisionError, "float division by zero");
    }

    /// <summary>For an integer beyond the float range, the bit length also contributes.</summary>
    private static Value Log(ref NativeCall call, Func<double, double> function)
    {
        if (NeedsMethod(ref call, 0))
            return RetriedCalls.After(ref call, "with_float", 0);
        if (PlainData.Unwrap(call[0]).Ref is BigIntegerObject big)
            return big.Number.Sign > 0 ? LogOf(call.Meter, big.Number, function) : throw DomainError();
        double number = call.Float(0);
        return number > 0 || double.IsNaN(number) ? function(number) : call.ValueError("math domain error");
    }

    private static double LogOf(Meter meter, BigInteger number, Func<double, double> function)
    {
        int power = (int)number.GetBitLength();
        meter.Work(20 + power / 512);
        return function(Math.ScaleB(PlainData.ToFloat(number >> Math.Max(0, power - 1000)), -Math.Min(power, 1000)))
            + power * function(2);
    }

    private static Value Round(ref NativeCall call, string method, Func<double, double> round)
    {
        if (call[0].IsFloat && Math.Abs(call[0].Float) < 9e18)
            return (long)round(call[0].Float);
        Value value = PlainData.Unwrap(call[0]);
        if (
            call[0].Ref is InstanceObject instance
            && call.Machine.Members.FindUserMember(instance.Class, method).IsBound
        )
            return call.Call(call.Machine.Members.FindMember(call[0], method), instance);
        if (value.IsFloat)
            return Value.Of(Formatting.NumberText.ToInteger(round(value.Float)));
        if (value.IsIntegral)
            return value.Bits;
        if (value.Ref is BigIntegerObject)
            return value;
        Value own = call.Machine.Members.FindMember(value, method);
        if (own.IsBound)
            return call.Call(own, value);
        if (method == "__trunc__")
            return call.TypeError($"type {value.TypeName} doesn't define __trunc__ method");
        return NeedsMethod(ref call, 0) ? RetriedCalls.After(ref call, "with_float", 0) : call.Float(0);
    }

    private static Value MultiplyAndAdd(ref NativeCall call)
    {
        double[] given = [call.Float(0), call.Float(1), call.Float(2)];
        double result = Math.FusedMultiplyAdd(given[0], given[1], given[2]);
        if (double.IsNaN(result) && !given.Any(double.IsNaN))
            throw ProgramErrors.Value("invalid operation in fma");
        return double.IsInfinity(result) && given.All(double.IsFinite)
            ? throw ProgramErrors.Overflow("overflow in fma")
            : result;
    }

    private static Value NextAfter(ref NativeCall call)
    {
        (double from, double to) = (call.Float(0), call.Float(1));
        long steps = call[2].IsNone ? 1 : call.Integer(2);
        if (steps < 0)
            return call.ValueError("steps must be a non-negative integer");
        if (double.IsNaN(from) || double.IsNaN(to))
            return double.NaN;
        // Floats of the same sign are ordered like their bit patterns.
        long place = Order(from);
        long end = Order(to);
        Int128 next = place < end ? Int128.Min((Int128)place + steps, end) : Int128.Max((Int128)place - steps, end);
        if (next == 0 && place != 0)
            return Math.CopySign(0, from);
        return next == end ? to : BitConverter.Int64BitsToDouble(next < 0 ? long.MinValue - (long)next : (long)next);

        static long Order(double number)
        {
            long bits = BitConverter.DoubleToInt64Bits(number);
            return bits < 0 ? long.MinValue - bits : bits;
        }
    }

    private static Value IsClose(ref NativeCall call)
    {
        double relative = call.Has(2) ? call.Float(2) : 1e-9;
        double absolute = call.Float(3);
        if (relative < 0 || absolute < 0)
            return call.ValueError("tolerances must be non-negative");
        (double left, double right) = (call.Float(0), call.Float(1));
        if (left == right)
            return true;
        if (double.IsInfinity(left) || double.IsInfinity(right))
            return false;
        double difference = Math.Abs(right - left);
        return difference <= Math.Abs(relative * right)
            || difference <= Math.Abs(relative * left)
            || difference <= absolute;
    }

    private static Value SplitExponent(ref NativeCall call)
    {
        double number = call.Float(0);
        if (number == 0 || !double.IsFinite(number))
            return new TupleObject(number, 0);
        int power = Math.ILogB(number) + 1;
        return new TupleObject(Math.ScaleB(number, -power), power);
    }

    private static Value AddExponent(ref NativeCall call)
    {
        double number = call.Float(0);
        double result = Math.ScaleB(number, (int)Math.Clamp(call.Integer(1), -5000, 5000));
        return double.IsFinite(result) || !double.IsFinite(number)
            ? result
            : call.Raise(ErrorKind.OverflowError, "math range error");
    }

    private static Value SplitFraction(ref NativeCall call)
    {
        double number = call.Float(0);
        double whole = Math.Truncate(number);
        return new TupleObject(
            double.IsInfinity(number) ? Math.CopySign(0, number) : Math.CopySign(number - whole, number),
            whole
        );
    }
}
