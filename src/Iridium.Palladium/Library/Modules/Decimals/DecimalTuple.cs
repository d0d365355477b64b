using System.Numerics;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary><c>DecimalTuple</c>: sign, digits and exponent of a decimal.</summary>
internal static class DecimalTuple
{
    public static ClassObject Type { get; } = new("DecimalTuple", "decimal", Classes.Tuple);

    public static MemberTable Table { get; } =
        new()
        {
            { "sign", (ref call) => FieldTuple.Field(ref call, Type, 0) },
            { "digits", (ref call) => FieldTuple.Field(ref call, Type, 1) },
            { "exponent", (ref call) => FieldTuple.Field(ref call, Type, 2) },
            {
                "__new__",
                "cls, sign, digits, exponent",
                (ref call) => new TupleObject([call[1], call[2], call[3]], Type)
            },
            { "__repr__", "self, /", Describe },
        };

    public static TupleObject Of(Meter meter, DecimalObject number)
    {
        string digits = IntegerArithmetic.ToDecimal(meter, number.Digits);
        Value exponent = number.Kind switch
        {
            DecimalKind.Finite => number.Exponent,
            DecimalKind.Infinite => "F",
            DecimalKind.Nan => "n",
            _ => "N",
        };
        Value[] places = meter.NewArray<Value>(number.IsNan && number.Digits.IsZero ? 0 : digits.Length);
        for (int index = 0; index < places.Length; index++)
            places[index] = digits[index] - '0';
        meter.Take(TupleObject.BytesFor(0) + TupleObject.BytesFor(3));
        return new TupleObject([number.IsNegative ? 1 : 0, new TupleObject(places), exponent], Type);
    }

    /// <exception cref="ProgramError">The tuple is invalid.</exception>
    public static DecimalObject Read(Meter meter, ReadOnlySpan<Value> parts)
    {
        if (parts.Length != 3)
            throw ProgramErrors.Value("argument must be a sequence of length 3");
        if (!parts[0].IsIntegral || parts[0].Bits is not (0 or 1))
            throw ProgramErrors.Value("sign must be an integer with the value 0 or 1");
        ReadOnlySpan<Value> places = parts[1].Ref switch
        {
            TupleObject tuple => tuple.Items,
            ListObject list => list.Items,
            _ => throw ProgramErrors.Value("coefficient must be a tuple of digits"),
        };
        var text = new MeteredList<char>(meter);
        text.Add('0');
        meter.Loop(places.Length);
        foreach (Value place in places)
            text.Add(
                place.IsInteger && place.Bits is >= 0 and <= 9
                    ? (char)('0' + place.Bits)
                    : throw ProgramErrors.Value("coefficient must be a tuple of digits")
            );
        BigInteger digits = IntegerArithmetic.FromDecimal(meter, text.Items);
        bool isNegative = parts[0].Bits == 1;
        return parts[2].String switch
        {
            "F" => DecimalObject.Infinity(isNegative),
            "n" => new DecimalObject(isNegative, digits, 0, DecimalKind.Nan),
            "N" => new DecimalObject(isNegative, digits, 0, DecimalKind.SignalingNan),
            null
                when parts[2]
                    is { IsInteger: true, Bits: < -DecimalObject.MaxExponent or > DecimalObject.MaxExponent } =>
                throw ProgramErrors.Overflow("the exponent is too large"),
            null when parts[2].IsInteger => new DecimalObject(isNegative, digits, parts[2].Bits),
            _ => throw ProgramErrors.Value("exponent must be an integer"),
        };
    }

    private static Value Describe(ref NativeCall call)
    {
        TupleObject tuple = call.Object<TupleObject>(0);
        ReadOnlySpan<Value> digits = tuple[1].Ref is TupleObject places ? places.Items : [];
        call.Work(4L * digits.Length);
        var text = new Formatting.TextBuffer(call.Heap);
        FieldTuple.AppendItem(ref text, "DecimalTuple(sign=", tuple[0]);
        text.Append(", digits=(");
        for (int index = 0; index < digits.Length; index++)
            FieldTuple.AppendItem(ref text, index > 0 ? ", " : "", digits[index]);
        FieldTuple.AppendItem(ref text, digits.Length == 1 ? ",), exponent=" : "), exponent=", tuple[2]);
        text.Append(')');
        return text.Finish();
    }
}
