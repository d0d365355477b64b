using System.Collections.Concurrent;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Equality as usual, with hashes that a script cannot predict. .NET randomizes only the hashes of strings, so a script
/// could otherwise return numbers that all collide, and copying them would take quadratic time.
/// </summary>
internal sealed class SeededComparer<T> : IEqualityComparer<T>
{
    public static SeededComparer<T> Instance { get; } = new();

    public bool Equals(T? x, T? y) => EqualityComparer<T>.Default.Equals(x, y);

    public int GetHashCode(T key) => SeededComparer.HashOf(key);
}

/// <inheritdoc cref="SeededComparer{T}"/>
internal static class SeededComparer
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Seeded = [];

    /// <summary>
    /// Returns a copy of the options whose collections use this comparer, and that reads UTC and all stored fields.
    /// </summary>
    public static JsonSerializerOptions AddTo(JsonSerializerOptions options) =>
        Seeded.GetValue(options, static options =>
            new(options)
            {
                TypeInfoResolver = (options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(
                    Adapt
                ),
                Converters = { new ReadOnlyDictionaries(), new UtcConverter() },
            }
        );

    public static int HashOf(object? key) =>
        key switch
        {
            null => 0,
            long number => HashOf(number),
            ulong number => HashOf((long)number),
            double number => HashOf(number == 0 || double.IsNaN(number) ? 0 : BitConverter.DoubleToInt64Bits(number)),
            decimal number => number == 0
                ? 0
                : number.ToString("G29", System.Globalization.CultureInfo.InvariantCulture).GetHashCode(),
            BigInteger number => Convert.ToHexString(number.ToByteArray()).GetHashCode(),
            Guid guid => guid.ToString().GetHashCode(),
            DateTime time => HashOf(time.Ticks),
            DateTimeOffset time => HashOf(time.UtcTicks),
            TimeSpan time => HashOf(time.Ticks),
            TimeOnly time => HashOf(time.Ticks),
            ITuple tuple => Enumerable
                .Range(0, tuple.Length)
                .Aggregate(0, (hash, index) => HashCode.Combine(hash, HashOf(tuple[index]))),
            _ => HashCode.Combine(key),
        };

    /// <summary>
    /// <see cref="HashCode"/> has collisions that do not depend on its seed; the hash of a string has none.
    /// </summary>
    private static int HashOf(long number) =>
        string.GetHashCode(
            System.Runtime.InteropServices.MemoryMarshal.Cast<long, char>(new ReadOnlySpan<long>(in number))
        );

    private static void Adapt(JsonTypeInfo info)
    {
        foreach (JsonPropertyInfo field in info.Properties.Where(field => field.Set is null))
            field.Set = RecordFields.SetterOf(field);
        if (info.CreateObject is null || info.Kind == JsonTypeInfoKind.Object || !info.Type.IsGenericType)
            return;
        Type[] arguments = info.Type.GetGenericArguments();
        Type definition = info.Type.GetGenericTypeDefinition();
        Type? concrete =
            definition == typeof(HashSet<>) || definition == typeof(ISet<>) ? typeof(HashSet<>)
            : definition == typeof(Dictionary<,>) || definition == typeof(IDictionary<,>) ? typeof(Dictionary<,>)
            : definition == typeof(ConcurrentDictionary<,>) ? definition
            : null;
        if (concrete is null || arguments[0] == typeof(string))
            return;
        object comparer = Activator.CreateInstance(typeof(SeededComparer<>).MakeGenericType(arguments[0]))!;
        Type created = concrete.MakeGenericType(arguments);
        info.CreateObject = () => Activator.CreateInstance(created, comparer)!;
    }

    /// <summary>
    /// The serializer offers no way to create the dictionary behind this interface, so it is read as a concrete one.
    /// </summary>
    private sealed class ReadOnlyDictionaries : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsGenericType
            && typeToConvert.GetGenericTypeDefinition() == typeof(IReadOnlyDictionary<,>)
            && typeToConvert.GenericTypeArguments[0] != typeof(string);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)
                Activator.CreateInstance(typeof(Converter<,>).MakeGenericType(typeToConvert.GenericTypeArguments))!;

        private sealed class Converter<TKey, TValue> : JsonConverter<IReadOnlyDictionary<TKey, TValue>>
            where TKey : notnull
        {
            public override IReadOnlyDictionary<TKey, TValue>? Read(
                ref Utf8JsonReader reader,
                Type typeToConvert,
                JsonSerializerOptions options
            ) =>
                ((JsonConverter<Dictionary<TKey, TValue>>)options.GetConverter(typeof(Dictionary<TKey, TValue>))).Read(
                    ref reader,
                    typeof(Dictionary<TKey, TValue>),
                    options
                );

            public override void Write(
                Utf8JsonWriter writer,
                IReadOnlyDictionary<TKey, TValue> value,
                JsonSerializerOptions options
            ) => JsonSerializer.Serialize(writer, value.ToDictionary(), options);
        }
    }
}
