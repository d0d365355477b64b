using Iridium.Palladium.Code;

namespace Iridium.Dashboard.Pages;

/// <summary>Says a schedule as a sentence, such as "Mondays at 08:00, Berlin time".</summary>
/// <remarks>It asks the scheduler when each field occurs, so it cannot read an expression in another way.</remarks>
internal static class ScheduleText
{
    /// <summary>The times or dates that a sentence lists.</summary>
    private const int MaxListed = 4;

    /// <summary>Begins a week, and a month of 31 days.</summary>
    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static string Of(TimeSpan interval) =>
        interval.TotalMinutes switch
        {
            < 1 / 60.0 => T($"Every {Parts.Duration(interval)}"),
            1 => T("Every minute"),
            60 => T("Every hour"),
            1440 => T("Every day"),
            _ => T($"Every {Parts.InWords(interval)}"),
        };

    public static string Of(string cron, string zone, DateTimeOffset now)
    {
        string[] fields = WithoutMacro(cron).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        int perMinute = fields.Length == 6 ? Occurrences($"{fields[0]} * * * * *", Monday.AddMinutes(1)).Count() : 1;
        int[] minutes = [.. Occurrences($"{fields[^5]} * * * *", Monday.AddHours(1)).Select(one => one.Minute)];
        TimeOnly[] times =
        [
            .. Occurrences($"0 {fields[^4]} * * *", Monday.AddDays(1))
                .SelectMany(hour => minutes.Select(minute => new TimeOnly(hour.Hour, minute))),
        ];
        string days = DaysOf(fields[^3], fields[^2], fields[^1], now);
        string clock = zone.Split('/') is [not "Etc", .., var city] ? T($"{city.Replace('_', ' ')} time") : zone;
        (TimeOnly first, TimeOnly last) = (times[0], times[^1]);
        TimeSpan[] gaps = [.. times.Zip(times.Skip(1), (one, next) => next - one).Distinct()];
        if (perMinute == 1 && times.Length <= MaxListed)
            return T($"{days} at {List(times.Select(time => time.ToString("t", Culture)))}, {clock}");
        if (perMinute > 1 || gaps is not [var gap])
            return T($"{days}, {perMinute * times.Length:N0} times between {first:t} and {last:t}, {clock}");
        return fields is [.., "*", "*", "*"] && first == default && first - last == gap ? Of(gap)
            : gap.TotalHours == 1 ? T($"{days}, every hour from {first:t} to {last:t}, {clock}")
            : T($"{days}, every {Parts.InWords(gap)} from {first:t} to {last:t}, {clock}");
    }

    private static string DaysOf(string day, string month, string weekday, DateTimeOffset now)
    {
        string rule = $"0 0 {day} {month} {weekday}";
        if (month is "*" or "?" && day is "*" or "?" && weekday.AsSpan().IndexOfAny("#Ll") < 0)
        {
            int[] weekdays = [.. Occurrences(rule, Monday.AddDays(7)).Select(one => one.Day - 1)];
            string[] names =
            [
                T("Mondays"),
                T("Tuesdays"),
                T("Wednesdays"),
                T("Thursdays"),
                T("Fridays"),
                T("Saturdays"),
                T("Sundays"),
            ];
            return weekdays switch
            {
                { Length: 7 } => T("Every day"),
                [0, 1, 2, 3, 4] => T("Monday to Friday"),
                _ => List(weekdays.Select(index => names[index])),
            };
        }
        if (month is "*" or "?" && weekday is "*" or "?")
        {
            if (day is "L" or "l")
                return T("On the last day of each month");
            string[] numbers = [.. Occurrences(rule, Monday.AddMonths(1)).Select(one => $"{one.Day}")];
            if (numbers.Length <= MaxListed && day.AsSpan().IndexOfAny("LlWw") < 0)
                return T($"On day {List(numbers)} of each month");
        }
        // Any other rule, such as that for the last Friday, is clearest from its next dates.
        IEnumerable<DateTimeOffset> next = Occurrences(rule, now.AddYears(100), now).Take(MaxListed - 1);
        return T($"On {string.Join("; ", next.Select(date => T($"{date:MMM d, yyyy}")))} and so on");
    }

    private static IEnumerable<DateTimeOffset> Occurrences(
        string cron,
        DateTimeOffset end,
        DateTimeOffset? start = null
    )
    {
        var rule = new Timetable(cron, "UTC", Interval: 0);
        for (var at = rule.Next((start ?? Monday).AddSeconds(-1)); at < end; at = rule.Next(at.Value))
            yield return at.Value;
    }

    private static string List(IEnumerable<string> items) =>
        items.ToArray() is [_, .., var last] all ? T($"{string.Join(", ", all[..^1])} and {last}") : items.First();

    private static string WithoutMacro(string cron) =>
        cron.Trim().ToLowerInvariant() switch
        {
            "@yearly" or "@annually" => "0 0 1 1 *",
            "@monthly" => "0 0 1 * *",
            "@weekly" => "0 0 * * 0",
            "@daily" or "@midnight" => "0 0 * * *",
            "@hourly" => "0 * * * *",
            "@every_minute" => "* * * * *",
            "@every_second" => "* * * * * *",
            _ => cron,
        };
}
