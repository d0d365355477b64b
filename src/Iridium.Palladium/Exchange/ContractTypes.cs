using System.Text.Json;

namespace Iridium.Palladium.Exchange;

/// <summary>Reads the types in a <see cref="FunctionContract"/>. A worker can supply any text.</summary>
internal static class ContractTypes
{
    /// <summary>Splits a union or a list of type arguments, but not inside brackets or quotes.</summary>
    public static List<string> Split(string text, char separator)
    {
        List<string> parts = [];
        (int start, int depth, bool isQuoted) = (0, 0, false);
        foreach ((int index, char letter) in text.Index())
        {
            isQuoted ^= letter == '\'';
            if (!isQuoted && letter is '[' or ']')
                depth += letter == '[' ? 1 : -1;
            if (letter != separator || isQuoted || depth > 0)
                continue;
            parts.Add(text[start..index].Trim());
            start = index + 1;
        }
        return [.. parts, text[start..].Trim()];
    }

    public static (string Name, List<string> Arguments) Parse(string type) =>
        type.Split('[', 2) is [var name, [.. var arguments, ']']] ? (name, Split(arguments, ',')) : (type, []);

    /// <summary>Returns a type without <c>| None</c>, which is the only union that .NET has.</summary>
    public static string WithoutNone(string type) =>
        type.EndsWith(" | None", StringComparison.Ordinal) ? type[..^7] : type;

    /// <summary>Returns whether a type is that of a struct in .NET, whose nullability is always known.</summary>
    public static bool ExcludesNone(string type) =>
        Parse(type).Name
            is "bool"
                or "int"
                or "float"
                or "Decimal"
                or "datetime"
                or "date"
                or "time"
                or "timedelta"
                or "Literal";

    /// <summary>Returns the members of a <c>Literal</c>; nothing for any other type.</summary>
    public static List<string> MembersOf(string type) =>
        Parse(type) is ("Literal", var items) ? items.ConvertAll(Unquote) : [];

    private static string Unquote(string item)
    {
        try
        {
            return item.Contains('\\') ? JsonSerializer.Deserialize<string>(item.Replace('\'', '"'))! : item.Trim('\'');
        }
        catch (JsonException)
        {
            return item;
        }
    }
}
