using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Formats and parses ISO 8601 dates and times.</summary>
internal static class IsoText
{
    [Bounded("The separator is one code point.")]
    public static string Of(DateTimeObject moment, string separator, string precision) =>
        string.Concat(
            moment.Date.ToString("O", CultureInfo.InvariantCulture),
            separator,
            Time(moment.OfDay, precision),
            moment.Offset is { } offset ? Offset(offset) : ""
        );

    /// <param name="microseconds">The time since midnight.</param>
    /// <param name="precision">Python's <c>timespec</c>.</param>
    /// <exception cref="ProgramError">The precision is unknown.</exception>
    [Bounded("At most 15 characters.")]
    public static string Time(long microseconds, string precision)
    {
        // The round-trip format is HH:mm:ss.fffffff, and far faster than any custom one.
        Span<char> text = stackalloc char[16];
        var time = new TimeOnly(microseconds * TimeSpan.TicksPerMicrosecond);
        time.TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
        int length = precision switch
        {
            "auto" => microseconds % TimeDeltaObject.Second == 0 ? 8 : 15,
            "hours" => 2,
            "minutes" => 5,
            "seconds" => 8,
            "milliseconds" => 12,
            "microseconds" => 15,
            _ => throw ProgramErrors.Value("Unknown timespec value"),
        };
        return text[..length].ToString();
    }

    /// <summary>Formats an offset such as <c>+01:00</c>, with seconds only if they are nonzero.</summary>
    [Bounded("The separator is a colon or empty.")]
    public static string Offset(long offset, string separator = ":")
    {
        long size = Math.Abs(offset);
        long second = size / TimeDeltaObject.Second;
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"{(offset < 0 ? '-' : '+')}{second / 3600:00}{separator}{second / 60 % 60:00}"
        );
        long fraction = size % TimeDeltaObject.Second;
        if (second % 60 != 0 || fraction != 0)
            text += string.Create(CultureInfo.InvariantCulture, $"{separator}{second % 60:00}");
        return fraction == 0 ? text : text + string.Create(CultureInfo.InvariantCulture, $".{fraction:000000}");
    }

    /// <summary>Reads <c>2024-02-29</c>, <c>20240229</c>, <c>2024-W09-4</c> and <c>2024W094</c>.</summary>
    /// <param name="error">The reason, if the form is right but the calendar has no such day.</param>
    /// <exception cref="ProgramError">There is no such week or weekday.</exception>
    public static bool TryParseDate(ReadOnlySpan<char> text, out int dayNumber, out string? error)
    {
        error = null;
        dayNumber = 0;
        if (text.Length < 7 || !TryRead(text, 0, 4, out int year))
            return false;
        int dash = text[4] == '-' ? 1 : 0;
        if (text[4 + dash] == 'W')
        {
            int start = 5 + dash;
            if (!TryRead(text, start, 2, out int week) || week is 0 or > 53)
                return false;
            int weekday = 1;
            if (text.Length > start + 2)
            {
                bool hasWeekdayForm = text.Length == start + 3 + dash && (dash != 1 || text[start + 2] == '-');
                if (!hasWeekdayForm || !TryRead(text, start + 2 + dash, 1, out weekday))
                    return false;
            }
            dayNumber = DayObject.DayOfIsoWeek(year, week, weekday);
            return true;
        }
        bool hasCalendarForm = text.Length == 8 + 2 * dash && (dash != 1 || text[7] == '-');
        if (!hasCalendarForm)
            return false;
        if (!TryRead(text, 4 + dash, 2, out int month) || !TryRead(text, 6 + 2 * dash, 2, out int day))
            return false;
        return DayObject.TryFindDay(year, month, day, out dayNumber, out error);
    }

    /// <summary>Reads <c>10:11:12.5+01:00</c> and shorter forms.</summary>
    /// <exception cref="ProgramError">There is no such time.</exception>
    public static bool TryParseTime(ReadOnlySpan<char> text, out long microseconds, out ZoneObject? zone)
    {
        zone = null;
        // A fraction can have any number of digits, so the grammar alone does not bound the work.
        const int maxLength = 1000;
        microseconds = 0;
        if (text.Length > maxLength)
            return false;
        int sign = text.IndexOfAny('+', '-', 'Z');
        ReadOnlySpan<char> clock = sign < 0 ? text : text[..sign];
        // CPython skips a space before the zone, as git writes it, except after a fraction of fewer than six digits.
        bool hasShortFraction = clock.IndexOfAny('.', ',') is >= 0 and var point && clock.Length - point <= 7;
        if (sign > 0 && clock[^1] == ' ' && !hasShortFraction)
            clock = clock[..^1];
        if (!TryParseParts(clock, out microseconds, out int hour, out int minute, out int second))
            return false;
        long fraction = microseconds;
        microseconds = TimeObject.Of(hour, minute, second, fraction);
        if (sign < 0)
            return true;
        if (text[sign] == 'Z')
        {
            zone = FixedZone.Utc;
            return text.Length == sign + 1;
        }
        if (!TryParseParts(text[(sign + 1)..], out fraction, out hour, out minute, out second))
            return false;
        long offset = ((hour * 60L + minute) * 60 + second) * TimeDeltaObject.Second + fraction;
        if (offset >= TimeDeltaObject.Day)
            throw DateTimeModule.InvalidOffset(TimeDeltaObject.Of(0, offset));
        zone = offset == 0 ? FixedZone.Utc : new FixedZone(text[sign] == '-' ? -offset : offset, null);
        return true;
    }

    /// <summary>Parses a date with an optional time.</summary>
    /// <param name="error">The reason, if the form is right but the calendar has no such day.</param>
    public static bool TryParse(ReadOnlySpan<char> text, out DateTimeObject? moment, out string? error)
    {
        error = null;
        moment = null;
        int end = DateLength(text);
        if (end > text.Length)
            return false;
        long microseconds = 0;
        ZoneObject? zone = null;
        // Any single character can separate the date and the time.
        int start = end + (end + 1 < text.Length && char.IsSurrogatePair(text[end], text[end + 1]) ? 2 : 1);
        if (end < text.Length && !TryParseTime(text[start..], out microseconds, out zone))
            return false;
        if (!TryParseDate(text[..end], out int day, out error))
            return false;
        moment = new DateTimeObject(day * TimeDeltaObject.Day + microseconds, zone);
        return true;
    }

    private static int DateLength(ReadOnlySpan<char> text)
    {
        if (text.Length < 7)
            return int.MaxValue;
        if (text[4] != '-')
            return text[4] != 'W' ? 8
                : text.Length > 7 && char.IsAsciiDigit(text[7]) ? 8
                : 7;
        return text[5] != 'W' ? 10
            : text.Length > 9 && text[8] == '-' && char.IsAsciiDigit(text[9]) ? 10
            : 8;
    }

    private static bool TryParseParts(
        ReadOnlySpan<char> text,
        out long fraction,
        out int hour,
        out int minute,
        out int second
    )
    {
        fraction = 0;
        minute = 0;
        second = 0;
        if (!TryRead(text, 0, 2, out hour))
            return false;
        int at = 2;
        if (at == text.Length)
            return true;
        int colon = text[at] == ':' ? 1 : 0;
        if (!TryRead(text, at + colon, 2, out minute))
            return false;
        at += 2 + colon;
        if (at == text.Length)
            return true;
        if (colon == 1 && text[at] != ':' || !TryRead(text, at + colon, 2, out second))
            return false;
        at += 2 + colon;
        if (at == text.Length)
            return true;
        bool startsFraction = text[at] is '.' or ',' || colon != 0 && text[at] == ':';
        if (!startsFraction || at + 1 == text.Length)
            return false;
        at++;
        if (text[at..].ContainsAnyExceptInRange('0', '9'))
            return false;
        for (long unit = 100_000; at < text.Length && unit > 0; at++, unit /= 10)
            fraction += (text[at] - '0') * unit;
        return true;
    }

    private static bool TryRead(ReadOnlySpan<char> text, int start, int count, out int number)
    {
        number = 0;
        if (start + count > text.Length)
            return false;
        foreach (char digit in text.Slice(start, count))
        {
            if (!char.IsAsciiDigit(digit))
                return false;
            number = number * 10 + digit - '0';
        }
        return true;
    }
}
