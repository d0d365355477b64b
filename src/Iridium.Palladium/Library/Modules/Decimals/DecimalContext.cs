using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

internal enum DecimalRounding
{
    HalfEven,
    HalfUp,
    HalfDown,
    Up,
    Down,
    Ceiling,
    Floor,

    /// <summary>Away from zero if the last digit would be 0 or 5.</summary>
    ZeroFiveUp,
}

/// <summary>A <c>Context</c>: the precision, the rounding mode, and the signals that raise exceptions.</summary>
internal sealed class DecimalContext : LibraryObject
{
    /// <summary>The <c>Emax</c> of CPython's default context.</summary>
    public const long MaxExponent = 999_999;

    public long Precision = 28;
    private int _rounding;
    public long Emin = -MaxExponent;
    public long Emax = MaxExponent;
    public bool IsClamped;
    public bool IsLower;
    private DictObject? _flags;
    private DictObject? _traps;

    public DecimalContext()
        : base(Type) { }

    public DecimalContext(Heap heap)
        : base(Type)
    {
        Heap = heap;
        heap.Meter.Work(20);
        heap.Meter.Take(1000);
        _flags = new DictObject(heap);
        _traps = new DictObject(heap);
        foreach (string name in DecimalSignals.Names)
        {
            _flags.TrySet(heap, DecimalSignals.Types[name], false);
            bool isTrapped = name is "InvalidOperation" or "DivisionByZero" or "Overflow";
            _traps.TrySet(heap, DecimalSignals.Types[name], isTrapped);
        }
    }

    public static ClassObject Type { get; } = new("Context", "decimal", Classes.Object, () => new DecimalContext());

    public static string[] RoundingNames { get; } =
    [
        "ROUND_HALF_EVEN",
        "ROUND_HALF_UP",
        "ROUND_HALF_DOWN",
        "ROUND_UP",
        "ROUND_DOWN",
        "ROUND_CEILING",
        "ROUND_FLOOR",
        "ROUND_05UP",
    ];

    public DecimalRounding Rounding
    {
        get => (DecimalRounding)_rounding;
        set => _rounding = (int)value;
    }

    /// <summary>The heap of the program that owns the context, which pays for the operations under it.</summary>
    public Heap Heap { get; private set; } = null!;

    public Meter Meter => Heap.Meter;

    public DictObject Flags => _flags!;

    public DictObject Traps => _traps!;

    public override long Bytes => 120;

    public override void VisitFields(IFieldVisitor fields)
    {
        if (fields.IsReading)
            Heap = fields.Heap;
        fields.Visit(ref Precision);
        fields.Visit(ref _rounding);
        fields.Visit(ref Emin);
        fields.Visit(ref Emax);
        fields.Visit(ref IsClamped);
        fields.Visit(ref IsLower);
        fields.Visit(ref _flags);
        fields.Visit(ref _traps);
    }

    public DecimalContext Copy(Heap heap)
    {
        var copy = new DecimalContext(heap)
        {
            Precision = Precision,
            Rounding = Rounding,
            Emin = Emin,
            Emax = Emax,
            IsClamped = IsClamped,
            IsLower = IsLower,
        };
        foreach (string name in DecimalSignals.Names)
        {
            Set(copy.Flags, name, IsSet(Flags, name));
            Set(copy.Traps, name, IsSet(Traps, name));
        }
        return copy;
    }

    /// <exception cref="ProgramError">TypeError: it is not one of the <see cref="RoundingNames"/>.</exception>
    public static DecimalRounding RoundingOf(string? name) =>
        Array.IndexOf(RoundingNames, name) is >= 0 and var index
            ? (DecimalRounding)index
            : throw ProgramErrors.Type(
                "valid values for rounding are:\n  [ROUND_CEILING, ROUND_FLOOR, ROUND_UP, ROUND_DOWN,\n"
                    + "   ROUND_HALF_UP, ROUND_HALF_DOWN, ROUND_HALF_EVEN,\n   ROUND_05UP]"
            );

    public static bool IsSet(DictObject signals, string name) =>
        IndexOf(signals, name) is >= 0 and int index
        && signals.ItemAt(index) is { IsNone: false } value
        && value.Bits != 0;

    /// <summary>Sets or clears an existing signal.</summary>
    public static void Set(DictObject signals, string name, bool isSet)
    {
        int index = IndexOf(signals, name);
        if (index >= 0)
            signals.ItemAt(index) = isSet;
    }

    /// <summary>Searches linearly, because each program hashes types differently and there are only a few.</summary>
    private static int IndexOf(DictObject signals, string name) => IndexOf(signals, DecimalSignals.Types[name]);

    private static int IndexOf(DictObject signals, ClassObject signal)
    {
        // There are fewer signals than this, but the program can add other keys to the dict.
        const int maxEntries = 32;
        for (int index = 0; index < Math.Min(signals.End, maxEntries); index++)
            if (signals.IsAt(index) && signals.KeyAt(index).Ref == signal)
                return index;
        return -1;
    }

    /// <summary>Records a signal and raises it if it is trapped.</summary>
    /// <param name="condition">The more specific condition.</param>
    public void Signal(string signal, string? condition = null)
    {
        Set(Flags, signal, true);
        if (IsSet(Traps, signal))
            throw DecimalSignals.Error(signal, condition ?? signal);
    }

    /// <summary>
    /// Records and raises a signal if it is trapped, and otherwise does nothing. Programs catch some signals routinely,
    /// and the .NET exception of <see cref="Signal"/> takes microseconds.
    /// </summary>
    /// <returns>Whether it has raised the signal.</returns>
    public bool TryTrap(ref NativeCall call, string signal, string condition)
    {
        if (!IsSet(Traps, signal))
            return false;
        Set(Flags, signal, true);
        call.Work(8);
        call.Raise(DecimalSignals.Create(signal, condition));
        return true;
    }

    /// <summary>Signals an invalid operation and returns NaN if it is not trapped.</summary>
    public DecimalObject Invalid(string condition = "InvalidOperation")
    {
        Signal("InvalidOperation", condition);
        return new DecimalObject(false, 0, 0, DecimalKind.Nan);
    }

    /// <summary>Applies the context's precision and exponent range to a result.</summary>
    [ChargedByCaller("The operand, with DecimalObject.Charge.")]
    public DecimalObject Finish(DecimalObject number)
    {
        if (!number.Class.IsBuiltIn)
            number = number.WithSign(number.IsNegative);
        if (!number.IsFinite)
            return number;
        int digits = number.DigitCount;
        long adjusted = number.Exponent + digits - 1;
        if (digits <= Precision && adjusted <= Emax && adjusted >= Emin)
            return number;
        if (number.IsZero)
        {
            long exponent = Math.Clamp(number.Exponent, Emin - Precision + 1, Emax);
            if (exponent != number.Exponent)
                Signal("Clamped");
            return exponent == number.Exponent ? number : new DecimalObject(number.IsNegative, 0, exponent);
        }
        long dropped = Math.Max(digits - Precision, Emin - Precision + 1 - number.Exponent);
        if (dropped > 0)
        {
            BigInteger rounded = Round(number.Digits, dropped, number.IsNegative, Rounding, out bool isExact);
            if (PowersOfTen.CountDigits(rounded) > Precision)
            {
                rounded /= 10;
                dropped++;
            }
            number = new DecimalObject(number.IsNegative, rounded, number.Exponent + dropped);
            SignalRounding(isExact);
            if (adjusted < Emin && !isExact)
                Signal("Underflow");
            if (number.IsZero)
                Signal("Clamped");
        }
        if (adjusted < Emin)
            Signal("Subnormal");
        if (number.Adjusted <= Emax)
            return number;
        Signal("Overflow");
        SignalRounding(isExact: false);
        bool roundsTowardZero = Round(19, 1, number.IsNegative, Rounding, out _).IsOne;
        return roundsTowardZero ? Largest(number.IsNegative) : DecimalObject.Infinity(number.IsNegative);
    }

    /// <summary>Runs an operation that rounds in one way, whatever the context's rounding is.</summary>
    public DecimalObject WithRounding(DecimalRounding rounding, Func<DecimalObject> operation)
    {
        DecimalRounding own = Rounding;
        Rounding = rounding;
        try
        {
            return operation();
        }
        finally
        {
            Rounding = own;
        }
    }

    public DecimalObject Largest(bool isNegative)
    {
        PowersOfTen.Charge(Meter, Precision);
        return new(isNegative, PowersOfTen.Of(Precision) - 1, Emax - Precision + 1);
    }

    public void SignalRounding(bool isExact)
    {
        // Nearly every rounding finds its flags already set.
        if (!isExact && !IsQuietlySet(DecimalSignals.Inexact))
            Signal("Inexact");
        if (!IsQuietlySet(DecimalSignals.Rounded))
            Signal("Rounded");

        bool IsQuietlySet(ClassObject signal) =>
            IndexOf(Flags, signal) is >= 0 and var flag
            && Flags.ItemAt(flag) is { IsBoolean: true, Bits: 1 }
            && IndexOf(Traps, signal) is >= 0 and var trap
            && Traps.ItemAt(trap).Bits == 0;
    }

    /// <summary>Drops the last digits of a number.</summary>
    [ChargedByCaller("The digits, with PowersOfTen.Charge.")]
    public static BigInteger Round(
        BigInteger digits,
        long dropped,
        bool isNegative,
        DecimalRounding rounding,
        out bool isExact
    )
    {
        if (dropped > PowersOfTen.CountDigits(digits) + 1)
            dropped = PowersOfTen.CountDigits(digits) + 1;
        BigInteger unit = PowersOfTen.Of(dropped);
        BigInteger kept = BigInteger.DivRem(digits, unit, out BigInteger rest);
        isExact = rest.IsZero;
        if (isExact)
            return kept;
        return RoundsUp(rounding, (2 * rest).CompareTo(unit), (int)(kept % 10), isNegative) ? kept + 1 : kept;
    }

    /// <summary>Whether an inexact result is rounded away from zero.</summary>
    /// <param name="half">How the dropped digits compare with half a unit.</param>
    /// <param name="lastDigit">The last digit that is kept.</param>
    public static bool RoundsUp(DecimalRounding rounding, int half, int lastDigit, bool isNegative) =>
        rounding switch
        {
            DecimalRounding.HalfEven => half > 0 || half == 0 && lastDigit % 2 == 1,
            DecimalRounding.HalfUp => half >= 0,
            DecimalRounding.HalfDown => half > 0,
            DecimalRounding.Up => true,
            DecimalRounding.Down => false,
            DecimalRounding.Ceiling => !isNegative,
            DecimalRounding.Floor => isNegative,
            _ => lastDigit % 5 == 0,
        };

    public string Describe()
    {
        string flags = string.Join(", ", DecimalSignals.Names.Where(name => IsSet(Flags, name)));
        string traps = string.Join(", ", DecimalSignals.Names.Where(name => IsSet(Traps, name)));
        return $"Context(prec={Precision}, rounding={RoundingNames[_rounding]}, Emin={Emin}, Emax={Emax}, "
            + $"capitals={(IsLower ? 0 : 1)}, clamp={(IsClamped ? 1 : 0)}, flags=[{flags}], traps=[{traps}])";
    }
}
