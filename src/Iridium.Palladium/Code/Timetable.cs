using System.Globalization;
using Cronos;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Palladium.Code;

/// <summary>
/// When a schedule fires. Time zones come from the database that is bundled with the engine, so every node replays the
/// same times.
/// </summary>
/// <param name="Expression">A cron expression; empty if it has an interval.</param>
/// <param name="Interval">In microseconds; 0 if it has an expression.</param>
internal sealed record Timetable(string Expression, string Zone, long Interval)
{
    /// <summary>No real rule or name is longer, and parsing one costs no fuel.</summary>
    public const int MaxLength = 200;

    /// <summary>About 300 years.</summary>
    public const long MaxInterval = 10_000_000_000_000_000;

    /// <summary>A node's alarms are no finer.</summary>
    private const long MinInterval = TimeSpan.MicrosecondsPerMillisecond;

    /// <summary>Describes the times.</summary>
    public string ToText() =>
        Interval > 0 ? FormattableString.Invariant($"every {Interval / 1e6} s")
        : Zone == "UTC" ? $"cron '{Expression}'"
        : $"cron '{Expression}' in {Zone}";

    /// <summary>Returns why the rule is invalid; otherwise null.</summary>
    public string? Validate(DateTimeOffset now)
    {
        if (Interval > 0)
            return Interval < MinInterval ? "every= must be at least 0.001 seconds" : null;
        if (Expression.Length > MaxLength || Zone.Length > MaxLength)
            return $"cron= and tz= may have {MaxLength} characters";
        if (DateTimeZoneProviders.Tzdb.GetZoneOrNull(Zone) is null)
            return $"there is no time zone '{Zone}'; use a name such as 'Europe/Berlin'";
        try
        {
            return Next(now) is null ? $"the cron expression '{Expression}' never occurs" : null;
        }
        catch (Exception invalid) when (invalid is FormatException or ArgumentException or MissingSeedException)
        {
            return FindNumberOutOfRange()
                ?? $"the cron expression '{Expression}' is invalid: {invalid.Message} "
                    + "The fields are minute, hour, day, month and weekday, as in '0 9 * * 1-5'";
        }
    }

    /// <summary>Such a number often comes from a setting, whose user has never seen the expression.</summary>
    private string? FindNumberOutOfRange()
    {
        (string Name, int Min, int Max)[] ranges =
        [
            ("minute", 0, 59),
            ("hour", 0, 23),
            ("day of the month", 1, 31),
            ("month", 1, 12),
            ("weekday", 0, 7),
        ];
        string[] fields = Expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length != ranges.Length)
            return null;
        foreach ((string field, (string name, int min, int max)) in fields.Zip(ranges))
        {
            if (long.TryParse(field, CultureInfo.InvariantCulture, out long number) && (number < min || number > max))
                return $"the {name} must be from {min} to {max}, and not {field} (cron '{Expression}')";
        }
        return null;
    }

    /// <summary>Returns the next occurrence, or null. It passes over those that have been missed.</summary>
    /// <param name="previous">The latest occurrence, or the start. An interval counts from it.</param>
    /// <param name="now">It can be earlier, if the clock was set back. No occurrence is repeated then.</param>
    public DateTimeOffset? After(DateTimeOffset previous, DateTimeOffset now)
    {
        if (now < previous)
            now = previous;
        if (Interval == 0)
            return Next(now);
        if (Interval >= (DateTimeOffset.MaxValue - now).Ticks / TimeSpan.TicksPerMicrosecond)
            return null;
        long ticks = Interval * TimeSpan.TicksPerMicrosecond;
        return now.AddTicks(ticks - (now - previous).Ticks % ticks);
    }

    /// <summary>
    /// Returns the first occurrence after a time, or null. A fixed hour that a change of the clocks skips occurs at the
    /// change, and one that it repeats occurs once. With <c>*</c> as the hour, the rule follows the clock.
    /// </summary>
    public DateTimeOffset? Next(DateTimeOffset after)
    {
        string[] fields = Expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        // Cronos requires both the day and the weekday to match, but in POSIX either does. As in Vixie cron, a
        // field that starts with a star does not count as restricted, or `*/1` would make every day match.
        if (fields is [_, _, .., not (['*', ..] or "?"), _, not (['*', ..] or "?")])
        {
            DateTimeOffset?[] either =
            [
                Next([.. fields[..^1], "*"], after),
                Next([.. fields[..^3], "*", .. fields[^2..]], after),
            ];
            return either.Min();
        }
        return Next(fields, after);
    }

    private DateTimeOffset? Next(string[] fields, DateTimeOffset after)
    {
        var cron = CronExpression.Parse(
            string.Join(' ', fields),
            fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard
        );
        bool isFixedHour =
            fields.Length >= 5
                ? !fields[^4].StartsWith('*')
                : fields is not ["@hourly" or "@every_minute" or "@every_second"];
        DateTimeZone zone = DateTimeZoneProviders.Tzdb[Zone];
        DateTime from = after.UtcDateTime;
        bool isInclusive = false;
        while (true)
        {
            // Cronos gets local times marked as UTC, because its own conversion would read the node's time zone files.
            ZoneInterval interval = zone.GetZoneInterval(Instant.FromDateTimeUtc(from));
            var offset = interval.WallOffset.ToTimeSpan();
            if (cron.GetNextOccurrence(from + offset, isInclusive) is not { } local)
                return null;
            DateTime end = interval.HasEnd ? interval.End.ToDateTimeUtc() : DateTime.MaxValue;
            ZoneLocalMapping readings = zone.MapLocal(LocalDateTime.FromDateTime(local));
            bool isSecondReading = readings.Count == 2 && readings.LateInterval.Equals(interval);
            if (local - offset >= end)
            {
                if (isFixedHour && local < end + zone.GetUtcOffset(interval.End).ToTimeSpan())
                    return end;
                from = end;
                isInclusive = true;
            }
            else if (isFixedHour && isSecondReading)
            {
                from = local - offset;
                isInclusive = false;
            }
            else
                return local - offset;
        }
    }
}
