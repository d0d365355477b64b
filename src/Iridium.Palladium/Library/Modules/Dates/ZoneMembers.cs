using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Members of <c>timezone</c> and <c>ZoneInfo</c>.</summary>
internal static class ZoneMembers
{
    public static MemberTable Common { get; } = new()
    {
        { "utcoffset", "self, dt, /", (ref NativeCall call) => Moment(ref call) is { } moment
            ? DateTimeModule.Duration(Self(ref call).OffsetAt(moment.Microseconds, moment.IsSecond))
            : Self(ref call) is FixedZone zone ? DateTimeModule.Duration(zone.Offset) : Value.None },
        { "dst", "self, dt, /", (ref NativeCall call) => Saving(Self(ref call), Moment(ref call)) },
        { "tzname", "self, dt, /", (ref NativeCall call) => Name(Self(ref call), Moment(ref call)) },
        { "fromutc", "self, dt, /", (ref NativeCall call) => Moment(ref call) is { } moment
            ? DateTimeObject.FromUtc(moment.Microseconds, Self(ref call))
            : throw Refusal.Type("fromutc: argument must be a datetime instance") },
        { "__repr__", "self, /", (ref NativeCall call) => call.NewText(Describe(Self(ref call))) },
    };

    public static MemberTable Fixed { get; } = new()
    {
        { "__new__", "cls, offset, name=None", NewFixed },
        { "utc", FixedZone.Utc },
        { "min", new FixedZone(-1439 * 60 * DurationObject.Second, null) },
        { "max", new FixedZone(1439 * 60 * DurationObject.Second, null) },
        { "__str__", "self, /", (ref NativeCall call) => call.NewText(call.Object<FixedZone>(0).Text) },
    };

    public static MemberTable Region { get; } = new()
    {
        { "__new__", "cls, key", NewRegion },
        { "key", (ref NativeCall call) => call.Object<RegionZone>(0).Key },
        { "__str__", "self, /", (ref NativeCall call) => call.Object<RegionZone>(0).Key },
    };

    public static Value Of(ZoneObject? zone) => zone is null ? Value.None : zone;

    /// <summary>An argument that is a zone or None.</summary>
    public static ZoneObject? Read(Value value) => value.IsNone ? null : value.Ref as ZoneObject
        ?? throw Refusal.Type(Classes.Of(value).Mro.Any(type => type.FullName == "datetime.tzinfo")
            ? "classes that derive from tzinfo are not supported: use timezone or zoneinfo.ZoneInfo"
            : $"tzinfo argument must be None or of a tzinfo subclass, not type '{Classes.Of(value).FullName}'");

    public static Value Name(ZoneObject? zone, DateTimeObject? moment) =>
        zone is FixedZone same ? same.Text
            : moment is not null && zone?.NameAt(moment.Microseconds, moment.IsSecond) is { } name ? name : Value.None;

    public static Value Saving(ZoneObject? zone, DateTimeObject? moment)
    {
        if (zone is null || moment is null) return Value.None;
        long saving = zone.SavingAt(moment.Microseconds, moment.IsSecond);
        return saving < 0 ? Value.None : DateTimeModule.Duration(saving);
    }

    public static string Describe(ZoneObject zone) => zone switch
    {
        RegionZone region => $"zoneinfo.ZoneInfo(key={Literals.Of(region.Key)})",
        FixedZone { Name: null, Offset: 0 } => "datetime.timezone.utc",
        FixedZone { Name: { } name } named =>
            $"datetime.timezone({DurationObject.Of((Int128)named.Offset).Describe()}, {Literals.Of(name)})",
        _ => $"datetime.timezone({DurationObject.Of((Int128)((FixedZone)zone).Offset).Describe()})",
    };

    private static ZoneObject Self(ref NativeCall call) => call.Object<ZoneObject>(0);

    private static DateTimeObject? Moment(ref NativeCall call) => call[1].Ref as DateTimeObject;

    private static Value NewFixed(ref NativeCall call)
    {
        if (call[1].Ref is not DurationObject offset)
            return call.Raise(
                ErrorKind.TypeError,
                $"timezone() argument 1 must be datetime.timedelta, not {Classes.Of(call[1]).FullName}");
        if (Int128.Abs(offset.Total) >= DurationObject.Day) throw DateTimeModule.WrongOffset(offset);
        string? name = call[2].IsNone ? null : call.Text(2);
        return offset.Total == 0 && name is null ? FixedZone.Utc : new FixedZone((long)offset.Total, name);
    }

    private static Value NewRegion(ref NativeCall call)
    {
        string key = call.Text(1);
        call.Work(50);
        return RegionZone.Find(key) is { } zone ? zone : call.Raise(
            new ExceptionObject(ZoneInfoModule.NotFound, $"No time zone found with key {key}"));
    }
}
