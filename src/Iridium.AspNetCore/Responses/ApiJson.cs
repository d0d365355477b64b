using System.Buffers.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Iridium.Client.Http;

namespace Iridium.AspNetCore.Responses;

/// <summary>The API's JSON format, which does not depend on the host's settings.</summary>
internal static class ApiJson
{
    public static JsonSerializerOptions Options { get; } =
        new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            // People read these responses. The headers of ProtectResponse keep a browser from treating one as markup.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            // A misspelled limit or address must not be taken for a missing one.
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            AllowDuplicateProperties = false,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            // Type hints nest up to 32 deep, and each takes two levels of a schema.
            MaxDepth = 128,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { KeepEscapes } },
            Converters =
            {
                new JsonStringEnumConverter(JsonNamingPolicy.CamelCase, allowIntegerValues: false),
                new ProgramIdConverter(),
                new CallIdConverter(),
                new Base64Converter(),
            },
        };

    /// <summary>Responses contain what programs printed and returned, which is untrusted, and can be private.</summary>
    public static void ProtectResponse(HttpResponse response)
    {
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.ContentSecurityPolicy = "default-src 'none'; frame-ancestors 'none'";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        response.Headers.CacheControl = "no-store";
    }

    /// <summary>A pending call's arguments escape invisible characters, which encoding would undo.</summary>
    private static void KeepEscapes(JsonTypeInfo type)
    {
        if (type.Type == typeof(PendingCall))
            type.Properties.Single(one => one.PropertyType == typeof(JsonElement)).CustomConverter = new RawConverter();
    }

    /// <summary>The default converter rents an array as large as the text, which the pool would keep.</summary>
    private sealed class Base64Converter : JsonConverter<byte[]>
    {
        public override byte[] Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType != JsonTokenType.String || reader.HasValueSequence || reader.ValueIsEscaped)
                return reader.GetBytesFromBase64();
            if (!Base64.IsValid(reader.ValueSpan, out int length))
                throw new JsonException();
            byte[] bytes = new byte[length];
            Base64.DecodeFromUtf8(reader.ValueSpan, bytes, out _, out int written);
            return written == length ? bytes : throw new JsonException();
        }

        public override void Write(Utf8JsonWriter writer, byte[] value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(value);
    }

    private sealed class RawConverter : JsonConverter<JsonElement>
    {
        public override JsonElement Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => JsonElement.ParseValue(ref reader);

        public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.GetRawText());
    }
}
