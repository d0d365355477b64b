using System.Collections.Frozen;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// The keywords and operators of the language. Each is interned, so every token shares one string object.
/// </summary>
internal static class Words
{
    private static readonly string[] Keywords =
    [
        "False",
        "None",
        "True",
        "and",
        "as",
        "assert",
        "async",
        "await",
        "break",
        "class",
        "continue",
        "def",
        "del",
        "elif",
        "else",
        "except",
        "finally",
        "for",
        "from",
        "global",
        "if",
        "import",
        "in",
        "is",
        "lambda",
        "nonlocal",
        "not",
        "or",
        "pass",
        "raise",
        "return",
        "try",
        "while",
        "with",
        "yield",
    ];

    /// <summary>
    /// Keywords that cannot occur in an expression. Inside brackets, they reveal a missing closing bracket.
    /// </summary>
    private static readonly string[] StatementKeywords =
    [
        "assert",
        "break",
        "class",
        "continue",
        "def",
        "del",
        "except",
        "finally",
        "global",
        "import",
        "nonlocal",
        "pass",
        "raise",
        "return",
        "try",
        "while",
        "with",
    ];

    /// <summary>Longer operators precede their prefixes.</summary>
    private static readonly string[] Operators =
    [
        "**=",
        "//=",
        ">>=",
        "<<=",
        "...",
        "**",
        "//",
        ">>",
        "<<",
        "<=",
        ">=",
        "==",
        "!=",
        "->",
        "+=",
        "-=",
        "*=",
        "/=",
        "%=",
        "@=",
        "&=",
        "|=",
        "^=",
        ":=",
        "+",
        "-",
        "*",
        "/",
        "%",
        "@",
        "&",
        "|",
        "^",
        "~",
        "<",
        ">",
        "(",
        ")",
        "[",
        "]",
        "{",
        "}",
        ",",
        ":",
        ".",
        ";",
        "=",
    ];

    private static readonly FrozenDictionary<string, string> KeywordSet = Keywords.ToFrozenDictionary(
        word => word,
        StringComparer.Ordinal
    );

    private static readonly FrozenSet<string> StringPrefixes = new[]
    {
        "r",
        "u",
        "b",
        "br",
        "rb",
        "f",
        "fr",
        "rf",
    }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private static readonly string[][] OperatorsByFirst =
    [
        .. Enumerable.Range(0, 128).Select(first => Operators.Where(sign => sign[0] == first).ToArray()),
    ];

    public static IReadOnlyList<string> All => Keywords;

    public static string? Keyword(string word) => KeywordSet.GetValueOrDefault(word);

    public static bool IsOnlyInStatements(ReadOnlySpan<char> word)
    {
        foreach (string keyword in StatementKeywords)
        {
            if (word.SequenceEqual(keyword))
                return true;
        }
        return false;
    }

    public static bool IsStringPrefix(string word) => word.Length <= 2 && StringPrefixes.Contains(word);

    /// <summary>Returns the longest operator at the start of the text, or null.</summary>
    public static string? OperatorAt(ReadOnlySpan<char> text)
    {
        if (text[0] >= 128)
            return null;
        foreach (string sign in OperatorsByFirst[text[0]])
        {
            if (text.StartsWith(sign))
                return sign;
        }
        return null;
    }

    public static char Closing(char opening) =>
        opening switch
        {
            '(' => ')',
            '[' => ']',
            _ => '}',
        };
}
