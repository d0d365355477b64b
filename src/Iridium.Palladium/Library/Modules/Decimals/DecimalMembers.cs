using System.Globalization;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>Members of <c>Decimal</c>.</summary>
internal static class DecimalMembers
{
    private delegate DecimalObject Operation(DecimalContext context, DecimalObject left, DecimalObject right);

    private delegate DecimalObject Function(DecimalContext context, DecimalObject number);

    public static MemberTable Table { get; } = Make();

    private static MemberTable Make()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, value='0', context=None", New },
            {
                "__repr__",
                "self, /",
                (ref call) => call.Meter.Interpolate($"Decimal('{DecimalText.Of(call.Heap, ChargedSelf(ref call))}')")
            },
            { "__str__", "self, /", (ref call) => call.NewString(DecimalText.Of(call.Heap, ChargedSelf(ref call))) },
            {
                "__format__",
                "self, format_spec, /",
                (ref call) => DecimalText.Format(call.Heap, Context(ref call), ChargedSelf(ref call), call.String(1))
            },
            {
                "to_eng_string",
                "self, context=None",
                (ref call) => call.NewString(DecimalText.Of(call.Heap, ChargedSelf(ref call), true))
            },
            { "__bool__", "self, /", (ref call) => !ChargedSelf(ref call).IsZero },
            { "__int__", "self, /", (ref call) => ToInteger(ref call, DecimalRounding.Down) },
            { "__trunc__", "self, /", (ref call) => ToInteger(ref call, DecimalRounding.Down) },
            { "__floor__", "self, /", (ref call) => ToInteger(ref call, DecimalRounding.Floor) },
            { "__ceil__", "self, /", (ref call) => ToInteger(ref call, DecimalRounding.Ceiling) },
            { "__round__", "self, n=None, /", Round },
            { "__float__", "self, /", (ref call) => ToFloat(call.Heap, ChargedSelf(ref call)) },
            { "__complex__", "self, /", (ref call) => new ComplexObject(ToFloat(call.Heap, ChargedSelf(ref call))) },
            { "__neg__", "self, /", Of((context, number) => Signed(context, number, !number.IsNegative)) },
            { "__pos__", "self, /", Of((context, number) => Signed(context, number, number.IsNegative)) },
            { "__abs__", "self, /", Of((context, number) => context.Finish(number.WithSign(false))) },
            { "__divmod__", "self, other, /", (ref call) => DivMod(ref call, false) },
            { "__rdivmod__", "self, other, /", (ref call) => DivMod(ref call, true) },
            { "__pow__", "self, other, modulo=None, /", PowerModulo },
            { "__rpow__", "self, other, /", Operator(DecimalFunctions.Power, isReflected: true) },
            { "quantize", "self, exp, rounding=None, context=None", Quantize },
            { "to_integral_value", "self, rounding=None, context=None", ToIntegral },
            { "to_integral", "self, rounding=None, context=None", ToIntegral },
            { "to_integral_exact", "self, rounding=None, context=None", ToIntegral },
            { "normalize", "self, context=None", Of(Normalize) },
            { "sqrt", "self, context=None", Of(DecimalFunctions.Sqrt) },
            { "exp", "self, context=None", Of(DecimalFunctions.Exp) },
            { "ln", "self, context=None", Of(DecimalFunctions.Ln) },
            { "log10", "self, context=None", Of(DecimalFunctions.Log10) },
            { "logb", "self, context=None", Of(Magnitude) },
            { "next_plus", "self, context=None", Of((context, number) => Next(context, number, false)) },
            { "next_minus", "self, context=None", Of((context, number) => Next(context, number, true)) },
            { "as_tuple", "self, /", (ref call) => DecimalTuple.Of(call.Meter, ChargedSelf(ref call)) },
            { "as_integer_ratio", "self, /", Ratio },
            {
                "adjusted",
                "self, /",
                (ref call) => ChargedSelf(ref call).IsFinite ? ChargedSelf(ref call).Adjusted : 0
            },
            { "compare", "self, other, context=None", Between(Compare) },
            { "max", "self, other, context=None", Between((context, left, right) => Choose(context, left, right, 1)) },
            { "min", "self, other, context=None", Between((context, left, right) => Choose(context, left, right, -1)) },
            { "remainder_near", "self, other, context=None", Between(RemainderNear) },
            { "scaleb", "self, other, context=None", Between(Scale) },
            { "same_quantum", "self, other, context=None", HasSameQuantum },
            { "fma", "self, other, third, context=None", MultiplyAndAdd },
            { "copy_abs", "self, /", (ref call) => ChargedSelf(ref call).WithSign(false) },
            {
                "copy_negate",
                "self, /",
                (ref call) => ChargedSelf(ref call).WithSign(!ChargedSelf(ref call).IsNegative)
            },
            { "copy_sign", "self, other, context=None", Between((_, left, right) => left.WithSign(right.IsNegative)) },
            { "conjugate", "self, /", (ref call) => call[0] },
            { "canonical", "self, /", (ref call) => call[0] },
            { "real", (ref call) => call[0] },
            { "imag", (ref _) => new DecimalObject(false, 0, 0) },
            { "is_nan", "self, /", (ref call) => ChargedSelf(ref call).IsNan },
            { "is_qnan", "self, /", (ref call) => ChargedSelf(ref call).Kind == DecimalKind.Nan },
            { "is_snan", "self, /", (ref call) => ChargedSelf(ref call).Kind == DecimalKind.SignalingNan },
            { "is_infinite", "self, /", (ref call) => ChargedSelf(ref call).Kind == DecimalKind.Infinite },
            { "is_finite", "self, /", (ref call) => ChargedSelf(ref call).IsFinite },
            { "is_zero", "self, /", (ref call) => ChargedSelf(ref call).IsZero },
            { "is_signed", "self, /", (ref call) => ChargedSelf(ref call).IsNegative },
            {
                "is_normal",
                "self, context=None",
                (ref call) =>
                    ChargedSelf(ref call) is { IsFinite: true, IsZero: false } number
                    && number.Adjusted >= Context(ref call).Emin
            },
            { "number_class", "self, context=None", (ref call) => ClassOf(Context(ref call), ChargedSelf(ref call)) },
            { "__copy__", "self, /", (ref call) => call[0] },
            { "__deepcopy__", "self, memo, /", (ref call) => call[0] },
        };
        AddOperator(table, "add", DecimalArithmetic.Add);
        AddOperator(table, "sub", DecimalArithmetic.Subtract);
        AddOperator(table, "mul", DecimalArithmetic.Multiply);
        AddOperator(table, "truediv", DecimalArithmetic.Divide, byZero: "DivisionByZero");
        AddOperator(table, "floordiv", Quotient, byZero: "DivisionByZero");
        AddOperator(table, "mod", Remainder, byZero: "InvalidOperation");
        table.AddClassMethod("from_float", "cls, f, /", (ref call) => DecimalObject.Of(call[1]) is { } number
                ? call[0].Ref == number.Class
                    ? Charged(ref call, number)
                    : call.Call(call[0], Charged(ref call, number))
                : throw ProgramErrors.Type("argument must be int or float"));
        return table;
    }

    /// <summary>Returns the program's current context.</summary>
    public static DecimalContext Context(ref NativeCall call) =>
        call.Heap.ArithmeticContext as DecimalContext
        ?? (DecimalContext)(call.Heap.ArithmeticContext = DecimalModule.NewContext(call.Machine));

    private static DecimalObject ChargedSelf(ref NativeCall call) => call.Object<DecimalObject>(0).Charge(call.Meter);

    /// <summary>Adds a binary operator and its reflected form.</summary>
    /// <param name="byZero">For a division, what a divisor of zero signals, unless the dividend is zero too.</param>
    private static void AddOperator(
        MemberTable table,
        [Bounded("A literal.")] string name,
        Operation operation,
        string? byZero = null
    )
    {
        table.Add($"__{name}__", "self, other, /", Operator(operation, isReflected: false, byZero));
        table.Add($"__r{name}__", "self, other, /", Operator(operation, isReflected: true, byZero));
    }

    private static Native Operator(Operation operation, bool isReflected, string? byZero = null) =>
        (ref call) =>
        {
            if (Operand(call.Meter, call[1]) is not { } other)
                return SingletonObject.NotImplemented;
            DecimalObject self = ChargedSelf(ref call);
            (DecimalObject left, DecimalObject right) = isReflected ? (other, self) : (self, other);
            DecimalContext context = Context(ref call);
            if (byZero is not null && right is { IsFinite: true, IsZero: true } && left.IsFinite)
            {
                bool isTrapped = left.IsZero
                    ? context.TryTrap(ref call, "InvalidOperation", "DivisionUndefined")
                    : context.TryTrap(ref call, byZero, byZero);
                if (isTrapped)
                    return default;
            }
            return Charged(ref call, operation(context, left, right));
        };

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Quotient(DecimalContext context, DecimalObject left, DecimalObject right) =>
        DecimalArithmetic.IntegerDivide(context, left, right, wantsRest: false).Quotient;

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Remainder(DecimalContext context, DecimalObject left, DecimalObject right) =>
        DecimalArithmetic.IntegerDivide(context, left, right, wantsQuotient: false).Remainder;

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Compare(DecimalContext context, DecimalObject left, DecimalObject right) =>
        DecimalArithmetic.FindSpecial(context, left, right)
        ?? DecimalObject.Of((Value)DecimalObject.Compare(left, right))!;

    /// <summary>Charges for a new number, and for the object that holds its digits.</summary>
    public static Value Charged(ref NativeCall call, DecimalObject result)
    {
        call.Meter.Take(result.Bytes);
        call.Meter.TakeWithoutFuel(result.DigitsBytes);
        return result.Charge(call.Meter);
    }

    /// <summary>Converts an operand. A decimal or an integer is allowed, but not a float.</summary>
    private static DecimalObject? Operand(Meter meter, Value value) =>
        PlainData.Unwrap(value).IsFloat ? null : DecimalObject.Of(value)?.Charge(meter);

    public static DecimalObject Other(ref NativeCall call, int index) =>
        Operand(call.Meter, call[index])
        ?? throw ProgramErrors.Type($"conversion from {call[index].TypeName} to Decimal is not supported");

    private static Native Of(Function function) =>
        (ref call) => Charged(ref call, function(ContextArgument(ref call, call.Count - 1), ChargedSelf(ref call)));

    private static Native Between(Operation operation) =>
        (ref call) =>
            Charged(ref call, operation(ContextArgument(ref call, 2), ChargedSelf(ref call), Other(ref call, 1)));

    /// <summary>Returns the context argument, or the current context.</summary>
    private static DecimalContext ContextArgument(ref NativeCall call, int index) =>
        call[index].Ref as DecimalContext ?? Context(ref call);

    private static Value New(ref NativeCall call)
    {
        DecimalContext context = ContextArgument(ref call, 2);
        if (call[1].Ref is not string text)
            return Payloads.WithClass(ref call, Read(ref call, context));
        if (DecimalText.Parse(call.Meter, text) is { } number)
            return Payloads.WithClass(ref call, number);
        return context.TryTrap(ref call, "InvalidOperation", "ConversionSyntax")
            ? default
            : Payloads.WithClass(ref call, context.Invalid());
    }

    /// <summary>Creates a decimal from the argument after <c>self</c> or <c>cls</c>.</summary>
    public static DecimalObject Read(ref NativeCall call, DecimalContext context)
    {
        Value value = PlainData.Unwrap(call[1]);
        if (value.IsFloat)
        {
            context.Signal("FloatOperation");
            call.Meter.Take(DecimalObject.Of(value.Float).Charge(call.Meter).Bytes);
        }
        return value.Ref switch
        {
            string text => DecimalText.Parse(call.Meter, text) ?? context.Invalid("ConversionSyntax"),
            TupleObject tuple => DecimalTuple.Read(call.Meter, tuple.Items),
            ListObject list => DecimalTuple.Read(call.Meter, list.Items),
            DecimalObject number => number.WithSign(number.IsNegative),
            _ => value.IsFloat ? DecimalObject.Of(value.Float) : Other(ref call, 1),
        };
    }

    /// <summary>Charges for an operation that expands the exponent into zeros.</summary>
    private static DecimalObject ChargedExpansion(ref NativeCall call)
    {
        PowersOfTen.Charge(call.Meter, Math.Abs(ChargedSelf(ref call).Exponent));
        call.Meter.TakeInteger(ChargedSelf(ref call).Digits);
        // A decimal digit takes less than half a byte.
        call.Meter.Take(Math.Abs(ChargedSelf(ref call).Exponent) / 128 * 64);
        return ChargedSelf(ref call);
    }

    private static Value ToInteger(ref NativeCall call, DecimalRounding rounding) =>
        Value.Of(ToInteger(ChargedExpansion(ref call), rounding));

    [ChargedByCaller("The operand, and the zeros that its exponent stands for.")]
    private static BigInteger ToInteger(DecimalObject number, DecimalRounding rounding)
    {
        if (number.IsNan)
            throw ProgramErrors.Value("cannot convert NaN to integer");
        if (!number.IsFinite)
            throw ProgramErrors.Overflow("cannot convert Infinity to integer");
        BigInteger digits = DecimalArithmetic.Rescale(number, 0, rounding).Digits;
        return number.IsNegative ? -digits : digits;
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static double ToFloat(Heap heap, DecimalObject number)
    {
        if (SmallDecimals.HasExactDigits(number))
            return SmallDecimals.ToFloat(number);
        if (number.Kind == DecimalKind.SignalingNan)
            throw ProgramErrors.Value("cannot convert signaling NaN to float");
        if (number.IsNan)
            return Math.CopySign(double.NaN, number.IsNegative ? -1 : 1);
        return double.Parse(DecimalText.Of(heap, number), CultureInfo.InvariantCulture);
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Signed(DecimalContext context, DecimalObject number, bool isNegative) =>
        DecimalArithmetic.FindSpecial(context, number)
        ?? context.Finish(number.WithSign(isNegative && (!number.IsZero || context.Rounding == DecimalRounding.Floor)));

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Magnitude(DecimalContext context, DecimalObject number)
    {
        if (number.IsZero)
            return DecimalArithmetic.Divide(context, new DecimalObject(true, 1, 0), number.WithSign(false));
        return number.IsFinite
            ? new DecimalObject(number.Adjusted < 0, Math.Abs(number.Adjusted), 0)
            : number.WithSign(false);
    }

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Scale(DecimalContext context, DecimalObject number, DecimalObject power)
    {
        if (DecimalArithmetic.FindSpecial(context, number, power) is { } special)
            return special;
        if (!power.IsFinite || power.Exponent != 0 || power.Digits > 2 * (context.Emax + context.Precision))
            return context.Invalid();
        long exponent = number.Exponent + (power.IsNegative ? -1 : 1) * (long)power.Digits;
        return number.IsFinite ? context.Finish(new DecimalObject(number.IsNegative, number.Digits, exponent)) : number;
    }

    private static Value Round(ref NativeCall call)
    {
        DecimalObject number = ChargedSelf(ref call);
        if (call[1].IsNone)
            return ToInteger(ref call, DecimalRounding.HalfEven);
        var pattern = new DecimalObject(false, 1, -call.Integer(1));
        DecimalContext context = Context(ref call);
        return Charged(ref call, DecimalArithmetic.Quantize(context, number, pattern, context.Rounding));
    }

    private static DecimalRounding ReadRounding(ref NativeCall call, int index, DecimalContext context) =>
        call[index].IsNone ? context.Rounding : DecimalContext.RoundingOf(call[index].String);

    private static Value Quantize(ref NativeCall call)
    {
        DecimalContext context = ContextArgument(ref call, 3);
        DecimalObject pattern = Other(ref call, 1);
        DecimalRounding rounding = ReadRounding(ref call, 2, context);
        return Charged(ref call, DecimalArithmetic.Quantize(context, ChargedSelf(ref call), pattern, rounding));
    }

    private static Value ToIntegral(ref NativeCall call)
    {
        DecimalObject number = ChargedSelf(ref call);
        if (!number.IsFinite || number.Exponent >= 0)
            return number;
        DecimalContext context = ContextArgument(ref call, 2);
        DecimalObject whole = DecimalArithmetic.Rescale(number, 0, ReadRounding(ref call, 1, context));
        call.Meter.TakeWithoutFuel(whole.DigitsBytes);
        return call.Function!.Name == "to_integral_exact" ? DecimalArithmetic.Signaled(context, number, whole) : whole;
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Normalize(DecimalContext context, DecimalObject number)
    {
        number = context.Finish(number);
        if (!number.IsFinite)
            return number;
        if (number.IsZero)
            return new DecimalObject(number.IsNegative, 0, 0);
        (BigInteger digits, long exponent) = DecimalArithmetic.Strip(number.Digits, number.Exponent, context.Emax);
        return new DecimalObject(number.IsNegative, digits, exponent);
    }

    private static Value DivMod(ref NativeCall call, bool isReflected)
    {
        if (Operand(call.Meter, call[1]) is not { } other)
            return SingletonObject.NotImplemented;
        DecimalObject self = ChargedSelf(ref call);
        (DecimalObject left, DecimalObject right) = isReflected ? (other, self) : (self, other);
        (DecimalObject quotient, DecimalObject rest) = DecimalArithmetic.IntegerDivide(Context(ref call), left, right);
        return new TupleObject(Charged(ref call, quotient), Charged(ref call, rest));
    }

    private static Value PowerModulo(ref NativeCall call)
    {
        if (Operand(call.Meter, call[1]) is not { } exponent)
            return SingletonObject.NotImplemented;
        if (call[2].IsNone)
            return Charged(ref call, DecimalFunctions.Power(Context(ref call), ChargedSelf(ref call), exponent));
        if (Operand(call.Meter, call[2]) is not { } modulus)
            return SingletonObject.NotImplemented;
        if (exponent.IsNegative || modulus.IsZero || modulus.Adjusted >= Context(ref call).Precision)
            return Context(ref call).Invalid();
        PowersOfTen.Charge(call.Meter, Math.Abs(exponent.Exponent) + Math.Abs(modulus.Exponent));
        BigInteger value = ToInteger(ChargedExpansion(ref call), DecimalRounding.Down);
        BigInteger power = ToInteger(exponent, DecimalRounding.Down);
        BigInteger divisor = BigInteger.Abs(ToInteger(modulus, DecimalRounding.Down));
        BigInteger result = IntegerArithmetic.Power(call.Meter, BigInteger.Abs(value), power, divisor);
        return new DecimalObject(value.Sign < 0 && !power.IsEven && !result.IsZero, result, 0);
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Next(DecimalContext context, DecimalObject number, bool isDown)
    {
        if (!number.IsFinite)
            return number.IsNan || number.IsNegative == isDown ? number : context.Largest(number.IsNegative);
        DecimalRounding rounding = isDown ? DecimalRounding.Floor : DecimalRounding.Ceiling;
        var tiny = new DecimalObject(isDown, 1, context.Emin - context.Precision);
        return context.WithRounding(rounding, () => DecimalArithmetic.Add(context, number, tiny));
    }

    [Bounded("The price of a greatest common divisor also covers the divisions by it.")]
    private static Value Ratio(ref NativeCall call)
    {
        DecimalObject number = ChargedExpansion(ref call);
        if (!number.IsFinite)
        {
            return number.IsNan
                ? call.ValueError("cannot convert NaN to integer ratio")
                : call.Raise(ErrorKind.OverflowError, "cannot convert Infinity to integer ratio");
        }
        BigInteger above = number.Digits * PowersOfTen.Of(Math.Max(0, number.Exponent));
        BigInteger below = PowersOfTen.Of(Math.Max(0, -number.Exponent));
        BigInteger divisor = IntegerArithmetic.GreatestCommonDivisor(call.Meter, above, below);
        above /= divisor;
        return new TupleObject(Value.Of(number.IsNegative ? -above : above), Value.Of(below / divisor));
    }

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Choose(DecimalContext context, DecimalObject left, DecimalObject right, int sign)
    {
        if (left.IsNan || right.IsNan)
            return context.Finish(left.IsNan ? right : left);
        int order = DecimalObject.Compare(left, right) * sign;
        return context.Finish(order > 0 || order == 0 && left.Exponent * sign >= right.Exponent * sign ? left : right);
    }

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject RemainderNear(DecimalContext context, DecimalObject left, DecimalObject right)
    {
        DecimalObject rest = Remainder(context, left, right);
        if (!rest.IsFinite || !right.IsFinite)
            return rest;
        DecimalObject size = right.WithSign(rest.IsNegative);
        int half = DecimalObject.Compare(
            DecimalArithmetic.Add(context, rest, rest).WithSign(false),
            size.WithSign(false)
        );
        bool isOdd = half == 0 && !DecimalArithmetic.IntegerDivide(context, left, right).Quotient.Digits.IsEven;
        return half > 0 || isOdd ? DecimalArithmetic.Subtract(context, rest, size) : rest;
    }

    private static Value MultiplyAndAdd(ref NativeCall call)
    {
        DecimalObject self = ChargedSelf(ref call);
        DecimalObject other = Other(ref call, 1);
        DecimalContext context = ContextArgument(ref call, 3);
        DecimalObject product =
            self.IsFinite && other.IsFinite
                ? DecimalArithmetic.ExactProduct(call.Meter, self, other)
                : DecimalArithmetic.Multiply(context, self, other);
        return Charged(ref call, DecimalArithmetic.Add(context, product, Other(ref call, 2)));
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static string ClassOf(DecimalContext context, DecimalObject number)
    {
        if (number.IsNan)
            return number.Kind == DecimalKind.Nan ? "NaN" : "sNaN";
        string name =
            number.IsZero ? "Zero"
            : !number.IsFinite ? "Infinity"
            : number.Adjusted < context.Emin ? "Subnormal"
            : "Normal";
        return (number.IsNegative ? "-" : "+") + name;
    }

    private static Value HasSameQuantum(ref NativeCall call)
    {
        (DecimalObject self, DecimalObject other) = (ChargedSelf(ref call), Other(ref call, 1));
        return self.IsFinite && other.IsFinite ? other.Exponent == self.Exponent : other.Kind == self.Kind;
    }
}
