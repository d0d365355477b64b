namespace Iridium.Palladium;

/// <summary>
/// A value of the program cannot be copied to the host: it does not fit the requested type, is not plain data, contains
/// itself, or is too large. The call itself has completed, and its changes to the program's variables remain.
/// </summary>
/// <param name="message">Which value, and why.</param>
/// <param name="cause">The error of the conversion.</param>
public sealed class InvalidResultException(string message, Exception? cause = null) : PythonException(message, cause);
