namespace Iridium.Palladium;

/// <summary>The base class of the exceptions thrown when a script cannot be started or a call fails.</summary>
/// <param name="message">The error message.</param>
/// <param name="cause">The underlying exception, if any.</param>
public abstract class PythonException(string message, Exception? cause = null) : Exception(message, cause);
