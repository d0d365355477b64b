using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>
/// Rejects arguments that an approver and a tool would read differently. Most tools bind keys whatever their case, so
/// <c>{"amount": 1, "Amount": 5000}</c> pays 5000, while a predicate that reads <c>amount</c> sees 1.
/// </summary>
internal static class DeclaredKeys
{
    /// <exception cref="HostException">A key differs only in case from a property of the schema.</exception>
    public static void Check(string tool, JsonElement schema, JsonElement arguments)
    {
        ILookup<string, string> declared = ObjectsIn(schema)
            .Select(node => new ToolSchema(node, schema)["properties"])
            .Where(properties => properties.ValueKind == JsonValueKind.Object)
            .SelectMany(KeysOf)
            .ToLookup(key => key, StringComparer.OrdinalIgnoreCase);
        foreach (JsonElement given in ObjectsIn(arguments))
        {
            HashSet<string> seen = new(StringComparer.OrdinalIgnoreCase);
            foreach (string key in KeysOf(given).Where(declared.Contains))
            {
                bool isRepeated = !seen.Add(key);
                if (isRepeated || !declared[key].Contains(key))
                    throw new HostException(
                        $"{tool}() was not called: the key '{key}' must be spelled '{declared[key].First()}', and "
                            + "can appear once"
                    );
            }
        }
    }

    private static IEnumerable<string> KeysOf(JsonElement json) => json.EnumerateObject().Select(one => one.Name);

    private static IEnumerable<JsonElement> ObjectsIn(JsonElement root)
    {
        Stack<JsonElement> open = new([root]);
        while (open.TryPop(out JsonElement next))
        {
            if (next.ValueKind == JsonValueKind.Object)
                yield return next;
            IEnumerable<JsonElement> children = next.ValueKind switch
            {
                JsonValueKind.Object => next.EnumerateObject().Select(property => property.Value),
                JsonValueKind.Array => next.EnumerateArray(),
                _ => [],
            };
            foreach (JsonElement child in children)
            {
                if (child.ValueKind is JsonValueKind.Object or JsonValueKind.Array)
                    open.Push(child);
            }
        }
    }
}
