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
        var caught = new Expression.Name(Caught, span);
        ImmutableArray<Statement> body =
        [
            new Statement.ImportFrom("_groups", 0, [new("Handling", Handling, span)], span) { IsImplied = true },
            new Statement.Assignment([caught], Call(new Expression.Name(Handling, span), caught), span),
            .. handlers.SelectMany(LowerGroupHandler),
            CallOfCaught("finish", span),
        ];
        return new ExceptionHandler(Anything(span), Caught, body, span);
    }

    private static Statement[] LowerGroupHandler(ExceptionHandler handler)
    {
        Span span = handler.Span;
        Statement pick = Guard(CallOfCaught("pick", span), handler.Name, handler.Body);
        Statement add = CallOfCaught("add", span, new Expression.Name(Raised, span));
        return [CallOfCaught("choose", handler.Type!.Span, handler.Type), Guard(pick, Raised, [add])];

        Statement.Try Guard(Statement statement, string? name, ImmutableArray<Statement> onError) =>
            new([statement], [new ExceptionHandler(Anything(span), name, onError, span)], [], [], span);
    }

    private static Expression.Name Anything(Span span) => new("BaseException", span);

    private static Statement.Evaluation CallOfCaught(string method, Span span, Expression? argument = null) =>
        new(Call(new Expression.Attribute(new Expression.Name(Caught, span), method, span), argument), span);

    private static Expression.Call Call(Expression function, Expression? argument) =>
        new(function, argument is null ? [] : [Argument.Positional(argument)], function.Span);
}
