using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Creates a positional record of strings, numbers and booleans from a dict with exactly its members, as the JSON
/// serializer would. That is the usual result of a rule, and writing and reading JSON takes as long as the rule
/// (benchmark <c>palladium --filter embedded</c>).
/// </summary>
/// <param name="constructor">Takes all members.</param>
/// <param name="members">The members, in the order of the parameters.</param>
internal sealed class FlatRecord(ConstructorInvoker constructor, (string Name, Type Type)[] members)
{
    private static readonly Type[] MemberTypes =
    [
        typeof(string),
        typeof(bool),
        typeof(long),
        typeof(int),
        typeof(double),
        typeof(List<string>),
    ];
    private static readonly ConditionalWeakTable<
        JsonSerializerOptions,
        ConcurrentDictionary<Type, FlatRecord?>
    > Known = [];

    /// <returns>Null if the serializer has to create the type.</returns>
    public static FlatRecord? Of(Type type, JsonSerializerOptions options) =>
        Known.GetOrCreateValue(options).GetOrAdd(type, Describe, options);

    /// <returns>Null if the dict has other keys, or values that need a conversion.</returns>
    public object? TryCreate(DictObject dict)
    {
        if (dict.Count != members.Length)
            return null;
        var arguments = new object?[members.Length];
        for (int index = 0; index < arguments.Length; index++)
        {
            arguments[index] = ValueWriter.TryWriteDirectly(dict.Get(members[index].Name), members[index].Type);
            if (arguments[index] is null)
                return null;
        }
        return constructor.Invoke(arguments.AsSpan());
    }

    private static FlatRecord? Describe(Type type, JsonSerializerOptions options)
    {
        if (
            options.ReferenceHandler is not null
            || !options.TryGetTypeInfo(type, out JsonTypeInfo? shape)
            || shape
                is not {
                    Kind: JsonTypeInfoKind.Object,
                    CreateObject: null,
                    PolymorphismOptions: null,
                    OnDeserializing: null,
                    OnDeserialized: null,
                    ConstructorAttributeProvider: ConstructorInfo constructor,
                }
            || constructor.GetParameters().Length != shape.Properties.Count
        )
            return null;
        var members = new (string Name, Type Type)[shape.Properties.Count];
        foreach (JsonPropertyInfo member in shape.Properties)
        {
            // A member without a getter is ignored.
            if (
                member
                    is not {
                        AssociatedParameter: { IsMemberInitializer: false } parameter,
                        CustomConverter: null,
                        Get: not null
                    }
                || Array.IndexOf(MemberTypes, member.PropertyType) < 0
                || !HasBuiltInConverter(member.PropertyType, options)
                || member.PropertyType == typeof(List<string>) && !HasBuiltInConverter(typeof(string), options)
            )
                return null;
            members[parameter.Position] = (string.Intern(member.Name), member.PropertyType);
        }
        return new FlatRecord(ConstructorInvoker.Create(constructor), members);
    }

    private static bool HasBuiltInConverter(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(type).Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
}
