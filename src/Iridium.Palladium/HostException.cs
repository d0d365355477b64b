namespace Iridium.Palladium;

/// <summary>
/// The exception that a host function throws to tell the program why it failed. The call raises a <c>HostError</c> with
/// this message. For any other exception it raises the subclass <c>HostFailure</c>, which says only that the function
/// failed.
/// </summary>
/// <param name="message">The message that the program sees.</param>
/// <param name="cause">The underlying exception, which the program does not see.</param>
public sealed class HostException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>
    /// The subclass of <c>HostError</c> that the program sees; null if the function rejected the call.
    /// </summary>
    internal Vm.Values.ClassObject? Class { get; init; }

    /// <summary>The function's policy, if it retries this failure.</summary>
    internal RetryPolicy? Retry { get; init; }

    /// <inheritdoc cref="Exchange.HostResultData.WasRefused"/>
    internal bool WasRefused { get; init; }

    /// <summary>Returns an exception that the program sees as a <c>PermissionError</c>.</summary>
    internal static HostException Denied(string message) => As("PermissionError", message);

    /// <summary>Returns an exception that the program sees as a built-in one, such as <c>ValueError</c>.</summary>
    internal static HostException As(string type, string message) =>
        new(message) { Class = Vm.Values.Classes.ByName[type] };
}
