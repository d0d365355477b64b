using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The members that <c>datetime</c> adds to or overrides from <c>date</c>.</summary>
internal static class DateTimeMembers
{
    private const string Changes =
        "self, year=, month=, day=, hour=, minute=, second=, microsecond=, tzinfo=, *, fold=";

    public static MemberTable Table { get; } = Make();

    private static MemberTable Make()
    {
        var table = new MemberTable
        {
            {
                "__new__",
                "cls, year, month, day, hour=0, minute=0, second=0, microsecond=0, tzinfo=None, *, fold=0",
                New
            },
            { "min", new DateTimeObject(0) },
            { "max", new DateTimeObject(DateTimeObject.MaxMicroseconds - 1) },
            { "resolution", TimeDeltaObject.Of(0, 1) },
            { "hour", (ref call) => Self(ref call).OfDay / (3600 * TimeDeltaObject.Second) },
            { "minute", (ref call) => Self(ref call).OfDay / (60 * TimeDeltaObject.Second) % 60 },
            { "second", (ref call) => Self(ref call).OfDay / TimeDeltaObject.Second % 60 },
            { "microsecond", (ref call) => Self(ref call).OfDay % TimeDeltaObject.Second },
            { "tzinfo", (ref call) => ZoneMembers.Of(Self(ref call).Zone) },
            { "fold", (ref call) => Self(ref call).IsSecond ? 1 : 0 },
            { "date", "self, /", (ref call) => new DateObject(Self(ref call).DayNumber) },
            { "time", "self, /", (ref call) => new TimeObject(Self(ref call).OfDay, null, Self(ref call).IsSecond) },
            { "timetz", "self, /", (ref call) => DateClasses.Complete(ref call, Self(ref call).Clock) },
            {
                "isoformat",
                "self, sep='T', timespec='auto'",
                (ref call) => call.NewString(IsoText.Of(Self(ref call), Separator(ref call), call.String(2)))
            },
            {
                "timetuple",
                "self, /",
                (ref call) => FieldTuple.Of(call.Meter, Self(ref call), DstFlagOf(Self(ref call)))
            },
            {
                "utctimetuple",
                "self, /",
                (ref call) => FieldTuple.Of(call.Meter, new DateTimeObject(DateTimeObject.Check(Self(ref call).Utc)), 0)
            },
            { "timestamp", "self, /", Timestamp },
            { "utcoffset", "self, /", (ref call) => DateTimeModule.Duration(Self(ref call).Offset) },
            { "dst", "self, /", (ref call) => ZoneMembers.Saving(Self(ref call).Zone, Self(ref call)) },
            { "tzname", "self, /", (ref call) => ZoneMembers.Name(Self(ref call).Zone, Self(ref call)) },
            { "astimezone", "self, tz=None", InZone },
            { "__repr__", "self, /", Describe },
            { "replace", Changes, Replace },
            { "__replace__", Changes, Replace },
            { "__add__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__radd__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__sub__", "self, other, /", Subtract },
        };
        table.AddClassMethod("now", "cls, tz=None", (ref call) =>
        {
            ZoneMembers.Read(call[1]);
            return call.Defer("datetime_from_clock", call[0], TimeModule.Clock, call[1]);
        });
        table.AddClassMethod("utcnow", "cls, /", (ref call) =>
            call.Defer("datetime_from_clock", call[0], TimeModule.Clock, Value.None)
        );
        table.AddClassMethod("today", "cls, /", (ref call) =>
            call.Defer("datetime_from_clock", call[0], TimeModule.Clock, Value.None)
        );
        table.AddClassMethod("fromtimestamp", "cls, timestamp, tz=None", FromTimestamp);
        table.AddClassMethod("utcfromtimestamp", "cls, timestamp, /", (ref call) =>
            DateClasses.CompleteAsSubclass(ref call, new DateTimeObject(FromTimestamp(call[1])))
        );
        table.AddClassMethod("combine", "cls, date, time, tzinfo=", Combine);
        table.AddClassMethod("fromisoformat", "cls, date_string, /", FromIso);
        table.AddClassMethod("strptime", "cls, date_string, format, /", (ref call) =>
            DateParser.Parse(ref call, 1, out _) is { } parsed
                ? DateClasses.CompleteAsSubclass(ref call, parsed)
                : default
        );
        return table;
    }

    /// <summary>Converts a Unix timestamp to microseconds since year 1.</summary>
    public static long FromTimestamp(Value timestamp)
    {
        Value seconds = PlainData.Unwrap(timestamp);
        if (seconds.IsIntegral)
        {
            return seconds.Bits is > -400_000_000_000 and < 400_000_000_000
                ? CheckTimestamp((Int128)seconds.Bits * TimeDeltaObject.Second)
                : throw OutOfRange(seconds.Bits);
        }
        if (!seconds.IsFloat)
        {
            throw seconds.Ref is BigIntegerObject
                ? ProgramErrors.Overflow("timestamp out of range for platform time_t")
                : ProgramErrors.NotAnInteger(timestamp);
        }
        double number = seconds.Float;
        if (double.IsNaN(number))
            throw ProgramErrors.Value("Invalid value NaN (not a number)");
        if (Math.Abs(number) > 4e11)
            throw OutOfRange(number);
        double whole = Math.Floor(number);
        return CheckTimestamp(
            (Int128)whole * TimeDeltaObject.Second
                + (long)Math.Round((number - whole) * TimeDeltaObject.Second, MidpointRounding.ToEven)
        );
    }

    private static ProgramError OutOfRange(double seconds) =>
        Math.Abs(seconds) >= long.MaxValue ? ProgramErrors.Overflow("timestamp out of range for platform time_t")
        : Math.Abs(seconds / 31_556_952) > int.MaxValue
            ? new ProgramError(
                new ExceptionObject(Classes.Of(ErrorKind.OSError), 75, "Value too large for defined data type")
            )
        : ProgramErrors.Value($"year {1970 + (long)Math.Floor(seconds / 31_556_952)} is out of range");

    private static long CheckTimestamp(Int128 microseconds)
    {
        Int128 local = microseconds + DateTimeObject.Epoch;
        return local >= 0 && local < DateTimeObject.MaxMicroseconds
            ? (long)local
            : throw OutOfRange((double)microseconds / TimeDeltaObject.Second);
    }

    private static DateTimeObject Self(ref NativeCall call) => call.Object<DateTimeObject>(0);

    private static string Separator(ref NativeCall call) =>
        call.Heap.CodePoints.Length(call.String(1)) == 1
            ? call.String(1)
            : throw ProgramErrors.Type("isoformat() argument 1 must be a unicode character, not str");

    private static int DstFlagOf(DateTimeObject moment) =>
        moment.Zone?.SavingAt(moment.Microseconds, moment.IsSecond) switch
        {
            null => -1,
            0 => 0,
            _ => 1,
        };

    private static Value New(ref NativeCall call)
    {
        if (!DayObject.TryFindDay(call.Integer(1), call.Integer(2), call.Integer(3), out int day, out string? error))
            return call.ValueError(error);
        long clock = TimeObject.Of(call.Integer(4), call.Integer(5), call.Integer(6), call.Integer(7));
        return DateClasses.Complete(
            ref call,
            new DateTimeObject(day * TimeDeltaObject.Day + clock, ZoneMembers.Read(call[8]), ReadFold(ref call, 9))
        );
    }

    public static bool ReadFold(ref NativeCall call, int index) =>
        (ulong)call.Integer(index) <= 1
            ? call.Integer(index) == 1
            : throw ProgramErrors.Value("fold must be either 0 or 1");

    private static Value Timestamp(ref NativeCall call)
    {
        DateTimeObject moment = Self(ref call);
        long since = moment.Utc - DateTimeObject.Epoch;
        if (moment.Offset.HasValue)
            return TimeDeltaMembers.ToSeconds(call.Meter, since);
        long fraction = (since % TimeDeltaObject.Second + TimeDeltaObject.Second) % TimeDeltaObject.Second;
        return (since - fraction) / TimeDeltaObject.Second + fraction / 1e6;
    }

    private static Value InZone(ref NativeCall call)
    {
        DateTimeObject moment = Self(ref call);
        // A naive time is local, and local time is UTC.
        ZoneObject zone = ZoneMembers.Read(call[1]) ?? new FixedZone(0, "UTC");
        return ZoneObject.AreSame(zone, moment.Zone) ? moment : DateClasses.InZone(ref call, moment.Utc, zone);
    }

    [Bounded("Seven numbers.")]
    private static Value Describe(ref NativeCall call)
    {
        DateTimeObject moment = Self(ref call);
        DateOnly date = moment.Date;
        string text = $"{date.Year}, {date.Month}, {date.Day}, {TimeMembers.FieldsOf(moment.OfDay)}";
        return DateClasses.Describe(ref call, moment.IsSecond ? $"{text}, fold=1" : text, moment.Zone);
    }

    private static Value Replace(ref NativeCall call)
    {
        DateTimeObject moment = Self(ref call);
        int day = DateMembers.ReplaceParts(ref call, moment.Date);
        long clock = TimeMembers.ReplaceParts(ref call, 4, moment.OfDay);
        ZoneObject? zone = call.Has(8) ? ZoneMembers.Read(call[8]) : moment.Zone;
        bool isSecond = call.Has(9) ? ReadFold(ref call, 9) : moment.IsSecond;
        return DateClasses.CompleteAsSubclass(
            ref call,
            new DateTimeObject(day * TimeDeltaObject.Day + clock, zone, isSecond)
        );
    }

    private static Value Add(ref NativeCall call, int sign)
    {
        if (call[1].Ref is not TimeDeltaObject duration)
            return SingletonObject.NotImplemented;
        DateTimeObject moment = Self(ref call);
        // More days than these are out of range anyway, and would overflow.
        long days = Math.Clamp(duration.Days, -2 * DayObject.MaxDays, 2 * DayObject.MaxDays);
        long sum = DateTimeObject.Check(moment.Microseconds + sign * (days * TimeDeltaObject.Day + duration.OfDay));
        return DateClasses.CompleteAsSubclass(ref call, new DateTimeObject(sum, moment.Zone));
    }

    private static Value Subtract(ref NativeCall call)
    {
        if (call[1].Ref is not DateTimeObject other)
            return Add(ref call, -1);
        DateTimeObject moment = Self(ref call);
        if (ZoneObject.AreSame(moment.Zone, other.Zone))
            return TimeDeltaObject.Of(0, moment.Microseconds - other.Microseconds);
        return moment.Offset.HasValue == other.Offset.HasValue
            ? TimeDeltaObject.Of(0, moment.Utc - other.Utc)
            : call.TypeError("can't subtract offset-naive and offset-aware datetimes");
    }

    private static Value FromTimestamp(ref NativeCall call)
    {
        ZoneObject? zone = ZoneMembers.Read(call[2]);
        long utc = FromTimestamp(call[1]);
        return zone is null
            ? DateClasses.CompleteAsSubclass(ref call, new DateTimeObject(utc))
            : DateClasses.InZone(ref call, utc, zone);
    }

    private static Value Combine(ref NativeCall call)
    {
        if (call[1].Ref is not DayObject day)
            return call.TypeError($"combine() argument 1 must be datetime.date, not {call[1].TypeName}");
        if (call[2].Ref is not TimeObject clock)
            return call.TypeError($"combine() argument 2 must be datetime.time, not {call[2].TypeName}");
        ZoneObject? zone = call.Has(3) ? ZoneMembers.Read(call[3]) : clock.Zone;
        return DateClasses.CompleteAsSubclass(
            ref call,
            new DateTimeObject(day.DayNumber * TimeDeltaObject.Day + clock.Microseconds, zone, clock.IsSecond)
        );
    }

    private static Value FromIso(ref NativeCall call)
    {
        if (PlainData.Unwrap(call[1]).Ref is not string text)
            return call.TypeError("fromisoformat: argument must be str");
        if (IsoText.TryParse(text, out DateTimeObject? moment, out string? error))
            return DateClasses.CompleteAsSubclass(ref call, moment!);
        return error is not null
            ? call.ValueError(error)
            : call.ValueError($"Invalid isoformat string: {DateClasses.Quote(call.Meter, text)}");
    }
}
