using System.Security.Cryptography;
using System.Text;
using Cronos;
using Iridium.Palladium.Exchange;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Runtime.Programs;

/// <summary>
/// When a schedule fires. Time zones come from the database that is bundled with the engine, so every node replays the
/// same times.
/// </summary>
internal sealed partial class Recurrence
{
    /// <summary>No real rule or name is longer, and parsing one costs no fuel.</summary>
    private const int MaxLength = 200;

    /// <summary>A node's alarms are no finer.</summary>
    private const long MinInterval = TimeSpan.MicrosecondsPerMillisecond;

    /// <summary>Creates the rule of a timer that has its recipient and its call.</summary>
    public static Recurrence Of(ScheduledCall timer, ScheduleOptions options)
    {
        var rule = new Recurrence
        {
            Expression = options.Cron?.AsStored() ?? "",
            Zone = options.Zone.AsStored(),
            Interval = options.Cron is null ? Math.Max(1, options.Every.Ticks / TimeSpan.TicksPerMicrosecond) : 0,
        };
        byte[] identity = options.Name is null
            ?
            [
                .. Encoding.UTF8.GetBytes($"call\n{timer.Program}\n{timer.Call.Function}\n"),
                .. timer.Call.Arguments.Span,
            ]
            : Encoding.UTF8.GetBytes($"name\n{options.Name}");
        rule.Identity = Convert.ToBase64String(SHA256.HashData(identity), 0, 15);
        if (options.Name is not null)
            rule.Name = options.Name.AsStored();
        return rule;
    }

    public bool HasSameTimes(Recurrence other) =>
        (Expression, Zone, Interval) == (other.Expression, other.Zone, other.Interval);

    /// <summary>Describes the times, for a plan.</summary>
    public string ToText() =>
        Interval > 0 ? FormattableString.Invariant($"every {Interval / 1e6} s")
        : Zone == "UTC" ? $"cron '{Expression}'"
        : $"cron '{Expression}' in {Zone}";

    /// <summary>Returns why the rule is invalid; otherwise null.</summary>
    public string? Validate(DateTimeOffset now)
    {
        if (Name.Length > MaxLength)
            return $"name= may have {MaxLength} characters";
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
            return $"the cron expression '{Expression}' is invalid: {invalid.Message} "
                + "The fields are minute, hour, day, month and weekday, as in '0 9 * * 1-5'";
        }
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
