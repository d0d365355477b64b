using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Iridium.Mcp.Client;

/// <summary>Reads what another server has sent. The SDK's types would reject a whole reply for one odd part.</summary>
internal static partial class ServerJson
{
    /// <summary>A server in JavaScript sends half a character when it cuts a text. That becomes U+FFFD.</summary>
    public static JsonElement Read(JsonNode? node) => JsonElement.Parse(TextOf(node));

    private static string TextOf(KeyValuePair<string, JsonNode?> member) =>
        $"{JsonSerializer.Serialize(member.Key)}:{TextOf(member.Value)}";

    private static string TextOf(JsonNode? node) =>
        node switch
        {
            null => "null",
            JsonArray items => $"[{string.Join(',', items.Select(TextOf))}]",
            JsonObject members => $"{{{string.Join(',', members.Select(TextOf))}}}",
            _ => Escape.Replace(node.GetValue<JsonElement>().GetRawText(), found =>
                found.Groups[1].Success ? @"\ufffd" : found.Value
            ),
        };

    /// <summary>Matches an escaped backslash, a surrogate pair, or in its group a lone surrogate.</summary>
    [GeneratedRegex(@"\\\\|\\u[dD][89abAB]..\\u[dD][c-fC-F]..|(\\u[dD][89a-fA-F]..)")]
    private static partial Regex Escape { get; }
}
