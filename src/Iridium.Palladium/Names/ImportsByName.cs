using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// What a module passes to <c>import_module</c>, <c>find_spec</c> and <c>__import__</c>. An image is closed, so a
/// computed name has to be guessed from the module's string literals.
/// </summary>
internal sealed class ImportsByName
{
    /// <summary>Each guess is a lookup in the host.</summary>
    private const int MaxGuesses = 500,
        MaxNameLength = 100;

    private readonly HashSet<string> _strings = [],
        _prefixes = [""];

    /// <summary>Names that are written out. Relative ones begin with a dot.</summary>
    public HashSet<string> Literals { get; } = [];

    /// <summary>The names of the functions that import a computed name. Top-level code counts as one.</summary>
    public HashSet<string> Importers { get; } = [];

    public IEnumerable<string> Guesses =>
        _prefixes.SelectMany(_ => _strings, (prefix, name) => prefix + name).Take(MaxGuesses);

    public void NoteString(string text)
    {
        if (_strings.Count < MaxGuesses && IsName(text))
            _strings.Add(text);
    }

    public void NoteCall(Expression.Call call, string function)
    {
        Expression? name = call.Arguments.FirstOrDefault()?.Value;
        if (name is Expression.Constant { Value: string literal })
        {
            if (!IsName(literal))
                return;
            Literals.Add(literal);
            foreach (Argument argument in call.Arguments.Skip(1))
            {
                if (
                    argument.Value is Expression.Constant { Value: string package }
                    && IsName(package)
                    && literal[0] == '.'
                )
                    Literals.Add(package + literal);
                // The fromlist of __import__.
                else if (argument.Value is Expression.List { Items: var items })
                    Literals.UnionWith(
                        items
                            .OfType<Expression.Constant>()
                            .Select(item => $"{literal}.{item.Value as string}")
                            .Where(IsName)
                    );
            }
            return;
        }
        Importers.Add(function);
        string? prefix = name switch
        {
            Expression.Format { Parts: [FormatPart.Text start, ..] } => start.Value,
            Expression.Binary(Expression.Constant { Value: string start }, "+", _, _) => start,
            _ => null,
        };
        if (prefix is not null && _prefixes.Count < MaxGuesses && IsName(prefix + "a"))
            _prefixes.Add(prefix);
    }

    private static bool IsName(string text) =>
        text is { Length: > 0 and < MaxNameLength } and [not (>= '0' and <= '9'), ..]
        && text[^1] != '.'
        && !text.TrimStart('.').Contains("..")
        && text.All(letter => char.IsLetterOrDigit(letter) || letter is '_' or '.');
}
