using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>int</c>. The VM handles 64-bit arithmetic itself.</summary>
internal static class IntegerMembers
{
    private const string DivisionByZero = "integer division or modulo by zero";

    private delegate BigInteger Operation(Meter meter, BigInteger left, BigInteger right);

    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, x=, /, base=", New },
            { "__neg__", "self, /", (ref call) => Value.Of(-ChargedSelf(ref call)) },
            { "__pos__", "self, /", Exact },
            { "__invert__", "self, /", (ref call) => Value.Of(-ChargedSelf(ref call) - 1) },
            {
                "__abs__",
                "self, /",
                (ref call) => Read(call[0]).Sign < 0 ? Value.Of(-ChargedSelf(ref call)) : Exact(ref call)
            },
            { "__bool__", "self, /", (ref call) => !Read(call[0]).IsZero },
            { "__int__", "self, /", Exact },
            { "__index__", "self, /", Exact },
            { "__trunc__", "self, /", Exact },
            { "__floor__", "self, /", Exact },
            { "__ceil__", "self, /", Exact },
            { "__float__", "self, /", (ref call) => PlainData.ToFloat(ChargedSelf(ref call)) },
            { "__round__", "self, ndigits=None, /", Round },
            { "real", Exact },
            { "imag", (ref call) => 0 },
            { "numerator", Exact },
            { "denominator", (ref call) => 1 },
            { "conjugate", "self, /", Exact },
            {
                "bit_length",
                "self, /",
                (ref call) =>
                    call[0] is { IsInteger: true, Bits: >= 0 }
                        ? 64 - long.LeadingZeroCount(call[0].Bits)
                        : BigInteger.Abs(Read(call[0])).GetBitLength()
            },
            { "bit_count", "self, /", CountBits },
            { "as_integer_ratio", "self, /", (ref call) => new TupleObject([Value.Of(ChargedSelf(ref call)), 1]) },
            { "is_integer", "self, /", (ref call) => true },
            { "to_bytes", "self, /, length=1, byteorder='big', *, signed=False", ToBytes },
        };
        table.AddOperator("add", Of(IntegerArithmetic.Add));
        table.AddOperator("sub", Of((meter, left, right) => IntegerArithmetic.Add(meter, left, -right)));
        table.AddOperator("mul", Of(IntegerArithmetic.Multiply));
        table.AddOperator("truediv", TrueDivide);
        table.AddOperator("floordiv", Of(Quotient, byZero: DivisionByZero));
        table.AddOperator("mod", Of(Remainder, byZero: "integer modulo by zero"));
        table.AddOperator("divmod", Divide);
        table.AddOperator("pow", Power);
        table.AddOperator("lshift", Of(IntegerArithmetic.ShiftLeft));
        table.AddOperator("rshift", Of(IntegerArithmetic.ShiftRight));
        table.AddOperator("and", Of(And));
        table.AddOperator("or", Of(Bitwise((left, right) => left | right)));
        table.AddOperator("xor", Of(Bitwise((left, right) => left ^ right)));
        Comparisons.AddTo(table, IsInteger);
        Comparisons.AddHash(table);
        table.AddClassMethod("from_bytes", "cls, bytes, byteorder='big', *, signed=False", FromBytes);
        return table;
    }

    /// <param name="byZero">
    /// For a division, the message. It is raised here, because a .NET exception takes microseconds.
    /// </param>
    private static BinaryOperator Of(Operation operation, string? byZero = null) =>
        (ref call, left, right) =>
            !IsInteger(left) || !IsInteger(right) ? SingletonObject.NotImplemented
            : byZero is not null && Read(right).IsZero ? call.Raise(ErrorKind.ZeroDivisionError, byZero)
            : Value.Of(operation(call.Meter, Read(left), Read(right)));

    private static BigInteger Quotient(Meter meter, BigInteger left, BigInteger right) =>
        IntegerArithmetic.Divide(meter, left, right).Quotient;

    private static BigInteger Remainder(Meter meter, BigInteger left, BigInteger right) =>
        IntegerArithmetic.Divide(meter, left, right).Remainder;

    /// <summary>A nonnegative mask of one word selects only that word of the other operand.</summary>
    private static BigInteger And(Meter meter, BigInteger left, BigInteger right)
    {
        (left, right) = (Masked(left, right), Masked(right, left));
        ChargeBitwise(meter, left, right);
        return left & right;

        static BigInteger Masked(BigInteger value, BigInteger mask) =>
            mask.Sign >= 0 && mask <= long.MaxValue ? long.CreateTruncating(value) : value;
    }

    private static Operation Bitwise(Func<BigInteger, BigInteger, BigInteger> combine) =>
        (meter, left, right) =>
        {
            ChargeBitwise(meter, left, right);
            return combine(left, right);
        };

    private static void ChargeBitwise(Meter meter, BigInteger left, BigInteger right) =>
        IntegerArithmetic.Charge(meter, Math.Max(left.GetBitLength(), right.GetBitLength()));

    [Bounded("It makes one pass over the receiver.")]
    private static Value CountBits(ref NativeCall call) =>
        call[0] is { IsInteger: true, Bits: >= 0 }
            ? long.PopCount(call[0].Bits)
            : (long)BigInteger.PopCount(BigInteger.Abs(ChargedSelf(ref call)));

    public static bool IsInteger(Value value) =>
        PlainData.Unwrap(value) is { IsIntegral: true } or { Ref: BigIntegerObject };

    /// <summary>Returns an integer of any size, without a charge for its digits.</summary>
    /// <exception cref="ProgramError">TypeError: the value is not an integer.</exception>
    public static BigInteger Read(Value value) =>
        PlainData.Unwrap(value) switch
        {
            { Ref: BigIntegerObject big } => big.Number,
            { IsIntegral: true, Bits: var small } => small,
            _ => throw ProgramErrors.NotAnInteger(value),
        };

    /// <summary>Returns the receiver as a plain <c>int</c>.</summary>
    private static Value Exact(ref NativeCall call) =>
        PlainData.Unwrap(call[0]).Ref is BigIntegerObject big ? big : Value.Of(Read(call[0]));

    /// <summary>Charges for one pass over a large integer and for a result of the same size.</summary>
    private static BigInteger ChargedSelf(ref NativeCall call)
    {
        BigInteger number = Read(call[0]);
        if (!call[0].IsIntegral)
            IntegerArithmetic.Charge(call.Meter, number.GetBitLength());
        return number;
    }

    /// <summary>The call's third argument is the modulus, or None.</summary>
    public static Value Power(ref NativeCall call, Value left, Value right)
    {
        if (!IsInteger(left) || !IsInteger(right))
            return SingletonObject.NotImplemented;
        bool fitsInWord =
            left is { IsInteger: true, Bits: > long.MinValue }
            && right is { IsInteger: true, Bits: >= 0 and < 64 }
            && (BitOperations.Log2((ulong)Math.Abs(left.Bits)) + 1) * right.Bits < 64;
        if (fitsInWord && call[2].IsNone)
            return PowerOfWord(left.Bits, right.Bits);
        (BigInteger value, BigInteger exponent) = (Read(left), Read(right));
        if (!call[2].IsNone)
            return IsInteger(call[2])
                ? Value.Of(IntegerArithmetic.Power(call.Meter, value, exponent, Read(call[2])))
                : SingletonObject.NotImplemented;
        return exponent.Sign < 0
            ? FloatArithmetic.Power(PlainData.ToFloat(value), PlainData.ToFloat(exponent))
            : Value.Of(IntegerArithmetic.Power(call.Meter, value, exponent));
    }

    private static long PowerOfWord(long value, long exponent)
    {
        long power = 1;
        for (long count = 0; count < exponent; count++)
            power *= value;
        return power;
    }

    private static Value TrueDivide(ref NativeCall call, Value left, Value right) =>
        !IsInteger(left) || !IsInteger(right) ? SingletonObject.NotImplemented
        : Read(right).IsZero ? call.Raise(ErrorKind.ZeroDivisionError, "division by zero")
        : IntegerArithmetic.TrueDivide(call.Meter, Read(left), Read(right));

    public static Value Divide(ref NativeCall call, Value left, Value right)
    {
        if (!IsInteger(left) || !IsInteger(right))
            return SingletonObject.NotImplemented;
        call.Meter.Take(TupleObject.BytesFor(2));
        if (left.IsInteger && right is { IsInteger: true, Bits: > 0 })
        {
            (long whole, long part) = Math.DivRem(left.Bits, right.Bits);
            return part < 0 ? new TupleObject(whole - 1, part + right.Bits) : new TupleObject(whole, part);
        }
        if (Read(right).IsZero)
            return call.Raise(ErrorKind.ZeroDivisionError, DivisionByZero);
        (BigInteger quotient, BigInteger rest) = IntegerArithmetic.Divide(call.Meter, Read(left), Read(right));
        return new TupleObject(Value.Of(quotient), Value.Of(rest));
    }

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (call[1].Ref is string digits && !call.Has(2) && IntegerText.TryParseShort(digits, out long number))
            return Payloads.Give(ref call, type, number);
        if (!call.Has(1))
            return call.Has(2) ? call.TypeError("int() missing string argument") : Payloads.Give(ref call, type, 0);
        Value value = call.Has(2) ? PlainData.Unwrap(call[1]) : BytesLike.Unwrap(call.Meter, call[1]);
        long radix =
            !call.Has(2) ? 10
            : call[2].Ref is BigIntegerObject ? -1
            : call.Integer(2);
        if (radix is not (0 or >= 2 and <= 36))
            return call.ValueError("int() base must be >= 2 and <= 36, or 0");
        bool converts =
            call[1].Ref is InstanceObject own
            && !call.Has(2)
            && call.Machine.Members.FindUserMember(own.Class, "__int__").IsBound;
        if (value.Ref is string or BytesObject or ByteArrayObject && !converts)
            return IntegerText.Parse(call.Meter, value, (int)radix) is { IsBound: true } parsed
                ? Payloads.Give(ref call, type, parsed)
                : call.ValueError($"invalid literal for int() with base {radix}: {IntegerText.Describe(value)}");
        if (call.Has(2))
            return call.TypeError("int() can't convert non-string with explicit base");
        bool isOwn =
            value.Ref == call[1].Ref || call.Machine.Members.FindMember(call[1], "__int__").Ref is NativeFunction;
        if (isOwn && IsInteger(value))
            return Payloads.Give(ref call, type, value.Ref is BigIntegerObject ? value : Value.Of(Read(value)));
        if (isOwn && value.IsFloat)
            return Payloads.Give(ref call, type, Value.Of(NumberText.ToInteger(value.Float)));
        if (
            value.Ref is LibraryObject
            && call.Machine.Members.FindMember(value, "__int__").Ref is NativeFunction convert
        )
            return Payloads.Give(ref call, type, call.Call(convert, value));
        foreach (string method in new[] { "__int__", "__index__", "__trunc__" })
            if (call.Machine.Members.FindMember(call[1], method).IsBound)
                return Payloads.Give(ref call, type, call.Defer("int_by_method", call[1], method));
        return call.TypeError(
            $"int() argument must be a string, a bytes-like object or a real number, not " + $"'{call[1].TypeName}'"
        );
    }

    private static Value Round(ref NativeCall call)
    {
        BigInteger number = ChargedSelf(ref call);
        if (call[1].IsNone || PlainData.Unwrap(call[1]).Ref is BigIntegerObject { Number.Sign: > 0 })
            return Value.Of(number);
        if (call[1].Ref is BigIntegerObject)
            return 0;
        long places = -Math.Max(call.Integer(1), -long.MaxValue);
        if (places <= 0)
            return Value.Of(number);
        if (places > number.GetBitLength())
            return 0;
        BigInteger unit = IntegerArithmetic.Power(call.Meter, 10, places);
        (BigInteger quotient, BigInteger rest) = IntegerArithmetic.Divide(call.Meter, number, unit);
        int order = rest.CompareTo(unit - rest);
        bool isUp = order > 0 || order == 0 && !quotient.IsEven;
        return Value.Of(number - rest + (isUp ? unit : 0));
    }

    private static Value ToBytes(ref NativeCall call)
    {
        BigInteger number = ChargedSelf(ref call);
        long length = call.Integer(1);
        bool isBigEndian = IsBigEndian(call.String(2));
        bool isSigned = call.Truth(3);
        if (length < 0)
            return call.ValueError("length argument must be non-negative");
        if (number.Sign < 0 && !isSigned)
            return call.Raise(ErrorKind.OverflowError, "can't convert negative int to unsigned");
        if (number.GetByteCount(!isSigned) > length && !(number.IsZero && length == 0))
            return call.Raise(ErrorKind.OverflowError, "int too big to convert");
        byte[] bytes = call.Meter.NewArray<byte>(length);
        if (number.Sign < 0)
            bytes.AsSpan().Fill(0xFF);
        if (length > 0)
            number.TryWriteBytes(bytes, out _, !isSigned);
        if (isBigEndian)
            Array.Reverse(bytes);
        return new BytesObject(bytes);
    }

    private static Value FromBytes(ref NativeCall call)
    {
        bool isSigned = call.Truth(3);
        if (!BytesLike.TryGet(ref call, call[1], out ReadOnlySpan<byte> bytes))
            return Iterables.Leave(ref call, 1);
        IntegerArithmetic.Charge(call.Meter, 8L * bytes.Length);
        var number = new BigInteger(bytes, isUnsigned: !isSigned, isBigEndian: IsBigEndian(call.String(2)));
        ClassObject type = call.Object<ClassObject>(0);
        return type == Classes.Int ? Value.Of(number) : call.Call(type, Value.Of(number));
    }

    private static bool IsBigEndian(string order) =>
        order switch
        {
            "big" => true,
            "little" => false,
            _ => throw ProgramErrors.Value("byteorder must be either 'little' or 'big'"),
        };
}
