using Iridium.Vm.Execution;

namespace Iridium.Palladium;

/// <summary>The exception thrown when a call is aborted because it exceeded a limit.</summary>
/// <param name="limit">The name of the property in <see cref="Limits"/>.</param>
/// <param name="message">What happened and which setting to change.</param>
public sealed class LimitException(string limit, string message) : PythonException(message)
{
    /// <summary>The name of the exceeded limit's property in <see cref="Limits"/>.</summary>
    public string Limit => limit;

    /// <summary>
    /// The file, number and text of the line that was running, followed by the message. It is empty if no line is
    /// known.
    /// </summary>
    public string Traceback
    {
        get => field ?? (Location.Length > 0 ? $"{Location}{Message}\n" : "");
        internal init;
    }

    /// <summary>The first line of <see cref="Traceback"/>, for a host that has its own message.</summary>
    internal string Location { get; init; } = "";

    /// <summary>The machine's limit that was exceeded; None for the fuel or the time of a call.</summary>
    internal Fault Fault { get; init; }
}
