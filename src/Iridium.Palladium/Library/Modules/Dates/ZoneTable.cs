using System.Collections.Concurrent;
using Iridium.Vm.Values;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>
/// The offsets of one region, as a sorted table that all programs share. A lookup takes the same short time for any
/// date and allocates nothing, whereas one in Noda Time takes a hundred times as long when its cache misses. Times are
/// in microseconds since the year 1.
/// </summary>
internal sealed class ZoneTable
{
    /// <summary>
    /// From this year on every region follows a fixed rule, and 28 consecutive years have every possible calendar.
    /// </summary>
    private const int FirstRegularYear = 2101,
        CalendarCycle = 28;

    private static readonly long End = StartOf(FirstRegularYear + CalendarCycle);

    /// <summary>The first day of a regular year that has each <see cref="CalendarOf"/>.</summary>
    private static readonly long[] RegularYears =
    [
        .. Enumerable.Range(FirstRegularYear, CalendarCycle).DistinctBy(CalendarOf).OrderBy(CalendarOf).Select(StartOf),
    ];

    private static readonly ConcurrentDictionary<DateTimeZone, ZoneTable> Tables = new(
        ReferenceEqualityComparer.Instance
    );

    private readonly Period[] _periods;

    private ZoneTable(DateTimeZone zone)
    {
        NeedsDate = zone.MinOffset != zone.MaxOffset;
        _periods =
        [
            .. zone.GetZoneIntervals(
                    Instant.MinValue,
                    Instant.FromUtc(FirstRegularYear + CalendarCycle + 1, 1, 1, 0, 0)
                )
                .Select(Period.Of),
        ];
    }

    /// <summary>Whether the offset has ever changed.</summary>
    public bool NeedsDate { get; }

    /// <remarks>
    /// Noda Time creates a new zone for each name such as <c>UTC+05</c>, so the tables of fixed offsets are not kept.
    /// </remarks>
    [Bounded("There is one shared table for each region of the database.")]
    public static ZoneTable Of(DateTimeZone zone) =>
        zone.MinOffset == zone.MaxOffset
            ? new ZoneTable(zone)
            : Tables.GetOrAdd(zone, static zone => new ZoneTable(zone));

    /// <summary>
    /// For a local time that is skipped or repeated, the first occurrence is before the transition and the second is
    /// after it (PEP 495).
    /// </summary>
    public Period AtLocal(long local, bool isSecond)
    {
        var wanted = (Periods: _periods, Local: InTable(local), IsSecond: isSecond);
        int transitions = Bisection.CountLeading(_periods.Length - 1, wanted, static (at, index) =>
        {
            (long before, long after) = (at.Periods[index].Offset, at.Periods[index + 1].Offset);
            long offset = at.IsSecond ? Math.Min(before, after) : Math.Max(before, after);
            return at.Local >= at.Periods[index + 1].Start + offset;
        });
        return _periods[transitions];
    }

    /// <param name="isSecond">Whether the instant's local time has occurred before.</param>
    public long OffsetAtUtc(long utc, out bool isSecond)
    {
        utc = InTable(utc);
        int low = Bisection.CountLeading(_periods.Length - 1, (Periods: _periods, utc), static (at, index) =>
            at.utc >= at.Periods[index + 1].Start
        );
        isSecond = low > 0 && utc - _periods[low].Start < _periods[low - 1].Offset - _periods[low].Offset;
        return _periods[low].Offset;
    }

    /// <summary>Moves a later time to the same day of a year in the table that has the same calendar.</summary>
    private static long InTable(long time)
    {
        if (time < End)
            return time;
        int year = DateOnly.FromDayNumber((int)Math.Min(time / TimeDeltaObject.Day, DateOnly.MaxValue.DayNumber)).Year;
        return time - StartOf(year) + RegularYears[CalendarOf(year)];
    }

    private static long StartOf(int year) => new DateOnly(year, 1, 1).DayNumber * TimeDeltaObject.Day;

    private static int CalendarOf(int year) =>
        (int)new DateOnly(year, 1, 1).DayOfWeek + (DateTime.IsLeapYear(year) ? 7 : 0);

    /// <summary>The time from one transition to the next.</summary>
    /// <param name="Start">In UTC.</param>
    /// <param name="Saving">The part of the offset that is daylight saving time.</param>
    /// <param name="Name">The abbreviation, such as <c>CEST</c>.</param>
    internal readonly record struct Period(long Start, long Offset, long Saving, string Name)
    {
        public static Period Of(ZoneInterval interval) =>
            new(
                interval.HasStart ? interval.Start.ToUnixTimeTicks() / 10 + DateTimeObject.Epoch : 0,
                interval.WallOffset.Ticks / 10,
                interval.Savings.Ticks / 10,
                interval.Name
            );
    }
}
