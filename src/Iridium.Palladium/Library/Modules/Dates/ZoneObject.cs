using Iridium.Vm.Values;
using NodaTime;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>A <c>tzinfo</c>.</summary>
internal abstract class ZoneObject(ClassObject type) : LibraryObject(type)
{
    public static ClassObject BaseType { get; } = new("tzinfo", "datetime", Classes.Object);

    /// <summary>The object that the program sees as <c>tzinfo</c>.</summary>
    public virtual Value Visible => this;

    /// <summary>Whether the zone needs a date to determine an offset.</summary>
    public virtual bool NeedsDate => false;

    /// <summary>Times in the same zone are compared by local time. CPython has one object per region.</summary>
    public static bool AreSame(ZoneObject? left, ZoneObject? right) =>
        ReferenceEquals(left?.Visible.Ref, right?.Visible.Ref)
        || left is RegionZone one && right is RegionZone other && one.Key == other.Key;

    public virtual ZoneObject ForAnotherMoment() => this;

    /// <summary>Returns the UTC offset in microseconds.</summary>
    /// <param name="local">The local time in microseconds since year 1.</param>
    /// <param name="isSecond">Whether the second occurrence of an ambiguous time is meant.</param>
    public abstract long? OffsetAt(long local, bool isSecond);

    public virtual long? OffsetOfOtherFold(long local, bool isSecond) => OffsetAt(local, !isSecond);

    /// <summary>Returns the offset for a UTC instant, and whether its local time is a second occurrence.</summary>
    public abstract long OffsetAtUtc(long utc, out bool isSecond);

    /// <summary>Returns the zone's abbreviation at a time, such as <c>CEST</c>.</summary>
    public abstract string? NameAt(long local, bool isSecond);

    /// <summary>Returns the daylight saving adjustment in microseconds, or null if it is unknown.</summary>
    public abstract long? SavingAt(long local, bool isSecond);
}

/// <summary>A <c>timezone</c>, which has a fixed UTC offset.</summary>
internal sealed class FixedZone(long offset, string? name) : ZoneObject(Type)
{
    private long _offset = offset;
    private string? _name = name;

    public static ClassObject Type { get; } = new("timezone", "datetime", BaseType, () => new FixedZone(0, null));

    public static FixedZone Utc { get; } = new(0, null);

    public long Offset => _offset;

    public string? Name => _name;

    /// <summary>The name, or the offset in the form <c>UTC+01:00</c>.</summary>
    public string Text => _name ?? (_offset == 0 ? "UTC" : "UTC" + IsoText.Offset(_offset));

    public override long? OffsetAt(long local, bool isSecond) => _offset;

    public override long OffsetAtUtc(long utc, out bool isSecond)
    {
        isSecond = false;
        return _offset;
    }

    public override string? NameAt(long local, bool isSecond) => Text;

    public override long? SavingAt(long local, bool isSecond) => null;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _offset);
        fields.Visit(ref _name);
    }

    public override long? Hash(Heap heap, int seed) => PlainData.HashInteger(_offset);

    public override bool? IsEqual(Heap heap, Value other) => other.Ref is FixedZone zone && zone._offset == _offset;
}

/// <summary>A <c>ZoneInfo</c>: a region with its offset history, from the bundled time zone database.</summary>
internal sealed class RegionZone() : ZoneObject(Type)
{
    private string? _key;
    private ZoneTable? _table;

    public static ClassObject Type { get; } = new("ZoneInfo", "zoneinfo", BaseType, () => new RegionZone());

    [Bounded("It is the name of a zone in the database.")]
    public string Key => _key!;

    public override bool NeedsDate => Table.NeedsDate;

    private ZoneTable Table => _table ??= ZoneTable.Of(DateTimeZoneProviders.Tzdb[Key]);

    /// <summary>The region of a name such as <c>Europe/Berlin</c>, or null.</summary>
    /// <remarks>It keeps the key, because the zone's ID might be another program's string.</remarks>
    public static RegionZone? Find(string key) =>
        DateTimeZoneProviders.Tzdb.GetZoneOrNull(key) is { } zone && zone.Id == key
            ? new RegionZone { _key = key }
            : null;

    public override long? OffsetAt(long local, bool isSecond) => Table.AtLocal(local, isSecond).Offset;

    public override long OffsetAtUtc(long utc, out bool isSecond) => Table.OffsetAtUtc(utc, out isSecond);

    public override string? NameAt(long local, bool isSecond) => Table.AtLocal(local, isSecond).Name;

    public override long? SavingAt(long local, bool isSecond) => Table.AtLocal(local, isSecond).Saving;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _key);

    public override long? Hash(Heap heap, int seed) => PlainData.HashString(Key, seed);

    public override bool? IsEqual(Heap heap, Value other) => other.Ref is RegionZone zone && zone.Key == Key;
}
