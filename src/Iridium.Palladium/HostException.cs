namespace Iridium.Palladium;

/// <summary>
/// The exception that a host function throws to tell the program why it failed. The call raises a <c>HostError</c> with
/// this message. For any other exception, the program sees only that the function failed.
/// </summary>
/// <param name="message">The message that the program sees.</param>
/// <param name="cause">The underlying exception, which the program does not see.</param>
public sealed class HostException(string message, Exception? cause = null) : Exception(message, cause);
