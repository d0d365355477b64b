using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium;

namespace Iridium.Mcp.Server;

/// <summary>Makes the schemas of Python functions stand alone, as those of tools must.</summary>
internal static class ToolSchemas
{
    private const string Components = "#/components/schemas/";

    /// <summary>Adds the classes that a schema refers to as its <c>$defs</c>.</summary>
    public static JsonElement Complete(JsonObject schema, PythonInterface code)
    {
        var needed = new Queue<string>();
        Redirect(schema, needed);
        JsonObject classes = needed.Count > 0 ? code.GetClassSchemas() : [];
        JsonObject definitions = [];
        while (needed.TryDequeue(out string? name))
        {
            if (definitions.ContainsKey(name) || classes[name]?.DeepClone() is not { } definition)
                continue;
            Redirect(definition, needed);
            definitions[name] = definition;
        }
        if (definitions.Count > 0)
            schema["$defs"] = definitions;
        // Type hints nest up to 32 deep, and each takes two levels of a schema.
        return JsonElement.Parse(
            schema.ToJsonString(Replies.Json),
            new JsonDocumentOptions { MaxDepth = Replies.Json.MaxDepth }
        );
    }

    private static void Redirect(JsonNode? node, Queue<string> needed)
    {
        if (node is JsonArray items)
        {
            foreach (JsonNode? item in items)
                Redirect(item, needed);
        }
        if (node is not JsonObject schema)
            return;
        string? target = schema["$ref"] is JsonValue reference ? reference.ToString() : null;
        if (target is not null && target.StartsWith(Components, StringComparison.Ordinal))
        {
            needed.Enqueue(Uri.UnescapeDataString(target[Components.Length..]));
            schema["$ref"] = $"#/$defs/{target[Components.Length..]}";
        }
        foreach ((_, JsonNode? child) in schema)
            Redirect(child, needed);
    }
}
