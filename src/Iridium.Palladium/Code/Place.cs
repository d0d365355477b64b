using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>A statement or an expression, with what surrounds it.</summary>
internal sealed class Place(object syntax, Place? parent, Scope scope)
{
    public object Syntax => syntax;

    /// <summary>Null for a top-level statement.</summary>
    public Place? Parent { get; } = parent;

    public Scope Scope { get; } = scope;

    public Span Span => syntax is Expression expression ? expression.Span : ((Statement)syntax).Span;

    /// <summary>The name of the outermost function or class around it; empty in top-level code.</summary>
    public string Owner { get; } =
        parent is { Owner.Length: > 0 } ? parent.Owner
        : scope.Frame.Kind is ScopeKind.Function or ScopeKind.Class ? scope.Frame.Name
        : "";

    public bool IsInLoop { get; } =
        parent is { IsInLoop: true } or { Syntax: Statement.For or Statement.While or Expression.Comprehension };

    /// <summary>Whether it is assigned or deleted.</summary>
    public bool IsTarget { get; private init; }

    /// <summary>The call of which it is the function; otherwise null.</summary>
    public Expression.Call? Call => Parent?.Syntax is Expression.Call call && Is(call.Function) ? call : null;

    /// <summary>Compares by reference, because the equality of records recurses through their whole trees.</summary>
    public bool Is(object? other) => ReferenceEquals(syntax, other);

    /// <summary>Returns the places directly inside it, except type hints and patterns.</summary>
    public IEnumerable<Place> Parts(NameTable names) =>
        syntax switch
        {
            Statement.Function one =>
            [
                .. Read([.. one.Decorators, .. one.Signature.Parameters.Select(parameter => parameter.Default)]),
                .. Read(one.Body, names[one]),
            ],
            Statement.Class one =>
            [
                .. Read([.. one.Decorators, .. one.Arguments.Select(argument => argument.Value)]),
                .. Read(one.Body, names[one]),
            ],
            Statement one => [.. Read(OperandsOf(one)), .. Assign(TargetsOf(one)), .. Read(one.Nested())],
            Expression.Lambda one =>
            [
                .. Read(one.Parameters.Select(parameter => parameter.Default)),
                .. Read([one.Body], names[one]),
            ],
            Expression.Comprehension one =>
            [
                .. Read([one.Clauses[0].Iterable]),
                .. Assign(one.Clauses.Select(clause => clause.Target), names[one]),
                .. Read(one.Clauses.Skip(1).Select(clause => clause.Iterable), names[one]),
                .. Read([.. one.Clauses.SelectMany(clause => clause.Conditions), one.Element, one.Value], names[one]),
            ],
            Expression.Named one => [.. Read([one.Value]), .. Assign([one.Target])],
            Expression.Sequence or Expression.Starred when IsTarget => Assign(((Expression)syntax).Children()),
            _ => Read(((Expression)syntax).Children()),
        };

    private IEnumerable<Place> Read(IEnumerable<object?> parts, Scope? inner = null) =>
        parts.OfType<object>().Select(part => new Place(part, this, inner ?? Scope));

    private IEnumerable<Place> Assign(IEnumerable<Expression?> targets, Scope? inner = null) =>
        targets.OfType<object>().Select(target => new Place(target, this, inner ?? Scope) { IsTarget = true });

    private static IEnumerable<Expression?> TargetsOf(Statement statement) =>
        statement switch
        {
            Statement.Assignment one => one.Targets,
            Statement.Augmentation one => [one.Target],
            Statement.Annotation one => [one.Target],
            Statement.Delete one => [one.Target],
            Statement.For one => [one.Target],
            Statement.With one => one.Items.Select(item => item.Target),
            _ => [],
        };

    private static IEnumerable<Expression?> OperandsOf(Statement statement) =>
        statement switch
        {
            Statement.Evaluation one => [one.Value],
            Statement.Assignment one => [one.Value],
            Statement.Augmentation one => [one.Value],
            Statement.Annotation one => [one.Value],
            Statement.Return one => [one.Value],
            Statement.Raise one => [one.Exception, one.Cause],
            Statement.Assert one => [one.Test, one.Message],
            Statement.If one => one.Branches.Select(branch => branch.Test),
            Statement.While one => [one.Test],
            Statement.For one => [one.Iterable],
            Statement.Try one => one.Handlers.Select(handler => handler.Type),
            Statement.With one => one.Items.Select(item => item.Context),
            Statement.Match one => [one.Subject, .. one.Cases.Select(branch => branch.Guard)],
            _ => [],
        };
}
