using System.Globalization;
using System.Numerics;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>float</c>.</summary>
internal static class FloatMembers
{
    private delegate Value Operation(double left, double right);

    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, x=0, /", New },
            { "__neg__", "self, /", (ref call) => -call.Float(0) },
            { "__pos__", "self, /", (ref call) => call.Float(0) },
            { "__abs__", "self, /", (ref call) => Math.Abs(call.Float(0)) },
            { "__bool__", "self, /", (ref call) => call.Float(0) != 0 },
            { "__float__", "self, /", (ref call) => call.Float(0) },
            { "__int__", "self, /", (ref call) => Value.Of(NumberText.ToInteger(call.Float(0))) },
            { "__trunc__", "self, /", (ref call) => Value.Of(NumberText.ToInteger(call.Float(0))) },
            { "__floor__", "self, /", (ref call) => Value.Of(NumberText.ToInteger(Math.Floor(call.Float(0)))) },
            { "__ceil__", "self, /", (ref call) => Value.Of(NumberText.ToInteger(Math.Ceiling(call.Float(0)))) },
            { "__round__", "self, ndigits=None, /", Round },
            { "real", (ref call) => call.Float(0) },
            { "imag", (ref call) => 0.0 },
            { "conjugate", "self, /", (ref call) => call.Float(0) },
            { "is_integer", "self, /", (ref call) => double.IsInteger(call.Float(0)) },
            { "as_integer_ratio", "self, /", AsRatio },
            { "hex", "self, /", (ref call) => HexadecimalFloat.Write(call.Float(0)) },
        };
        table.AddOperator("add", Of((left, right) => left + right));
        table.AddOperator("sub", Of((left, right) => left - right));
        table.AddOperator("mul", Of((left, right) => left * right));
        table.AddOperator("truediv", Of((left, right) => left / right, byZero: "float division by zero"));
        table.AddOperator("floordiv", Of(Quotient, byZero: "float floor division by zero"));
        table.AddOperator("mod", Of(Remainder, byZero: "float modulo by zero"));
        table.AddOperator("divmod", Of(DivMod, byZero: "float divmod()"));
        table.AddOperator("pow", Of(FloatArithmetic.Power));
        Comparisons.AddTo(table, PlainData.IsNumber);
        Comparisons.AddHash(table);
        table.AddClassMethod("fromhex", "cls, string, /", (ref call) =>
            call.Object<ClassObject>(0) is { IsBuiltIn: false } type
                ? call.Call(type, HexadecimalFloat.Read(call.Meter, call.String(1)))
                : HexadecimalFloat.Read(call.Meter, call.String(1))
        );
        return table;
    }

    /// <param name="byZero">For a division, the message of the ZeroDivisionError.</param>
    private static BinaryOperator Of(Operation operation, string? byZero = null) =>
        (ref call, left, right) =>
            !TryFloat(left, out double first) || !TryFloat(right, out double second) ? SingletonObject.NotImplemented
            : second == 0 && byZero is not null ? call.Raise(ErrorKind.ZeroDivisionError, byZero)
            : operation(first, second);

    private static Value Quotient(double left, double right) => FloatArithmetic.DivMod(left, right).Quotient;

    private static Value Remainder(double left, double right) => FloatArithmetic.DivMod(left, right).Remainder;

    private static Value DivMod(double left, double right)
    {
        (double quotient, double rest) = FloatArithmetic.DivMod(left, right);
        return new TupleObject(quotient, rest);
    }

    /// <summary>Converts an <c>int</c>, <c>bool</c> or <c>float</c>.</summary>
    public static bool TryFloat(Value value, out double number)
    {
        Value plain = PlainData.Unwrap(value);
        number = plain.IsFloat ? plain.Float : plain.Bits;
        if (plain.Ref is BigIntegerObject big)
            number = PlainData.ToFloat(big.Number);
        return PlainData.IsNumber(plain);
    }

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (call[1].IsFloat || call[1].IsIntegral)
            return Payloads.Give(ref call, type, call.Float(1));
        if (call[1].Ref is string digits && TryParseShort(digits, out double parsed))
            return Payloads.Give(ref call, type, parsed);
        Value value = BytesLike.Unwrap(call.Meter, call[1]);
        bool converts =
            call[1].Ref is InstanceObject own && call.Machine.Members.FindUserMember(own.Class, "__float__").IsBound;
        if (value.Ref is string or BytesObject or ByteArrayObject && !converts)
        {
            string text = value.Ref as string ?? call.Meter.ScratchLatin1(PlainData.Bytes(value));
            // A byte above 127 is neither a digit nor a space.
            if ((value.Ref is string || Ascii.IsValid(text)) && TryParse(call.Meter, text, out double number))
                return Payloads.Give(
                    ref call,
                    type,
                    double.IsNaN(number) ? Math.CopySign(NewNotANumber(call.Heap), number) : number
                );
            string literal = value.Ref is string ? Literals.Of(text) : Literals.Of(PlainData.Bytes(value));
            return call.ValueError($"could not convert string to float: {literal}");
        }
        Value method = call.Machine.Members.FindMember(call[1], "__float__");
        if (PlainData.IsNumber(value) && (value.Ref == call[1].Ref || method.Ref is NativeFunction))
            return Payloads.Give(ref call, type, TryFloat(value, out double number) ? number : default);
        if (value.Ref is LibraryObject && method.Ref is NativeFunction)
            return Payloads.Give(ref call, type, call.Call(method, value));
        if (method.IsBound)
            return Payloads.Give(ref call, type, call.Defer("float_by_method", call[1], "__float__"));
        return call.Machine.Members.FindMember(call[1], "__index__").IsBound
            ? Payloads.Give(ref call, type, call.Defer("float_by_method", call[1], "__index__"))
            : call.TypeError($"float() argument must be a string or a real number, not '{call[1].TypeName}'");
    }

    /// <summary>
    /// Each <c>float("nan")</c> is a distinct object that a list finds only by identity, so give each a distinct bit
    /// pattern.
    /// </summary>
    private static double NewNotANumber(Heap heap) =>
        BitConverter.Int64BitsToDouble(0x7FF8_0000_0000_0000 | (long)heap.NewIdentity());

    /// <summary>Reads a float as Python writes them, with single underscores between digits.</summary>
    public static bool TryParse(Meter meter, ReadOnlySpan<char> text, out double number)
    {
        meter.Work(2 + text.Length / 2);
        if (TryParsePlain(text, out number))
            return true;
        var plain = new MeteredList<char>(meter);
        for (int offset = 0; offset < text.Length; offset++)
        {
            char unit = text[offset];
            if (unit == '_')
            {
                bool isBetween =
                    offset > 0
                    && offset + 1 < text.Length
                    && char.IsAsciiDigit(text[offset - 1])
                    && char.IsAsciiDigit(text[offset + 1]);
                if (!isBetween)
                    return false;
                continue;
            }
            int code = Characters.CodeAt(text, offset);
            if (code > 0xFFFF)
                offset++;
            if (code < 0x80)
                plain.Add(unit);
            else if (Characters.DecimalOf(code) is >= 0 and var digit)
                plain.Add((char)('0' + digit));
            else if (code < 0x10000 && Characters.IsSpace(unit))
                plain.Add(' ');
            else
                return false;
        }
        return TryParsePlain(plain.Items, out number);
    }

    /// <summary>
    /// Up to 15 digits and a power of ten are both exact floats, so their quotient is correctly rounded.
    /// </summary>
    public static bool TryParseShort(ReadOnlySpan<char> text, out double number)
    {
        number = 0;
        if (
            text.Length > (text.Contains('.') ? 16 : 15)
            || SmallDecimals.Parse(text, out bool isNegative, out int places) is not (>= 0 and var digits)
        )
            return false;
        number = (isNegative ? -1.0 : 1.0) * digits / SmallDecimals.Powers[places];
        return true;
    }

    private static bool TryParsePlain(ReadOnlySpan<char> text, out double number)
    {
        text = Characters.Trim(text);
        number = 0;
        if (text.IsEmpty)
            return false;
        const NumberStyles styles =
            NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent | NumberStyles.AllowLeadingSign;
        // .NET parses its own names and would accept "∞".
        char last = text[^1];
        if (char.IsAsciiDigit(last) || last == '.')
            return double.TryParse(text, styles, CultureInfo.InvariantCulture, out number);
        bool isNegative = text[0] == '-';
        if (text[0] is '+' or '-')
            text = text[1..];
        if (text.Equals("nan", StringComparison.OrdinalIgnoreCase))
            number = Math.CopySign(double.NaN, isNegative ? -1 : 1);
        else if (
            text.Equals("inf", StringComparison.OrdinalIgnoreCase)
            || text.Equals("infinity", StringComparison.OrdinalIgnoreCase)
        )
            number = isNegative ? double.NegativeInfinity : double.PositiveInfinity;
        else
            return false;
        return true;
    }

    private static Value Round(ref NativeCall call)
    {
        double number = call.Float(0);
        if (call[1].IsNone)
            return Value.Of(NumberText.ToInteger(Math.Round(number, MidpointRounding.ToEven)));
        long places = call[1].Ref is BigIntegerObject big ? big.Number.Sign * long.MaxValue : call.Integer(1);
        // Beyond these limits, rounding either changes nothing or leaves zero.
        if (!double.IsFinite(number) || places > 323)
            return number;
        if (places < -308)
            return Math.CopySign(0.0, number);
        call.Work(6 + (Math.Abs(places) + (number == 0 ? 0 : Math.Abs(Math.ILogB(number)) / 3)) / 4);
        return RoundTo(number, (int)places) is var rounded && double.IsInfinity(rounded)
            ? call.Raise(ErrorKind.OverflowError, "rounded value too large to represent")
            : rounded;
    }

    /// <summary>Like <see cref="RoundTo"/>, for the usual amounts and few places.</summary>
    public static bool TryRoundFast(double number, long places, out double rounded)
    {
        long digits = Digits.ScaleFast(number, places);
        rounded = digits < 0 ? 0 : Math.CopySign((double)digits / SmallDecimals.Powers[(int)places], number);
        return digits >= 0;
    }

    /// <summary>Rounds the exact value, not the product with a power of ten.</summary>
    public static double RoundTo(double number, int places)
    {
        Digits digits = Digits.Fixed(number, places);
        return Math.CopySign(
            double.Parse($"{digits.Text}e{-places}", NumberStyles.AllowExponent, CultureInfo.InvariantCulture),
            number
        );
    }

    private static Value AsRatio(ref NativeCall call)
    {
        (BigInteger above, BigInteger below) = FloatArithmetic.Ratio(call.Float(0));
        call.Work(8);
        return new TupleObject([call.NewInteger(above), call.NewInteger(below)]);
    }
}
