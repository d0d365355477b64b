using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The members of <c>datetime.time</c>.</summary>
internal static class TimeMembers
{
    private const string Changes = "self, hour=, minute=, second=, microsecond=, tzinfo=, *, fold=";

    public static MemberTable Table { get; } = Make();

    private static MemberTable Make()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, hour=0, minute=0, second=0, microsecond=0, tzinfo=None, *, fold=0", New },
            { "min", new TimeObject(0) },
            { "max", new TimeObject(TimeDeltaObject.Day - 1) },
            { "resolution", TimeDeltaObject.Of(0, 1) },
            { "hour", (ref call) => Self(ref call).Microseconds / (3600 * TimeDeltaObject.Second) },
            { "minute", (ref call) => Self(ref call).Microseconds / (60 * TimeDeltaObject.Second) % 60 },
            { "second", (ref call) => Self(ref call).Microseconds / TimeDeltaObject.Second % 60 },
            { "microsecond", (ref call) => Self(ref call).Microseconds % TimeDeltaObject.Second },
            { "tzinfo", (ref call) => ZoneMembers.Of(Self(ref call).Zone) },
            { "fold", (ref call) => Self(ref call).IsSecond ? 1 : 0 },
            {
                "isoformat",
                "self, timespec='auto'",
                (ref call) => call.NewString(Text(Self(ref call), call.String(1)))
            },
            {
                "__str__",
                "self, /",
                (ref call) =>
                    Self(ref call).Class.IsBuiltIn
                        ? call.NewString(Text(Self(ref call), "auto"))
                        : DateClasses.CallIsoFormat(ref call)
            },
            { "__repr__", "self, /", Describe },
            { "strftime", "self, format", Format },
            { "__format__", "self, format, /", DateClasses.Format },
            { "utcoffset", "self, /", (ref call) => DateTimeModule.Duration(Self(ref call).Offset) },
            { "dst", "self, /", (ref call) => ZoneMembers.Saving(Self(ref call).Zone, null) },
            { "tzname", "self, /", (ref call) => ZoneMembers.Name(Self(ref call).Zone, null) },
            { "replace", Changes, Replace },
            { "__replace__", Changes, Replace },
        };
        table.AddClassMethod("fromisoformat", "cls, time_string, /", FromIso);
        return table;
    }

    /// <summary>Returns the hour and minute for a <c>repr</c>, and the smaller parts unless they are zero.</summary>
    [Bounded("Four numbers.")]
    public static string FieldsOf(long microseconds)
    {
        (long second, long fraction) = Math.DivRem(microseconds, TimeDeltaObject.Second);
        string text = $"{second / 3600}, {second / 60 % 60}";
        return fraction != 0 ? $"{text}, {second % 60}, {fraction}"
            : second % 60 != 0 ? $"{text}, {second % 60}"
            : text;
    }

    /// <summary>Replaces the parts of a time of day with those of four consecutive arguments that are given.</summary>
    public static long ReplaceParts(ref NativeCall call, int first, long microseconds)
    {
        (long second, long fraction) = Math.DivRem(microseconds, TimeDeltaObject.Second);
        return TimeObject.Of(
            call.Integer(first, second / 3600),
            call.Integer(first + 1, second / 60 % 60),
            call.Integer(first + 2, second % 60),
            call.Integer(first + 3, fraction)
        );
    }

    private static TimeObject Self(ref NativeCall call) => call.Object<TimeObject>(0);

    private static string Text(TimeObject clock, string precision) =>
        IsoText.Time(clock.Microseconds, precision) + (clock.Offset is { } offset ? IsoText.Offset(offset) : "");

    private static Value New(ref NativeCall call)
    {
        long clock = TimeObject.Of(call.Integer(1), call.Integer(2), call.Integer(3), call.Integer(4));
        ZoneObject? zone = ZoneMembers.Read(call[5]);
        return DateClasses.Complete(ref call, new TimeObject(clock, zone, DateTimeMembers.ReadFold(ref call, 6)));
    }

    private static Value Describe(ref NativeCall call)
    {
        TimeObject clock = Self(ref call);
        string fold = clock.IsSecond ? ", fold=1" : "";
        return DateClasses.Describe(ref call, FieldsOf(clock.Microseconds), clock.Zone, fold);
    }

    private static Value Format(ref NativeCall call)
    {
        TimeObject clock = Self(ref call);
        string format = call.String(1);
        // The date that CPython uses for a time without one.
        var moment = new DateTimeObject(DayObject.DayOf(1900, 1, 1) * TimeDeltaObject.Day + clock.Microseconds);
        return DateFormat.Write(call.Heap, format, moment, clock);
    }

    private static Value Replace(ref NativeCall call)
    {
        TimeObject clock = Self(ref call);
        long microseconds = ReplaceParts(ref call, 1, clock.Microseconds);
        ZoneObject? zone = call.Has(5) ? ZoneMembers.Read(call[5]) : clock.Zone;
        bool isSecond = call.Has(6) ? DateTimeMembers.ReadFold(ref call, 6) : clock.IsSecond;
        return DateClasses.CompleteAsSubclass(ref call, new TimeObject(microseconds, zone, isSecond));
    }

    private static Value FromIso(ref NativeCall call)
    {
        if (PlainData.Unwrap(call[1]).Ref is not string text)
            return call.TypeError("fromisoformat: argument must be str");
        ReadOnlySpan<char> clock = text.AsSpan(text.StartsWith('T') ? 1 : 0);
        return IsoText.TryParseTime(clock, out long microseconds, out ZoneObject? zone)
            ? DateClasses.CompleteAsSubclass(ref call, new TimeObject(microseconds, zone))
            : call.ValueError($"Invalid isoformat string: {DateClasses.Quote(call.Meter, text)}");
    }
}
