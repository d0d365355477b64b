namespace Iridium.Palladium;

/// <summary>The exception thrown when a call is aborted because it exceeded a limit.</summary>
/// <param name="limit">The name of the property in <c>Limits</c>.</param>
/// <param name="message">What happened and which setting to change.</param>
public sealed class LimitException(string limit, string message) : PythonException(message)
{
    /// <summary>The name of the exceeded limit's property in <c>Limits</c>.</summary>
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

    /// <summary>The machine's <c>Fault</c> as a number; 0 for the fuel or the time of a call.</summary>
    internal int FaultCode { get; init; }
}
