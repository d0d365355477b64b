namespace Iridium.Palladium;

/// <summary>The exception thrown when a call is aborted because it exceeded a limit.</summary>
/// <param name="limit">The name of the property in <see cref="Limits"/>.</param>
/// <param name="message">What happened and which setting to change.</param>
public sealed class LimitException(string limit, string message) : PythonException(message)
{
    /// <summary>The name of the exceeded limit's property in <see cref="Limits"/>.</summary>
    public string Limit => limit;
}
