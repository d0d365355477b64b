using System.Text.Json;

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

    /// <summary>
    /// The public attributes of the Python exception, such as <c>code</c> after <c>self.code = 51</c>. Those that have
    /// no JSON form are left out.
    /// </summary>
    public IReadOnlyDictionary<string, JsonElement> Attributes
    {
        get => field ??= (Serialized is { Length: > 0 } bytes ? ReadAttributes?.Invoke(bytes) : null) ?? [];
        init;
    }

    /// <summary>Decodes <see cref="Serialized"/>, which takes the VM, and which few callers need.</summary>
    internal Func<byte[], Dictionary<string, JsonElement>>? ReadAttributes { get; init; }

    /// <summary>The exception as <c>ExceptionWriter</c> has written it; null if it was not.</summary>
    internal byte[]? Serialized { get; init; }

    /// <summary>The exception itself, and those in its chain and its group.</summary>
    internal IReadOnlyList<FailurePart> Parts { get; init; } = [];

    /// <inheritdoc/>
    public override string ToString() => $"{base.ToString()}\n{traceback}";
}
