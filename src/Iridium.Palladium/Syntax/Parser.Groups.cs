using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <remarks>Lowers <c>except*</c> to other statements.</remarks>
internal sealed partial class Parser
{
    // User-defined names cannot contain a dot.
    private const string Caught = ".caught";
    private const string Handling = ".handling";
    private const string Raised = ".raised";

    /// <summary>
    /// Builds a single handler that passes the group through each clause. Each <c>except* T as name:</c> becomes
    /// <code>
    /// caught.choose(T)
    /// try:
    ///     try: caught.pick()                       # raises the matching subgroup
    ///     except BaseException as name: …
    /// except BaseException as raised: caught.add(raised)
    /// </code>
    /// and the remainder is raised at the end.
    /// </summary>
    private static ExceptionHandler CombineGroupHandlers(IReadOnlyList<ExceptionHandler> handlers)
    {
        Span span = handlers[0].Span;
        var body = ImmutableArray.CreateBuilder<Statement>();
        body.Add(
            new Statement.ImportFrom("_groups", 0, [new ImportedName("Handling", Handling, span)], span)
            {
                IsImplied = true,
            }
        );
        body.Add(
            new Statement.Assignment(
                [new Expression.Name(Caught, span)],
                Call(new Expression.Name(Handling, span), new Expression.Name(Caught, span)),
                span
            )
        );
        foreach (ExceptionHandler handler in handlers)
        {
            body.Add(CallOfCaught("choose", handler.Type!.Span, handler.Type!));
            var picked = new Statement.Try(
                [CallOfCaught("pick", handler.Span)],
                [handler with { Type = Anything(handler.Span) }],
                [],
                [],
                handler.Span
            );
            Statement add = CallOfCaught("add", handler.Span, new Expression.Name(Raised, handler.Span));
            body.Add(
                new Statement.Try(
                    [picked],
                    [new ExceptionHandler(Anything(handler.Span), Raised, [add], handler.Span)],
                    [],
                    [],
                    handler.Span
                )
            );
        }
        body.Add(CallOfCaught("finish", span));
        return new ExceptionHandler(Anything(span), Caught, body.ToImmutable(), span);
    }

    private static Expression.Name Anything(Span span) => new("BaseException", span);

    private static Statement.Evaluation CallOfCaught(string method, Span span, Expression? argument = null) =>
        new(Call(new Expression.Attribute(new Expression.Name(Caught, span), method, span), argument), span);

    private static Expression.Call Call(Expression function, Expression? argument) =>
        new(
            function,
            argument is null ? [] : [new Argument(ArgumentKind.Positional, null, argument, argument.Span)],
            function.Span
        );
}
