using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Backtests;

/// <summary>Makes up the data of an event from its declared type.</summary>
internal static class SampleData
{
    public static JsonElement Of(Type declared, DateTimeOffset now) =>
        JsonSerializer.SerializeToElement(Make(declared, "text", now, []));

    /// <param name="outer">The types that contain it. One that contains itself ends with null or an empty list.</param>
    private static JsonNode? Make(Type type, string name, DateTimeOffset now, Type[] outer)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (outer.Contains(type))
            return null;
        JsonTypeInfo info = PythonJson.Default.GetTypeInfo(type);
        JsonNode? item = info.ElementType is { } element && element != type ? Make(element, name, now, outer) : null;
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => new JsonObject(
                from property in info.Properties
                where property is { Get: not null, IsExtensionData: false }
                select KeyValuePair.Create(
                    property.Name,
                    Make(property.PropertyType, property.Name, now, [.. outer, type])
                )
            ),
            JsonTypeInfoKind.Enumerable => item is null ? new JsonArray() : new JsonArray(item),
            JsonTypeInfoKind.Dictionary => new JsonObject(),
            _ => JsonSerializer.SerializeToNode(ScalarOf(type, name, now), PythonJson.Default),
        };
    }

    private static object? ScalarOf(Type type, string name, DateTimeOffset now)
    {
        if (type.IsEnum)
            return Enum.GetValues(type).Cast<object>().FirstOrDefault();
        if (Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal)
            return 100;
        object[] samples =
        [
            $"sample {name}",
            'a',
            true,
            now,
            now.UtcDateTime,
            DateOnly.FromDateTime(now.UtcDateTime),
            new TimeOnly(12, 0),
            TimeSpan.FromHours(1),
            Guid.AllBitsSet,
            new Uri("https://example.com/"),
            "sample"u8.ToArray(),
        ];
        return Array.Find(samples, type.IsInstanceOfType);
    }
}
