using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// Recognizes variables that build a string piece by piece. A wrong guess costs time, but never changes a result.
/// </summary>
internal static class Accumulators
{
    /// <summary>Bounds the recursion into an expression. Giving up can only miss an optimization.</summary>
    private const int MaxDepth = 8;

    /// <summary>Records an assignment to a target, or an addition to it.</summary>
    public static void Note(Scope scope, Expression target, Expression value, bool isAppended)
    {
        if (target is not Expression.Name name)
            return;
        NameUse use = (isAppended ? NameUse.Appended : 0) | (IsString(value, MaxDepth) ? NameUse.HoldsString : 0);
        scope.Use(scope.Mangle(name.Id), use);
    }

    /// <summary>Returns the right operand of <c>name = name + part</c>, or null for any other assignment.</summary>
    public static Expression? PartOf(Statement.Assignment assignment) =>
        assignment is ([Expression.Name target], Expression.Binary(Expression.Name left, "+", var part, _), _)
        && left.Id == target.Id
            ? part
            : null;

    private static bool IsString(Expression value, int depth) =>
        depth > 0
        && value switch
        {
            Expression.Constant { Value: string } or Expression.Format => true,
            Expression.Binary binary => IsString(binary.Left, depth - 1) || IsString(binary.Right, depth - 1),
            Expression.Call { Function: Expression.Name { Id: "str" or "repr" or "chr" } } => true,
            Expression.Call { Function: Expression.Attribute { Id: "join" or "format" } } => true,
            _ => false,
        };
}
