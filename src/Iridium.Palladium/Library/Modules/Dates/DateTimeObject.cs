using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>A <c>datetime</c>.</summary>
/// <param name="microseconds">The local time since the start of year 1.</param>
/// <param name="zone">The time zone, or null for a naive time.</param>
/// <param name="isSecond"><c>fold</c>: whether this is the second occurrence of an ambiguous local time.</param>
internal sealed class DateTimeObject(long microseconds, ZoneObject? zone = null, bool isSecond = false)
    : DayObject(Type)
{
    public const long MaxMicroseconds = MaxDays * TimeDeltaObject.Day;

    /// <summary>The microseconds from year 1 to 1970.</summary>
    public const long Epoch = 719_162 * TimeDeltaObject.Day;

    private long _microseconds = microseconds;
    private ZoneObject? _zone = zone?.ForAnotherMoment();
    private bool _isSecond = isSecond;

    public static ClassObject Type { get; } = new("datetime", "datetime", DateObject.Type, () => new DateTimeObject(0));

    public long Microseconds => _microseconds;

    public ZoneObject? Zone => _zone;

    public bool IsSecond => _isSecond;

    public override int DayNumber => (int)(_microseconds / TimeDeltaObject.Day);

    public long OfDay => _microseconds % TimeDeltaObject.Day;

    public TimeObject Clock => new(OfDay, _zone, _isSecond);

    /// <summary>The UTC offset, or null for a naive time.</summary>
    public long? Offset => _zone?.OffsetAt(_microseconds, _isSecond);

    /// <summary>The instant in UTC, or the local time if it is naive.</summary>
    public long Utc => _microseconds - (Offset ?? 0);

    public override string Text => IsoText.Of(this, " ", "auto");

    /// <summary>
    /// Under PEP 495, an ambiguous time equals no time in another zone, because its hash could not match both.
    /// </summary>
    private bool IsAmbiguous => _zone?.OffsetOfOtherFold(_microseconds, _isSecond) != Offset;

    public static long Check(long microseconds) =>
        microseconds is >= 0 and < MaxMicroseconds
            ? microseconds
            : throw ProgramErrors.Overflow("date value out of range");

    /// <summary>Converts a UTC instant to a time zone.</summary>
    public static DateTimeObject FromUtc(long utc, ZoneObject zone)
    {
        long offset = zone.OffsetAtUtc(utc, out bool isSecond);
        return new DateTimeObject(Check(utc + offset), zone, isSecond);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _microseconds);
        fields.Visit(ref _zone);
        fields.Visit(ref _isSecond);
    }

    public override long? Hash(Heap heap, int seed)
    {
        ChargeForOffsets(heap.Meter, 1);
        return _microseconds - ((_isSecond ? _zone?.OffsetOfOtherFold(_microseconds, true) : Offset) ?? 0);
    }

    public override bool? IsEqual(Heap heap, Value other)
    {
        if (other.Ref is not DateTimeObject moment)
            return false;
        if (ZoneObject.AreSame(_zone, moment._zone))
            return moment._microseconds == _microseconds;
        ChargeForOffsets(heap.Meter, 2);
        moment.ChargeForOffsets(heap.Meter, 2);
        return moment.Offset.HasValue == Offset.HasValue && moment.Utc == Utc && !IsAmbiguous && !moment.IsAmbiguous;
    }

    internal override int CompareFreely(HeapObject other) =>
        other is DateTimeObject moment && moment._zone == _zone
            ? _microseconds.CompareTo(moment._microseconds)
            : Unordered;

    public override bool TryCompare(Heap heap, Value other, out int order)
    {
        order = 0;
        if (other.Ref is not DateTimeObject moment)
            return false;
        bool isSameZone = ZoneObject.AreSame(_zone, moment._zone);
        ChargeForOffsets(heap.Meter, isSameZone ? 0 : 1);
        moment.ChargeForOffsets(heap.Meter, isSameZone ? 0 : 1);
        if (!isSameZone && moment.Offset.HasValue != Offset.HasValue)
            throw ProgramErrors.Type("can't compare offset-naive and offset-aware datetimes");
        order = isSameZone ? _microseconds.CompareTo(moment._microseconds) : Utc.CompareTo(moment.Utc);
        return true;
    }

    /// <summary>Two searches in a region's table take about as long as a unit of fuel may.</summary>
    private void ChargeForOffsets(Meter meter, int fuel) => meter.Work(_zone is RegionZone ? fuel : 0);
}
