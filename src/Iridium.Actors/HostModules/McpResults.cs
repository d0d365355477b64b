using System.Text.Json;
using Iridium.Palladium;
using static Iridium.Actors.HostModules.ToolSchema;

namespace Iridium.Actors.HostModules;

/// <summary>Converts the result of an MCP tool to what a cell gets: its structured content, or else its text.</summary>
internal static class McpResults
{
    private static readonly string[] ResultKeys = ["content", "structuredContent", "isError", "resultType", "_meta"];

    private static readonly string[] ContentTypes = ["text", "image", "audio", "resource", "resource_link"];

    public static bool IsResult(JsonElement json) =>
        Member(json, "content") is { ValueKind: JsonValueKind.Array } content
        && json.EnumerateObject().All(property => ResultKeys.Contains(property.Name))
        && content.EnumerateArray().All(block => ContentTypes.Contains(Member(block, "type").ToString()));

    /// <exception cref="HostException">The result reports an error.</exception>
    public static JsonElement Unwrap(JsonElement result)
    {
        JsonElement[] blocks = [.. Member(result, "content").EnumerateArray()];
        if (Member(result, "isError").ValueKind == JsonValueKind.True)
        {
            string message = string.Join('\n', blocks.Select(TextOf).OfType<string>());
            throw new HostException(message.Length > 0 ? message : "the tool reported an error, without a message");
        }
        JsonElement structured = Member(result, "structuredContent");
        return structured.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null ? Join(blocks) : structured;
    }

    private static string? TextOf(JsonElement block) =>
        Member(block, "text") is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    /// <summary>
    /// Texts become one string. With other content they become a list, in which that content is an object.
    /// </summary>
    public static JsonElement Join(JsonElement[] blocks)
    {
        if (blocks.Length == 0)
            return default;
        return blocks.All(block => TextOf(block) is not null)
            ? JsonSerializer.SerializeToElement(string.Join('\n', blocks.Select(TextOf)))
            : JsonSerializer.SerializeToElement(blocks.Select(block => TextOf(block) ?? (object)block));
    }
}
