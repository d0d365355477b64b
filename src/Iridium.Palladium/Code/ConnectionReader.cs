using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>A secret or a server that a source names. Only the node knows whether the tenant has it.</summary>
/// <param name="Name">The secret's name, or a URL up to its path.</param>
/// <param name="Place">A warning at its place, which has no message yet.</param>
internal sealed record ConnectionUse(bool IsSecret, string Name, SourceError Place);

/// <summary>Finds the secrets and servers of a module's HTTP requests, as far as the source spells them out.</summary>
internal sealed class ConnectionReader(ModuleIndex index)
{
    public static readonly string[] Methods = ["get", "post", "put", "patch", "delete", "head", "options"];

    /// <summary>Stands for a part of a text that is computed.</summary>
    private const char Gap = '\0';

    /// <summary>Has room for any host name. A text can double with each <c>b = a + a</c>.</summary>
    private const int MaxLength = 300;

    private readonly Dictionary<IndexedVariable, string> _texts = [];
    private readonly HashSet<IndexedVariable> _followed = [];
    private readonly Dictionary<(bool, string), ConnectionUse> _found = [];

    /// <summary>Returns the first use of each.</summary>
    public IEnumerable<ConnectionUse> Read()
    {
        foreach (Place place in index.Places)
        {
            if (place.Syntax is not Expression function || index.ArgumentsFor(place) is not { } arguments)
                continue;
            if (index.OriginOf(function) is not { } origin || UrlPositionOf(origin) is not { } position)
                continue;
            Add(ModuleIndex.ArgumentOf(arguments, position, position < 0 ? "base_url" : "url"), isSecret: false);
            Add(ModuleIndex.ArgumentOf(arguments, -1, "secret"), isSecret: true);
        }
        return _found.Values;
    }

    /// <returns>-1 for the constructor of a session; null for a function that sends no request.</returns>
    public static int? UrlPositionOf(string origin)
    {
        int dot = Math.Max(0, origin.LastIndexOf('.'));
        bool isOfHttp =
            origin[..dot]
            is "requests"
                or "requests.Session()"
                or "requests.session()"
                or "httpx"
                or "httpx.Client()"
                or "httpx.AsyncClient()"
                or "urllib3"
                or "urllib3.PoolManager()"
                or "iridium.http";
        return origin[(dot + 1)..] switch
        {
            _ when origin is "urllib.request.urlopen" or "urllib.request.Request" => 0,
            _ when !isOfHttp => null,
            "Session" or "Client" or "AsyncClient" or "PoolManager" => -1,
            "request" or "stream" or "urlopen" => 1,
            var name => Methods.Contains(name) ? 0 : null,
        };
    }

    private void Add(Expression? value, bool isSecret, int depth = 0)
    {
        index.Source.Spend();
        if (value is null || depth > ModuleIndex.MaxDepth || _found.Count >= ErrorList.MaxErrors)
            return;
        if (AlternativesOf(value) is { } alternatives)
        {
            foreach (Expression alternative in alternatives)
                Add(alternative, isSecret, depth + 1);
            return;
        }
        string text = TextOf(value, 0);
        string? name = isSecret ? text : ServerOf(text);
        if (name is null or "" || name.Contains(Gap) || index.Module.Names.Guards.IsUnreachable(value.Span))
            return;
        _found.GetOrAdd((isSecret, name), _ =>
            new(isSecret, name, index.Source.ErrorAt(SourceErrorKind.RuntimeWarning, value.Span, ""))
        );
    }

    /// <summary>Returns the values that an expression chooses from or lists; null if it is one text.</summary>
    private IEnumerable<Expression>? AlternativesOf(Expression value) =>
        value switch
        {
            Expression.Name name => Follow(index.VariableOf(name)),
            Expression.Sequence list => list.Items,
            Expression.Conditional either => [either.Then, either.Else],
            _ => null,
        };

    /// <summary>A text that is extended later counts only if it already has the slash that ends its host.</summary>
    private IEnumerable<Expression> Follow(IndexedVariable variable)
    {
        if (!_followed.Add(variable))
            return [];
        bool isExtended = variable.Sources.Exists(source => source.Flow == Flow.Updated);
        return from source in variable.Sources
            where source.Flow != Flow.Updated && (!isExtended || TextOf(source.Value, 0).Count('/') > 2)
            select source.Value;
    }

    private static string? ServerOf(string url)
    {
        if (url.Split("://", 2) is not [("http" or "https") and var scheme, var rest])
            return null;
        // In BASE + path, the computed end is taken for the path.
        if (rest is [.., var last, Gap] && char.IsAsciiLetter(last) && rest.Contains('.'))
            rest = rest[..^1];
        return $"{scheme}://{rest.Split('/', '?', '#')[0].Split('@')[^1]}";
    }

    private string TextOf(Expression? value, int depth)
    {
        // With a = b = c = text, many variables lead to one expression.
        index.Source.Spend();
        string text = value switch
        {
            _ when depth > ModuleIndex.MaxDepth => $"{Gap}",
            Expression.Constant { Value: string literal } => literal,
            Expression.Name name => TextOf(index.VariableOf(name), depth),
            Expression.Binary(var left, "+", var right, _) => TextOf(left, depth + 1) + TextOf(right, depth + 1),
            Expression.Binary(var template, "%", _, _) => TextOf(template, depth + 1).Replace('%', Gap),
            Expression.Call(Expression.Attribute(var template, "format", _), _, _) => TextOf(template, depth + 1)
                .Replace('{', Gap),
            Expression.Subscript(Expression.Name table, Expression.Constant { Value: string key }, _) => TextOf(
                (index.VariableOf(table).OnlyValue as Expression.Dict)
                    ?.Items.Take(ModuleIndex.MaxDepth)
                    .FirstOrDefault(item => item.Key is Expression.Constant one && key.Equals(one.Value))
                    ?.Value as Expression.Constant,
                depth
            ),
            Expression.Format format => TextOf(format.Parts, depth),
            _ => $"{Gap}",
        };
        return Shorten(text);
    }

    private static string Shorten(string text) => text.Length > MaxLength ? text[..MaxLength] + Gap : text;

    private string TextOf(IEnumerable<FormatPart> parts, int depth)
    {
        var text = new StringBuilder();
        foreach (FormatPart part in parts.TakeWhile(_ => text.Length <= MaxLength))
            text.Append(
                part is FormatPart.Text literal
                    ? Shorten(literal.Value)
                    : TextOf(((FormatPart.Field)part).Value, depth + 1)
            );
        return text.ToString();
    }

    private string TextOf(IndexedVariable variable, int depth)
    {
        if (_texts.TryAdd(variable, $"{Gap}"))
            _texts[variable] = TextOf(variable.OnlyValue, depth + 1);
        return _texts[variable];
    }
}
