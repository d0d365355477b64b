using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Tuples with named fields, such as <c>time.struct_time</c>.</summary>
internal static class FieldTuple
{
    /// <summary>The size of an integer of 1,024 bits. Of a longer one, only the type is shown.</summary>
    private const int MaxShownBytes = 200;

    public static ClassObject TimeType { get; } = new("struct_time", "time", Classes.Tuple);

    public static ClassObject WeekType { get; } = new("IsoCalendarDate", "datetime", Classes.Tuple);

    public static MemberTable TimeTable { get; } =
        Make(TimeType, "tm_year tm_mon tm_mday tm_hour tm_min tm_sec tm_wday tm_yday tm_isdst");

    public static MemberTable WeekTable { get; } = Make(WeekType, "year week weekday");

    /// <param name="isSummer">The daylight saving flag: 1, 0, or -1 if unknown.</param>
    public static TupleObject Of(Meter meter, DateTimeObject moment, int isSummer)
    {
        meter.Take(TupleObject.BytesFor(9));
        DateOnly date = moment.Date;
        long second = moment.OfDay / TimeDeltaObject.Second;
        return new TupleObject(
            [
                date.Year,
                date.Month,
                date.Day,
                second / 3600,
                second / 60 % 60,
                second % 60,
                moment.Weekday,
                date.DayOfYear,
                isSummer,
            ],
            TimeType
        );
    }

    public static TupleObject WeekOf(DayObject day)
    {
        (int year, int week, int weekday) = DayObject.IsoWeek(day.DayNumber);
        return new TupleObject([year, week, weekday], WeekType);
    }

    /// <summary>
    /// Gets a field of the receiver. A descriptor's <c>__get__</c> can be given any tuple, also a shorter one.
    /// </summary>
    public static Value Field(ref NativeCall call, ClassObject type, int index) =>
        call[0].Ref is TupleObject tuple && index < tuple.Count
            ? tuple[index]
            : call.TypeError($"descriptor for '{type.Name}' objects doesn't apply to a '{call.TypeNameAt(0)}' object");

    /// <summary>Appends a short description of an item, which a program can set to any value.</summary>
    public static void AppendItem(ref TextBuffer text, string prefix, Value item)
    {
        text.Append(prefix);
        text.Append(
            item.Ref is BigIntegerObject { Size: <= MaxShownBytes } big
                ? NumberText.Of(text.Heap.Meter, big.Number)
                : item.ToString()
        );
    }

    /// <param name="fields">The names, with spaces between them as for <c>namedtuple</c>.</param>
    [Bounded("It builds a static table.")]
    private static MemberTable Make(ClassObject type, string fields)
    {
        string[] names = fields.Split(' ');
        var table = new MemberTable
        {
            { "__new__", "cls, sequence, /", (ref call) => New(ref call, type, names.Length) },
            { "__repr__", "self, /", (ref call) => Describe(ref call, type, names) },
        };
        foreach ((int place, string name) in names.Index())
            table.Add(name, (ref call) => Field(ref call, type, place));
        foreach (string name in type == TimeType ? ["tm_zone", "tm_gmtoff"] : Array.Empty<string>())
            table.Add(name, (ref call) =>
                call.Object<TupleObject>(0).Attributes?.Get(name) is { IsBound: true } known ? known : Value.None
            );
        return table;
    }

    private static Value New(ref NativeCall call, ClassObject type, int count)
    {
        if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        return items.Length >= count
            ? new TupleObject(call.Meter.Copy(items[..count]), type)
            : call.TypeError($"{type.FullName}() takes an at least {count}-sequence ({items.Length}-sequence given)");
    }

    private static Value Describe(ref NativeCall call, ClassObject type, string[] names)
    {
        ReadOnlySpan<Value> items = call.Object<TupleObject>(0).Items;
        var text = new TextBuffer(call.Heap);
        text.Append(type.FullName);
        for (int index = 0; index < names.Length; index++)
        {
            text.AppendAll(index == 0 ? "(" : ", ", names[index]);
            AppendItem(ref text, "=", items[index]);
        }
        text.Append(')');
        return text.Finish();
    }
}
