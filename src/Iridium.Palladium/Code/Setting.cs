using System.Collections.Immutable;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Code;

/// <summary>One <c>setting()</c> of a module. Its values are JSON, as <see cref="Fit"/> returns them.</summary>
/// <param name="Type">One of <see cref="Types"/>: that of the value, or of a list's items.</param>
/// <param name="Choices">The values of a <c>Literal</c>; otherwise empty.</param>
internal sealed record Setting(
    string Name,
    string Description,
    string Type,
    bool IsList,
    ImmutableArray<string> Choices,
    string Default
)
{
    /// <summary>The most that a version can have. Every list of deployments reads and returns them.</summary>
    public const int Max = 50;

    public const int MaxNameLength = 100,
        MaxDescriptionLength = 500,
        MaxChoices = 500;

    /// <summary>In characters of JSON. Each instance has a copy of each value.</summary>
    public const int MaxValueLength = 10_000;

    /// <summary>
    /// The most <see cref="Length"/> of all settings of a version. A type alias repeats its choices in each setting, so
    /// a short source could otherwise make every list of deployments decode megabytes for each.
    /// </summary>
    public const int MaxTotalLength = 100_000;

    /// <summary>
    /// Code asks for the value of its nth setting as for the argument with this index minus n. Environment variables
    /// have the indexes from -1 on, so a host without settings answers that there is none, and the default applies.
    /// </summary>
    public const int FirstIndex = -1_000_000;

    public static readonly ImmutableArray<string> Types = ["str", "int", "float", "bool", "Decimal"];

    /// <summary>The value that a deployment has been given; null if it follows the default.</summary>
    public string? Chosen { get; init; }

    public string Value => Chosen ?? Default;

    /// <summary>The characters of JSON in its choices, its default and its chosen value.</summary>
    public long Length => Choices.Sum(choice => (long)choice.Length) + Default.Length + (Chosen?.Length ?? 0);

    /// <summary>Whether it keeps the compiler's rules. One from a worker or an archive need not.</summary>
    public bool IsValid =>
        Name.Length is > 0 and <= MaxNameLength
        && Description.Length <= MaxDescriptionLength
        && Types.Contains(Type)
        && Choices.Length <= MaxChoices
        && Choices.All(choice => (this with { IsList = false, Choices = [] }).Fit(choice) == choice)
        && Fit(Default) == Default
        && Fit(Value) == Value;

    /// <summary>Describes the values that fit, to follow "must be".</summary>
    public string Expected
    {
        get
        {
            string item = Type switch
            {
                _ when !Choices.IsEmpty => $"one of {Excerpt.Of(string.Join(", ", Choices), 300)}",
                "str" => "a string",
                "int" => "a whole number",
                "float" => "a number",
                "bool" => "true or false",
                _ => "a decimal number such as 2.50",
            };
            return IsList ? $"a list in which each item is {item}" : item;
        }
    }

    /// <returns>Null if the text has an unpaired surrogate.</returns>
    public static string? Quote(string text)
    {
        try
        {
            return $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the one form in which a value is stored and compared; null if it does not fit.</summary>
    public string? Fit(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            string? fitted = IsList ? FitList(document.RootElement) : FitOne(document.RootElement);
            return fitted?.Length <= MaxValueLength ? fitted : null;
        }
        // The latter is for a string with an unpaired surrogate.
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Says why a value does not fit, to follow the setting's name.</summary>
    public string Explain(string json) =>
        json.Length > MaxValueLength
            ? FormattableString.Invariant($"must be {Expected}, with at most {MaxValueLength:N0} characters as JSON")
            : $"must be {Expected}, not {Excerpt.Of(json)}";

    private string? FitList(JsonElement list)
    {
        if (list.ValueKind != JsonValueKind.Array || list.GetArrayLength() > MaxValueLength)
            return null;
        string?[] items = [.. list.EnumerateArray().Select(FitItem)];
        bool fits = !items.Contains(null) && (Choices.IsEmpty || !items.Except(Choices).Any());
        return fits ? $"[{string.Join(',', items)}]" : null;
    }

    private string? FitOne(JsonElement item) =>
        FitItem(item) is { } fitted && (Choices.IsEmpty || Choices.Contains(fitted)) ? fitted : null;

    private string? FitItem(JsonElement item) =>
        (Type, item.ValueKind) switch
        {
            ("str", JsonValueKind.String) => Quote(item.GetString()!),
            ("bool", JsonValueKind.True or JsonValueKind.False) => item.GetRawText(),
            ("int", JsonValueKind.Number) when item.TryGetInt64(out long whole) => whole.ToString(
                CultureInfo.InvariantCulture
            ),
            ("float", JsonValueKind.Number) when item.TryGetDouble(out double real) && double.IsFinite(real) =>
                real.ToString("R", CultureInfo.InvariantCulture),
            ("Decimal", JsonValueKind.Number) => FitDecimal(item.GetRawText()),
            ("Decimal", JsonValueKind.String) => FitDecimal(item.GetString()!),
            _ => null,
        };

    /// <summary>Keeps the digits as they are written, because 2.50 prints differently from 2.5.</summary>
    private static string? FitDecimal(string text)
    {
        string unsigned = text is ['-' or '+', .. var rest] ? rest : text;
        string digits = string.Concat(unsigned.Split('.', 2));
        return digits.Length is > 0 and <= 100 && digits.All(char.IsAsciiDigit) ? $"\"{text}\"" : null;
    }
}
