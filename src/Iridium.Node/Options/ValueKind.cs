using System.Globalization;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Options;

/// <summary>The type of a key's value, inferred from its default.</summary>
/// <param name="Name">A description for errors, such as <c>a whole number</c>.</param>
/// <param name="Standard">The default, formatted for errors.</param>
/// <param name="Accepts">Returns whether a value has this type.</param>
internal sealed record ValueKind(string Name, string Standard, Func<HoconValue, bool> Accepts)
{
    /// <param name="standard">The key's default value.</param>
    /// <param name="isOurs">
    /// Whether the key is Iridium's. Akka.NET's switches may also take a number or a duration.
    /// </param>
    /// <returns><see langword="null"/> if any value is accepted.</returns>
    public static ValueKind? Of(Akka.Configuration.Hocon.HoconValue standard, bool isOurs)
    {
        if (standard.IsObject())
            return new("an object in braces", "an object", value => value is HoconValue.Object);
        // Akka.NET does not report an empty list that is followed by a space as an array.
        if (standard.Values.Any(part => part.IsArray()))
            return new("a list in brackets", "a list", value => value is HoconValue.List);
        string text = standard.GetString() ?? "";
        string shown = text.Length > 0 ? text : "empty";
        if (IsFlag(text) && isOurs)
            return Plain("on or off", IsFlag);
        if (IsFlag(text))
            return Plain("on or off", value => IsFlag(value) || IsDuration(value) || IsSize(value));
        if (IsWhole(text))
            return Plain("a whole number", IsWhole);
        if (IsNumber(text))
            return Plain("a number", IsNumber);
        if (IsDuration(text))
            return Plain("a duration such as 5s", value => IsDuration(value) || value is "off" or "infinite");
        if (IsSize(text))
            return Plain("a size such as 64KiB", IsSize);
        return Plain("a word or a quoted string", _ => true);

        ValueKind Plain(string name, Func<string, bool> accepts) =>
            new(name, shown, value =>
                value is HoconValue.Text given && (given.Characters == text || accepts(given.Characters))
            );
    }

    public static string Shown(HoconValue value) =>
        value switch
        {
            HoconValue.Object => "an object",
            HoconValue.List => "a list",
            HoconValue.Text { Characters: "" } => "empty",
            HoconValue.Text text => $"`{Excerpt.Of(text.Characters, 60)}`",
            _ => "unknown",
        };

    private static bool IsFlag(string text) => text is "on" or "off" or "true" or "false" or "yes" or "no";

    private static bool IsWhole(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static bool IsNumber(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    private static bool IsDuration(string text) => HasUnit(text, value => value.GetTimeSpan());

    private static bool IsSize(string text) => HasUnit(text, value => value.GetByteSize());

    /// <summary>Asks Akka.NET, which is going to read the value. The sign is left to the check of ranges.</summary>
    private static bool HasUnit(string text, Action<Akka.Configuration.Hocon.HoconValue> read)
    {
        if (text.TrimStart('-') is not [>= '0' and <= '9', ..] amount)
            return false;
        var value = new Akka.Configuration.Hocon.HoconValue();
        value.AppendValue(new Akka.Configuration.Hocon.HoconLiteral { Value = amount });
        try
        {
            read(value);
            return true;
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            return false;
        }
    }
}
