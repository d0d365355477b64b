using System.Globalization;

namespace Iridium.Node.Options;

/// <summary>What a key's value must look like, which its default tells.</summary>
/// <param name="Name">For people, such as <c>a whole number</c>.</param>
/// <param name="Standard">The default, as people read it.</param>
/// <param name="Accepts">Whether a value is of this kind.</param>
internal sealed record ValueKind(string Name, string Standard, Func<HoconValue, bool> Accepts)
{
    private static readonly string[] DurationUnits =
    [
        "ns", "nanos", "nanosecond", "nanoseconds", "us", "micros", "microsecond", "microseconds", "ms", "millis",
        "millisecond", "milliseconds", "s", "second", "seconds", "m", "minute", "minutes", "h", "hour", "hours", "d",
        "day",
        "days",
    ];

    private static readonly string[] SizeUnits =
    [
        "b", "byte", "bytes", "k", "kb", "kib", "m", "mb", "mib", "g", "gb", "gib",
    ];

    /// <param name="standard">The default.</param>
    /// <param name="isOurs">Akka.NET's own switches may take a number or a time where they are on.</param>
    /// <returns>Null when any value will do.</returns>
    public static ValueKind? Of(Akka.Configuration.Hocon.HoconValue standard, bool isOurs)
    {
        if (standard.IsObject()) return new("an object in braces", "an object", value => value is HoconValue.Object);
        // An empty list with a space behind it is no array to Akka.NET.
        if (standard.Values.Any(part => part.IsArray()))
            return new("a list in brackets", "a list", value => value is HoconValue.List);
        string text = standard.GetString() ?? "";
        string shown = text.Length > 0 ? text : "empty";
        if (IsFlag(text) && isOurs) return Plain("on or off", IsFlag);
        if (IsFlag(text)) return Plain("on or off", value => IsFlag(value) || IsDuration(value) || IsSize(value));
        if (IsWhole(text)) return Plain("a whole number", IsWhole);
        if (IsNumber(text)) return Plain("a number", IsNumber);
        if (IsDuration(text))
            return Plain("a duration such as 5s", value => IsDuration(value) || value is "off" or "infinite");
        if (IsSize(text)) return Plain("a size such as 64KiB", IsSize);
        return Plain("one word, or a text in quotes", _ => true);

        ValueKind Plain(string name, Func<string, bool> accepts) =>
            new(name, shown,
                value => value is HoconValue.Text given && (given.Characters == text || accepts(given.Characters)));
    }

    public static string Shown(HoconValue value) => value switch
    {
        HoconValue.Object => "an object",
        HoconValue.List => "a list",
        HoconValue.Text { Characters: "" } => "empty",
        HoconValue.Text text => $"`{(text.Characters.Length > 60 ? text.Characters[..60] + "…" : text.Characters)}`",
        _ => "unknown",
    };

    private static bool IsFlag(string text) => text is "on" or "off" or "true" or "false" or "yes" or "no";

    private static bool IsWhole(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static bool IsNumber(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    private static bool IsDuration(string text) => IsNumber(text) || HasUnit(text, DurationUnits);

    private static bool IsSize(string text) => IsNumber(text) || HasUnit(text, SizeUnits);

    private static bool HasUnit(string text, string[] units)
    {
        int letter = text.AsSpan().IndexOfAnyInRange('A', 'z');
        return letter > 0 && IsNumber(text[..letter].Trim())
            && units.Contains(text[letter..].Trim(), StringComparer.OrdinalIgnoreCase);
    }
}
