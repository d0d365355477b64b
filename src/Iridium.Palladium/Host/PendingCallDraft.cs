using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Host;

/// <summary>What people see of a pending call.</summary>
internal sealed record PendingCallDraft(string Function, JsonElement Arguments, string Description, TimeSpan Timeout)
{
    /// <summary>Bounds a text that is kept with each pending call and shown to people.</summary>
    private const int MaxDescriptionLength = 2000;

    /// <summary>A page of pending calls holds their arguments in memory.</summary>
    private const int MaxArgumentBytes = 128 << 10;

    /// <summary>Readers of JSON take 64 levels by default, and lists and sessions put their own around these.</summary>
    private const int MaxDepth = 32;

    private static readonly JsonSerializerOptions Compact = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>A repeated key could show the approver one value, and give the function another.</summary>
    private static readonly JsonDocumentOptions Strict = new()
    {
        AllowDuplicateProperties = false,
        MaxDepth = MaxDepth,
    };

    /// <summary>
    /// Returns a draft whose texts have escapes for invisible characters, and whose arguments every list can read. A
    /// program chooses them, and one call that cannot be shown would hide all others of its tenant.
    /// </summary>
    /// <param name="description">Null to show the call itself.</param>
    /// <exception cref="HostException">The arguments are too large, or cannot be shown.</exception>
    public static PendingCallDraft Of(string function, JsonElement arguments, string? description, TimeSpan timeout)
    {
        int bytes = Encoding.UTF8.GetByteCount(arguments.GetRawText());
        if (bytes > MaxArgumentBytes)
            throw new HostException(
                $"{function}() was not called: its arguments have {bytes:N0} bytes, and those of a call that waits for "
                    + $"a decision can have {MaxArgumentBytes:N0}. Pass less at once"
            );
        JsonElement shown = Normalize(arguments)
            ?? throw new HostException(
                $"{function}() was not called: the arguments of a call that waits for a decision must be nested at "
                    + $"most {MaxDepth} deep, without unpaired surrogates, repeated keys or numbers beyond the range "
                    + "of a float"
            );
        description = description is null
            ? Invisible.Escape(Describe(function, shown), kept: "")
            : Invisible.Escape(description);
        return new(
            Invisible.Escape(function, kept: ""),
            shown,
            Excerpt.Within(description, MaxDescriptionLength),
            timeout
        );
    }

    /// <returns>The same value without white space and with escapes; null if some reader would fail on it.</returns>
    private static JsonElement? Normalize(JsonElement arguments)
    {
        try
        {
            string text = Invisible.Escape(JsonSerializer.Serialize(arguments, Compact));
            JsonElement shown = JsonElement.Parse(text, Strict);
            return HasOnlyFloats(shown) ? shown : null;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static bool HasOnlyFloats(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject().All(member => HasOnlyFloats(member.Value)),
            JsonValueKind.Array => json.EnumerateArray().All(HasOnlyFloats),
            // A number that is too small reads as zero, and its exponent can still overflow a comparison.
            JsonValueKind.Number => json.GetDouble() is var number
                && (number == 0 ? !json.GetRawText().AsSpan().ContainsAny('e', 'E') : double.IsFinite(number)),
            _ => true,
        };

    private static string Describe(string function, JsonElement arguments)
    {
        IEnumerable<string> shown =
            arguments.ValueKind == JsonValueKind.Object
                ? arguments.EnumerateObject().Select(argument => $"{argument.Name}={argument.Value.GetRawText()}")
                : [arguments.GetRawText()];
        return $"{function}({string.Join(", ", shown)})";
    }
}
