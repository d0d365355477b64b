using System.Collections.Immutable;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Dates;

namespace Iridium.Palladium.Code;

/// <summary>One <c>setting()</c> of a module. Its values are JSON, as <see cref="Fit"/> returns them.</summary>
/// <param name="Type">The name of one of <see cref="Classes"/>: that of the value, or of a list's items.</param>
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

    /// <summary>The types that a setting can have, each with its module.</summary>
    public static readonly ImmutableArray<string> Classes =
    [
        "builtins.str",
        "builtins.int",
        "builtins.float",
        "builtins.bool",
        "decimal.Decimal",
        "iridium.Url",
        "zoneinfo.ZoneInfo",
        "datetime.time",
    ];

    /// <summary>Whether its value cannot be <see cref="Empty"/>. Its default can, and then needs a choice.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The least that the value, or each item, can be; null if there is no bound.</summary>
    public string? Minimum { get; init; }

    /// <summary>The most that the value, or each item, can be; null if there is no bound.</summary>
    public string? Maximum { get; init; }

    /// <summary>The value that a deployment has been given; null if it follows the default.</summary>
    public string? Chosen { get; init; }

    public string Value => Chosen ?? Default;

    /// <summary>The default of a setting that declares none.</summary>
    public string Empty =>
        IsList ? "[]"
        : Type is "str" or "Url" ? "\"\""
        : "null";

    /// <summary>
    /// What code reads while nothing has been chosen. A test imports its module before it chooses values, and
    /// <c>AT.hour</c> in a decorator would fail for None.
    /// </summary>
    public string StandIn =>
        Default != "null"
            ? Default
            : Choices.FirstOrDefault()
                ?? Minimum
                ?? Maximum
                ?? Type switch
                {
                    "bool" => "false",
                    "ZoneInfo" => "\"UTC\"",
                    "time" => "\"00:00\"",
                    _ => "1",
                };

    /// <summary>The setting that an item of the list, a choice or a bound must fit.</summary>
    private Setting Item => this with { IsList = false, IsRequired = false, Choices = [] };

    /// <summary>The characters of JSON in its choices, its default and its chosen value.</summary>
    public long Length => Choices.Sum(choice => (long)choice.Length) + Default.Length + (Chosen?.Length ?? 0);

    /// <summary>Whether it keeps the compiler's rules. One from a worker or an archive need not.</summary>
    public bool IsValid =>
        Name.Length is > 0 and <= MaxNameLength
        && Description.Length <= MaxDescriptionLength
        && Classes.Any(one => one.Split('.')[1] == Type)
        && Choices.Length <= MaxChoices
        && Choices.Concat([Minimum, Maximum]).All(item => item is null || Item.Fit(item) == item)
        && (Fit(Default) == Default || IsRequired && Default == Empty)
        && (Chosen is null || Fit(Chosen) == Chosen);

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
                "Url" => "a web address such as https://example.com/orders, without a user or a password",
                "ZoneInfo" => "a time zone such as Europe/Berlin",
                "time" => (Minimum ?? Maximum) is null ? "a time of day such as 08:30" : "a time of day",
                _ => (Minimum ?? Maximum) is null ? "a decimal number such as 2.50" : "a decimal number",
            };
            item += (Minimum?.Trim('"'), Maximum?.Trim('"')) switch
            {
                (null, null) => "",
                (var least, null) => $" of at least {least}",
                (null, var most) => $" of at most {most}",
                var (least, most) => $" from {least} to {most}",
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

    /// <summary>Compares numbers, or times of day, as JSON or without their quotes. A null bound is none.</summary>
    public static bool IsWithin(string value, string? minimum, string? maximum) =>
        (minimum is null || KeyOf(value).CompareTo(KeyOf(minimum)) >= 0)
        && (maximum is null || KeyOf(value).CompareTo(KeyOf(maximum)) <= 0);

    /// <summary>Returns the one form in which a value is stored and compared; null if it does not fit.</summary>
    public string? Fit(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            string? fitted = IsList ? FitList(document.RootElement) : FitOne(document.RootElement);
            return fitted?.Length <= MaxValueLength && !IsMissing(fitted) ? fitted : null;
        }
        // The latter is for a string with an unpaired surrogate.
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Says why a value does not fit, to follow the setting's name.</summary>
    public string Explain(string json) =>
        IsMissing(json) ? "is required"
        : json.Length > MaxValueLength
            ? FormattableString.Invariant($"must be {Expected}, with at most {MaxValueLength:N0} characters as JSON")
        : $"must be {Expected}, not {Excerpt.Of(json)}";

    /// <summary>Returns whether a value leaves a required setting empty, or has only spaces.</summary>
    public bool IsMissing(string json) => IsRequired && json.Replace(" ", "") == Empty;

    /// <summary>Orders 08:30 as 8.30. A double has the range, and a decimal the digits that 2^53 + 1 needs.</summary>
    private static (double, decimal) KeyOf(string json)
    {
        string text = json.Trim('"').Replace(':', '.');
        _ = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double rough);
        _ = decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal exact);
        return (rough, exact);
    }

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
        FitType(item) is { } fitted && IsWithin(fitted, Minimum, Maximum) ? fitted : null;

    private string? FitType(JsonElement item) =>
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
            ("Url", JsonValueKind.String) => FitUrl(item.GetString()!),
            ("ZoneInfo", JsonValueKind.String) when RegionZone.Find(item.GetString()!) is { } zone => Quote(zone.Key),
            // A TimeOnly and Python's str() both write the seconds.
            // .NET reads 24:00 as 00:00, and Python has no such time.
            ("time", JsonValueKind.String)
                when item.GetString() is not ['2', '4', ..]
                    && TimeOnly.TryParseExact(
                        item.GetString(),
                        ["H:mm", "H:mm':00'"],
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.None,
                        out TimeOnly time
                    ) => Quote(time.ToString("HH:mm", CultureInfo.InvariantCulture)),
            _ => null,
        };

    /// <summary>
    /// Whoever can read the deployment sees the address, so it has no password. <see cref="Uri"/> would also repair
    /// spaces and backslashes, with which a script could see another host than the one that was checked.
    /// </summary>
    private string? FitUrl(string text)
    {
        bool isAddress =
            !text.Any(letter => letter is <= ' ' or '\\')
            && Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "http" or "https", UserInfo: "" };
        return isAddress || text.Length == 0 && !IsList ? Quote(text) : null;
    }

    /// <summary>Keeps the digits as they are written, because 2.50 prints differently from 2.5.</summary>
    private static string? FitDecimal(string text)
    {
        string unsigned = text is ['-' or '+', .. var rest] ? rest : text;
        string digits = string.Concat(unsigned.Split('.', 2));
        return digits.Length is > 0 and <= 100 && digits.All(char.IsAsciiDigit) ? $"\"{text}\"" : null;
    }
}
