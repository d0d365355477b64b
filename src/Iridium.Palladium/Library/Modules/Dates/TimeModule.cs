using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The module <c>time</c>. The host says what time it is; local time is UTC.</summary>
internal static class TimeModule
{
    /// <summary>The function of every host that returns after so many seconds.</summary>
    public const string SleepFunction = "time.sleep";

    /// <summary>Milliseconds since 1970, for the prelude to make something of.</summary>
    public static NativeFunction Clock { get; } =
        new("_clock", "", (ref NativeCall call) => call.Ask(HostRequestKind.Clock));

    public static NativeModule Module { get; } = new("time", new MemberTable
    {
        { "_clock", Clock },
        { "time", "", (ref NativeCall call) => call.Defer("time_seconds", Clock) },
        { "monotonic", "", (ref NativeCall call) => call.Defer("time_seconds", Clock) },
        { "perf_counter", "", (ref NativeCall call) => call.Defer("time_seconds", Clock) },
        { "process_time", "", (ref NativeCall call) => call.Defer("time_seconds", Clock) },
        { "time_ns", "", (ref NativeCall call) => call.Defer("time_nanoseconds", Clock) },
        { "monotonic_ns", "", (ref NativeCall call) => call.Defer("time_nanoseconds", Clock) },
        { "perf_counter_ns", "", (ref NativeCall call) => call.Defer("time_nanoseconds", Clock) },
        { "sleep", "seconds, /", Sleep },
        { "gmtime", "seconds=None, /", (ref NativeCall call) => Split(ref call) },
        { "localtime", "seconds=None, /", (ref NativeCall call) => Split(ref call) },
        { "mktime", "t, /", (ref NativeCall call) =>
            (double)((Read(ref call, 0).Microseconds - DateTimeObject.Epoch) / DurationObject.Second) },
        { "strftime", "format, t=None, /", Format },
        { "strptime", "string, format='%a %b %d %H:%M:%S %Y', /", (ref NativeCall call) =>
            FieldTuple.Of(DateParser.Parse(call.Meter, call.Text(0), call.Text(1)), -1) },
        { "asctime", "t=None, /", (ref NativeCall call) =>
            call[0].IsNone ? call.Defer("time_with_now", call.Function!, Clock)
            : DateFormat.Write(call.Meter, "%a %b %e %H:%M:%S %Y", Read(ref call, 0)) },
        { "ctime", "seconds=None, /", (ref NativeCall call) =>
            call[0].IsNone ? call.Defer("time_with_clock", call.Function!, Clock)
            : DateFormat.Write(
                call.Meter, "%a %b %e %H:%M:%S %Y", new DateTimeObject(DateTimeMembers.FromTimestamp(call[0]))) },
        { "struct_time", FieldTuple.TimeType },
        { "timezone", 0 },
        { "altzone", 0 },
        { "daylight", 0 },
        { "tzname", new TupleObject("UTC", "UTC") },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable> { [FieldTuple.TimeType] = FieldTuple.TimeTable },
    };

    private static Value Sleep(ref NativeCall call)
    {
        double seconds = call.Float(0);
        if (seconds < 0) return call.Raise(ErrorKind.ValueError, "sleep length must be non-negative");
        if (double.IsNaN(seconds)) return call.Raise(ErrorKind.ValueError, "Invalid value NaN (not a number)");
        // CPython counts nanoseconds in 64 bits.
        if (seconds > long.MaxValue / 1e9)
            return call.Raise(ErrorKind.OverflowError, "timestamp out of range for platform time_t");
        return seconds == 0 ? Value.None : call.Ask(new TupleObject(SleepFunction, new TupleObject([(Value)seconds])));
    }

    private static Value Split(ref NativeCall call) =>
        call[0].IsNone ? call.Defer("time_with_clock", call.Function!, Clock)
        : FieldTuple.Of(
            new DateTimeObject(DateTimeMembers.FromTimestamp(call[0]) / DurationObject.Second * DurationObject.Second),
            0);

    private static DateTimeObject Read(ref NativeCall call, int index)
    {
        if (call[index].Ref is not TupleObject { Count: 9 } parts)
            throw Refusal.Type("Tuple or struct_time argument required");
        var numbers = new long[6];
        for (int part = 0; part < numbers.Length; part++)
            numbers[part] = parts[part].IsInteger ? parts[part].Bits : throw Refusal.Type("an integer is required");
        return new DateTimeObject(DayObject.DayOf(numbers[0], numbers[1], numbers[2]) * DurationObject.Day
            + ClockObject.Of(numbers[3], numbers[4], Math.Min(numbers[5], 59), 0));
    }

    private static Value Format(ref NativeCall call) => call[1].IsNone
        ? call.Defer("time_format_now", call.Function!, Clock, call[0])
        : DateFormat.Write(call.Meter, call.Text(0), Read(ref call, 1));
}
