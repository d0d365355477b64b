using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;

namespace Iridium.Actors.Engine.Protocol;

/// <summary>
/// Converts messages to and from plain data, which names no .NET type. A message is <c>[name, fields]</c>, the fields
/// of a record are <c>[name, value, name, value, ...]</c>, and integers, enums and times are <see cref="long"/>.
/// </summary>
/// <remarks>
/// As in protobuf, an unknown field is skipped, and an absent one is null, zero or empty. So a release can add a field
/// if zero means what the previous release does. Each field's declared type decides what is created, and no
/// constructor runs.
/// </remarks>
internal static class MessageCodec
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<Type, Part[]> Parts = [];

    private sealed record Part(string Name, FieldInfo Field, bool MayBeNull);

    public static object Encode(IIridiumMessage message) => Encode(message, typeof(IIridiumMessage))!;

    /// <exception cref="SerializationException">The data is no complete message that this release knows.</exception>
    public static IIridiumMessage Decode(object? data) => (IIridiumMessage)Decode(data, typeof(IIridiumMessage));

    private static object? Encode(object? value, Type type) =>
        value switch
        {
            null or string or bool or double or byte[] or Guid => value,
            TimeSpan duration => duration.Ticks,
            DateTimeOffset time => time.UtcTicks,
            IConvertible number => number.ToInt64(null),
            IEnumerable items => items.Cast<object?>().Select(item => Encode(item, ItemTypeOf(type)!)).ToArray(),
            _ when type.IsInterface => new object[] { MessageTypes.Names[value.GetType()], EncodeFields(value) },
            _ => EncodeFields(value),
        };

    private static object?[] EncodeFields(object record)
    {
        List<object?> fields = [];
        foreach (Part part in PartsOf(record.GetType()))
        {
            object? value = Encode(part.Field.GetValue(record), part.Field.FieldType);
            bool isDefault = part.MayBeNull ? value is null : value is 0L or false;
            if (!isDefault)
                fields.AddRange(part.Name, value);
        }
        return [.. fields];
    }

    private static object Decode(object? data, Type type) =>
        data switch
        {
            _ when Nullable.GetUnderlyingType(type) is { } inner => Decode(data, inner),
            _ when data?.GetType() == type => data,
            long ticks when type == typeof(TimeSpan) => new TimeSpan(ticks),
            long ticks when type == typeof(DateTimeOffset) => new DateTimeOffset(ticks, TimeSpan.Zero),
            long number when type.IsEnum => Enum.ToObject(type, number),
            long number when type.IsPrimitive => Convert.ChangeType(number, type, CultureInfo.InvariantCulture),
            object?[] items when ItemTypeOf(type) is { } itemType => DecodeList(items, itemType, type.IsValueType),
            object?[] and [string name, object?[] fields] when type.IsInterface => MessageTypes.ByName.TryGetValue(
                name,
                out Type? named
            ) && named.IsAssignableTo(type)
                ? DecodeFields(fields, named)
                : throw new SerializationException($"This release knows no such {type.Name}."),
            object?[] fields when IsOurs(type) => DecodeFields(fields, type),
            _ => throw new SerializationException($"A {type.Name} in a message is missing or invalid."),
        };

    private static object DecodeList(object?[] data, Type itemType, bool isImmutable)
    {
        var items = Array.CreateInstance(itemType, data.Length);
        for (int index = 0; index < data.Length; index++)
            items.SetValue(Decode(data[index], itemType), index);
        MethodInfo wrap = typeof(ImmutableCollectionsMarshal).GetMethod(
            nameof(ImmutableCollectionsMarshal.AsImmutableArray)
        )!;
        return isImmutable ? wrap.MakeGenericMethod(itemType).Invoke(null, [items])! : items;
    }

    private static object DecodeFields(object?[] fields, Type type)
    {
        object record = RuntimeHelpers.GetUninitializedObject(type);
        foreach ((string name, FieldInfo field, bool mayBeNull) in PartsOf(type))
        {
            int index = 0;
            while (index < fields.Length && !name.Equals(fields[index]))
                index += 2;
            if (index < fields.Length)
                field.SetValue(record, Decode(fields[index + 1], field.FieldType));
            else if (!mayBeNull && (ItemTypeOf(field.FieldType) is not null || !field.FieldType.IsValueType))
                field.SetValue(record, Decode(EmptyOf(field.FieldType), field.FieldType));
        }
        return record;
    }

    /// <returns>Null for a record, which has no empty value.</returns>
    private static object? EmptyOf(Type type) =>
        type == typeof(string) ? ""
        : ItemTypeOf(type) is not null ? Array.Empty<object>()
        : null;

    private static bool IsOurs(Type type) => type.FullName!.StartsWith("Iridium.", StringComparison.Ordinal);

    private static Type? ItemTypeOf(Type type) =>
        type.IsGenericType && type.IsAssignableTo(typeof(IEnumerable))
            ? type.GenericTypeArguments[0]
            : type.GetElementType();

    private static Part[] PartsOf(Type type) =>
        Parts.GetOrAdd(type, static type => [.. type.GetFields(Members).Select(PartOf)]);

    private static Part PartOf(FieldInfo field)
    {
        // The field of the property Name is called <Name>k__BackingField.
        string name = field.Name.TrimStart('<').Split('>')[0];
        Type owner = field.DeclaringType!;
        bool mayBeNull =
            owner.GetProperty(name, Members) is { } property
            && new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable;
        return new Part(MessageTypes.FormerNames.GetValueOrDefault((owner, name), name), field, mayBeNull);
    }
}
