using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Copies .NET objects into Python values. Members become dict items that can also be read as attributes.
/// </summary>
internal sealed class ValueReader(JsonSerializerOptions options)
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueReader> Known = [];

    /// <summary>The default maximum depth of JSON. It also stops cyclic objects.</summary>
    private const int MaxDepth = 64;

    /// <summary>Parsing more digits takes long, and is not charged. CPython has the same limit.</summary>
    private const int MaxDigits = 4300;

    private const long TicksOfMicrosecond = TimeSpan.TicksPerMicrosecond;

    private readonly ConcurrentDictionary<Type, Member[]?> _members = new();

    /// <summary>
    /// The types that have turned out to be plain records or lists, so that later objects skip the tests for all other
    /// kinds.
    /// </summary>
    private readonly ConcurrentDictionary<Type, Layout> _recordsAndLists = new();

    /// <summary>The classes whose methods programs can call.</summary>
    public HostClass[] HostClasses { get; init; } = [];

    private List<(MemberInfo? Field, string Name)> FormerNames { get; init; } = [];

    /// <summary>An object whose fields a program gets under some of their former names.</summary>
    public sealed record Renamed(object? Item, List<(MemberInfo? Field, string Name)> FormerNames);

    /// <summary>Returns the shared reader for a set of options, which caches type metadata.</summary>
    public static ValueReader For(JsonSerializerOptions options) =>
        Known.GetValue(options, static options => new ValueReader(options));

    /// <param name="heap">The heap to charge for the copy.</param>
    /// <param name="item">Anything representable in JSON, or a date, bytes or a set.</param>
    /// <exception cref="ArgumentException">The object is cyclic or too deep.</exception>
    public Value Read(Heap heap, object? item) => Read(heap, item, 0);

    private Value Read(Heap heap, object? item, int depth)
    {
        Layout? none = null;
        return Read(heap, item, depth, ref none);
    }

    /// <param name="heap">The heap to charge for the copy.</param>
    /// <param name="depth">The number of enclosing objects.</param>
    /// <param name="last">
    /// The layout of the previous object in the same member or list, which usually has the same type.
    /// </param>
    private Value Read(Heap heap, object? item, int depth, ref Layout? last)
    {
        switch (item)
        {
            case null:
                return Value.None;
            case string text:
                return NewString(heap.Meter, text);
            case bool truth:
                return truth;
            case int number:
                return (long)number;
            case long number:
                return number;
            case double number:
                return number;
        }
        if (depth >= MaxDepth)
            return ReadOther(heap, item, depth);
        if (last is not { } layout || layout.Type != item.GetType())
        {
            if (!_recordsAndLists.TryGetValue(item.GetType(), out layout))
                return ReadOther(heap, item, depth);
            last = layout;
        }
        return layout.Members is null
            ? ReadList(heap, (IEnumerable)item, depth + 1, ref layout.OfItems)
            : ReadMembers(heap, item, layout.Members, depth + 1);
    }

    private Value ReadOther(Heap heap, object item, int depth)
    {
        switch (item)
        {
            case Renamed renamed:
                var reader = new ValueReader(options) { HostClasses = HostClasses, FormerNames = renamed.FormerNames };
                return reader.Read(heap, renamed.Item, depth);
            case float number:
                return (double)number;
            case decimal number:
                return NewDecimal(heap.Meter, number);
            case BigInteger number:
                return NewInteger(heap.Meter, number);
            case ulong or UInt128 or Int128:
                return ParseInteger(heap.Meter, item.ToString()!);
            case byte or sbyte or short or ushort or uint:
                return Convert.ToInt64(item, CultureInfo.InvariantCulture);
            case char or Guid or Uri:
                return NewString(heap.Meter, item.ToString()!);
            case Enum when FormerNameOf(item) is { } former:
                return NewString(heap.Meter, former);
            case Enum:
                return ReadJson(heap, JsonSerializer.SerializeToElement(item, item.GetType(), options));
            case byte[] bytes:
                return NewBytes(heap.Meter, bytes);
            case ReadOnlyMemory<byte> bytes:
                return NewBytes(heap.Meter, bytes.Span);
            case DateTime time:
                ZoneObject? zone = time.Kind == DateTimeKind.Utc ? FixedZone.Utc : null;
                return new DateTimeObject(time.Ticks / TicksOfMicrosecond, zone);
            case DateTimeOffset time:
                var offset = new FixedZone(time.Offset.Ticks / TicksOfMicrosecond, null);
                return new DateTimeObject(time.Ticks / TicksOfMicrosecond, offset);
            case DateOnly date:
                return new DateObject(date.DayNumber);
            case TimeOnly time:
                return new TimeObject(time.Ticks / TicksOfMicrosecond);
            case TimeSpan time:
                return TimeDeltaObject.Of(0, time.Ticks / TicksOfMicrosecond);
            case JsonElement json:
                return ReadDocument(heap, json);
            case JsonDocument json:
                return ReadDocument(heap, json.RootElement);
            case JsonNode json:
                return ReadDocument(heap, JsonSerializer.SerializeToElement(json, options));
        }
        if (depth == MaxDepth)
            throw new ArgumentException(
                $"{item.GetType().Name} is more than {MaxDepth} objects deep, or contains itself."
            );
        foreach (HostClass offered in HostClasses)
        {
            if (!offered.Type.IsInstanceOfType(item))
                continue;
            DictObject fields = ReadMembers(heap, item, MembersOf(offered.Type) ?? [], depth + 1);
            return new Library.Modules.Programs.HostObject(offered.Name, offered.MethodNames, fields)
            {
                Original = item,
            };
        }
        if (item is IDictionary table)
            return ReadTable(heap, table, depth + 1);
        if (item is ITuple tuple)
            return ReadTuple(heap, tuple, depth + 1);
        Member[]? members = MembersOf(item.GetType());
        // Let the type's JSON converter decide.
        if (members is null && item is not IEnumerable)
            return ReadJson(heap, JsonSerializer.SerializeToElement(item, item.GetType(), options));
        if (members is null && IsSet(item.GetType()))
            return ReadSet(heap, (IEnumerable)item, depth + 1);
        _recordsAndLists[item.GetType()] = new Layout(item.GetType(), members);
        return Read(heap, item, depth);
    }

    private string? FormerNameOf(object member) =>
        FormerNames
            .Find(one => one.Field is FieldInfo { IsLiteral: true } field && member.Equals(field.GetValue(null)))
            .Name;

    private static Value ReadDocument(Heap heap, JsonElement json)
    {
        try
        {
            return ReadJson(heap, json);
        }
        // A document can hold an escape of half a surrogate pair, which is found only when the string is read.
        catch (InvalidOperationException invalid) when (invalid is not ObjectDisposedException)
        {
            throw new ArgumentException($"The JSON cannot be passed: {invalid.Message}", invalid);
        }
    }

    private static Value ReadJson(Heap heap, JsonElement json, DictObject? before = null)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.String:
                return NewString(heap.Meter, json.GetString()!);
            case JsonValueKind.True:
                return true;
            case JsonValueKind.False:
                return false;
            case JsonValueKind.Number when json.TryGetInt64(out long number):
                return number;
            case JsonValueKind.Number:
                string digits = json.GetRawText();
                return digits.AsSpan().ContainsAny('.', 'e', 'E') ? json.GetDouble() : ParseInteger(heap.Meter, digits);
            case JsonValueKind.Array:
                var list = new ListObject(heap.Meter, json.GetArrayLength());
                foreach (JsonElement item in json.EnumerateArray())
                    list.Add(heap, ReadJson(heap, item, list.Count > 0 ? list[^1].Ref as DictObject : null));
                return list;
            case JsonValueKind.Object:
                return ReadObject(heap, json, before);
            default:
                return Value.None;
        }
    }

    /// <summary>Reuses the keys of the previous object, because most objects in an array have the same ones.</summary>
    private static DictObject ReadObject(Heap heap, JsonElement json, DictObject? before)
    {
        var record = new DictObject(heap, Classes.Record);
        record.Reserve(heap.Meter, json.GetPropertyCount());
        foreach (JsonProperty member in json.EnumerateObject())
        {
            Value item = ReadJson(heap, member.Value);
            ReadOnlySpan<byte> name = JsonMarshal.GetRawUtf8PropertyName(member);
            bool hasSameKey =
                before is not null
                && before.IsAt(record.Count)
                && !name.Contains((byte)'\\')
                && Ascii.Equals(name, before.KeyAt(record.Count).String);
            if (!hasSameKey)
                before = null;
            if (before is null)
                record.TrySet(heap, NewString(heap.Meter, member.Name), item);
            else
                record.AddFrom(heap.Meter, before, record.Count, item);
        }
        if (before is not null)
            record.ShareRecentKeys(heap);
        return record;
    }

    private DictObject ReadTable(Heap heap, IDictionary table, int depth)
    {
        var record = new DictObject(heap, Classes.Record);
        record.Reserve(heap.Meter, table.Count);
        for (IDictionaryEnumerator entry = table.GetEnumerator(); entry.MoveNext(); )
        {
            if (!record.TrySet(heap, Read(heap, entry.Key, depth), Read(heap, entry.Value, depth)))
                throw new ArgumentException($"{entry.Key.GetType().Name} cannot be a key.");
        }
        return record;
    }

    private TupleObject ReadTuple(Heap heap, ITuple tuple, int depth)
    {
        var items = new Value[tuple.Length];
        for (int index = 0; index < items.Length; index++)
            items[index] = Read(heap, tuple[index], depth);
        heap.Meter.Take(TupleObject.BytesFor(items.Length));
        return new TupleObject(items);
    }

    /// <remarks>
    /// Optimized from the first call, because a host passes thousands of objects before .NET would optimize it.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private DictObject ReadMembers(Heap heap, object item, Member[] members, int depth)
    {
        var record = new DictObject(heap, Classes.Record);
        record.Reserve(heap.Meter, members.Length);
        foreach (Member member in members)
        {
            object? value = member.Get(item);
            // The serializer has checked that the names differ.
            if (member.IsWritten?.Invoke(item, value) != false)
                record.Add(
                    heap.Meter,
                    member.Name,
                    PlainData.HashString(member.Name, heap.Seed),
                    value is string text ? NewString(heap.Meter, text) : Read(heap, value, depth, ref member.OfValue)
                );
        }
        return record;
    }

    private ListObject ReadList(Heap heap, IEnumerable items, int depth, ref Layout? last)
    {
        var list = new ListObject(heap.Meter, items is ICollection { Count: var count } ? count : 0);
        foreach (object? item in items)
            list.Add(heap, Read(heap, item, depth, ref last));
        return list;
    }

    private SetObject ReadSet(Heap heap, IEnumerable items, int depth)
    {
        var set = new SetObject(heap);
        Layout? last = null;
        foreach (Value item in ReadList(heap, items, depth, ref last).Items)
            if (!set.TryAdd(heap, item))
                throw new ArgumentException($"An item of {items.GetType().Name} cannot be in a set.");
        return set;
    }

    /// <summary>
    /// Returns the serializer's members for a type, or null if it does not treat the type as an object.
    /// </summary>
    private Member[]? MembersOf(Type type) => _members.GetOrAdd(type, type =>
        {
            JsonTypeInfo shape = options.GetTypeInfo(type);
            return shape.Kind != JsonTypeInfoKind.Object
                ? null
                :
                [
                    .. from member in shape.Properties
                    where member.Get is not null && !member.IsExtensionData
                    let former = FormerNames.Find(one =>
                        member.AttributeProvider is MemberInfo source
                        && one.Field?.HasSameMetadataDefinitionAs(source) == true
                    )
                    select new Member(string.Intern(former.Name ?? member.Name), member.Get!, member.ShouldSerialize),
                ];
        });

    private static bool IsSet(Type type) =>
        type.GetInterfaces().Any(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IReadOnlySet<>));

    private static Value NewString(Meter meter, string text)
    {
        meter.Take(32 + 2L * text.Length);
        return text;
    }

    private static Value ParseInteger(Meter meter, string digits) =>
        digits.AsSpan().TrimStart('-').Length <= MaxDigits
            ? NewInteger(meter, BigInteger.Parse(digits, CultureInfo.InvariantCulture))
            : throw new ArgumentException($"An integer has more than {MaxDigits} digits.");

    private static Value NewInteger(Meter meter, BigInteger number)
    {
        meter.TakeInteger(number);
        return Value.Of(number);
    }

    private static DecimalObject NewDecimal(Meter meter, decimal number)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(number, bits);
        var digits = new UInt128((uint)bits[2], (ulong)(uint)bits[1] << 32 | (uint)bits[0]);
        var result = new DecimalObject(decimal.IsNegative(number), digits, -number.Scale);
        meter.Take(result.Bytes);
        return result;
    }

    private static Value NewBytes(Meter meter, ReadOnlySpan<byte> bytes)
    {
        meter.Take(32 + bytes.Length);
        return new BytesObject(bytes.ToArray());
    }

    private sealed record Member(string Name, Func<object, object?> Get, Func<object, object?, bool>? IsWritten)
    {
        public Layout? OfValue;
    }

    /// <param name="Members">The members of a record, or null for a list.</param>
    private sealed record Layout(Type Type, Member[]? Members)
    {
        public Layout? OfItems;
    }
}
