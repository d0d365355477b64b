using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>Statements and expressions that guard other code: see <see cref="Guards"/>.</summary>
internal sealed partial class NameCollector
{
    /// <summary>The imports that the current statement is a fallback for.</summary>
    private Range? _replaced;

    /// <summary>The statements of the outermost such fallback.</summary>
    private HashSet<object> _fallback = [];

    private Guards Guards => table.Guards;

    private void VisitBranches(Statement.If branches)
    {
        bool isDecided = false,
            isTested = false;
        foreach (Branch branch in branches.Branches)
        {
            Visit(branch.Test);
            bool? isTaken = KnownConditions.ValueOf(branch.Test);
            isTested |= isTaken is null && Guards.IsFeatureTest(branch.Test);
            VisitBranch(branch.Body, isDecided || isTaken == false, isTested);
            isDecided |= isTaken == true;
        }
        VisitBranch(branches.Else, isDecided, isTested);
    }

    private void VisitBranch(ImmutableArray<Statement> body, bool isUnreachable, bool isTested)
    {
        if (isUnreachable)
            Guards.AddUnreachable(Guards.SpanOf(body));
        else if (isTested)
            Guards.AddConditional(Guards.SpanOf(body));
        Visit(body);
    }

    /// <summary><c>if not hasattr(os, "fork"): return</c> guards the rest of its block.</summary>
    private bool IsEarlyExit(Statement statement) =>
        statement
            is Statement.If
            {
                Branches: [{ Body: [.., Statement.Return or Statement.Raise or Statement.Continue] } branch]
            }
        && KnownConditions.ValueOf(branch.Test) != false
        && Guards.IsFeatureTest(branch.Test);

    private void NoteGuards(Expression.Conditional conditional)
    {
        if (Guards.IsFeatureTest(conditional.Test))
            Guards.AddConditional(conditional.Span);
    }

    private void NoteGuards(Expression.Boolean boolean)
    {
        if (boolean.Operands.SkipLast(1).FirstOrDefault(Guards.IsFeatureTest) is { } test)
            Guards.AddConditional(new Span(test.Span.End, boolean.Span.End));
    }

    /// <summary>A decorator with a feature test, such as <c>skipIf</c>, decides whether the function runs.</summary>
    private void NoteGuards(Statement.Function function)
    {
        if (function.Decorators.Any(Guards.IsFeatureTest))
            Guards.AddConditional(Guards.SpanOf(function.Body));
    }

    private void NoteGuards(Statement.With with)
    {
        foreach (WithItem item in with.Items)
        {
            if (item.Context is Expression.Call call && call.Function.LastName is "suppress")
                Guards.AddHandled(with.Body, call.Arguments.Select(argument => argument.Value));
        }
    }

    private void NoteGuards(Statement.Assignment assignment)
    {
        if (assignment.Targets is [Expression.Name flag] && Guards.IsFeatureTest(assignment.Value))
            Guards.Flags.Add(flag.Id);
    }

    private void VisitTry(Statement.Try guarded)
    {
        Range? replaced = _replaced;
        int first = table.Imports.Count;
        Guards.AddHandled(guarded.Body, guarded.Handlers.Select(handler => handler.Type));
        Visit(guarded.Body);
        int end = table.Imports.Count;
        bool isFeatureTest = false;
        foreach (ExceptionHandler handler in guarded.Handlers)
        {
            Visit(handler.Type);
            if (handler.Name is not null)
                Bind(handler.Name, handler.Span, NameUse.Bound | NameUse.Deleted);
            bool isFallback = end > first && Guards.Catches(handler.Type, SourceErrorKind.ImportError);
            if (isFallback && _replaced is null)
            {
                _replaced = first..end;
                _fallback = new HashSet<object>(handler.Body, ReferenceEqualityComparer.Instance);
            }
            if (isFallback || handler.Type is Expression.Name { Id: "AttributeError" or "NameError" })
            {
                isFeatureTest = true;
                Guards.AddConditional(Guards.SpanOf(handler.Body));
                var assigned = handler.Body.OfType<Statement.Assignment>().SelectMany(one => one.Targets);
                Guards.Flags.UnionWith(assigned.OfType<Expression.Name>().Select(flag => flag.Id));
            }
            Visit(handler.Body);
            _replaced = replaced;
        }
        VisitBranch(guarded.Else, isUnreachable: false, isFeatureTest);
        Visit(guarded.Finally);
    }
}
