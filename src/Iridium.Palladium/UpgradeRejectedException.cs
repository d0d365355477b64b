namespace Iridium.Palladium;

/// <summary>A program could not be upgraded, and continues on its old version exactly as it was.</summary>
/// <param name="message">What failed, where, and what to do next.</param>
/// <param name="traceback">The traceback if Python code raised an exception; otherwise empty.</param>
public sealed class UpgradeRejectedException(string message, string traceback = "") : PythonException(message)
{
    /// <summary>The traceback if top-level code or a migration raised an exception; otherwise empty.</summary>
    public string Traceback { get; } = traceback;
}
