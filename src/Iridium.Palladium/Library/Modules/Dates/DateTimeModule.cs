using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The module <c>datetime</c>.</summary>
internal static class DateTimeModule
{
    public static NativeModule Module { get; } =
        new(
            "datetime",
            new MemberTable
            {
                { "date", DateObject.Type },
                { "datetime", DateTimeObject.Type },
                { "time", TimeObject.Type },
                { "timedelta", TimeDeltaObject.Type },
                { "timezone", FixedZone.Type },
                { "tzinfo", ZoneObject.BaseType },
                { "UTC", FixedZone.Utc },
                { "MINYEAR", 1 },
                { "MAXYEAR", 9999 },
            }
        )
        {
            Price = 4,
            Types =
            {
                [DateObject.Type] = DateMembers.Table,
                [DateTimeObject.Type] = DateTimeMembers.Table,
                [TimeObject.Type] = TimeMembers.Table,
                [TimeDeltaObject.Type] = TimeDeltaMembers.Table,
                [ZoneObject.BaseType] = ZoneMembers.Common,
                [FixedZone.Type] = ZoneMembers.Fixed,
                [ProgramZone.Type] = [],
                [FieldTuple.WeekType] = FieldTuple.WeekTable,
            },
        };

    public static Value Duration(long? microseconds) =>
        microseconds is { } known ? TimeDeltaObject.Of(0, known) : Value.None;

    public static ProgramError InvalidOffset(TimeDeltaObject offset) =>
        ProgramErrors.Value(
            $"offset must be a timedelta strictly between -timedelta(hours=24) and timedelta(hours=24), not "
                + $"{offset.Describe()}."
        );
}
