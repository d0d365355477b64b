using System.Globalization;

namespace Iridium.Vm.Execution;

/// <summary>The kind of a <see cref="VmEvent"/>. The host records events because machines have no clock.</summary>
internal enum VmEventKind
{
    /// <summary>The program started.</summary>
    Start,

    /// <summary>The program ended without a fault.</summary>
    GracefulStop,

    /// <summary>The program ended with a fault.</summary>
    Crash,
}

/// <summary>A lifecycle event of a run.</summary>
/// <param name="Code">The exit code, or 0 for a start.</param>
internal sealed record VmEvent(Guid Id, DateTimeOffset Time, VmEventKind Kind, int Code)
{
    /// <summary>Creates the event for the start of a program.</summary>
    public static VmEvent Started(Machine machine, DateTimeOffset time) => new(machine.Id, time, VmEventKind.Start, 0);

    /// <summary>Creates the event for a result that ended a program.</summary>
    public static VmEvent Ended(Machine machine, RunResult result, DateTimeOffset time) =>
        new(machine.Id, time, result.Stop == Stop.Crashed ? VmEventKind.Crash : VmEventKind.GracefulStop, result.Code);

    /// <summary>Formats the event as one line, with its time in UTC.</summary>
    public string ToText()
    {
        string time = Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        return Kind == VmEventKind.Start ? $"{time} {Id} Start" : $"{time} {Id} {Kind} {{ code: {Code} }}";
    }
}
