using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Iridium.Node.Client;

/// <summary>
/// Turns the words of a command line into the body of a call. A word is JSON if it parses as JSON, and otherwise a
/// string.
/// </summary>
internal static partial class CallArguments
{
    /// <param name="words">Positional arguments, and named ones as <c>name=value</c>.</param>
    public static string ToJson(IEnumerable<string> words)
    {
        List<string> positional = [];
        List<(string, string)> named = [];
        foreach (string word in words)
        {
            if (Named().Match(word) is { Success: true } match)
                named.Add((match.Groups[1].Value, ValueOf(match.Groups[2].Value)));
            else
                positional.Add(ValueOf(word));
        }
        return ToJson(positional, named);
    }

    /// <summary>Joins arguments that are JSON already.</summary>
    public static string ToJson(IEnumerable<string> positional, IEnumerable<(string Name, string Json)> named)
    {
        IEnumerable<string> members = positional
            .Select((json, index) => $"\"{index}\":{json}")
            .Concat(named.Select(one => $"{Quote(one.Name)}:{one.Json}"));
        return $"{{{string.Join(',', members)}}}";
    }

    /// <summary>Returns one word as JSON.</summary>
    public static string ValueOf(string word)
    {
        try
        {
            // JSON that is too deep is for the server to reject, and must not become a string.
            JsonDocument.Parse(word, new JsonDocumentOptions { MaxDepth = int.MaxValue }).Dispose();
            return word;
        }
        catch (JsonException)
        {
            return Quote(word);
        }
    }

    private static string Quote(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    // A second equals sign is more likely the padding of Base64 than the start of a value.
    [GeneratedRegex(@"^([A-Za-z_]\w*)=([^=].*)$", RegexOptions.Singleline)]
    private static partial Regex Named();
}
