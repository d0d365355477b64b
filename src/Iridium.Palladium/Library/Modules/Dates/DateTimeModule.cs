using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The module <c>datetime</c>.</summary>
internal static class DateTimeModule
{
    public static NativeModule Module { get; } = new("datetime", new MemberTable
    {
        { "date", DateObject.Type },
        { "datetime", DateTimeObject.Type },
        { "time", ClockObject.Type },
        { "timedelta", DurationObject.Type },
        { "timezone", FixedZone.Type },
        { "tzinfo", ZoneObject.BaseType },
        { "UTC", FixedZone.Utc },
        { "MINYEAR", 1 },
        { "MAXYEAR", 9999 },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [DateObject.Type] = DateMembers.Table,
            [DateTimeObject.Type] = DateTimeMembers.Table,
            [ClockObject.Type] = ClockMembers.Table,
            [DurationObject.Type] = DurationMembers.Table,
            [ZoneObject.BaseType] = ZoneMembers.Common,
            [FixedZone.Type] = ZoneMembers.Fixed,
            [ProgramZone.Type] = [],
            [FieldTuple.WeekType] = FieldTuple.WeekTable,
        },
    };

    public static Value Duration(long? microseconds) =>
        microseconds is { } known ? DurationObject.Of((Int128)known) : Value.None;

    public static ProgramError WrongOffset(DurationObject offset) => Refusal.Value(
        "offset must be a timedelta strictly between -timedelta(hours=24) and timedelta(hours=24), not " +
        $"{offset.Describe()}.");
}
