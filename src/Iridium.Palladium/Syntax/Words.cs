using System.Collections.Frozen;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// The keywords and operators of the language. Each is interned, so every token shares one string object.
/// </summary>
internal static class Words
{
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

    private static readonly string[] Keywords =
    [
        .. StatementKeywords,
        "False",
        "None",
        "True",
        "and",
        "as",
        "async",
        "await",
        "elif",
        "else",
        "for",
        "from",
        "if",
        "in",
        "is",
        "lambda",
        "not",
        "or",
        "yield",
    ];

    /// <summary>The operators that have an augmented assignment, such as <c>+=</c>.</summary>
    private static readonly string[] Arithmetic = ["**", "//", ">>", "<<", "+", "-", "*", "/", "%", "@", "&", "|", "^"];

    private static readonly string[] Comparisons = ["<=", ">=", "==", "!=", "<", ">"];

    private static readonly string[] Delimiters = ["...", ":=", "(", ")", "[", "]", "{", "}", ",", ":", ".", ";", "="];

    /// <summary>Longer operators precede their prefixes.</summary>
    private static readonly string[] Operators =
    [
        .. Arithmetic.Select(sign => LibraryStrings.Intern($"{sign}=")),
        "->",
        "~",
        .. Arithmetic,
        .. Comparisons,
        .. Delimiters,
    ];

    private static readonly FrozenSet<string> KeywordSet = [.. Keywords];

    private static readonly string[][] OperatorsByFirst =
    [
        .. Enumerable.Range(0, 128).Select(first => Operators.Where(sign => sign[0] == first).ToArray()),
    ];

    public static IReadOnlyList<string> All => Keywords;

    public static string? Keyword(string word) => KeywordSet.TryGetValue(word, out string? keyword) ? keyword : null;

    public static bool IsOnlyInStatements(string word) => StatementKeywords.Contains(word);

    public static bool IsStringPrefix(string word) =>
        word.ToUpperInvariant() is "R" or "U" or "B" or "BR" or "RB" or "F" or "FR" or "RF";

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
