using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Iridium.Node.Endpoints;

/// <summary>Arguments of a call as words of a command line: JSON if a word is that, else a text. <c>times=3</c> gives
/// one by its name.</summary>
internal static partial class CallWords
{
    /// <returns>What <see cref="PbmRequest"/> carries: JSON of the arguments by place, and of those by name.</returns>
    public static (string Positional, string Named) Read(IEnumerable<string> words)
    {
        var positional = new JsonArray();
        var named = new JsonObject();
        foreach (string word in words)
        {
            Match match = Name().Match(word);
            if (match.Success) named[match.Groups[1].Value] = ValueOf(match.Groups[2].Value);
            else positional.Add(ValueOf(word));
        }
        return (positional.ToJsonString(), named.ToJsonString());
    }

    private static JsonNode? ValueOf(string word)
    {
        try
        {
            return JsonNode.Parse(word);
        }
        catch (JsonException)
        {
            return JsonValue.Create(word);
        }
    }

    [GeneratedRegex(@"^([A-Za-z_]\w*)=(.*)$", RegexOptions.Singleline)]
    private static partial Regex Name();
}
