using System.Text.Json;
using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace Iridium.AI;

/// <summary>
/// Converts what a function returns to what a cell gets. The MCP client returns one content, an array of them, or the
/// protocol's whole result as JSON. All three become the structured content, or else the text.
/// </summary>
internal static class ToolResults
{
    private static readonly string[] ResultKeys = ["content", "structuredContent", "isError", "resultType", "_meta"];

    private static readonly string[] ContentTypes = ["text", "image", "audio", "resource", "resource_link"];

    /// <exception cref="HostException">It is an MCP result that reports an error.</exception>
    public static JsonElement ToJson(object? result, JsonSerializerOptions options) =>
        result switch
        {
            null => default,
            JsonElement json => IsOfMcp(json) ? Unwrap(json) : json,
            AIContent content => Join([Serialize(content)]),
            IEnumerable<AIContent> contents => Join([.. contents.Select(Serialize)]),
            _ => JsonSerializer.SerializeToElement(result, options.GetTypeInfo(result.GetType())),
        };

    private static JsonElement Serialize(AIContent content) =>
        JsonSerializer.SerializeToElement(content, AIJsonUtilities.DefaultOptions);

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement value) ? value : default;

    private static bool IsOfMcp(JsonElement json) =>
        Member(json, "content") is { ValueKind: JsonValueKind.Array } content
        && json.EnumerateObject().All(property => ResultKeys.Contains(property.Name))
        && content.EnumerateArray().All(block => ContentTypes.Contains(Member(block, "type").ToString()));

    private static JsonElement Unwrap(JsonElement result)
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
    private static JsonElement Join(JsonElement[] blocks)
    {
        if (blocks.Length == 0)
            return default;
        return blocks.All(block => TextOf(block) is not null)
            ? JsonSerializer.SerializeToElement(string.Join('\n', blocks.Select(TextOf)))
            : JsonSerializer.SerializeToElement(blocks.Select(block => TextOf(block) ?? (object)block));
    }
}
