using Iridium.Palladium.Library.Modules.Dates;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Palladium.Tests.Library.Modules;

public sealed class ZoneTableTests
{
    [Fact]
    public void Every_region_agrees_with_Noda_Time_around_its_transitions()
    {
        (int From, int To)[] years =
        [
            (1900, 1920),
            (1993, 1996),
            (2010, 2013),
            (2086, 2089),
            (2128, 2131),
            (2399, 2401),
            (9997, 9999),
        ];
        foreach (
            DateTimeZone zone in TzdbDateTimeZoneSource
                .Default.CanonicalIdMap.Values.Distinct()
                .Select(id => DateTimeZoneProviders.Tzdb[id])
        )
        {
            ZoneTable table = ZoneTable.Of(zone);
            IEnumerable<Instant> instants =
                from span in years
                from interval in zone.GetZoneIntervals(
                    Instant.FromUtc(span.From, 1, 1, 0, 0),
                    Instant.FromUtc(span.To, 12, 1, 0, 0)
                )
                let start = interval.HasStart ? interval.Start : Instant.FromUtc(span.To, 12, 30, 0, 0)
                from seconds in (int[])[-3601, -1, 0, 1800, 3599, 3600]
                select start + Duration.FromSeconds(seconds);
            foreach (Instant instant in instants)
            {
                Offset offset = zone.GetUtcOffset(instant);
                ZoneLocalMapping own = zone.MapLocal(instant.WithOffset(offset).LocalDateTime);
                Assert.Equal(
                    (offset.Ticks / 10, own.Count == 2 && own.LateInterval.WallOffset == offset),
                    (table.OffsetAtUtc(MicrosecondsOf(instant), out bool isSecond), isSecond)
                );
                // Half an hour later, a local time can be one that is skipped.
                Instant local = instant + Duration.FromTicks(offset.Ticks) + Duration.FromMinutes(30);
                ZoneLocalMapping mapping = zone.MapLocal(local.InUtc().LocalDateTime);
                Assert.Equal(
                    ZoneTable.Period.Of(mapping.EarlyInterval) with
                    {
                        Start = 0,
                    },
                    table.AtLocal(MicrosecondsOf(local), isSecond: false) with
                    {
                        Start = 0,
                    }
                );
                Assert.Equal(
                    ZoneTable.Period.Of(mapping.LateInterval) with
                    {
                        Start = 0,
                    },
                    table.AtLocal(MicrosecondsOf(local), isSecond: true) with
                    {
                        Start = 0,
                    }
                );
            }
        }
    }

    private static long MicrosecondsOf(Instant instant) => instant.ToUnixTimeTicks() / 10 + DateTimeObject.Epoch;
}
