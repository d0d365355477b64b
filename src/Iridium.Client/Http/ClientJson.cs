using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Client.Http;

/// <summary>The API's JSON format as a client reads and writes it.</summary>
internal static class ClientJson
{
    /// <summary>
    /// Unlike the server's format, this accepts what a newer node can send: more properties and names.
    /// </summary>
    public static JsonSerializerOptions Options { get; } =
        new(JsonSerializerDefaults.Web)
        {
            MaxDepth = 256,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            Converters = { new OpenEnums(), new ProgramIdConverter(), new CallIdConverter() },
        };

    /// <summary>Returns the name that a value has in the API.</summary>
    public static string ToName(this Enum value) =>
        Enum.IsDefined(value.GetType(), value) ? JsonNamingPolicy.CamelCase.ConvertName($"{value}") : "unknown";

    private sealed class OpenEnums : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum;

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(OpenEnum<>).MakeGenericType(typeToConvert))!;
    }

    /// <summary>Reads an unknown name as a value that the enum does not define.</summary>
    private sealed class OpenEnum<T> : JsonConverter<T>
        where T : struct, Enum
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Enum.TryParse(reader.GetString(), ignoreCase: true, out T known) ? known : (T)Enum.ToObject(typeof(T), -1);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToName());
    }
}

/// <summary>A response has only a program's name, so an id that is read has neither a tenant nor a node.</summary>
internal sealed class ProgramIdConverter : JsonConverter<ProgramId>
{
    public override ProgramId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new("", reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, ProgramId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Name);
}

internal sealed class CallIdConverter : JsonConverter<CallId>
{
    public override CallId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        CallId.TryParse(reader.GetString(), out CallId? id) ? id : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, CallId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
