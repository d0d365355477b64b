using System.Numerics;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Evaluates constant expressions at compile time.</summary>
internal static class Constants
{
    /// <summary>
    /// Deeper tuples are built at run time. The loader limits their depth, and one that is not constant is tried at
    /// each level.
    /// </summary>
    private const int MaxTupleDepth = 10;

    public static Value Of(object? value) =>
        value switch
        {
            null => Value.None,
            bool truth => truth,
            long number => number,
            BigInteger number => Value.Of(number),
            double number => number,
            Complex number => new ComplexObject(number),
            string text => text,
            byte[] bytes => new BytesObject(bytes),
            Ellipsis => SingletonObject.Ellipsis,
            _ => throw new ArgumentException($"{value.GetType()} is not a valid constant type.", nameof(value)),
        };

    /// <summary>Evaluates a literal, a signed number, short arithmetic on integers, or a tuple of those.</summary>
    public static bool TryEvaluate(Expression expression, out Value value, int depth = 0)
    {
        value = default;
        switch (expression)
        {
            case Expression.Constant constant:
                value = Of(constant.Value);
                return true;
            case Expression.Unary { Operator: "-", Operand: Expression.Constant operand }:
                value = Negate(operand.Value);
                return value.IsBound;
            case Expression.Binary or Expression.Unary when Fold(expression, depth: 0) is { } number:
                value = Value.Of(number);
                return true;
            case Expression.Tuple tuple when depth < MaxTupleDepth:
                var items = new Value[tuple.Items.Length];
                for (int i = 0; i < items.Length; i++)
                    if (!TryEvaluate(tuple.Items[i], out items[i], depth + 1))
                        return false;
                value = new TupleObject(items);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Evaluates an integer that fits in an instruction.</summary>
    public static bool TryInteger(Expression expression, out int number)
    {
        bool known = TryEvaluate(expression, out Value value) && value.IsInteger;
        number = known ? (int)value.Bits : 0;
        return known && number == value.Bits;
    }

    /// <summary>
    /// Computes constants such as <c>2 ** 32 - 1</c>. Returns null for anything long, large, or not an integer.
    /// </summary>
    private static BigInteger? Fold(Expression expression, int depth)
    {
        // These keep folding cheap. A larger expression is left to run time, where fuel pays for it.
        const int maxDepth = 4,
            maxBits = 128;
        if (expression is Expression.Constant { Value: long literal })
            return literal;
        if (depth == maxDepth)
            return null;
        if (expression is Expression.Unary { Operator: "-" } negation)
            return -Fold(negation.Operand, depth + 1);
        if (expression is not Expression.Binary binary)
            return null;
        if (Fold(binary.Right, depth + 1) is not { } right || Fold(binary.Left, depth + 1) is not { } left)
            return null;
        BigInteger? result = binary.Operator switch
        {
            "+" => left + right,
            "-" => left - right,
            "*" => left * right,
            "|" => left | right,
            "<<" when right >= 0 && right <= maxBits => left << (int)right,
            "**" when right >= 0 && right * left.GetBitLength() <= 2 * maxBits && right <= maxBits => BigInteger.Pow(
                left,
                (int)right
            ),
            _ => null,
        };
        return result?.GetBitLength() <= maxBits ? result : null;
    }

    private static Value Negate(object? operand) =>
        operand switch
        {
            long number => Value.Of(-(BigInteger)number),
            BigInteger number => Value.Of(-number),
            double number => -number,
            Complex number => new ComplexObject(new Complex(-number.Real, -number.Imaginary)),
            _ => default(Value),
        };
}
