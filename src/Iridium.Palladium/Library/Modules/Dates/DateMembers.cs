using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Members of <c>date</c>, most of which <c>datetime</c> has as well.</summary>
internal static class DateMembers
{
    public static MemberTable Table { get; } = Make();

    private static MemberTable Make()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, year, month, day", New },
            { "min", new DateObject(0) },
            { "max", new DateObject(DayObject.MaxDays - 1) },
            { "resolution", TimeDeltaObject.Of(1, 0) },
            { "year", (ref call) => Self(ref call).Date.Year },
            { "month", (ref call) => Self(ref call).Date.Month },
            { "day", (ref call) => Self(ref call).Date.Day },
            { "weekday", "self, /", (ref call) => Self(ref call).Weekday },
            { "isoweekday", "self, /", (ref call) => Self(ref call).Weekday + 1 },
            { "isocalendar", "self, /", (ref call) => FieldTuple.WeekOf(Self(ref call)) },
            { "toordinal", "self, /", (ref call) => Self(ref call).DayNumber + 1 },
            { "isoformat", "self, /", (ref call) => call.NewString(Self(ref call).Text) },
            { "ctime", "self, /", (ref call) => DateFormat.Write(call.Heap, "%a %b %e %H:%M:%S %Y", Moment(ref call)) },
            { "timetuple", "self, /", (ref call) => FieldTuple.Of(call.Meter, Moment(ref call), -1) },
            { "strftime", "self, format", Format },
            { "__format__", "self, format, /", DateClasses.Format },
            {
                "__str__",
                "self, /",
                (ref call) =>
                    Self(ref call).Class.IsBuiltIn
                        ? call.NewString(Self(ref call).Text)
                        : DateClasses.CallIsoFormat(ref call)
            },
            { "__repr__", "self, /", Describe },
            { "replace", "self, year=, month=, day=", Replace },
            { "__replace__", "self, year=, month=, day=", Replace },
            { "__add__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__radd__", "self, other, /", (ref call) => Add(ref call, 1) },
            { "__sub__", "self, other, /", Subtract },
        };
        table.AddClassMethod("today", "cls, /", (ref call) => call.Defer("date_from_clock", call[0], TimeModule.Clock));
        table.AddClassMethod("fromtimestamp", "cls, timestamp, /", FromTimestamp);
        table.AddClassMethod("fromordinal", "cls, ordinal, /", (ref call) =>
            FromDay(ref call, OrdinalToDay(call.Integer(1)))
        );
        table.AddClassMethod("fromisocalendar", "cls, year, week, day", (ref call) =>
            FromDay(ref call, DayObject.DayOfIsoWeek(call.Integer(1), call.Integer(2), call.Integer(3)))
        );
        table.AddClassMethod("fromisoformat", "cls, date_string, /", FromIso);
        return table;
    }

    private static DayObject Self(ref NativeCall call) => call.Object<DayObject>(0);

    /// <summary>A date is treated as its midnight.</summary>
    private static DateTimeObject Moment(ref NativeCall call) =>
        Self(ref call) as DateTimeObject ?? new DateTimeObject(Self(ref call).DayNumber * TimeDeltaObject.Day);

    private static Value New(ref NativeCall call) =>
        DayObject.TryFindDay(call.Integer(1), call.Integer(2), call.Integer(3), out int day, out string? error)
            ? Payloads.WithClass(ref call, new DateObject(day))
            : call.ValueError(error);

    /// <summary>Returns a date, or its midnight if called on <c>datetime</c>.</summary>
    private static Value FromDay(ref NativeCall call, int day) =>
        DateClasses.CompleteAsSubclass(
            ref call,
            call.Object<ClassObject>(0).IsSubclassOf(DateTimeObject.Type)
                ? new DateTimeObject(day * TimeDeltaObject.Day)
                : new DateObject(day)
        );

    private static int OrdinalToDay(long ordinal) =>
        ordinal < 1 ? throw ProgramErrors.Value("ordinal must be >= 1")
        : ordinal > DayObject.MaxDays ? throw ProgramErrors.Value("year is out of range")
        : (int)ordinal - 1;

    private static Value FromTimestamp(ref NativeCall call) =>
        FromDay(ref call, new DateTimeObject(DateTimeMembers.FromTimestamp(call[1])).DayNumber);

    private static Value FromIso(ref NativeCall call)
    {
        if (PlainData.Unwrap(call[1]).Ref is not string text)
            return call.TypeError("fromisoformat: argument must be str");
        if (IsoText.TryParseDate(text, out int day, out string? error))
            return FromDay(ref call, day);
        return error is not null
            ? call.ValueError(error)
            : call.ValueError($"Invalid isoformat string: {DateClasses.Quote(call.Meter, text)}");
    }

    private static Value Format(ref NativeCall call)
    {
        string format = PlainData.Unwrap(call[1]).String
            ?? throw ProgramErrors.Type($"strftime() argument 1 must be str, not {call.TypeNameAt(1)}");
        return DateFormat.Write(call.Heap, format, Moment(ref call));
    }

    private static Value Describe(ref NativeCall call)
    {
        DateOnly date = Self(ref call).Date;
        return DateClasses.Describe(ref call, $"{date.Year}, {date.Month}, {date.Day}");
    }

    private static Value Replace(ref NativeCall call) =>
        DateClasses.CompleteAsSubclass(ref call, new DateObject(ReplaceParts(ref call, Self(ref call).Date)));

    /// <summary>Returns the number of a day after replacing its parts with the arguments that are given.</summary>
    public static int ReplaceParts(ref NativeCall call, DateOnly date) =>
        DayObject.DayOf(call.Integer(1, date.Year), call.Integer(2, date.Month), call.Integer(3, date.Day));

    private static Value Add(ref NativeCall call, int sign)
    {
        if (call[1].Ref is not TimeDeltaObject duration || call[0].Ref is not DateObject date)
            return SingletonObject.NotImplemented;
        return DateClasses.CompleteAsSubclass(
            ref call,
            new DateObject(DayObject.CheckDay(date.DayNumber + sign * duration.Days))
        );
    }

    private static Value Subtract(ref NativeCall call) =>
        call[1].Ref is DateObject other && call[0].Ref is DateObject date
            ? TimeDeltaObject.Of(date.DayNumber - other.DayNumber, 0)
            : Add(ref call, -1);
}
