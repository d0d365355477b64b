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
        JsonElement content = Member(result, "content");
        JsonElement structured = Member(result, "structuredContent");
        bool isStructured = structured.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);
        JsonElement[] blocks = content.ValueKind switch
        {
            JsonValueKind.Array => [.. content.EnumerateArray()],
            JsonValueKind.Undefined or JsonValueKind.Null => [],
            _ => [content],
        };
        if (Member(result, "isError").ValueKind == JsonValueKind.True)
        {
            string message = string.Join('\n', blocks.Select(TextOf).OfType<string>().DefaultIfEmpty($"{structured}"));
            throw new HostException(message.Length > 0 ? message : "the tool reported an error, without a message");
        }
        if (isStructured)
            return WithContent(structured, blocks);
        // A server that ignores the protocol's form has still run the tool, and this is all that it says.
        return content.ValueKind == JsonValueKind.Undefined && result.GetRawText() != "{}" ? result : Join(blocks);
    }

    /// <summary>
    /// Adds the content that does not just repeat the structured content, such as an image, under <c>_content</c>.
    /// A text is taken for a repetition if it is no longer than that, or looks like JSON.
    /// </summary>
    private static JsonElement WithContent(JsonElement structured, JsonElement[] blocks)
    {
        int length = structured.GetRawText().Length;
        blocks = Array.FindAll(blocks, block =>
            TextOf(block) is not { } text || (text.Length > length && !IsJson(text))
        );
        if (blocks.Length == 0)
            return structured;
        Dictionary<string, JsonElement> members =
            structured.ValueKind == JsonValueKind.Object
                ? structured.Deserialize<Dictionary<string, JsonElement>>()!
                : new() { ["result"] = structured };
        members["_content"] = Join(blocks);
        return JsonSerializer.SerializeToElement(members);

        static bool IsJson(string text) => text.AsSpan().Trim() is ['{', .., '}'] or ['[', .., ']'];
    }

    private static string? TextOf(JsonElement block) =>
        (block.ValueKind == JsonValueKind.String ? block : Member(block, "text"))
            is { ValueKind: JsonValueKind.String } text
            ? text.GetString()
            : null;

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
