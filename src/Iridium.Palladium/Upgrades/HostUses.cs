using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Finds where one of a version's own modules uses the host, in a form that ignores its layout.</summary>
internal sealed class HostUses
{
    private readonly ProgramCode _program;
    private readonly SourceModule _module;
    private readonly Origins _origins;
    private readonly Token[] _tokens;
    private readonly int[] _starts;

    private HostUses(ProgramCode program, SourceModule module)
    {
        _program = program;
        _module = module;
        _origins = new Origins(_module, _ => true);
        _tokens = Array.FindAll(Lexer.Tokenize(new ErrorList(Source)), token => token.Kind >= TokenKind.Name);
        _starts = Array.ConvertAll(_tokens, token => token.Span.Start);
        Lines = _tokens.GroupBy(token => Source.LineOf(token.Span.Start)).ToDictionary(line => line.Key, Normalize);
    }

    /// <param name="Function">The expression that names the host function.</param>
    /// <param name="Arguments">Those that the host function gets.</param>
    public sealed record Call(
        HostUses Module,
        Expression.Call Whole,
        Expression Function,
        ImmutableArray<Argument> Arguments
    );

    public SourceText Source => _module.Errors.Source;

    /// <summary>The tokens of each line by its number, each between spaces, with strings in single quotes.</summary>
    public Dictionary<int, string> Lines { get; }

    public static HostUses[] Of(ProgramCode program) =>
        [.. SourceModule.ReadAll(program).Select(module => new HostUses(program, module))];

    public string TextOf(Span span) => Source.Text[span.Start..span.End];

    /// <summary>Returns code in the form of <see cref="Lines"/>.</summary>
    public string Normalize(Span span)
    {
        int first = Array.BinarySearch(_starts, span.Start);
        return Normalize(_tokens.Skip(first < 0 ? ~first : first).TakeWhile(token => token.Span.Start < span.End));
    }

    /// <param name="function">As in <see cref="Linkage.HostSignatures.Of"/>.</param>
    public IEnumerable<Call> CallsOf(string function)
    {
        foreach ((Expression.Call call, Scope scope) in _module.Names.Calls)
        {
            if (Names(call.Function, scope, function))
                yield return new Call(this, call, call.Function, call.Arguments);
            else if (
                call.Arguments is [var first, .. var rest]
                && Names(first.Value, scope, function)
                && PassesArgumentsOn(call, scope)
            )
                yield return new Call(this, call, first.Value, rest);
        }
    }

    /// <summary>Returns the lines that store a function or pass it on, so that its calls cannot be found.</summary>
    public IEnumerable<int> FindEscapes(string function)
    {
        HashSet<int> followed =
        [
            .. CallsOf(function).Select(call => call.Function.Span.End),
            .. from alias in _module.Names.Bindings
            where
                alias.Source is Expression
                && _origins.Of(new Expression.Name(alias.Name, default), alias.Scope) == function
            select ((Expression)alias.Source!).Span.End,
        ];
        return from use in _module
                .Names.Reads.Select(read => (Code: (Expression)new Expression.Name(read.Name, read.Span), read.Scope))
                .Concat(_module.Names.Attributes.Select(found => (Code: (Expression)found.Attribute, found.Scope)))
            where
                !followed.Contains(use.Code.Span.End) && !function.Contains(':') && Names(use.Code, use.Scope, function)
            select Source.LineOf(use.Code.Span.Start);
    }

    private string Normalize(IEnumerable<Token> tokens) =>
        $" {string.Join(' ', tokens.Select(token => token.Value is string text ? $"'{text}'" : TextOf(token.Span)))} ";

    private bool PassesArgumentsOn(Expression.Call call, Scope scope) =>
        Array.Exists(["iridium.call", "asyncio.to_thread", "functools.partial"], one =>
            Names(call.Function, scope, one)
        );

    private bool Names(Expression code, Scope scope, string function)
    {
        string name = function[(function.LastIndexOfAny(['.', ':']) + 1)..];
        // The class of an object is not known, so a method is judged by its name.
        if (function.Contains(':'))
            return code is Expression.Attribute method && method.Id == name;
        if (_origins.Of(code, scope) is { } origin)
            return origin == function
                || (
                    origin.EndsWith($".{name}", StringComparison.Ordinal) && Imports(origin[..^(name.Length + 1)], name)
                );
        return code is Expression.Name bare
            && bare.Id == name
            && scope.Find(name) is null
            && Imports(_module.Name, name);
    }

    /// <summary>Returns whether a module is the version's own, and does not define a function itself.</summary>
    private bool Imports(string module, string name) =>
        _program.ModulesByName.TryGetValue(module, out int number)
        && _program.Modules[number] is { IsLibrary: false, Source: { } source }
        && !source.Contains($"def {name}(", StringComparison.Ordinal)
        && !source.Contains($"\n{name} =", StringComparison.Ordinal);
}
