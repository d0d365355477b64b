using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

internal abstract record Statement(Span Span)
{
    /// <summary>Returns the statements in its blocks. The body of a function or class is another scope.</summary>
    public IEnumerable<Statement> Nested() =>
        this switch
        {
            If branches => branches.Branches.SelectMany(branch => branch.Body).Concat(branches.Else),
            Try guarded =>
            [
                .. guarded.Body,
                .. guarded.Handlers.SelectMany(handler => handler.Body),
                .. guarded.Else,
                .. guarded.Finally,
            ],
            With with => with.Body,
            For loop => loop.Body.Concat(loop.Else),
            While loop => loop.Body.Concat(loop.Else),
            Match match => match.Cases.SelectMany(one => one.Body),
            _ => [],
        };

    /// <summary>Lists the statements of one scope, each before those in its blocks.</summary>
    public static IEnumerable<Statement> AllIn(IEnumerable<Statement> body) =>
        body.SelectMany(statement => AllIn(statement.Nested()).Prepend(statement));

    /// <summary>An expression statement, whose value is discarded.</summary>
    public sealed record Evaluation(Expression Value, Span Span) : Statement(Span);

    /// <summary><c>a = b = value</c>: one value, stored from left to right.</summary>
    public sealed record Assignment(ImmutableArray<Expression> Targets, Expression Value, Span Span) : Statement(Span);

    /// <param name="Operator">The operator without its <c>=</c>.</param>
    public sealed record Augmentation(Expression Target, string Operator, Expression Value, Span Span)
        : Statement(Span);

    /// <param name="IsSimple">The target is a name without parentheses, which makes it a local.</param>
    public sealed record Annotation(Expression Target, Expression Type, Expression? Value, bool IsSimple, Span Span)
        : Statement(Span);

    /// <param name="Target">The target. For a list or tuple, each item is deleted.</param>
    public sealed record Delete(Expression Target, Span Span) : Statement(Span);

    public sealed record Pass(Span Span) : Statement(Span);

    public sealed record Break(Span Span) : Statement(Span);

    public sealed record Continue(Span Span) : Statement(Span);

    public sealed record Return(Expression? Value, Span Span) : Statement(Span);

    public sealed record Raise(Expression? Exception, Expression? Cause, Span Span) : Statement(Span);

    public sealed record Assert(Expression Test, Expression? Message, Span Span) : Statement(Span);

    public sealed record Global(ImmutableArray<string> Names, Span Span) : Statement(Span);

    public sealed record Nonlocal(ImmutableArray<string> Names, Span Span) : Statement(Span);

    public sealed record Import(ImmutableArray<ImportedModule> Modules, Span Span) : Statement(Span);

    /// <param name="Module">The module name, empty in <c>from . import a</c>.</param>
    /// <param name="Level">The number of leading dots.</param>
    /// <param name="Names">The imported names, empty for <c>*</c>.</param>
    public sealed record ImportFrom(string Module, int Level, ImmutableArray<ImportedName> Names, Span Span)
        : Statement(Span)
    {
        /// <summary>
        /// Whether the compiler added this import, which allows it to name an internal library module.
        /// </summary>
        public bool IsImplied { get; init; }
    }

    /// <summary><c>type Name[…] = value</c>, which costs nothing at run time.</summary>
    public sealed record TypeAlias(Expression.Name Name, TypeParameterList? TypeParameters, Expression Value, Span Span)
        : Statement(Span);

    /// <summary>An <c>if</c> with all its <c>elif</c> branches, stored flat because there can be many.</summary>
    public sealed record If(ImmutableArray<Branch> Branches, ImmutableArray<Statement> Else, Span Span)
        : Statement(Span);

    public sealed record While(
        Expression Test,
        ImmutableArray<Statement> Body,
        ImmutableArray<Statement> Else,
        Span Span
    ) : Statement(Span);

    public sealed record For(
        Expression Target,
        Expression Iterable,
        ImmutableArray<Statement> Body,
        ImmutableArray<Statement> Else,
        bool IsAsync,
        Span Span
    ) : Statement(Span);

    public sealed record Try(
        ImmutableArray<Statement> Body,
        ImmutableArray<ExceptionHandler> Handlers,
        ImmutableArray<Statement> Else,
        ImmutableArray<Statement> Finally,
        Span Span
    ) : Statement(Span);

    public sealed record With(ImmutableArray<WithItem> Items, ImmutableArray<Statement> Body, bool IsAsync, Span Span)
        : Statement(Span);

    public sealed record Match(Expression Subject, ImmutableArray<MatchCase> Cases, Span Span) : Statement(Span);

    /// <param name="Header">The line with <c>def</c>, without the body.</param>
    public sealed record Function(
        string Name,
        TypeParameterList? TypeParameters,
        Signature Signature,
        ImmutableArray<Statement> Body,
        ImmutableArray<Expression> Decorators,
        bool IsAsync,
        Span Header,
        Span Span
    ) : Statement(Span);

    public sealed record Class(
        string Name,
        TypeParameterList? TypeParameters,
        ImmutableArray<Argument> Arguments,
        ImmutableArray<Statement> Body,
        ImmutableArray<Expression> Decorators,
        Span Header,
        Span Span
    ) : Statement(Span);
}

/// <summary>A whole source file.</summary>
internal sealed record Module(ImmutableArray<Statement> Body);

/// <summary><c>if test:</c> or <c>elif test:</c> with its block.</summary>
internal sealed record Branch(Expression Test, ImmutableArray<Statement> Body);

/// <param name="Type">The exception type, or null to catch everything.</param>
/// <param name="Name">The name after <c>as</c>, or null.</param>
internal sealed record ExceptionHandler(Expression? Type, string? Name, ImmutableArray<Statement> Body, Span Span);

internal sealed record WithItem(Expression Context, Expression? Target);

/// <param name="Module">The dotted module name.</param>
/// <param name="Alias">The name after <c>as</c>, or null to bind the first component of the module name.</param>
internal sealed record ImportedModule(string Module, string? Alias, Span Span)
{
    public string BoundName => Alias ?? BoundModule;

    /// <summary>The module that the name refers to: <c>import os.path</c> binds <c>os</c>.</summary>
    public string BoundModule => Alias is null ? Module.Split('.')[0] : Module;
}

internal sealed record ImportedName(string Name, string? Alias, Span Span)
{
    public string BoundName => Alias ?? Name;
}

/// <param name="Returns">The annotation after <c>-&gt;</c>, or null.</param>
internal sealed record Signature(ImmutableArray<Parameter> Parameters, Expression? Returns)
{
    public bool HasTypes => Returns is not null || Parameters.Any(parameter => parameter.Annotation is not null);
}

/// <summary><c>[T, *Ts, **P]</c> after the name of a function, class or type alias.</summary>
internal sealed record TypeParameterList(ImmutableArray<TypeParameter> Items);

/// <summary>A type parameter. Bounds and defaults are stored but not enforced, which is a type checker's job.</summary>
/// <param name="Stars">The number of leading stars: one for a TypeVarTuple, two for a ParamSpec.</param>
internal sealed record TypeParameter(string Name, int Stars, Expression? Bound, Expression? Default, Span Span);

internal sealed record MatchCase(Pattern Pattern, Expression? Guard, ImmutableArray<Statement> Body, Span Span);
