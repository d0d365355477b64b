using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Iridium.Runtime.Workers;

/// <summary>Adapts JSON schemas for OpenAPI. It reads no source, so the node uses it for its own routes too.</summary>
internal static class SchemaDefaults
{
    private static readonly JsonSerializerOptions Format = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = 128,
    };

    /// <summary>Moves the defaults of a schema's properties into their descriptions.</summary>
    /// <remarks>The generator openapi-typescript makes a property required if it has a <c>default</c>.</remarks>
    public static void Describe(JsonObject schema)
    {
        foreach ((_, JsonNode? node) in schema["properties"] as JsonObject ?? [])
        {
            if (node is not JsonObject property)
                continue;
            if (property["default"]?.ToJsonString(Format) is { } value)
                property["description"] = $"{property["description"]} The default is {value}.".TrimStart();
            property.Remove("default");
        }
    }
}
