using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Routing;

/// <summary>
/// Builds a message of every type by reflection, with another value in each field, so that a new message is tested
/// without being listed.
/// </summary>
internal sealed class SampleMessages
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type[] Types =
    [
        .. typeof(IIridiumMessage)
            .Assembly.GetTypes()
            .Concat(typeof(MessageTypes).Assembly.GetTypes())
            .Where(type => type.IsClass && type.IsAssignableTo(typeof(IIridiumMessage)))
            .Where(type => !type.IsAssignableTo(typeof(ILocalMessage))),
    ];

    private int _count;

    /// <summary>Returns each message alone, and each request and response also in its envelope.</summary>
    public static List<IIridiumMessage> All()
    {
        var samples = new SampleMessages();
        IIridiumMessage[] messages = [.. Types.Select(type => (IIridiumMessage)samples.Create(type))];
        (Request request, Reply reply) = (messages.OfType<Request>().Single(), messages.OfType<Reply>().Single());
        return
        [
            .. messages,
            .. messages.OfType<IRequest>().Select(body => request with { Body = body }),
            .. messages.OfType<IResponse>().Select(body => reply with { Body = body }),
        ];
    }

    /// <summary>Returns a value's type and all its fields, recursively.</summary>
    public static string Describe(object? value) =>
        value switch
        {
            null => "null",
            DateTimeOffset time => time.ToString("O"),
            string or IFormattable or bool => $"{value}",
            IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
            _ =>
                $"{value.GetType().Name}({string.Join(", ", value.GetType().GetFields(Instance).Select(field => Describe(field.GetValue(value))))})",
        };

    private object Create(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        int number = ++_count;
        if (type == typeof(string))
            return $"text {number} é😀";
        if (type == typeof(bool))
            return true;
        if (type == typeof(Guid))
            return new Guid(number, 1, 2, new byte[8]);
        if (type == typeof(TimeSpan))
            return TimeSpan.FromTicks(number);
        if (type == typeof(DateTimeOffset))
            return DateTimeOffset.UnixEpoch.AddTicks(number);
        if (type.IsEnum)
            return Enum.GetValues(type).Cast<object>().Last();
        if (type.IsPrimitive)
            return Convert.ChangeType(1 + number % 100, type, null);
        if (type == typeof(IReadOnlyList<string>))
            return Create(typeof(string[]));
        if (type.IsInterface)
            return Create(Types.First(type.IsAssignableFrom));
        if (type.IsArray)
        {
            var items = Array.CreateInstanceFromArrayType(type, 2);
            for (int index = 0; index < items.Length; index++)
                items.SetValue(Create(type.GetElementType()!), index);
            return items;
        }
        Assert.True(
            type.Assembly.FullName!.StartsWith("Iridium.", StringComparison.Ordinal)
                || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>)),
            $"A message contains a {type}, for which there is no sample."
        );
        object value = RuntimeHelpers.GetUninitializedObject(type);
        foreach (FieldInfo field in type.GetFields(Instance))
            field.SetValue(value, Create(field.FieldType));
        return value;
    }
}
