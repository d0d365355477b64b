using Iridium.Palladium.Library.Formatting;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// What <c>send(after=)</c>, <c>send(at=)</c> and <c>schedule()</c> return: a reference to a timer that the runtime
/// keeps.
/// </summary>
/// <param name="program">The program that set the timer, and alone can cancel it.</param>
internal sealed class TimerObject(string program, long number) : LibraryObject(Type), ICompound
{
    private string? _program = program;
    private long _number = number;

    public static ClassObject Type { get; } =
        new("Timer", "iridium", Classes.Object, static () => new TimerObject("", 0));

    public static MemberTable Table { get; } =
        new() { { "cancel", "self, /", (ref call) => call.Object<TimerObject>(0).Cancel(ref call) } };

    public Value Cancel(ref NativeCall call) => ProgramsModule.Ask(ref call, "cancel", _program!, _number);

    /// <summary>Reads a duration.</summary>
    /// <returns>Seconds, or None.</returns>
    public static Value DelayOf(ref NativeCall call, int index, string subject)
    {
        if (call[index].IsNone)
            return Value.None;
        double seconds = call[index].Ref is TimeDeltaObject delta ? (double)delta.Total / 1e6 : call.Float(index);
        return seconds >= 0 && double.IsFinite(seconds)
            ? seconds
            : throw ProgramErrors.Value($"{subject} must be a finite number of seconds, and not negative");
    }

    /// <summary>Reads the argument <c>at</c>. A naive time is in UTC, which is a program's local time zone.</summary>
    /// <returns>Unix microseconds, or None.</returns>
    public static Value TimeOf(Value at) =>
        at.IsNone ? Value.None
        : at.Ref is DateTimeObject time ? time.Utc - DateTimeObject.Epoch
        : throw ProgramErrors.Type($"send(): at= must be a datetime, not {Classes.Of(at).Name}");

    /// <summary>Reads the argument <c>tz</c>.</summary>
    public static Value ZoneOf(Value zone) =>
        zone.Ref switch
        {
            string name => name,
            RegionZone region => region.Key,
            FixedZone { Offset: 0 } => "UTC",
            _ => throw ProgramErrors.Type(
                $"schedule(): tz= must be a name such as 'Europe/Berlin' or a ZoneInfo, not {Classes.Of(zone).Name}"
            ),
        };

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _program);
        fields.Visit(ref _number);
    }

    public void AddParts(Parts parts) => parts.Add($"<timer {_number} of program ").Add(_program!).Add(">");
}
