using System.Numerics;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary>Sums that are rounded only once, and the functions built on them.</summary>
internal static class Sums
{
    public static Value Exact(ref NativeCall call)
    {
        if (!Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 0);
        call.Work(4L * items.Length);
        if (HasObjects(items))
            return call.Defer("math_with_floats", call.Function!, false, call[0]);
        var sum = new ExactSum();
        foreach (Value item in items)
            sum.Add(ToFloat(item));
        return sum.Round();
    }

    public static Value OfProducts(ref NativeCall call)
    {
        if (!Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> left))
            return Iterables.Leave(ref call, 0);
        if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> right))
            return Iterables.Leave(ref call, 1);
        call.Meter.Loop(left.Length);
        if (left.Length != right.Length)
            return call.ValueError("Inputs are not the same length");
        if (HasObjects(left) || HasObjects(right))
            return call.Defer("math_sum_of_products", call[0], call[1]);
        call.Work(4 * left.Length);
        BigInteger integers = 0;
        var sum = new ExactSum();
        bool hasFloats = false;
        for (int index = 0; index < left.Length; index++)
        {
            (Value a, Value b) = (PlainData.Unwrap(left[index]), PlainData.Unwrap(right[index]));
            bool areIntegers = !a.IsFloat && !b.IsFloat && PlainData.IsNumber(a) && PlainData.IsNumber(b);
            if (areIntegers)
            {
                // Each step copies the total, which can be far longer than the product.
                if (integers.GetBitLength() is >= 1024 and var bits)
                    IntegerArithmetic.Charge(call.Meter, bits);
                integers += IntegerArithmetic.Multiply(call.Meter, PlainData.Integer(a), PlainData.Integer(b));
                continue;
            }
            hasFloats = true;
            DoubleDouble product = DoubleDouble.Product(ToFloat(a), ToFloat(b));
            sum.Add(product.High);
            if (double.IsFinite(product.Low))
                sum.Add(product.Low);
        }
        if (!hasFloats)
            return Value.Of(integers);
        sum.Add(PlainData.ToFloat(integers));
        return sum.Round();
    }

    public static Value Product(ref NativeCall call)
    {
        if (!Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 0);
        call.Work(items.Length);
        Value product = call[1];
        foreach (Value item in items)
        {
            if (!PlainData.IsNumber(product) || !PlainData.IsNumber(item))
                return call.Defer("math_product", call[0], call[1]);
            if (product.IsFloat || item.IsFloat)
                product = ToFloat(product) * ToFloat(item);
            else
                product = Value.Of(
                    IntegerArithmetic.Multiply(call.Meter, PlainData.Integer(product), PlainData.Integer(item))
                );
        }
        return product;
    }

    public static Value Length(ref NativeCall call)
    {
        ReadOnlySpan<Value> items = call.Object<TupleObject>(0).Items;
        call.Work(4 * items.Length);
        if (HasObjects(items))
            return call.Defer("math_with_floats", call.Function!, true, call[0]);
        double[] lengths = call.Meter.Scratch<double>(items.Length);
        for (int index = 0; index < lengths.Length; index++)
            lengths[index] = Math.Abs(ToFloat(items[index]));
        return Length(lengths);
    }

    public static Value Distance(ref NativeCall call)
    {
        if (!Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> from))
            return Iterables.Leave(ref call, 0);
        if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> to))
            return Iterables.Leave(ref call, 1);
        if (from.Length != to.Length)
            return call.ValueError("both points must have the same number of dimensions");
        call.Work(from.Length);
        if (HasObjects(from) || HasObjects(to))
            return call.Defer("math_with_floats", call.Function!, false, call[0], call[1]);
        double[] lengths = call.Meter.Scratch<double>(from.Length);
        for (int index = 0; index < lengths.Length; index++)
            lengths[index] = Math.Abs(ToFloat(from[index]) - ToFloat(to[index]));
        return Length(lengths);
    }

    /// <summary>Whether any item, such as a decimal or fraction, needs its own methods called.</summary>
    private static bool HasObjects(ReadOnlySpan<Value> items)
    {
        foreach (Value item in items)
            if (item.Ref is LibraryObject or ComplexObject or InstanceObject { Payload.IsBound: false })
                return true;
        return false;
    }

    private static double ToFloat(Value value) =>
        FloatMembers.TryFloat(value, out double number)
            ? number
            : throw ProgramErrors.Type($"must be real number, not {value.TypeName}");

    /// <summary>Scales the values so that no square overflows or underflows.</summary>
    public static double Length(double[] lengths)
    {
        double largest = 0;
        foreach (double length in lengths)
        {
            if (double.IsInfinity(length))
                return length;
            largest = double.IsNaN(length) || length > largest ? length : largest;
        }
        if (largest == 0 || double.IsNaN(largest))
            return largest;
        int power = Math.ILogB(largest);
        DoubleDouble sum = 0;
        foreach (double length in lengths)
        {
            double part = Math.ScaleB(length, -power);
            sum += DoubleDouble.Product(part, part);
        }
        return Math.ScaleB(DoubleDouble.Sqrt(sum).High, power);
    }
}
