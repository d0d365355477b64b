namespace Iridium.Vm.Assembly;

/// <summary>
/// The names declared in a source. A label has an offset once it is declared, and a constant is an expression that is
/// evaluated on demand. Code labels get addresses only when the length of the data is known.
/// </summary>
/// <param name="earlier">Names from earlier input, which can be redeclared.</param>
internal sealed class Scope(DiagnosticList diagnostics, Scope? earlier = null)
{
    /// <summary>The maximum nesting of constants and operators, which bounds the recursion depth.</summary>
    private const int MaxNesting = 1000;

    private readonly Dictionary<string, Definition> _definitions = [];
    private int _declared;
    private int _depth;

    /// <param name="Order">The position in declaration order.</param>
    private sealed record Definition(SymbolKind Kind, int Place, Expression? Expression, int Order)
    {
        public bool IsBeingEvaluated { get; set; }
    }

    /// <summary>The address where the code starts, once it is known.</summary>
    public int? CodeStart { get; set; }

    private IEnumerable<string> Names => _definitions.Keys.Concat(earlier?.Names ?? []);

    public void DeclareLabel(string name, SymbolKind kind, int place, Span span) =>
        Declare(name, new Definition(kind, place, null, _declared++), span);

    public void DeclareConstant(string name, Expression value, Span span) =>
        Declare(name, new Definition(SymbolKind.Constant, 0, value, _declared++), span);

    /// <summary>Imports the declarations of a later source, with constants evaluated.</summary>
    public void Adopt(Scope later)
    {
        foreach ((string name, Definition definition) in later._definitions.OrderBy(pair => pair.Value.Order))
        {
            if (later.Look(definition, default, name, report: false) is not { } value)
                continue;
            _definitions[name] = definition with
            {
                Order = _declared++,
                Expression = definition.Expression is null ? null : new Expression.Literal(default, value),
            };
        }
    }

    public SymbolKind? KindOf(string name) => Find(name)?.Kind;

    public SymbolTable ToTable()
    {
        var symbols = new List<Symbol>();
        foreach ((string name, Definition definition) in _definitions.OrderBy(pair => pair.Value.Order))
        {
            if (Look(definition, default, name, report: false) is { } value)
                symbols.Add(new Symbol(name, definition.Kind, value.Real));
        }
        return new SymbolTable([.. symbols]);
    }

    /// <summary>Evaluates an expression.</summary>
    /// <param name="report">Whether to report errors. The first pass does not.</param>
    public Number? Evaluate(Expression expression, bool report)
    {
        if (_depth == MaxNesting)
            return Fail(report, expression.Span, DiagnosticKind.Syntax, "constants are nested too deeply");
        _depth++;
        Number? value = EvaluateInside(expression, report);
        _depth--;
        return value is { IsTooLarge: true }
            ? Fail(report, expression.Span, DiagnosticKind.Range, "this number is too large")
            : value;
    }

    private Number? EvaluateInside(Expression expression, bool report)
    {
        switch (expression)
        {
            case Expression.Literal literal:
                return literal.Value;
            case Expression.Name name:
                return LookUp(name.Text, name.Span, report, label: false);
            case Expression.Label label:
                return LookUp(label.Text, label.Span, report, label: true);
            case Expression.Unary unary:
                if (Evaluate(unary.Inner, report) is not { } inner)
                    return null;
                return unary.Sign switch
                {
                    "-" when inner.IsReal => Number.OfReal(-inner.Real),
                    "-" => Number.OfWhole(-inner.Whole),
                    "~" when !inner.IsReal => Number.OfWhole(~inner.Whole),
                    "+" => inner,
                    _ => InvalidOperation(unary.Span, report),
                };
            case Expression.Binary binary:
                Number? left = Evaluate(binary.Left, report);
                Number? right = Evaluate(binary.Right, report);
                if (left is null || right is null)
                    return null;
                return Number.Combine(binary.Sign, left.Value, right.Value) ?? InvalidOperation(binary.Span, report);
            default:
                return null;
        }
    }

    private void Declare(string name, Definition definition, Span span)
    {
        if (!_definitions.TryAdd(name, definition))
            diagnostics.Add(
                span,
                DiagnosticKind.SymbolAlreadyDeclared,
                $"symbol '{name}' is already declared",
                "give one of them another name"
            );
    }

    private Definition? Find(string name) =>
        _definitions.TryGetValue(name, out Definition? definition) ? definition : earlier?.Find(name);

    private Number? LookUp(string name, Span span, bool report, bool label)
    {
        if (Find(name) is { } definition)
            return Look(definition, span, name, report);
        if (report)
        {
            string prefix = label ? "@" : "#";
            diagnostics.Add(
                span,
                DiagnosticKind.UnknownSymbol,
                label ? $"there is no label '{name}'" : $"there is no constant '{name}'",
                Spelling.DidYouMean(diagnostics, name, Names, prefix)
            );
        }
        return null;
    }

    private Number? Look(Definition definition, Span span, string name, bool report)
    {
        if (definition.Kind == SymbolKind.Code)
            return CodeStart is { } start ? Number.OfWhole(start + definition.Place) : null;
        if (definition.Kind == SymbolKind.Data)
            return Number.OfWhole(definition.Place);
        if (definition.IsBeingEvaluated)
            return Fail(report, span, DiagnosticKind.Syntax, $"constant '{name}' is defined in terms of itself");
        definition.IsBeingEvaluated = true;
        Number? value = Evaluate(definition.Expression!, report);
        definition.IsBeingEvaluated = false;
        return value;
    }

    private Number? InvalidOperation(Span span, bool report) =>
        Fail(
            report,
            span,
            DiagnosticKind.Range,
            "this has no value",
            "division by zero, a negative shift, or a bitwise operation on a float"
        );

    private Number? Fail(bool report, Span span, DiagnosticKind kind, string message, string? hint = null)
    {
        if (report)
            diagnostics.Add(span, kind, message, hint);
        return null;
    }
}
