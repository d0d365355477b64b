namespace Iridium.Palladium.Syntax;

/// <summary>Validates assignment targets and describes invalid ones for error messages.</summary>
internal static class Targets
{
    /// <summary>Returns the first part that cannot be assigned to, or null. Starred parts are checked too.</summary>
    public static Expression? FindInvalid(Expression target, bool stars = true) =>
        target switch
        {
            Expression.Name or Expression.Attribute or Expression.Subscript => null,
            Expression.Starred starred when stars => FindInvalid(starred.Value),
            Expression.Sequence targets => targets
                .Items.Select(item => FindInvalid(item, stars))
                .FirstOrDefault(part => part is not null),
            _ => target,
        };

    /// <summary>Whether a <c>=</c> after this expression might have been meant as <c>==</c>.</summary>
    public static bool IsComparable(Expression expression) =>
        expression
            is not (
                Expression.Comparison
                or Expression.Boolean
                or Expression.Conditional
                or Expression.Lambda
                or Expression.Named
                or Expression.Unary { Operator: "not" }
                or Expression.Sequence
                or Expression.Constant { Value: null or bool }
                or Expression.Comprehension { Kind: ComprehensionKind.Generator }
            );

    /// <summary>Returns Python's term for the kind of an expression.</summary>
    public static string Describe(Expression expression) =>
        expression switch
        {
            Expression.Attribute => "attribute",
            Expression.Subscript => "subscript",
            Expression.Starred => "starred",
            Expression.Name => "name",
            Expression.List => "list",
            Expression.Tuple => "tuple",
            Expression.Lambda => "lambda",
            Expression.Call => "function call",
            Expression.Boolean or Expression.Binary or Expression.Unary => "expression",
            Expression.Comprehension comprehension => comprehension.Kind switch
            {
                ComprehensionKind.List => "list comprehension",
                ComprehensionKind.Set => "set comprehension",
                ComprehensionKind.Dict => "dict comprehension",
                _ => "generator expression",
            },
            Expression.Yield or Expression.YieldFrom => "yield expression",
            Expression.Await => "await expression",
            Expression.Dict => "dict literal",
            Expression.Set => "set display",
            Expression.Format => "f-string expression",
            Expression.Constant { Value: null } => "None",
            Expression.Constant { Value: bool truth } => truth ? "True" : "False",
            Expression.Constant { Value: Ellipsis } => "ellipsis",
            Expression.Comparison => "comparison",
            Expression.Conditional => "conditional expression",
            Expression.Named => "named expression",
            _ => "literal",
        };
}
