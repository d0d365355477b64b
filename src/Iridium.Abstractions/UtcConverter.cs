using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Reads a time with an offset as UTC. The serializer would give it the local time of whichever node runs the function.
/// </summary>
internal sealed class UtcConverter : JsonConverter<DateTime>
{
    private static JsonConverter<DateTime> Standard => JsonMetadataServices.DateTimeConverter;

    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        InUtc(Standard.Read(ref reader, typeToConvert, options));

    public override DateTime ReadAsPropertyName(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => InUtc(Standard.ReadAsPropertyName(ref reader, typeToConvert, options));

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        Standard.Write(writer, value, options);

    private static DateTime InUtc(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
}
