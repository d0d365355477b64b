using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace Iridium.Runtime.Wire;

/// <summary>Writes and reads one type.</summary>
/// <param name="Read">Throws <see cref="InvalidDataException"/> unless it returns a complete value of the type.</param>
internal sealed record Codec(Action<WireWriter, object> Write, Func<WireReader, object> Read);

/// <summary>A field of a record. Its accessors take a struct in its box.</summary>
/// <param name="Type">The type of its values. It is not <see cref="Nullable{T}"/>.</param>
internal sealed record Field(Type Type, bool MayBeNull, Func<object, object?> Get, Action<object, object?> Set);

/// <summary>
/// Encodes the records of the worker protocol, field by field. A node and its workers are the same build, so the
/// records are the only definition of the format, and it has no names or versions. Fields and cases are ordered by
/// name, because reflection promises no order.
/// </summary>
/// <remarks>
/// The data never names a type: each field's declared type decides what is read, and an abstract type has a closed list
/// of cases. No constructor or setter runs. A value is null only where its property allows that, and an enum has a
/// defined value. <see cref="WireReader"/> bounds the depth and the number of objects.
/// </remarks>
internal static class WireFormat
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The cases of the abstract types that do not simply have all their subtypes.</summary>
    private static readonly Dictionary<Type, Type[]> ListedCases = new()
    {
        [typeof(HostCallRequest)] =
        [
            typeof(HostCallRequest.HostFunction),
            typeof(HostCallRequest.Start),
            typeof(HostCallRequest.Find),
            typeof(HostCallRequest.Watch),
            typeof(HostCallRequest.End),
            typeof(HostCallRequest.Publish),
            typeof(HostCallRequest.Link),
        ],
    };

    private static readonly Dictionary<Type, Codec> Scalars = new()
    {
        [typeof(bool)] = new((to, value) => to.Number((bool)value ? 1 : 0), from => from.Number(0, 1) == 1),
        [typeof(int)] = new((to, value) => to.Number((int)value), from => (int)from.Number(int.MinValue, int.MaxValue)),
        [typeof(uint)] = new((to, value) => to.Number((uint)value), from => (uint)from.Number(0, uint.MaxValue)),
        [typeof(long)] = new((to, value) => to.Number((long)value), from => from.Number()),
        [typeof(double)] = new(
            (to, value) => to.Number(BitConverter.DoubleToInt64Bits((double)value)),
            from => BitConverter.Int64BitsToDouble(from.Number())
        ),
        [typeof(string)] = new((to, value) => to.Text((string)value), from => from.Text()),
        [typeof(byte[])] = new((to, value) => to.Bytes((byte[])value), from => from.Bytes().ToArray()),
        [typeof(ReadOnlyMemory<byte>)] = new(
            (to, value) => to.Bytes(((ReadOnlyMemory<byte>)value).Span),
            from => new ReadOnlyMemory<byte>(from.Bytes().ToArray())
        ),
        [typeof(Guid)] = new(
            (to, value) => to.Bytes(((Guid)value).ToByteArray()),
            from => from.Bytes() is { Length: 16 } bytes ? new Guid(bytes) : throw WireReader.Invalid("an invalid GUID")
        ),
        [typeof(TimeSpan)] = new(
            (to, value) => to.Number(((TimeSpan)value).Ticks),
            from => new TimeSpan(from.Number())
        ),
        [typeof(DateTimeOffset)] = new(
            (to, value) => to.Number(((DateTimeOffset)value).UtcTicks),
            from => new DateTimeOffset(from.Number(0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero)
        ),
        [typeof(Blob)] = new(
            (to, value) => to.Shared(((Blob)value).Hash, () => ((Blob)value).Bytes),
            from => from.Shared((hash, bytes) => new Blob(hash, bytes))
        ),
        [typeof(Template)] = new(
            (to, value) => to.Shared($"template {((Template)value).Hash}", () => ((Template)value).ToByteArray()),
            from => from.Shared(ReadTemplate)
        ),
    };

    private static readonly ConcurrentDictionary<Type, Codec> Codecs = new(Scalars);

    /// <summary>
    /// Replaces reflection, which took a seventh of a native worker's CPU time up to its first event. The generated
    /// code calls the methods that <see cref="Reflect"/> does, with the arguments that it would find.
    /// </summary>
    public static Func<Type, Codec>? Generated { get; set; }

    public static void Write<T>(WireWriter to, T message)
        where T : notnull => Of(typeof(T)).Write(to, message);

    /// <exception cref="InvalidDataException">The bytes are not exactly one message of this type.</exception>
    public static T Read<T>(WireReader from)
    {
        var message = (T)Of(typeof(T)).Read(from);
        return from.IsAtEnd ? message : throw WireReader.Invalid("bytes after its end");
    }

    /// <summary>Returns the types that a message of a type can contain, and checks that each can be encoded.</summary>
    public static HashSet<Type> TypesIn(Type message)
    {
        HashSet<Type> found = [];
        var pending = new Stack<Type>([message]);
        while (pending.TryPop(out Type? type))
        {
            if (!found.Add(type))
                continue;
            Of(type);
            foreach (Type part in PartsOf(type))
                pending.Push(Nullable.GetUnderlyingType(part) ?? part);
        }
        return found;
    }

    /// <summary>Whether a type has a codec of its own, which no reflection builds.</summary>
    public static bool IsScalar(Type type) => Scalars.ContainsKey(type);

    private static IEnumerable<Type> PartsOf(Type type) =>
        ItemTypeOf(type) is { } item ? [item]
        : type.IsAbstract ? CasesOf(type)
        : IsRecord(type) ? FieldsOf(type).Select(field => field.FieldType)
        : [];

    private static Codec Of(Type type) => Codecs.GetOrAdd(type, Generated ?? Reflect);

    private static Codec Reflect(Type type)
    {
        if (type.IsEnum)
            return EnumCodec(type, [.. Enum.GetValues(type).Cast<Enum>()]);
        if (type.IsAssignableTo(typeof(IMessage)))
            return ProtobufCodec(() => (IMessage)Activator.CreateInstance(type)!);
        if (ItemTypeOf(type) is { } item)
            return (Codec)
                typeof(WireFormat)
                    .GetMethod(nameof(ListCodec))!
                    .MakeGenericMethod(item)
                    .Invoke(null, [type.IsValueType])!;
        if (type.IsAbstract)
            return UnionCodec(CasesOf(type));
        if (!IsRecord(type))
            throw new NotSupportedException($"{type} is not plain data.");
        IEnumerable<Field> fields =
            from field in FieldsOf(type)
            select new Field(TypeOf(field), MayBeNull(field), field.GetValue, field.SetValue);
        return RecordCodec(type, [.. fields]);
    }

    private static bool IsRecord(Type type)
    {
        bool isOurs = type.Assembly.GetName().Name!.StartsWith("Iridium.", StringComparison.Ordinal);
        bool hasValueEquality = type.GetMethod("PrintMembers", Members) is not null;
        return (isOurs && hasValueEquality) || (type.IsValueType && type.IsAssignableTo(typeof(ITuple)));
    }

    public static Type? ItemTypeOf(Type type)
    {
        if (type.IsArray)
            return type == typeof(byte[]) ? null : type.GetElementType();
        Type? definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        bool isList = definition == typeof(ImmutableArray<>) || definition == typeof(IReadOnlyList<>);
        return isList ? type.GenericTypeArguments[0] : null;
    }

    public static Type[] CasesOf(Type type)
    {
        if (ListedCases.TryGetValue(type, out Type[]? listed))
            return listed;
        Type[] candidates = type.GetNestedTypes() is { Length: > 0 } nested ? nested : type.Assembly.GetTypes();
        return
        [
            .. candidates
                .Where(one => !one.IsAbstract && one.IsAssignableTo(type))
                .OrderBy(one => one.FullName, StringComparer.Ordinal),
        ];
    }

    /// <remarks>A delegate is behavior of the node, such as the predicate of a retry policy, and is not sent.</remarks>
    public static IEnumerable<FieldInfo> FieldsOf(Type type) =>
        (type.BaseType is { } inherited ? FieldsOf(inherited) : []).Concat(
            type.GetFields(Members | BindingFlags.DeclaredOnly)
                .Where(field => !field.FieldType.IsAssignableTo(typeof(Delegate)))
                .OrderBy(field => field.Name, StringComparer.Ordinal)
        );

    public static Type TypeOf(FieldInfo field) => Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType;

    public static bool MayBeNull(FieldInfo field)
    {
        if (field.FieldType.IsValueType)
            return TypeOf(field) != field.FieldType;
        // The field of the property Name is called <Name>k__BackingField.
        string name = field.Name.TrimStart('<').Split('>')[0];
        return field.DeclaringType!.GetProperty(name, Members | BindingFlags.DeclaredOnly) is { } property
            && new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable;
    }

    public static Codec EnumCodec(Type type, IConvertible[] values)
    {
        long[] numbers = Array.ConvertAll(values, value => value.ToInt64(null));
        return new Codec(
            (to, value) => to.Number(((IConvertible)value).ToInt64(null)),
            from =>
                Array.IndexOf(numbers, from.Number()) is >= 0 and var index
                    ? values[index]
                    : throw WireReader.Invalid($"an undefined {type.Name}")
        );
    }

    public static Codec ProtobufCodec(Func<IMessage> create) =>
        new(
            (to, value) => to.Bytes(((IMessage)value).ToByteArray()),
            from =>
            {
                IMessage message = create();
                try
                {
                    message.MergeFrom(from.Bytes());
                    return message;
                }
                catch (InvalidProtocolBufferException)
                {
                    throw WireReader.Invalid($"an invalid {message.GetType().Name}");
                }
            }
        );

    private static Template ReadTemplate(string key, byte[] bytes)
    {
        Template template = Template.Parser.ParseFrom(bytes);
        template.Hash = key[(key.IndexOf(' ') + 1)..];
        return template;
    }

    public static Codec ListCodec<T>(bool isImmutable)
    {
        var item = new Part(typeof(T), mayBeNull: false);
        return new Codec(
            (to, value) =>
            {
                var items = (IReadOnlyList<T>)value;
                to.Number(items.Count);
                for (int index = 0; index < items.Count; index++)
                    item.Write(to, items[index]);
            },
            from =>
            {
                int count = from.Count();
                T[] items = count == 0 ? [] : new T[count];
                for (int index = 0; index < count; index++)
                    items[index] = (T)item.Read(from)!;
                return isImmutable ? ImmutableCollectionsMarshal.AsImmutableArray(items) : items;
            }
        );
    }

    public static Codec UnionCodec(Type[] cases) =>
        new(
            (to, value) =>
            {
                int index = Array.IndexOf(cases, value.GetType());
                to.Number(index >= 0 ? index : throw new NotSupportedException($"{value.GetType()} is not sent."));
                Of(cases[index]).Write(to, value);
            },
            from => Of(cases[from.Number(0, cases.Length - 1)]).Read(from)
        );

    public static Codec RecordCodec(
        [DynamicallyAccessedMembers(PublicConstructors | NonPublicConstructors)] Type type,
        Field[] fields
    )
    {
        Part[] parts = Array.ConvertAll(fields, field => new Part(field.Type, field.MayBeNull));
        return new Codec(
            (to, value) =>
            {
                for (int index = 0; index < fields.Length; index++)
                    parts[index].Write(to, fields[index].Get(value));
            },
            from =>
            {
                from.Enter();
                object value = RuntimeHelpers.GetUninitializedObject(type);
                for (int index = 0; index < fields.Length; index++)
                    fields[index].Set(value, parts[index].Read(from));
                from.Leave();
                return value;
            }
        );
    }

    /// <summary>
    /// A field, or the items of a list. Its codec is found on first use, because types can contain themselves.
    /// </summary>
    private sealed class Part(Type type, bool mayBeNull)
    {
        private Codec Codec => field ??= Of(type);

        public void Write(WireWriter to, object? value)
        {
            if (mayBeNull)
                to.Number(value is null ? 0 : 1);
            if (value is not null)
                Codec.Write(to, value);
            else if (!mayBeNull)
                throw new InvalidOperationException($"A {type.Name} that must not be null is missing.");
        }

        public object? Read(WireReader from) => mayBeNull && from.Number(0, 1) == 0 ? null : Codec.Read(from);
    }
}
