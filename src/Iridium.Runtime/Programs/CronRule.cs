using Cronos;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Runtime.Programs;

/// <summary>
/// When a schedule fires. Time zones come from the database that is bundled with the engine, so every node replays the
/// same times.
/// </summary>
internal sealed partial class CronRule
{
    private const int MaxLength = 200;

    /// <summary>Returns why the rule is invalid; otherwise null.</summary>
    public string? Validate(DateTimeOffset now)
    {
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
            return $"the cron expression '{Expression}' is invalid: {invalid.Message} The fields are minute, hour, day, month and weekday, as in '0 9 * * 1-5'";
        }
    }

    /// <summary>
    /// Returns the first occurrence after a time, or null. A fixed hour that a change of the clocks skips occurs at the
    /// change, and one that it repeats occurs once. With <c>*</c> as the hour, the rule follows the clock.
    /// </summary>
    public DateTimeOffset? Next(DateTimeOffset after)
    {
        string[] fields = Expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var cron = CronExpression.Parse(
            Expression,
            fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard
        );
        bool isFixedHour =
            fields.Length >= 5
                ? !fields[^4].StartsWith('*')
                : fields is not ["@hourly" or "@every_minute" or "@every_second"];
        DateTimeZone zone = DateTimeZoneProviders.Tzdb[Zone];
        (DateTime from, bool isInclusive) = (after.UtcDateTime, false);
        while (true)
        {
            // Cronos gets local times marked as UTC, because its own conversion would read the node's time zone files.
            ZoneInterval interval = zone.GetZoneInterval(Instant.FromDateTimeUtc(from));
            var offset = interval.WallOffset.ToTimeSpan();
            if (cron.GetNextOccurrence(from + offset, isInclusive) is not { } local)
                return null;
            DateTime end = interval.HasEnd ? interval.End.ToDateTimeUtc() : DateTime.MaxValue;
            int readings = zone.MapLocal(LocalDateTime.FromDateTime(local)).Count;
            if (local - offset >= end)
            {
                if (isFixedHour && local < end + zone.GetUtcOffset(interval.End).ToTimeSpan())
                    return end;
                (from, isInclusive) = (end, true);
            }
            else if (
                isFixedHour
                && readings == 2
                && zone.MapLocal(LocalDateTime.FromDateTime(local)).LateInterval.Equals(interval)
            )
                (from, isInclusive) = (local - offset, false);
            else
                return local - offset;
        }
    }
}
