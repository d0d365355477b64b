using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Libraries that also support Python 2, such as <c>six</c>, hide newer syntax in <c>exec("…")</c>. In top-level code
/// that is the same as writing the statements out, so they are compiled in place.
/// </summary>
internal sealed class LiteralExec(SourceText source)
{
    /// <summary>Each one takes time in proportion to the whole source.</summary>
    private const int MaxCalls = 16;

    public int Count { get; private set; }

    public ImmutableArray<Statement> Inline(ImmutableArray<Statement> body) => [.. body.Select(Inline)];

    private Statement Inline(Statement statement) =>
        statement switch
        {
            Statement.If branches => branches with
            {
                Branches = [.. branches.Branches.Select(branch => branch with { Body = Inline(branch.Body) })],
                Else = Inline(branches.Else),
            },
            Statement.Evaluation(
                Expression.Call
                (
                    Expression.Name { Id: "exec" or "exec_" } function,
                    [{ Kind: ArgumentKind.Positional, Value: Expression.Constant { Value: string code } literal }],
                    _
                ),
                var span
            ) when Count < MaxCalls && Parse(code, literal.Span) is { IsDefault: false } statements => new Statement.If(
                [new Branch(IsExec(function), statements)],
                [statement],
                span
            ),
            _ => statement,
        };

    private static Expression.Comparison IsExec(Expression.Name function) =>
        new(function, [new ComparisonStep("is", new Expression.Name("exec", function.Span))], function.Span);

    /// <returns>The default value if the code has a syntax error.</returns>
    private ImmutableArray<Statement> Parse(string code, Span literal)
    {
        Count++;
        // The padding places the statements inside the literal, for errors and tracebacks.
        int start =
            literal.Start
            + (source.Text.AsSpan(literal.Start) is ['"', '"', '"', ..] or ['\'', '\'', '\'', ..] ? 3 : 1);
        source.Spend(start / 16);
        var errors = new ErrorList(
            new SourceText(new string('\n', start) + code, source.Name) { Budget = source.Budget }
        );
        Module module = Parser.Parse(errors);
        return errors.Count == 0 && start + code.Length <= literal.End ? module.Body : default;
    }
}
