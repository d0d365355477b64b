using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Iridium.Actors;

/// <summary>The rules for names of tenants, deployments, instances and functions, and for idempotency keys.</summary>
internal static class Names
{
    /// <summary>Keeps names small enough to be database keys, and to be validated on the stack.</summary>
    public const int MaxBytes = 256;

    /// <summary>The program that holds a tenant's <c>kv</c> values.</summary>
    public const string KvProgram = InternalPrefix + "kv";

    private const string InternalPrefix = "iridium.";

    /// <summary>Bounds a name that is part of the id of each of the tenant's programs.</summary>
    private const int MaxTenantLength = 128;

    /// <summary>Keeps the names of secrets and webhooks short, because they appear in URLs.</summary>
    private const int MaxLabelLength = 64;

    private static readonly SearchValues<char> TenantCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-@"
    );

    public static void ValidateTenant(string tenant, string parameter)
    {
        ArgumentNullException.ThrowIfNull(tenant, parameter);
        bool isValid =
            tenant is not ("" or "." or "..")
            && tenant.Length <= MaxTenantLength
            && !tenant.AsSpan().ContainsAnyExcept(TenantCharacters);
        if (!isValid)
            throw new ArgumentException(
                $"A tenant's name must be 1 to {MaxTenantLength} of A-Z a-z 0-9 . _ - @, and not '.' or '..'.",
                parameter
            );
    }

    /// <summary>Returns whether a text can name a shared worker or a secret.</summary>
    public static bool IsLabel(string text) =>
        text is not ("" or "." or "..")
        && text.Length <= MaxLabelLength
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-');

    /// <param name="subject">What the text names, as the start of a sentence.</param>
    public static void ValidateLabel(string text, string parameter, string subject)
    {
        ArgumentNullException.ThrowIfNull(text, parameter);
        if (!IsLabel(text))
            throw new ArgumentException($"{subject} must be 1 to {MaxLabelLength} of A-Z a-z 0-9 . _ -.", parameter);
    }

    /// <summary>
    /// Returns why a program cannot be deployed, started, called or ended, if the node runs it for a module of its own;
    /// otherwise null.
    /// </summary>
    public static string? FindInternalUse(string program) =>
        program.StartsWith(InternalPrefix, StringComparison.Ordinal)
            ? $"'{program}' is reserved: names that start with '{InternalPrefix}' belong to the node's own programs, "
                + "which only its modules can use."
            : null;

    public static void ValidateDeployment(string name, string parameter)
    {
        ValidateKey(name, parameter, "name");
        if (name.Length == 0)
            throw new ArgumentException("The name must not be empty.", parameter);
        if (name.Contains('/'))
            throw new ArgumentException(
                $"The name '{name}' must not contain a slash. Pass the instance's key separately.",
                parameter
            );
    }

    public static void ValidateKey(string key, string parameter, string what = "key")
    {
        ValidateText(key, parameter, what);
        if (key is "." or "..")
            throw new ArgumentException($"The {what} must not be '.' or '..', which URLs cannot express.", parameter);
    }

    /// <summary>Validates a function's name or an idempotency key.</summary>
    public static void ValidateNonEmpty(string text, string parameter, string what)
    {
        ValidateText(text, parameter, what);
        if (text.Length == 0)
            throw new ArgumentException($"The {what} must not be empty.", parameter);
    }

    private static void ValidateText(string text, string parameter, string what)
    {
        ArgumentNullException.ThrowIfNull(text, parameter);
        switch (Utf8.FromUtf16(text, stackalloc byte[MaxBytes], out _, out _, replaceInvalidSequences: false))
        {
            case OperationStatus.DestinationTooSmall:
                throw new ArgumentException(
                    $"The {what} is {Encoding.UTF8.GetByteCount(text):N0} bytes of UTF-8; the limit is {MaxBytes}.",
                    parameter
                );
            case OperationStatus.InvalidData:
                throw new ArgumentException($"The {what} must not contain an unpaired surrogate.", parameter);
        }
        foreach (char character in text)
        {
            if (char.IsControl(character))
                throw new ArgumentException(
                    $"The {what} must not contain control characters; it contains U+{(int)character:X4}.",
                    parameter
                );
        }
    }
}
