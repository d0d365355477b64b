using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>Members of <c>Decimal</c>.</summary>
internal static class DecimalMembers
{
    private delegate DecimalObject Operation(
        Heap heap,
        DecimalContext context,
        DecimalObject left,
        DecimalObject right
    );

    private delegate DecimalObject Function(Heap heap, DecimalContext context, DecimalObject number);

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
            { "__int__", "self, /", (ref call) => ToInteger(ChargedExpansion(ref call), DecimalRounding.Down) },
            { "__trunc__", "self, /", (ref call) => ToInteger(ChargedExpansion(ref call), DecimalRounding.Down) },
            { "__floor__", "self, /", (ref call) => ToInteger(ChargedExpansion(ref call), DecimalRounding.Floor) },
            { "__ceil__", "self, /", (ref call) => ToInteger(ChargedExpansion(ref call), DecimalRounding.Ceiling) },
            { "__round__", "self, n=None, /", Round },
            { "__float__", "self, /", (ref call) => ToFloat(call.Heap, ChargedSelf(ref call)) },
            { "__complex__", "self, /", (ref call) => new ComplexObject(ToFloat(call.Heap, ChargedSelf(ref call))) },
            { "__neg__", "self, /", Of((_, context, number) => Signed(context, number, !number.IsNegative)) },
            { "__pos__", "self, /", Of((_, context, number) => Signed(context, number, number.IsNegative)) },
            { "__abs__", "self, /", Of((_, context, number) => context.Finish(number.WithSign(false))) },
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
            { "next_plus", "self, context=None", Of((_, context, number) => Next(context, number, false)) },
            { "next_minus", "self, context=None", Of((_, context, number) => Next(context, number, true)) },
            { "as_tuple", "self, /", (ref call) => DecimalTuple.Of(call.Meter, ChargedSelf(ref call)) },
            { "as_integer_ratio", "self, /", Ratio },
            {
                "adjusted",
                "self, /",
                (ref call) => ChargedSelf(ref call).IsFinite ? ChargedSelf(ref call).Adjusted : 0
            },
            {
                "compare",
                "self, other, context=None",
                Between(
                    (_, context, left, right) =>
                        DecimalArithmetic.FindSpecial(context, left, right)
                        ?? new DecimalObject(
                            DecimalObject.Compare(left, right) < 0,
                            Math.Abs(DecimalObject.Compare(left, right)),
                            0
                        )
                )
            },
            {
                "max",
                "self, other, context=None",
                Between((_, context, left, right) => Choose(context, left, right, 1))
            },
            {
                "min",
                "self, other, context=None",
                Between((_, context, left, right) => Choose(context, left, right, -1))
            },
            { "remainder_near", "self, other, context=None", Between(RemainderNear) },
            { "scaleb", "self, other, context=None", Between(Scale) },
            {
                "same_quantum",
                "self, other, context=None",
                (ref call) =>
                    Other(ref call, 1) is { } other
                    && (
                        ChargedSelf(ref call).IsFinite && other.IsFinite
                            ? other.Exponent == ChargedSelf(ref call).Exponent
                            : other.Kind == ChargedSelf(ref call).Kind
                    )
            },
            { "fma", "self, other, third, context=None", (ref call) => Charged(ref call, MultiplyAndAdd(ref call)) },
            { "copy_abs", "self, /", (ref call) => ChargedSelf(ref call).WithSign(false) },
            {
                "copy_negate",
                "self, /",
                (ref call) => ChargedSelf(ref call).WithSign(!ChargedSelf(ref call).IsNegative)
            },
            {
                "copy_sign",
                "self, other, context=None",
                Between((_, _, left, right) => left.WithSign(right.IsNegative))
            },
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
        AddOperator(table, "add", byZero: null, (_, context, left, right) =>
            DecimalArithmetic.Add(context, left, right)
        );
        AddOperator(table, "sub", byZero: null, (_, context, left, right) =>
            DecimalArithmetic.Subtract(context, left, right)
        );
        AddOperator(table, "mul", byZero: null, DecimalArithmetic.Multiply);
        AddOperator(table, "truediv", "DivisionByZero", DecimalArithmetic.Divide);
        AddOperator(table, "floordiv", "DivisionByZero", (heap, context, left, right) =>
            DecimalArithmetic.IntegerDivide(heap.Meter, context, left, right, wantsRest: false).Quotient
        );
        AddOperator(table, "mod", "InvalidOperation", (heap, context, left, right) =>
            DecimalArithmetic.IntegerDivide(heap.Meter, context, left, right, wantsQuotient: false).Remainder
        );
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
        string? byZero,
        Operation operation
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
            return Charged(ref call, operation(call.Heap, context, left, right));
        };

    /// <summary>Charges for a new number, and for the object that holds its digits.</summary>
    public static Value Charged(ref NativeCall call, DecimalObject result)
    {
        call.Meter.Take(result.Bytes);
        call.Meter.TakeWithoutFuel(result.DigitsBytes);
        return result.Charge(call.Meter);
    }

    /// <summary>
    /// Charges for the memory of a new coefficient, which the charge for a native function's result does not cover.
    /// </summary>
    private static DecimalObject WithDigitsTaken(Meter meter, DecimalObject result)
    {
        meter.TakeWithoutFuel(result.DigitsBytes);
        return result;
    }

    /// <summary>Converts an operand. A decimal or an integer is allowed, but not a float.</summary>
    private static DecimalObject? Operand(Meter meter, Value value) =>
        PlainData.Unwrap(value).IsFloat ? null : DecimalObject.Of(value)?.Charge(meter);

    public static DecimalObject Other(ref NativeCall call, int index) =>
        Operand(call.Meter, call[index])
        ?? throw ProgramErrors.Type($"conversion from {call[index].TypeName} to Decimal is not supported");

    private static Native Of(Function function) =>
        (ref call) =>
            Charged(ref call, function(call.Heap, ContextArgument(ref call, call.Count - 1), ChargedSelf(ref call)));

    private static Native Between(Operation operation) =>
        (ref call) =>
            Charged(
                ref call,
                operation(call.Heap, ContextArgument(ref call, 2), ChargedSelf(ref call), Other(ref call, 1))
            );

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

    [ChargedByCaller("The operand, and the zeros that its exponent stands for.")]
    public static Value ToInteger(DecimalObject number, DecimalRounding rounding)
    {
        if (number.IsNan)
            throw ProgramErrors.Value("cannot convert NaN to integer");
        if (!number.IsFinite)
            throw ProgramErrors.Overflow("cannot convert Infinity to integer");
        BigInteger digits = DecimalArithmetic.Rescale(number, 0, rounding).Digits;
        return Value.Of(number.IsNegative ? -digits : digits);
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
        return double.Parse(
            DecimalText.Of(heap, number).Replace("Infinity", "∞"),
            System.Globalization.NumberStyles.Float,
            Numbers
        );
    }

    private static readonly System.Globalization.NumberFormatInfo Numbers = new()
    {
        PositiveInfinitySymbol = "∞",
        NegativeInfinitySymbol = "-∞",
    };

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Signed(DecimalContext context, DecimalObject number, bool isNegative) =>
        DecimalArithmetic.FindSpecial(context, number)
        ?? context.Finish(number.WithSign(isNegative && (!number.IsZero || context.Rounding == DecimalRounding.Floor)));

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Magnitude(Heap heap, DecimalContext context, DecimalObject number)
    {
        if (number.IsZero)
            return DecimalArithmetic.Divide(heap, context, new DecimalObject(true, 1, 0), number.WithSign(false));
        return number.IsFinite
            ? new DecimalObject(number.Adjusted < 0, Math.Abs(number.Adjusted), 0)
            : number.WithSign(false);
    }

    [ChargedByCaller("The operands, with DecimalObject.Charge.")]
    private static DecimalObject Scale(Heap heap, DecimalContext context, DecimalObject number, DecimalObject power)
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
            return ToInteger(ChargedExpansion(ref call), DecimalRounding.HalfEven);
        long places = call.Integer(1);
        return WithDigitsTaken(
            call.Meter,
            DecimalArithmetic
                .Quantize(Context(ref call), number, new DecimalObject(false, 1, -places), Context(ref call).Rounding)
                .Charge(call.Meter)
        );
    }

    private static DecimalRounding ReadRounding(ref NativeCall call, int index, DecimalContext context) =>
        call[index].IsNone ? context.Rounding : DecimalContext.RoundingOf(call[index].String);

    private static Value Quantize(ref NativeCall call)
    {
        DecimalContext context = ContextArgument(ref call, 3);
        DecimalObject pattern = Other(ref call, 1);
        return Charged(
            ref call,
            DecimalArithmetic.Quantize(context, ChargedSelf(ref call), pattern, ReadRounding(ref call, 2, context))
        );
    }

    private static Value ToIntegral(ref NativeCall call)
    {
        DecimalObject number = ChargedSelf(ref call);
        if (!number.IsFinite || number.Exponent >= 0)
            return number;
        DecimalContext context = ContextArgument(ref call, 2);
        DecimalObject whole = WithDigitsTaken(
            call.Meter,
            DecimalArithmetic.Rescale(number, 0, ReadRounding(ref call, 1, context))
        );
        return call.Function!.Name == "to_integral_exact" ? DecimalArithmetic.Signaled(context, number, whole) : whole;
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Normalize(Heap heap, DecimalContext context, DecimalObject number)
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
        (DecimalObject quotient, DecimalObject rest) = DecimalArithmetic.IntegerDivide(
            call.Meter,
            Context(ref call),
            isReflected ? other : self,
            isReflected ? self : other
        );
        return new TupleObject(WithDigitsTaken(call.Meter, quotient), WithDigitsTaken(call.Meter, rest));
    }

    private static Value PowerModulo(ref NativeCall call)
    {
        if (Operand(call.Meter, call[1]) is not { } exponent)
            return SingletonObject.NotImplemented;
        if (call[2].IsNone)
            return Charged(
                ref call,
                DecimalFunctions.Power(call.Heap, Context(ref call), ChargedSelf(ref call), exponent)
            );
        if (Operand(call.Meter, call[2]) is not { } modulus)
            return SingletonObject.NotImplemented;
        if (exponent.IsNegative || modulus.IsZero || modulus.Adjusted >= Context(ref call).Precision)
            return Context(ref call).Invalid();
        PowersOfTen.Charge(call.Meter, Math.Abs(exponent.Exponent) + Math.Abs(modulus.Exponent));
        BigInteger value = PlainData.Integer(ToInteger(ChargedExpansion(ref call), DecimalRounding.Down));
        bool isNegative = value.Sign < 0 && !PlainData.Integer(ToInteger(exponent, DecimalRounding.Down)).IsEven;
        BigInteger result = IntegerArithmetic.Power(
            call.Meter,
            BigInteger.Abs(value),
            PlainData.Integer(ToInteger(exponent, DecimalRounding.Down)),
            BigInteger.Abs(PlainData.Integer(ToInteger(modulus, DecimalRounding.Down)))
        );
        return new DecimalObject(isNegative && !result.IsZero, result, 0);
    }

    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    private static DecimalObject Next(DecimalContext context, DecimalObject number, bool isDown)
    {
        if (!number.IsFinite)
            return number.IsNan || number.IsNegative == isDown ? number : context.Largest(number.IsNegative);
        DecimalRounding rounding = context.Rounding;
        context.Rounding = isDown ? DecimalRounding.Floor : DecimalRounding.Ceiling;
        var tiny = new DecimalObject(isDown, 1, context.Emin - context.Precision);
        try
        {
            return DecimalArithmetic.Add(context, number, tiny);
        }
        finally
        {
            context.Rounding = rounding;
        }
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
    private static DecimalObject RemainderNear(
        Heap heap,
        DecimalContext context,
        DecimalObject left,
        DecimalObject right
    )
    {
        DecimalObject rest = DecimalArithmetic
            .IntegerDivide(heap.Meter, context, left, right, wantsQuotient: false)
            .Remainder;
        if (!rest.IsFinite || !right.IsFinite)
            return rest;
        DecimalObject size = right.WithSign(rest.IsNegative);
        int half = DecimalObject.Compare(
            DecimalArithmetic.Add(context, rest, rest).WithSign(false),
            size.WithSign(false)
        );
        bool isOdd =
            half == 0 && !DecimalArithmetic.IntegerDivide(heap.Meter, context, left, right).Quotient.Digits.IsEven;
        return half > 0 || isOdd ? DecimalArithmetic.Subtract(context, rest, size) : rest;
    }

    private static DecimalObject MultiplyAndAdd(ref NativeCall call)
    {
        DecimalObject self = ChargedSelf(ref call);
        DecimalObject other = Other(ref call, 1);
        if (!self.IsFinite || !other.IsFinite)
        {
            return DecimalArithmetic.Add(
                ContextArgument(ref call, 3),
                DecimalArithmetic.Multiply(call.Heap, ContextArgument(ref call, 3), self, other),
                Other(ref call, 2)
            );
        }
        var product = new DecimalObject(
            self.IsNegative != other.IsNegative,
            IntegerArithmetic.Multiply(call.Meter, self.Digits, other.Digits),
            self.Exponent + other.Exponent
        );
        return DecimalArithmetic.Add(ContextArgument(ref call, 3), product, Other(ref call, 2));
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
}
