using System.Globalization;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Http;

/// <summary>Durations as requests write them.</summary>
internal static class Duration
{
    /// <summary>Longer durations overflow dates.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromDays(36_500);

    /// <param name="name">What the text is, for the error.</param>
    /// <exception cref="ApiProblem">The text is not a duration from zero to <paramref name="max"/>.</exception>
    public static TimeSpan Parse(string text, string name, TimeSpan max)
    {
        string digits = text.TrimEnd("mshd".ToCharArray());
        double unit = text[digits.Length..] switch
        {
            "ms" => 0.001,
            "s" or "" => 1,
            "m" => 60,
            "h" => 3600,
            "d" => 86_400,
            _ => double.NaN,
        };
        if (
            !double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double count)
            || !(count * unit >= 0)
        )
            throw ApiProblem.BadRequest(
                $"'{name}' must be a duration such as 500ms, 30s, 5m, 2h or 7d, not '{ApiRequest.Shorten(text)}'."
            );
        return count * unit <= max.TotalSeconds
            ? TimeSpan.FromSeconds(count * unit)
            : throw ApiProblem.BadRequest(
                $"'{name}' must be at most {(max.Days > 0 ? $"{max.Days}d" : $"{max.TotalMinutes}m")}."
            );
    }
}
