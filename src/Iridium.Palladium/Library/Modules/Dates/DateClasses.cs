using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Support for user-defined subclasses of the date and time types and of <c>tzinfo</c>.</summary>
internal static class DateClasses
{
    /// <summary>Completes a call of <c>__new__</c>, or a call whose result always has the built-in type.</summary>
    public static Value Complete(ref NativeCall call, LibraryObject made)
    {
        Payloads.WithClass(ref call, made);
        return made switch
        {
            DateTimeObject { Zone: ProgramZone zone } => zone.QueryZone(ref call, made),
            TimeObject { Zone: ProgramZone zone } => zone.QueryZone(ref call, made),
            _ => made,
        };
    }

    /// <summary>
    /// Completes a call with an instance of the class of <c>self</c> or <c>cls</c>, created by that class's
    /// constructor.
    /// </summary>
    public static Value CompleteAsSubclass(ref NativeCall call, LibraryObject made) =>
        CompleteAsSubclass(ref call, ClassOf(ref call), made);

    [Bounded("There are at most eight arguments.")]
    public static Value CompleteAsSubclass(ref NativeCall call, ClassObject type, LibraryObject made)
    {
        if (type.IsBuiltIn)
            return Complete(ref call, made);
        List<Value> parts = made is DayObject { Date: var date } ? [date.Year, date.Month, date.Day] : [];
        var named = new DictObject(call.Heap);
        if ((made is DateTimeObject moment ? moment.Clock : made) is TimeObject clock)
        {
            (long second, long fraction) = Math.DivRem(clock.Microseconds, TimeDeltaObject.Second);
            parts.AddRange([second / 3600, second / 60 % 60, second % 60, fraction, ZoneMembers.Of(clock.Zone)]);
            if (clock.IsSecond)
                named.Set(call.Heap, "fold", 1);
        }
        return call.Machine.Continuation.CallWith(type, named, [.. parts]);
    }

    /// <summary>Completes a call with an instant converted to a time zone.</summary>
    public static Value InZone(ref NativeCall call, long utc, ZoneObject zone) =>
        zone is ProgramZone
            ? call.Defer(
                "datetime_in_zone",
                ClassOf(ref call),
                new DateTimeObject(DateTimeObject.Check(utc)),
                zone.Visible
            )
            : CompleteAsSubclass(ref call, DateTimeObject.FromUtc(utc, zone));

    /// <summary>Completes a call of <c>__repr__</c>.</summary>
    [Bounded("Callers pass a few numbers, and the names of classes and zones are limited.")]
    public static Value Describe(ref NativeCall call, string fields, ZoneObject? zone = null, string last = "")
    {
        ClassObject type = ClassOf(ref call);
        string start = $"{(type.IsBuiltIn ? type.FullName : type.Name)}({fields}";
        return zone is ProgramZone
            ? call.Defer("datetime_describe", call.NewString(start), zone.Visible, last)
            : call.NewString(
                zone is null ? $"{start}{last})" : $"{start}, tzinfo={ZoneMembers.Describe(call.Meter, zone)}{last})"
            );
    }

    /// <summary>
    /// Quotes the start of a string, and charges for the characters that have to be classified one by one.
    /// </summary>
    [Bounded("Literals.Of truncates.")]
    public static string Quote(Meter meter, string text)
    {
        string literal = Literals.Of(text);
        meter.Loop(literal.Length);
        return literal;
    }

    /// <summary><c>__format__</c> calls <c>strftime</c> or <c>str</c>, including overrides.</summary>
    public static Value Format(ref NativeCall call) =>
        call.String(1).Length == 0
            ? call.Call(call.Machine.Members.FindMember(call[0], "__str__"), call[0])
            : call.Call(call.Machine.Members.FindMember(call[0], "strftime"), call[0], call[1]);

    /// <summary>
    /// Completes a call of <c>__str__</c> for an instance of a subclass, which can override <c>isoformat</c>.
    /// </summary>
    public static Value CallIsoFormat(ref NativeCall call) =>
        call[0].Ref is DateTimeObject
            ? call.Call(call.Machine.Members.FindMember(call[0], "isoformat"), call[0], " ")
            : call.Call(call.Machine.Members.FindMember(call[0], "isoformat"), call[0]);

    private static ClassObject ClassOf(ref NativeCall call) => call[0].Ref as ClassObject ?? Classes.Of(call[0]);
}
