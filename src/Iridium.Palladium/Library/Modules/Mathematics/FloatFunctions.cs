using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary>Wraps float functions as native functions that raise the errors of Python's <c>math</c>.</summary>
internal static class FloatFunctions
{
    /// <summary>The price of a function that is computed from long series, such as <c>gamma</c>.</summary>
    public const int SlowFuel = 40;

    /// <param name="function">Returns NaN outside its domain.</param>
    /// <param name="mayOverflow">Whether an infinite result for a finite argument means overflow.</param>
    public static Native Of(Func<double, double> function, bool mayOverflow = false) =>
        (ref call) =>
        {
            if (NeedsMethod(ref call, 0))
                return RetriedCalls.After(ref call, "with_float", 0);
            double number = call.Float(0);
            double result = function(number);
            return double.IsFinite(result)
                ? result
                : Check(ref call, result, double.IsFinite(number), double.IsNaN(number), mayOverflow);
        };

    /// <inheritdoc cref="Of(Func{double, double}, bool)"/>
    public static Native Of(Func<double, double, double> function, bool mayOverflow = false) =>
        (ref call) =>
        {
            for (int index = 0; index < 2; index++)
                if (NeedsMethod(ref call, index))
                    return RetriedCalls.After(ref call, "with_float", index);
            (double left, double right) = (call.Float(0), call.Float(1));
            double result = function(left, right);
            if (double.IsFinite(result))
                return result;
            bool isFinite = double.IsFinite(left) && double.IsFinite(right);
            return Check(ref call, result, isFinite, double.IsNaN(left) || double.IsNaN(right), mayOverflow);
        };

    /// <summary>Adds <see cref="SlowFuel"/> to the price of a function.</summary>
    public static Native Slow(Native function) =>
        (ref call) =>
        {
            call.Work(SlowFuel);
            return function(ref call);
        };

    /// <summary>For a trigonometric function, which reduces a huge angle with big integers before its series.</summary>
    public static Native OfAngle(Func<double, double> function)
    {
        Native plain = Of(function);
        Native slow = Slow(Slow(plain));
        return (ref call) =>
            NeedsMethod(ref call, 0) || Math.Abs(call.Float(0)) < 1e9 ? plain(ref call) : slow(ref call);
    }

    /// <summary>Whether an argument must be converted to a float by a user-defined method.</summary>
    public static bool NeedsMethod(ref NativeCall call, int index) =>
        call[index].Object is LibraryObject or InstanceObject { Payload.IsBound: false }
        && (
            call.Machine.Members.FindMember(call[index], "__float__").IsBound
            || call.Machine.Members.FindMember(call[index], "__index__").IsBound
        );

    public static ProgramError DomainError() => ProgramErrors.Value("math domain error");

    private static Value Check(ref NativeCall call, double result, bool isFinite, bool hasNan, bool mayOverflow)
    {
        if (double.IsNaN(result))
            return hasNan ? result : call.ValueError("math domain error");
        if (!isFinite)
            return result;
        return mayOverflow
            ? call.Raise(ErrorKind.OverflowError, "math range error")
            : call.ValueError("math domain error");
    }

    public static double Cbrt(double number)
    {
        if (number == 0 || !double.IsFinite(number))
            return number;
        double guess = Math.Cbrt(number);
        DoubleDouble cube = DoubleDouble.Product(guess, guess) * guess;
        return guess - (cube - number).High / (3 * guess * guess);
    }

    public static double Asinh(double number)
    {
        double size = Math.Abs(number);
        if (size < 1e-8 || !double.IsFinite(number))
            return number;
        double result =
            size > 1e8
                ? Exponentials.Log(size) + 0.6931471805599453
                : Exponentials.Log1p(size + size * size / (1 + Math.Sqrt(size * size + 1)));
        return Math.CopySign(result, number);
    }

    public static double Acosh(double number) =>
        number < 1 ? double.NaN
        : number > 1e8 ? Exponentials.Log(number) + 0.6931471805599453
        : Exponentials.Log1p(number - 1 + Math.Sqrt((number - 1) * (number + 1)));

    public static double Atanh(double number) =>
        !(Math.Abs(number) < 1) ? double.NaN
        : Math.Abs(number) < 1e-8 ? number
        : Exponentials.LogExact(DoubleDouble.Sum(1, number) / DoubleDouble.Sum(1, -number)).High / 2;

    public static double Ulp(double number)
    {
        number = Math.Abs(number);
        return !double.IsFinite(number) ? number
            : number == double.MaxValue ? number - Math.BitDecrement(number)
            : Math.BitIncrement(number) - number;
    }
}
