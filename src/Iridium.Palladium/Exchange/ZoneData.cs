using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// How a time in a user-defined <c>tzinfo</c> leaves its program. The zone arrives as an instance of its class if it is
/// small and the receiver has that class, and otherwise as a fixed offset.
/// </summary>
internal static class ZoneData
{
    /// <summary>Keeps a zone small, because it is copied with every time that uses it.</summary>
    private const int MaxValues = 16,
        MaxTextLength = 100;

    /// <summary>Returns the <c>tzinfo</c> if its attributes are a few simple values; otherwise None.</summary>
    public static Value OwnerOf(ProgramZone zone)
    {
        if (zone.Visible.Ref is not InstanceObject { Payload.IsBound: false } owner)
            return Value.None;
        if (owner.GetAttribute("_value_").IsBound || (owner.Attributes?.End ?? owner.Shape.Count) > 4 * MaxValues)
            return Value.None;
        int left = MaxValues;
        foreach ((string name, Value value) in owner.ListAttributes())
        {
            ReadOnlySpan<Value> items = value.Ref is TupleObject { Class.IsBuiltIn: true, Count: > 0 } tuple
                ? tuple.Items
                : [value];
            left -= items.Length;
            if (left < 0 || name.Length > MaxTextLength)
                return Value.None;
            foreach (Value item in items)
                if (!IsSimple(item))
                    return Value.None;
        }
        return owner;
    }

    /// <summary>Returns the zone's results for its time, with None for an optional method that failed.</summary>
    /// <exception cref="ProgramError">The offset is unknown, because <c>utcoffset</c> failed.</exception>
    public static Value[] ResultsOf(ProgramZone zone)
    {
        long? offset = zone.OffsetAt(0, false);
        return
        [
            DateTimeModule.Duration(offset),
            DateTimeModule.Duration(zone.KnownDuration(1)),
            zone.KnownName is { Length: <= MaxTextLength } name ? name : Value.None,
            DateTimeModule.Duration(zone.KnownDuration(3) ?? offset),
        ];
    }

    /// <returns>Null if the receiver lacks the class and the time has no offset.</returns>
    public static ZoneObject? Rebuild(Value owner, ListObject results)
    {
        var zone = ProgramZone.WithResults(owner, results);
        if (owner.Ref is InstanceObject instance && instance.Class.IsSubclassOf(ZoneObject.BaseType))
            return zone;
        return zone.KnownDuration(0) is { } offset ? new FixedZone(offset, zone.KnownName) : null;
    }

    private static bool IsSimple(Value value) =>
        value.Ref switch
        {
            string text => text.Length <= MaxTextLength,
            HeapObject item => item.Class.IsBuiltIn
                && item is TimeDeltaObject or DateObject or DateTimeObject { Zone: null },
            _ => true,
        };
}
