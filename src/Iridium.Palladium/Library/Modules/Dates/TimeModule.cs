using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The <c>time</c> module. The host supplies the current time, and local time is UTC.</summary>
internal static class TimeModule
{
    /// <summary>The name of the host function, provided by every host, that returns after a delay.</summary>
    public const string SleepFunction = "time.sleep";

    /// <summary>Returns the milliseconds since 1970 for the prelude to convert.</summary>
    public static NativeFunction Clock { get; } =
        new("_clock", "", (ref call) => call.RequestFromHost(HostRequestKind.Clock));

    /// <summary>Milliseconds since an arbitrary point. Setting the wall clock does not affect them.</summary>
    private static NativeFunction MonotonicClock { get; } =
        new("_monotonic_clock", "", (ref call) => call.RequestFromHost(HostRequestKind.Clock, 1));

    public static NativeModule Module { get; } =
        new(
            "time",
            new MemberTable
            {
                { "_clock", Clock },
                { "_monotonic_clock", MonotonicClock },
                { "time", "", (ref call) => call.Defer("time_seconds", Clock) },
                { "monotonic", "", (ref call) => call.Defer("time_seconds", MonotonicClock) },
                { "perf_counter", "", (ref call) => call.Defer("time_seconds", MonotonicClock) },
                { "process_time", "", (ref call) => call.Defer("time_seconds", MonotonicClock) },
                { "time_ns", "", (ref call) => call.Defer("time_nanoseconds", Clock) },
                { "monotonic_ns", "", (ref call) => call.Defer("time_nanoseconds", MonotonicClock) },
                { "perf_counter_ns", "", (ref call) => call.Defer("time_nanoseconds", MonotonicClock) },
                { "process_time_ns", "", (ref call) => call.Defer("time_nanoseconds", MonotonicClock) },
                { "sleep", "seconds, /", Sleep },
                { "gmtime", "seconds=None, /", (ref call) => Split(ref call, "GMT") },
                { "localtime", "seconds=None, /", (ref call) => Split(ref call, "UTC") },
                { "mktime", "t, /", ToSeconds },
                { "strftime", "format, t=None, /", Format },
                { "strptime", "string, format='%a %b %d %H:%M:%S %Y', /", Parse },
                {
                    "asctime",
                    "t=None, /",
                    (ref call) =>
                        call[0].IsNone
                            ? call.Defer("time_with_now", call.Function!, Clock)
                            : DateFormat.Write(call.Heap, "%a %b %e %H:%M:%S %Y", Read(ref call, 0))
                },
                {
                    "ctime",
                    "seconds=None, /",
                    (ref call) =>
                        call[0].IsNone
                            ? call.Defer("time_with_clock", call.Function!, Clock)
                            : DateFormat.Write(call.Heap, "%a %b %e %H:%M:%S %Y", WholeSeconds(call[0]))
                },
                { "struct_time", FieldTuple.TimeType },
                { "timezone", 0 },
                { "altzone", 0 },
                { "daylight", 0 },
                { "tzname", new TupleObject("UTC", "UTC") },
            }
        )
        {
            Price = 6,
            Types = { [FieldTuple.TimeType] = FieldTuple.TimeTable },
        };

    private static Value Sleep(ref NativeCall call)
    {
        double seconds = call.Float(0);
        if (seconds < 0)
            return call.ValueError("sleep length must be non-negative");
        if (double.IsNaN(seconds))
            return call.ValueError("Invalid value NaN (not a number)");
        // CPython counts nanoseconds in 64 bits.
        if (seconds > long.MaxValue / 1e9)
            return call.Raise(ErrorKind.OverflowError, "timestamp out of range for platform time_t");
        return seconds == 0
            ? Value.None
            : call.RequestFromHost(new TupleObject(SleepFunction, new TupleObject([(Value)seconds])));
    }

    private static Value Split(ref NativeCall call, string zone) =>
        call[0].IsNone
            ? call.Defer("time_with_clock", call.Function!, Clock)
            : InZone(call.Heap, FieldTuple.Of(call.Meter, WholeSeconds(call[0]), 0), zone, 0);

    private static DateTimeObject WholeSeconds(Value timestamp) =>
        new(DateTimeMembers.FromTimestamp(timestamp.IsFloat ? Math.Floor(timestamp.Float) : timestamp));

    private static Value Parse(ref NativeCall call)
    {
        if (DateParser.Parse(ref call, 0, out string? zone) is not { } moment)
            return default;
        TupleObject fields = FieldTuple.Of(call.Meter, moment, zone is null ? -1 : 0);
        return InZone(call.Heap, fields, zone, moment.Offset / TimeDeltaObject.Second);
    }

    /// <summary>Two fields of a <c>struct_time</c> are not among its items.</summary>
    private static TupleObject InZone(Heap heap, TupleObject parts, string? zone, long? offset)
    {
        parts.Attributes = new DictObject(heap);
        if (zone is not null)
            parts.Attributes.Set(heap, "tm_zone", zone);
        if (offset is not null)
            parts.Attributes.Set(heap, "tm_gmtoff", offset.Value);
        return parts;
    }

    [Bounded("It accepts only nine items.")]
    private static long[] Fields(Value given) =>
        given.Ref is TupleObject { Count: 9 } parts
            ? Array.ConvertAll((Value[])[.. parts.Items], part => PlainData.Unwrap(part)
                    is { IsIntegral: true, Bits: var number }
                    ? number == (int)number
                        ? number
                        : throw ProgramErrors.Overflow("signed integer is greater than maximum")
                    : throw ProgramErrors.NotAnInteger(part))
            : throw ProgramErrors.Type("Tuple or struct_time argument required");

    /// <summary>Out-of-range fields carry over: January 32 is February 1.</summary>
    private static Value ToSeconds(ref NativeCall call)
    {
        long[] fields = Fields(call[0]);
        (long year, long month) = Math.DivRem(12 * fields[0] + fields[1] - 1, 12);
        long days = DayObject.DayOf(year, month + 1, 1) + fields[2] - 1 - DateTimeObject.Epoch / TimeDeltaObject.Day;
        return (double)(((days * 24 + fields[3]) * 60 + fields[4]) * 60 + fields[5]);
    }

    private static DateTimeObject Read(ref NativeCall call, int index)
    {
        long[] fields = Fields(call[index]);
        int day = DayObject.DayOf(fields[0], fields[1] == 0 ? 1 : fields[1], fields[2] == 0 ? 1 : fields[2]);
        long clock = TimeObject.Of(fields[3], fields[4], fields[5] is 60 or 61 ? 59 : fields[5], 0);
        string name = call.Object<TupleObject>(index).Attributes?.Get("tm_zone").String ?? "UTC";
        return new DateTimeObject(day * TimeDeltaObject.Day + clock, fields[8] < 0 ? null : new FixedZone(0, name));
    }

    private static Value Format(ref NativeCall call) =>
        call[1].IsNone
            ? call.Defer("time_format_now", call.Function!, Clock, call[0])
            : DateFormat.Write(call.Heap, call.String(0), Read(ref call, 1));
}
