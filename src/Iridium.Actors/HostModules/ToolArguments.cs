using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.HostModules;

/// <summary>
/// Holds a call of a tool to the schema that the tool has now. A cell checks only the one that it has seen, and a call
/// can wait for days. Most tools would ignore a key that they have lost, and take 0 for one that they have gained.
/// </summary>
internal static class ToolArguments
{
    /// <summary>Replaces the former names of parameters.</summary>
    /// <exception cref="HostException">Two arguments would get one name.</exception>
    public static JsonElement Rename(NamedTool tool, JsonElement arguments)
    {
        IReadOnlyDictionary<string, string> renamed = tool.Tool.FormerParameterNames;
        if (renamed.Count == 0)
            return arguments;
        if (Array.Find(tool.Parameters, parameter => renamed.ContainsKey(parameter.Key)) is { } reused)
            throw Unfit(tool, $"'{reused.Key}' is both the name of a parameter and the former name of one");
        Dictionary<string, JsonElement> current = [];
        foreach (JsonProperty argument in arguments.EnumerateObject())
        {
            string key = renamed.GetValueOrDefault(argument.Name, argument.Name);
            if (!current.TryAdd(key, argument.Value))
                throw Unfit(tool, $"'{key}' is also given under a former name");
        }
        return JsonSerializer.SerializeToElement(current);
    }

    /// <exception cref="HostException">A key is missing or unknown, or its value has another type.</exception>
    public static void Check(NamedTool tool, JsonElement arguments)
    {
        if (FindMismatch(tool, arguments) is { } mismatch)
            throw Unfit(tool, mismatch);
    }

    public static string? FindMismatch(NamedTool tool, JsonElement arguments) =>
        FindMismatch(ToolSchema.Of(tool.Tool.ParameterSchema), [arguments], "");

    private static HostException Unfit(NamedTool tool, string mismatch) =>
        new($"{tool.Name}() was not called: {mismatch}. Its signature is now {ToolStubs.SignatureOf(tool)}");

    /// <param name="values">All that one node of the schema describes, so that a long list reads the node once.</param>
    public static string? FindMismatch(ToolSchema schema, JsonElement[] values, string path)
    {
        if (values.Length == 0)
            return null;
        schema = schema.Resolve();
        string[] types = schema.AllowedTypes;
        foreach (string type in types.Length == 0 ? [] : values.Select(TypeOf))
            if (!types.Contains(type) && !(type == "integer" && types.Contains("number")))
                return $"'{path}' must be {string.Join(" or ", types)}, not {type}";
        JsonElement[] items =
        [
            .. values.Where(one => one.ValueKind == JsonValueKind.Array).SelectMany(one => one.EnumerateArray()),
        ];
        // With prefixItems, the schema of the items describes only those that follow them.
        bool hasItems = schema["items"].ValueKind == JsonValueKind.Object && schema["prefixItems"].ValueKind == default;
        return FindInObjects(schema, Array.FindAll(values, one => one.ValueKind == JsonValueKind.Object), path)
            ?? (hasItems ? FindMismatch(schema.Child(schema["items"]), items, $"{path}[]") : null);
    }

    private static string? FindInObjects(ToolSchema schema, JsonElement[] objects, string path)
    {
        if (objects.Length == 0)
            return null;
        string prefix = path.Length == 0 ? "" : $"{path}.";
        Dictionary<string, JsonElement[]> given = objects
            .SelectMany(one => one.EnumerateObject())
            .GroupBy(member => member.Name, member => member.Value)
            .ToDictionary(group => group.Key, group => group.ToArray());
        foreach ((string key, ToolSchema property, bool isRequired) in schema.Properties)
        {
            JsonElement[] values = given.Remove(key, out JsonElement[]? found) ? found : [];
            if (isRequired && values.Length < objects.Length)
                return $"it requires '{prefix}{key}'";
            if (FindMismatch(property, values, prefix + key) is { } mismatch)
                return mismatch;
        }
        return given.Count > 0 && !schema.TakesOthers ? $"it has no '{prefix}{Excerpt.Of(given.Keys.First())}'" : null;
    }

    private static string TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => "object",
            JsonValueKind.Array => "array",
            JsonValueKind.String => "string",
            JsonValueKind.Number => double.IsInteger(value.GetDouble()) ? "integer" : "number",
            JsonValueKind.Null => "null",
            _ => "boolean",
        };
}
