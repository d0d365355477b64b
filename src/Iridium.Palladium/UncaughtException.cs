namespace Iridium.Palladium;

/// <summary>
/// The exception thrown when a program raises an exception and does not catch it. The message is Python's, such as
/// <c>KeyError: 'country'</c>.
/// </summary>
/// <param name="type">The name of the Python exception class, such as <c>KeyError</c>.</param>
/// <param name="message">The class name and the exception's message.</param>
/// <param name="traceback">The traceback, with source lines and their values.</param>
/// <param name="cause">The exception from a host function, if that was the cause.</param>
public sealed class UncaughtException(string type, string message, string traceback, Exception? cause = null)
    : PythonException(message, cause)
{
    /// <summary>The name of the Python exception class, such as <c>KeyError</c>.</summary>
    public string Type => type;

    /// <summary>The Python traceback, with source lines and their values.</summary>
    public string Traceback => traceback;

    /// <inheritdoc/>
    public override string ToString() => $"{base.ToString()}\n{traceback}";
}
