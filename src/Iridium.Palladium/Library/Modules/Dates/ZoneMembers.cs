using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Members of <c>timezone</c> and <c>ZoneInfo</c>.</summary>
internal static class ZoneMembers
{
    public static MemberTable Common { get; } =
        new()
        {
            {
                "utcoffset",
                "self, dt, /",
                (ref call) =>
                    Moment(ref call) is { } moment
                        ? DateTimeModule.Duration(Self(ref call).OffsetAt(moment.Microseconds, moment.IsSecond))
                        : DateTimeModule.Duration(new TimeObject(0, Self(ref call)).Offset)
            },
            { "dst", "self, dt, /", (ref call) => Saving(Self(ref call), Moment(ref call)) },
            { "tzname", "self, dt, /", (ref call) => Name(Self(ref call), Moment(ref call)) },
            { "fromutc", "self, dt, /", FromUtc },
            {
                "__repr__",
                "self, /",
                (ref call) =>
                    call[0].Ref is ZoneObject zone
                        ? call.NewString(Describe(call.Meter, zone))
                        : call.Call(StandardLibrary.Instance.Members[Classes.Object]["__repr__"], call[0])
            },
        };

    public static MemberTable Fixed { get; } =
        new()
        {
            { "__new__", "cls, offset, name=", NewFixed },
            { "utc", FixedZone.Utc },
            { "min", new FixedZone(-1439 * 60 * TimeDeltaObject.Second, null) },
            { "max", new FixedZone(1439 * 60 * TimeDeltaObject.Second, null) },
            { "__str__", "self, /", (ref call) => call.NewString(call.Object<FixedZone>(0).Text) },
        };

    public static MemberTable Region { get; } =
        new()
        {
            { "__new__", "cls, key", NewRegion },
            { "key", (ref call) => call.Object<RegionZone>(0).Key },
            { "__str__", "self, /", (ref call) => call.Object<RegionZone>(0).Key },
        };

    public static Value Of(ZoneObject? zone) => zone is null ? Value.None : zone.Visible;

    /// <summary>An argument that is a zone or None.</summary>
    public static ZoneObject? Read(Value value) =>
        value.IsNone ? null
        : value.Ref is ZoneObject zone ? zone
        : Classes.Of(value).IsSubclassOf(ZoneObject.BaseType) ? new ProgramZone(value)
        : throw ProgramErrors.Type(
            $"tzinfo argument must be None or of a tzinfo subclass, not type '{value.TypeName}'"
        );

    public static Value Name(ZoneObject? zone, DateTimeObject? moment) =>
        (moment is not null || zone is { NeedsDate: false })
        && zone?.NameAt(moment?.Microseconds ?? 0, moment is { IsSecond: true }) is { } name
            ? name
            : Value.None;

    public static Value Saving(ZoneObject? zone, DateTimeObject? moment) =>
        moment is null && zone is { NeedsDate: true }
            ? Value.None
            : DateTimeModule.Duration(zone?.SavingAt(moment?.Microseconds ?? 0, moment is { IsSecond: true }));

    [Bounded("The key of a region is in the database, and a quoted name is truncated.")]
    public static string Describe(Meter meter, ZoneObject zone) =>
        zone switch
        {
            RegionZone region => $"zoneinfo.ZoneInfo(key={Literals.Of(region.Key)})",
            FixedZone { Name: null, Offset: 0 } => "datetime.timezone.utc",
            FixedZone { Name: { } name } named =>
                $"datetime.timezone({TimeDeltaObject.Of(0, named.Offset).Describe()}, "
                    + $"{DateClasses.Quote(meter, name)})",
            _ => $"datetime.timezone({TimeDeltaObject.Of(0, ((FixedZone)zone).Offset).Describe()})",
        };

    private static ZoneObject Self(ref NativeCall call) =>
        call[0].Ref as ZoneObject
        ?? throw new ProgramError(
            ErrorKind.NotImplementedError,
            $"a tzinfo subclass must implement {call.Function!.Name}()"
        );

    private static DateTimeObject? Moment(ref NativeCall call) =>
        call[1].IsNone
            ? null
            : call[1].Ref as DateTimeObject
                ?? throw ProgramErrors.Type(
                    $"{call.Function!.Name}(dt) argument must be a datetime instance or None, not "
                        + $"{call[1].TypeName}"
                );

    private static Value FromUtc(ref NativeCall call)
    {
        if (call[1].Ref is not DateTimeObject moment)
            throw ProgramErrors.Type("fromutc: argument must be a datetime");
        if (moment.Zone is not { } zone || !ZoneObject.AreSame(zone, Read(call[0])))
            throw ProgramErrors.Value("fromutc: dt.tzinfo is not self");
        if (zone is not ProgramZone)
            return DateClasses.CompleteAsSubclass(
                ref call,
                moment.Class,
                DateTimeObject.FromUtc(moment.Microseconds, zone)
            );
        long offset = moment.Offset ?? throw ProgramErrors.Value("fromutc: non-None utcoffset() result required");
        long saving = zone.SavingAt(moment.Microseconds, false)
            ?? throw ProgramErrors.Value("fromutc: non-None dst() result required");
        return call.Defer("datetime_from_utc", moment, DateTimeModule.Duration(offset - saving));
    }

    private static Value NewFixed(ref NativeCall call)
    {
        if (call[1].Ref is not TimeDeltaObject offset)
            return call.TypeError($"timezone() argument 1 must be datetime.timedelta, not {call[1].TypeName}");
        if (Int128.Abs(offset.Total) >= TimeDeltaObject.Day)
            throw DateTimeModule.InvalidOffset(offset);
        string? name = call.Has(2) ? call.String(2) : null;
        return offset.Total == 0 && name is null ? FixedZone.Utc : new FixedZone((long)offset.Total, name);
    }

    private static Value NewRegion(ref NativeCall call)
    {
        string key = call.String(1);
        call.Work(key.Length / 8);
        if (call.Machine.Singletons?.Get(key).Ref is RegionZone known)
            return known;
        call.Work(50 + key.Length);
        foreach (Range part in key.AsSpan().Split('/'))
        {
            if (key.AsSpan(part) is "" or "." or "..")
                throw ProgramErrors.Value($"ZoneInfo keys must be normalized relative paths, got: {key}");
        }
        return RegionZone.Find(key) is { } zone
            ? call.Machine.AddSingleton(key, zone)
            : call.Raise(
                new ExceptionObject(
                    ZoneInfoModule.NotFound,
                    call.Meter.Interpolate($"No time zone found with key {key}")
                )
            );
    }
}
