using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

internal enum DecimalKind
{
    Finite,
    Infinite,

    /// <summary>A quiet NaN.</summary>
    Nan,

    /// <summary>A signaling NaN, which is an error to use.</summary>
    SignalingNan,
}

/// <summary>
/// A <c>Decimal</c>: a coefficient and a power of ten. Trailing zeros are significant, so <c>1.10</c> is not formatted
/// as <c>1.1</c>.
/// </summary>
internal sealed class DecimalObject : LibraryObject
{
    /// <summary>
    /// The largest exponent that a number can be created with. Sums and products of exponents then cannot overflow.
    /// </summary>
    public const long MaxExponent = 999_999_999_999;

    private static readonly BigInteger Modulus = (BigInteger.One << 61) - 1;

    private Value _digits;
    private long _exponent;
    private bool _isNegative;
    private int _kind;

    private DecimalObject()
        : base(Type) { }

    /// <param name="isNegative">The sign, which zero also has.</param>
    /// <param name="digits">The nonnegative coefficient.</param>
    /// <param name="exponent">The power of ten.</param>
    /// <param name="kind">Finite, infinite or NaN.</param>
    public DecimalObject(bool isNegative, BigInteger digits, long exponent, DecimalKind kind = DecimalKind.Finite)
        : base(Type)
    {
        _isNegative = isNegative;
        _digits = Value.Of(digits);
        _exponent = exponent;
        _kind = (int)kind;
    }

    /// <summary>Creates a finite number from a nonnegative coefficient.</summary>
    public static DecimalObject Small(bool isNegative, long digits, long exponent) =>
        new()
        {
            _isNegative = isNegative,
            _digits = digits,
            _exponent = exponent,
        };

    public static DecimalObject Infinity(bool isNegative) => new(isNegative, 0, 0, DecimalKind.Infinite);

    public static ClassObject Type { get; } = new("Decimal", "decimal", Classes.Object, () => new DecimalObject());

    public bool IsNegative => _isNegative;

    public BigInteger Digits => PlainData.Integer(_digits);

    /// <summary>
    /// The coefficient of a finite number if it has at most 18 digits; otherwise -1. See <see cref="SmallDecimals"/>.
    /// </summary>
    public long SmallDigits
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get =>
            _kind == (int)DecimalKind.Finite && _digits.IsInteger && _digits.Bits < SmallDecimals.Limit
                ? _digits.Bits
                : -1;
    }

    public long Exponent => _exponent;

    public DecimalKind Kind => (DecimalKind)_kind;

    public bool IsFinite => Kind == DecimalKind.Finite;

    public bool IsNan => Kind >= DecimalKind.Nan;

    public bool IsZero => SmallDigits == 0;

    private int Sign =>
        IsZero ? 0
        : IsNegative ? -1
        : 1;

    /// <summary>The exponent of the most significant digit.</summary>
    [ChargedByCaller("The number, with Charge.")]
    public long Adjusted => _exponent + DigitCount - 1;

    [ChargedByCaller("The number, with Charge.")]
    public int DigitCount =>
        SmallDigits >= 0 ? SmallDecimals.CountDigits(SmallDigits) : PowersOfTen.CountDigits(Digits);

    public override long Bytes => 96 + DigitsBytes;

    public long DigitsBytes => (_digits.Ref as BigIntegerObject)?.Size ?? 0;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _digits);
        fields.Visit(ref _exponent);
        fields.Visit(ref _isNegative);
        fields.Visit(ref _kind);
    }

    /// <summary>Charges for an operation on this number and returns it.</summary>
    public DecimalObject Charge(Meter meter)
    {
        meter.Work(1);
        if (_digits.Ref is BigIntegerObject big)
            PowersOfTen.Charge(meter, big.Number.GetBitLength() * 3 / 10);
        return this;
    }

    public DecimalObject WithSign(bool isNegative) =>
        new()
        {
            _isNegative = isNegative,
            _digits = _digits,
            _exponent = _exponent,
            _kind = _kind,
        };

    /// <summary>Converts any number exactly. Returns null for other values.</summary>
    public static DecimalObject? Of(Value value)
    {
        value = PlainData.Unwrap(value);
        if (value.Ref is DecimalObject number)
            return number;
        if (value.IsFloat)
            return Of(value.Float);
        if (value.IsIntegral && value.Bits > long.MinValue)
            return Small(value.Bits < 0, Math.Abs(value.Bits), 0);
        if (!PlainData.IsNumber(value))
            return null;
        BigInteger integer = PlainData.Integer(value);
        return new DecimalObject(integer.Sign < 0, BigInteger.Abs(integer), 0);
    }

    [Bounded("A float has at most 767 significant digits.")]
    public static DecimalObject Of(double number)
    {
        bool isNegative = double.IsNegative(number);
        if (double.IsNaN(number))
            return new DecimalObject(false, 0, 0, DecimalKind.Nan);
        if (double.IsInfinity(number))
            return Infinity(isNegative);
        (BigInteger above, BigInteger below) = FloatArithmetic.Ratio(Math.Abs(number));
        // 1/2 is 5/10, so each fractional bit needs one decimal place.
        int places = (int)below.GetBitLength() - 1;
        return new DecimalObject(isNegative, above * (PowersOfTen.Of(places) >> places), -places);
    }

    /// <summary>Returns -1, 0 or 1, or 2 if either value is NaN.</summary>
    [ChargedByCaller("The operands, with Charge.")]
    public static int Compare(DecimalObject left, DecimalObject right)
    {
        if (SmallDecimals.TryAlign(left, right, out long first, out long second))
            return first.CompareTo(second);
        if (left.IsNan || right.IsNan)
            return 2;
        (int a, int b) = (left.Sign, right.Sign);
        if (a != b)
            return a.CompareTo(b);
        if (a == 0)
            return 0;
        if (!left.IsFinite || !right.IsFinite)
            return left.IsFinite ? -a
                : right.IsFinite ? a
                : 0;
        if (left.Adjusted != right.Adjusted)
            return a * left.Adjusted.CompareTo(right.Adjusted);
        long least = Math.Min(left.Exponent, right.Exponent);
        return a
            * (left.Digits * PowersOfTen.Of(left.Exponent - least)).CompareTo(
                right.Digits * PowersOfTen.Of(right.Exponent - least)
            );
    }

    [Bounded("Charge covers one pass over the digits, and the other operands are single words.")]
    public override long? Hash(Heap heap, int seed)
    {
        // The same as that of an equal int or float.
        if (Kind == DecimalKind.SignalingNan)
            throw ProgramErrors.Type("Cannot hash a signaling NaN value");
        if (!IsFinite)
            return IsNan ? PlainData.HashIdentity(heap, this)
                : IsNegative ? -314159
                : 314159;
        if (SmallDigits >= 0 && Exponent is <= 0 and >= -18)
        {
            const ulong modulus = (1UL << 61) - 1,
                tenth = 2_075_258_708_292_324_556;
            heap.Meter.Work(1 - Exponent);
            ulong residue = (ulong)SmallDigits;
            for (long place = Exponent; place < 0; place++)
                residue = (ulong)((UInt128)residue * tenth % modulus);
            return PlainData.HashInteger(IsNegative ? -(long)residue : (long)residue);
        }
        BigInteger exponent = Exponent >= 0 ? Exponent : Modulus - 1 - -Exponent % (Modulus - 1);
        BigInteger power = IntegerArithmetic.Power(heap.Meter, 10, exponent, Modulus);
        var result = (long)(Charge(heap.Meter).Digits % Modulus * power % Modulus);
        return PlainData.HashInteger(IsNegative ? -result : result);
    }

    public override bool? IsEqual(Heap heap, Value other)
    {
        if (other.Ref is ComplexObject { Number.Imaginary: 0 } complex)
            other = complex.Number.Real;
        if (other.IsFloat)
            DecimalContext.Set(ContextOf(heap).Flags, "FloatOperation", true);
        bool hasSignalingNan =
            Kind == DecimalKind.SignalingNan && Of(other) is not null
            || other.Ref is DecimalObject { Kind: DecimalKind.SignalingNan };
        if (hasSignalingNan)
            ContextOf(heap).Signal("InvalidOperation");
        return Of(other) is { } number && Compare(Charge(heap.Meter), number.Charge(heap.Meter)) == 0;
    }

    internal override int CompareFreely(HeapObject other) =>
        other is DecimalObject number && SmallDecimals.TryAlign(this, number, out long first, out long second)
            ? first.CompareTo(second)
            : Unordered;

    public override bool TryCompare(Heap heap, Value other, out int order)
    {
        order = 0;
        if (Of(other) is not { } number)
            return false;
        order = Compare(Charge(heap.Meter), number.Charge(heap.Meter));
        if (other.IsFloat)
            ContextOf(heap).Signal("FloatOperation");
        if (order == 2)
            ContextOf(heap).Signal("InvalidOperation");
        return true;
    }

    private static DecimalContext ContextOf(Heap heap) =>
        heap.ArithmeticContext as DecimalContext ?? (DecimalContext)(heap.ArithmeticContext = new DecimalContext(heap));
}
