namespace Iridium.Palladium;

/// <summary>The exception thrown when the script has no function with the requested name.</summary>
/// <param name="function">The requested name.</param>
/// <param name="message">The error message.</param>
public sealed class MissingFunctionException(string function, string message) : PythonException(message)
{
    /// <summary>The requested function name.</summary>
    public string Function => function;
}
