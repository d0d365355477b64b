namespace Iridium.Node.Options;

/// <summary>
/// Evaluates a <c>-k</c> expression: substrings of test names, combined with <c>and</c>, <c>or</c>, <c>not</c> and
/// parentheses.
/// </summary>
internal sealed class TestFilter
{
    /// <summary>This also bounds the parser's recursion.</summary>
    private const int MaxWords = 1000;

    private readonly Queue<string> _words;
    private readonly string _name;
    private bool _isInvalid;

    private TestFilter(string expression, string name)
    {
        _words = new(
            expression.Replace("(", " ( ").Replace(")", " ) ").Split(' ', StringSplitOptions.RemoveEmptyEntries)
        );
        _name = name;
    }

    /// <returns><see langword="null"/> if the expression is invalid.</returns>
    public static bool? Matches(string expression, string name)
    {
        var filter = new TestFilter(expression, name);
        if (filter._words.Count > MaxWords)
            return null;
        bool matches = filter._words.Count == 0 || filter.ReadOr();
        return filter._isInvalid || filter._words.Count > 0 ? null : matches;
    }

    private bool ReadOr() => ReadAnd() | (Take("or") && ReadOr());

    private bool ReadAnd() => ReadOne() & (!Take("and") || ReadAnd());

    private bool ReadOne()
    {
        if (Take("not"))
            return !ReadOne();
        if (Take("("))
        {
            bool matches = ReadOr();
            _isInvalid |= !Take(")");
            return matches;
        }
        _isInvalid |= !_words.TryDequeue(out string? word) || word is "and" or "or" or ")";
        return _name.Contains(word ?? "", StringComparison.OrdinalIgnoreCase);
    }

    private bool Take(string word) => _words.TryPeek(out string? next) && next == word && _words.TryDequeue(out _);
}
