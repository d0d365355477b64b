using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Tuples with named fields, such as <c>time.struct_time</c>.</summary>
internal static class FieldTuple
{
    public static ClassObject TimeType { get; } = new("struct_time", "time", Classes.Tuple);

    public static ClassObject WeekType { get; } = new("IsoCalendarDate", "datetime", Classes.Tuple);

    public static MemberTable TimeTable { get; } = Make(
        TimeType, "time.struct_time",
        "tm_year", "tm_mon", "tm_mday", "tm_hour", "tm_min", "tm_sec", "tm_wday", "tm_yday", "tm_isdst");

    public static MemberTable WeekTable { get; } =
        Make(WeekType, "datetime.IsoCalendarDate", "year", "week", "weekday");

    /// <param name="moment">A date and time.</param>
    /// <param name="isSummer">The daylight saving flag: 1, 0, or -1 if unknown.</param>
    public static TupleObject Of(Meter meter, DateTimeObject moment, int isSummer)
    {
        meter.Take(TupleObject.BytesFor(9));
        DateOnly date = moment.Date;
        long second = moment.OfDay / TimeDeltaObject.Second;
        return new TupleObject(
            [
                date.Year, date.Month, date.Day, second / 3600, second / 60 % 60, second % 60, moment.Weekday,
                    date.DayOfYear,
                isSummer,
            ],
            TimeType);
    }

    public static TupleObject WeekOf(DayObject day)
    {
        (int year, int week, int weekday) = DayObject.IsoWeek(day.DayNumber);
        return new TupleObject([year, week, weekday], WeekType);
    }

    private static MemberTable Make(ClassObject type, string fullName, params string[] names)
    {
        var table = new MemberTable
        {
            {
                "__new__", "cls, sequence, /", (ref NativeCall call) =>
                {
                    if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> items))
                        return Iterables.Leave(ref call, 1);
                    return items.Length >= names.Length ? new TupleObject(call.Meter.Copy(items[..names.Length]), type)
                        : call.Raise(ErrorKind.TypeError,
                            $"{fullName}() takes an at least {names.Length}-sequence ({items.Length}-sequence given)");
                }
            },
            {
                "__repr__", "self, /", (ref NativeCall call) =>
                {
                    ReadOnlySpan<Value> items = call.Object<TupleObject>(0).Items;
                    string[] parts = call.Meter.Scratch<string>(names.Length);
                    for (int index = 0; index < names.Length; index++) parts[index] = $"{names[index]}={items[index]}";
                    return call.NewString($"{fullName}({string.Join(", ", parts)})");
                }
            },
        };
        for (int index = 0; index < names.Length; index++)
        {
            int place = index;
            table.Add(names[index], (ref NativeCall call) => call.Object<TupleObject>(0)[place]);
        }
        foreach (string name in type == TimeType ? ["tm_zone", "tm_gmtoff"] : Array.Empty<string>())
            table.Add(name, (ref NativeCall call) =>
                call.Object<TupleObject>(0).Attributes?.Get(name) is { IsBound: true } known ? known : Value.None);
        return table;
    }
}
