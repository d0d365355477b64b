using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Iridium.Actors;

/// <summary>
/// Identifies one call, so that its result can be retrieved later with <c>IIridiumClient.GetResultAsync</c>.
/// </summary>
/// <remarks>The string form is opaque and safe in URLs and shells. It does not contain the tenant.</remarks>
public sealed record CallId
{
    private const string Prefix = "call_";

    internal CallId(string program, string key)
    {
        Program = program;
        Key = key;
    }

    /// <summary>The name of the program that was called.</summary>
    public string Program { get; }

    /// <summary>Identifies the call within its program.</summary>
    internal string Key { get; }

    /// <summary>Returns the id that a call with an idempotency key has, before any node has seen the call.</summary>
    internal static CallId Of(ProgramId program, string idempotencyKey) => new(program.Name, $"k{idempotencyKey}");

    /// <summary>Converts the string form of a call id.</summary>
    /// <param name="text">A string that <see cref="ToString"/> returned.</param>
    /// <exception cref="FormatException">The string is not a call id.</exception>
    public static CallId Parse(string text) =>
        TryParse(text, out CallId? id)
            ? id
            : throw new FormatException($"This is not a call id. Pass the whole id, which starts with '{Prefix}'.");

    /// <summary>Tries to convert the string form of a call id.</summary>
    /// <param name="text">The string to convert.</param>
    /// <param name="id">The call id, if the string is one.</param>
    /// <returns>Whether the string is a call id.</returns>
    public static bool TryParse(string? text, [NotNullWhen(true)] out CallId? id)
    {
        id = null;
        if (text is not { Length: < 2048 } || !text.StartsWith(Prefix, StringComparison.Ordinal))
            return false;
        ReadOnlySpan<char> encoded = text.AsSpan(Prefix.Length);
        if (!Base64Url.IsValid(encoded))
            return false;
        if (
            Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded)).Split('\n')
            is not [{ Length: > 0 } program, { Length: > 0 } key]
        )
            return false;
        if (program.Any(char.IsControl) || key.Any(char.IsControl))
            return false;
        id = new CallId(program, key);
        return true;
    }

    /// <summary>Returns the string form, which <see cref="Parse"/> accepts.</summary>
    public override string ToString() => Prefix + Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{Program}\n{Key}"));
}
