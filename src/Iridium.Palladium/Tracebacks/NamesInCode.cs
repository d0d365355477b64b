using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Tracebacks;

/// <summary>Finds the variables, and the attributes of <c>self</c>, that a piece of source code mentions.</summary>
internal static class NamesInCode
{
    private const string Self = "self";

    /// <returns>Distinct (name, null) and ("self", attribute) pairs.</returns>
    public static IReadOnlyList<(string Name, string? Attribute)> Of(string code)
    {
        Token[] tokens = Lexer.Tokenize(new ErrorList(new SourceText(code, "")));
        var names = new List<(string, string?)>();
        for (int index = 0; index < tokens.Length; index++)
        {
            if (tokens[index].Kind != TokenKind.Name || index > 0 && tokens[index - 1].Is("."))
                continue;
            // The name of a keyword argument is not a variable.
            if (index + 1 < tokens.Length && tokens[index + 1].Is("=") && tokens[index + 1].Depth > 0)
                continue;
            string name = tokens[index].Text;
            (string, string?) found =
                name == Self && index + 2 < tokens.Length && tokens[index + 1].Is(".")
                    ? (name, tokens[index + 2].Text)
                    : (name, null);
            if (!names.Contains(found))
                names.Add(found);
        }
        return names;
    }
}
