using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Palladium;

/// <summary>Serializes .NET tuples as JSON arrays, like Python tuples.</summary>
internal sealed class TupleConverter : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsGenericType && typeToConvert.IsValueType && typeof(ITuple).IsAssignableFrom(typeToConvert);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert))!;

    private sealed class Converter<T> : JsonConverter<T>
        where T : struct, ITuple
    {
        private static readonly Type[] Types = typeof(T).GenericTypeArguments;

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            JsonElement[]? items = JsonSerializer.Deserialize<JsonElement[]>(ref reader, options);
            if (items?.Length != Types.Length)
                throw new JsonException($"{Types.Length} items are required.");
            return (T)
                Activator.CreateInstance(
                    typeof(T),
                    [.. items.Select((item, index) => item.Deserialize(Types[index], options))]
                )!;
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            writer.WriteStartArray();
            for (int index = 0; index < value.Length; index++)
                JsonSerializer.Serialize(writer, value[index], Types[index], options);
            writer.WriteEndArray();
        }
    }
}
