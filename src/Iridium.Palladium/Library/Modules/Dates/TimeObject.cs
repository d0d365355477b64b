using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>A <c>datetime.time</c>.</summary>
internal sealed class TimeObject(long microseconds, ZoneObject? zone = null, bool isSecond = false)
    : LibraryObject(Type)
{
    private long _microseconds = microseconds;
    private ZoneObject? _zone = zone?.ForAnotherMoment();
    private bool _isSecond = isSecond;

    public static ClassObject Type { get; } = new("time", "datetime", Classes.Object, () => new TimeObject(0));

    /// <summary>The microseconds since midnight.</summary>
    public long Microseconds => _microseconds;

    public ZoneObject? Zone => _zone;

    public bool IsSecond => _isSecond;

    /// <summary>The UTC offset. It is known only for a fixed zone, because a time of day has no date.</summary>
    public long? Offset => _zone is { NeedsDate: false } ? _zone.OffsetAt(0, false) : null;

    /// <exception cref="ProgramError">A part is out of its range.</exception>
    public static long Of(long hour, long minute, long second, long microsecond)
    {
        if (hour is < 0 or > 23)
            throw ProgramErrors.Value("hour must be in 0..23");
        if (minute is < 0 or > 59)
            throw ProgramErrors.Value("minute must be in 0..59");
        if (second is < 0 or > 59)
            throw ProgramErrors.Value("second must be in 0..59");
        if (microsecond is < 0 or > 999_999)
            throw ProgramErrors.Value("microsecond must be in 0..999999");
        return ((hour * 60 + minute) * 60 + second) * TimeDeltaObject.Second + microsecond;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _microseconds);
        fields.Visit(ref _zone);
        fields.Visit(ref _isSecond);
    }

    public override long? Hash(Heap heap, int seed) => _microseconds - (Offset ?? 0);

    public override bool? IsEqual(Heap heap, Value other) => other.Ref is TimeObject clock && Compare(clock) == 0;

    public override bool TryCompare(Heap heap, Value other, out int order)
    {
        order = 0;
        if (other.Ref is not TimeObject clock)
            return false;
        order = Compare(clock) ?? throw ProgramErrors.Type("can't compare offset-naive and offset-aware times");
        return true;
    }

    /// <returns>Null if only one of the times has an offset.</returns>
    private int? Compare(TimeObject clock) =>
        ZoneObject.AreSame(_zone, clock._zone) ? _microseconds.CompareTo(clock._microseconds)
        : clock.Offset.HasValue != Offset.HasValue ? null
        : (_microseconds - (Offset ?? 0)).CompareTo(clock._microseconds - (clock.Offset ?? 0));
}
