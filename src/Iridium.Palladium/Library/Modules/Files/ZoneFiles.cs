using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Iridium.Vm.Values;
using NodaTime;
using NodaTime.TimeZones;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>The contents of <c>/usr/share/zoneinfo</c>, generated from the database behind <c>zoneinfo</c>.</summary>
[Bounded("Each file is generated once for the process, from a database of a fixed size.")]
internal static class ZoneFiles
{
    private static TzdbDateTimeZoneSource Source => TzdbDateTimeZoneSource.Default;

    public static MountedFile Directory { get; } =
        MountedFile.NewDirectory(() =>
            [
                .. DateTimeZoneProviders.Tzdb.Ids.Select(id => (id, MountedFile.NewFile(() => Transitions(id)))),
                ("iso3166.tab", Text(Countries)),
                ("tzdata.zi", Text(Names)),
                ("zone.tab", Text(Locations)),
                ("zone1970.tab", Text(LocationsSince1970)),
            ]
        );

    private static MountedFile Text(Func<IEnumerable<string>> lines) =>
        MountedFile.NewFile(() => Encoding.UTF8.GetBytes(string.Concat(lines().Select(line => line + "\n"))));

    /// <summary>Writes version 1 of the format of RFC 8536, which covers the years from 1901 to 2038.</summary>
    private static byte[] Transitions(string id)
    {
        DateTimeZone zone = DateTimeZoneProviders.Tzdb[id];
        ZoneInterval[] changes =
        [
            .. zone.GetZoneIntervals(
                Instant.FromUnixTimeSeconds(int.MinValue),
                Instant.FromUnixTimeSeconds(int.MaxValue)
            ),
        ];
        if (!changes[0].HasStart)
            changes = changes[1..];
        // Times before the first transition get the first kind, which is the zone's local mean time.
        List<(int Offset, bool IsSummer, string Name)> kinds =
        [
            .. changes.Prepend(zone.GetZoneInterval(Instant.MinValue)).Select(KindOf).Distinct(),
        ];
        string[] names = [.. kinds.Select(kind => kind.Name + "\0").Distinct()];
        List<byte> file = [.. "TZif"u8, .. new byte[16]];
        foreach (int count in new[] { 0, 0, 0, changes.Length, kinds.Count, names.Sum(name => name.Length) })
            Add(count);
        foreach (ZoneInterval change in changes)
            Add((int)Math.Max(int.MinValue, change.Start.ToUnixTimeSeconds()));
        file.AddRange(changes.Select(change => (byte)kinds.IndexOf(KindOf(change))));
        foreach ((int offset, bool isSummer, string name) in kinds)
        {
            Add(offset);
            file.Add(isSummer ? (byte)1 : (byte)0);
            file.Add((byte)names.TakeWhile(other => other != name + "\0").Sum(other => other.Length));
        }
        return [.. file, .. Encoding.ASCII.GetBytes(string.Concat(names))];

        void Add(int number)
        {
            Span<byte> bytes = stackalloc byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(bytes, number);
            file.AddRange(bytes);
        }
    }

    private static (int Offset, bool IsSummer, string Name) KindOf(ZoneInterval interval) =>
        (interval.WallOffset.Seconds, interval.Savings != Offset.Zero, interval.Name);

    private static IEnumerable<string> Names() =>
        [
            $"# version {Source.TzdbVersion}",
            "# Each zone is listed with its last standard offset only. Its own file has its history.",
            .. from pair in Source.CanonicalIdMap.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            select pair.Key == pair.Value
                ? $"Z {pair.Key} {LastOffsetOf(pair.Key)} - %z"
                : $"L {pair.Value} {pair.Key}",
        ];

    private static string LastOffsetOf(string id) =>
        DateTimeZoneProviders
            .Tzdb[id]
            .GetZoneInterval(Instant.FromUnixTimeSeconds(int.MaxValue))
            .StandardOffset.ToString("-H:mm", CultureInfo.InvariantCulture);

    private static IEnumerable<string> Countries() =>
        Source
            .ZoneLocations!.Select(place => $"{place.CountryCode}\t{place.CountryName}")
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static IEnumerable<string> Locations() =>
        Source.ZoneLocations!.Select(place =>
            Row(place.CountryCode, place.Latitude, place.Longitude, place.ZoneId, place.Comment)
        );

    private static IEnumerable<string> LocationsSince1970() =>
        Source.Zone1970Locations!.Select(place =>
            Row(
                string.Join(',', place.Countries.Select(country => country.Code)),
                place.Latitude,
                place.Longitude,
                place.ZoneId,
                place.Comment
            )
        );

    private static string Row(string countries, double latitude, double longitude, string id, string comment) =>
        $"{countries}\t{Angle(latitude, "00")}{Angle(longitude, "000")}\t{id}\t{comment}".TrimEnd('\t');

    /// <summary>Formats an angle as a sign, degrees, minutes and seconds, as ISO 6709 does.</summary>
    private static string Angle(double degrees, string digits)
    {
        int seconds = (int)Math.Round(Math.Abs(degrees) * 3600);
        int packed = seconds / 3600 * 10_000 + seconds / 60 % 60 * 100 + seconds % 60;
        return (degrees < 0 ? "-" : "+") + packed.ToString(digits + "0000", CultureInfo.InvariantCulture);
    }
}
