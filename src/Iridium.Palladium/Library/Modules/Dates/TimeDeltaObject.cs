using System.Globalization;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>A <c>timedelta</c>.</summary>
internal sealed class TimeDeltaObject() : LibraryObject(Type)
{
    public const long Second = 1_000_000;
    public const long Day = 86_400 * Second;

    /// <summary>CPython's <c>timedelta.max.days</c>.</summary>
    private const long MaxDays = 999_999_999;

    private long _days;

    private long _microseconds;

    public static ClassObject Type { get; } = new("timedelta", "datetime", Classes.Object, () => new TimeDeltaObject());

    public long Days => _days;

    /// <summary>The microseconds within the day.</summary>
    public long OfDay => _microseconds;

    public long Seconds => _microseconds / Second;

    public long Microseconds => _microseconds % Second;

    /// <summary>The total duration in microseconds.</summary>
    public Int128 Total => (Int128)_days * Day + _microseconds;

    /// <summary>The total duration if it is exact as a float, which covers 270 years; otherwise null.</summary>
    /// <remarks>
    /// Methods that use <see cref="Int128"/> cannot be precompiled, so the common operations avoid it.
    /// </remarks>
    public long? ShortTotal => Math.Abs(_days) < 100_000 ? _days * Day + _microseconds : null;

    /// <exception cref="ProgramError">The duration exceeds 999,999,999 days.</exception>
    public static TimeDeltaObject Of(long days, long microseconds)
    {
        (long more, long rest) = Math.DivRem(microseconds, Day);
        (days, rest) = rest < 0 ? (days + more - 1, rest + Day) : (days + more, rest);
        if (days != (int)days)
            throw ProgramErrors.Overflow("Python int too large to convert to C int");
        return days is <= MaxDays and >= -MaxDays
            ? new TimeDeltaObject { _days = days, _microseconds = rest }
            : throw ProgramErrors.Overflow($"days={days}; must have magnitude <= {MaxDays}");
    }

    /// <inheritdoc cref="Of(long, long)"/>
    public static TimeDeltaObject Of(Int128 microseconds) =>
        Of((long)Int128.Clamp(microseconds / Day, -long.MaxValue / 2, long.MaxValue / 2), (long)(microseconds % Day));

    /// <inheritdoc cref="Of(Int128)"/>
    public static TimeDeltaObject Of(BigInteger microseconds) =>
        BigInteger.Abs(microseconds) < (BigInteger)Int128.MaxValue
            ? Of((Int128)microseconds)
            : throw ProgramErrors.Overflow("Python int too large to convert to C int");

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _days);
        fields.Visit(ref _microseconds);
    }

    public override long? Hash(Heap heap, int seed) => HashCode(Total);

    /// <summary>It starts from the hash of the integer, which is its remainder by a prime.</summary>
    public static long HashCode(Int128 microseconds) =>
        PlainData.HashInteger(
            (long)(microseconds == (long)microseconds ? microseconds : microseconds % ((1L << 61) - 1))
        ) * 31
        + 17;

    internal override int CompareFreely(HeapObject other) =>
        other is not TimeDeltaObject duration ? Unordered
        : _days != duration._days ? _days.CompareTo(duration._days)
        : _microseconds.CompareTo(duration._microseconds);

    /// <summary>Formats as <c>datetime.timedelta(days=1, seconds=5)</c>.</summary>
    [Bounded("Three numbers and the name of a class.")]
    public string Describe()
    {
        var parts = new List<string>();
        if (_days != 0)
            parts.Add($"days={_days}");
        if (Seconds != 0)
            parts.Add($"seconds={Seconds}");
        if (Microseconds != 0)
            parts.Add($"microseconds={Microseconds}");
        string name = Class.IsBuiltIn ? Class.FullName : Class.Name;
        return $"{name}({(parts.Count == 0 ? "0" : string.Join(", ", parts))})";
    }

    /// <summary>Formats as <c>1 day, 0:00:05</c>.</summary>
    public override string ToString()
    {
        string days = _days == 0 ? "" : $"{_days} day{(Math.Abs(_days) == 1 ? "" : "s")}, ";
        string fraction =
            Microseconds == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $".{Microseconds:000000}");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{days}{Seconds / 3600}:{Seconds / 60 % 60:00}:{Seconds % 60:00}{fraction}"
        );
    }
}
