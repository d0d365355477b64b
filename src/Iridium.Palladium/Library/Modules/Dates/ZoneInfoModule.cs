using Iridium.Vm.Values;
using NodaTime;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The module <c>zoneinfo</c>.</summary>
internal static class ZoneInfoModule
{
    public static ClassObject NotFound { get; } =
        new("ZoneInfoNotFoundError", "zoneinfo", Classes.Of(ErrorKind.KeyError));

    public static NativeModule Module { get; } =
        new(
            "zoneinfo",
            new MemberTable
            {
                { "ZoneInfo", RegionZone.Type },
                { "ZoneInfoNotFoundError", NotFound },
                { "available_timezones", "", FindAll },
            }
        )
        {
            Price = 20,
            Types = { [RegionZone.Type] = ZoneMembers.Region },
        };

    private static Value FindAll(ref NativeCall call)
    {
        var names = new SetObject(call.Heap);
        call.Work(2 * DateTimeZoneProviders.Tzdb.Ids.Count);
        foreach (string name in DateTimeZoneProviders.Tzdb.Ids)
            names.TryAdd(call.Heap, name);
        return names;
    }
}
