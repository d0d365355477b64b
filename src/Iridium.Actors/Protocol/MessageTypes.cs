using System.Collections;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Hyperion;

namespace Iridium.Actors.Protocol;

/// <summary>
/// The allow-list of the types that messages between nodes consist of, derived from the messages themselves.
/// </summary>
internal sealed class MessageTypes : ITypeFilter
{
    private readonly Dictionary<Type, ImmutableArray<Part>> _types = [];
    private readonly FrozenSet<string> _names;

    private MessageTypes()
    {
        foreach (Type type in Messages)
            Add(type);
        // An actor reference travels as its path.
        TypeFilterBuilder builder = TypeFilterBuilder.Create().Include<ActorRefBase.Surrogate>();
        foreach (Type type in _types.Keys)
            builder.Include(type);
        // Hyperion asks by the full name when it writes, and by a short one when it reads.
        _names = builder
            .Build()
            .FilteredTypes.Concat(_types.Keys.Select(type => type.AssemblyQualifiedName!))
            .ToFrozenSet();
    }

    private readonly record struct Part(PropertyInfo Property, bool MayBeNull);

    /// <summary>The messages that can travel between nodes.</summary>
    public static IEnumerable<Type> Messages =>
        typeof(IIridiumMessage)
            .Assembly.GetTypes()
            .Concat(typeof(MessageTypes).Assembly.GetTypes())
            .Where(type =>
                type.IsClass
                && type.IsAssignableTo(typeof(IIridiumMessage))
                && !type.IsAssignableTo(typeof(ILocalMessage))
            );

    public static MessageTypes Instance { get; } = new();

    public bool IsAllowed(string typeName) => _names.Contains(typeName);

    /// <summary>
    /// Whether every member that must not be null is present. Hyperion calls no constructor, and an older node does not
    /// send what a newer one expects.
    /// </summary>
    public bool IsComplete(object value) =>
        value switch
        {
            string or byte[] => true,
            Array array => array.Cast<object?>().All(item => item is not null),
            IEnumerable array => !IsDefault(array)
                && array.Cast<object?>().All(item => item is not null && IsComplete(item)),
            _ => !_types.TryGetValue(value.GetType(), out ImmutableArray<Part> parts)
                || parts.All(part => part.Property.GetValue(value) is { } inner ? IsComplete(inner) : part.MayBeNull),
        };

    private static bool IsDefault(IEnumerable immutableArray) =>
        immutableArray.GetType().GetProperty(nameof(ImmutableArray<int>.IsDefault))!.GetValue(immutableArray) is true;

    private void Add(Type type)
    {
        bool isLeaf = type == typeof(string) || type.IsArray || type.IsInterface;
        if (isLeaf || !_types.TryAdd(type, []))
            return;
        foreach (Type argument in type.GetGenericArguments())
            Add(argument);
        bool isOurs = type.Assembly.GetName().Name?.StartsWith("Iridium.", StringComparison.Ordinal) ?? false;
        if (!isOurs || type.IsEnum)
            return;
        var nullability = new NullabilityInfoContext();
        _types[type] =
        [
            .. type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
                .Where(property =>
                    property.CanWrite
                    || type.GetField(
                        $"<{property.Name}>k__BackingField",
                        BindingFlags.NonPublic | BindingFlags.Instance
                    )
                        is not null
                )
                .Select(property => new Part(
                    property,
                    nullability.Create(property).ReadState == NullabilityState.Nullable
                )),
        ];
        foreach (Part part in _types[type])
            Add(part.Property.PropertyType);
    }
}
