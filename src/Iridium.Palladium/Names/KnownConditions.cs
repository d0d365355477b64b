using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// Evaluates the common tests for the Python version and the operating system. The result decides only which branch is
/// checked for unsupported APIs. All branches are compiled.
/// </summary>
internal static class KnownConditions
{
    /// <summary>Must agree with <c>version_info</c> in the library's <c>sys.py</c>.</summary>
    private const long Major = 3,
        Minor = 13;

    /// <returns>Null if the value is known only at run time.</returns>
    public static bool? ValueOf(Expression test) =>
        test switch
        {
            Expression.Unary("not", var operand, _) => !ValueOf(operand),
            Expression.Boolean(var isAnd, var operands, _) when operands.Any(operand => ValueOf(operand) == !isAnd) =>
                !isAnd,
            { LastName: "PY2" or "TYPE_CHECKING" } => false,
            { LastName: "PY3" } => true,
            Expression.Call(Expression.Attribute(var text, "startswith", _), [var start], _)
                when IsOtherSystem(text, start.Value) => false,
            Expression.Comparison(var left, [("==" or "!=", var right) step], _) when IsOtherSystem(left, right) =>
                step.Operator == "!=",
            Expression.Comparison(var left, [var step], _) when CompareVersion(left, step.Right) is { } order =>
                step.Operator switch
                {
                    "<" => order < 0,
                    "<=" => order <= 0,
                    ">" => order > 0,
                    ">=" => order >= 0,
                    "==" => order == 0,
                    _ => null,
                },
            _ => null,
        };

    private static bool IsOtherSystem(Expression asked, Expression name) =>
        (IsMember(asked, "sys", "platform") || IsMember(asked, "os", "name"))
        && name is Expression.Constant { Value: "nt" or "win" or "win32" or "cygwin" or "darwin" or "java" };

    private static int? CompareVersion(Expression asked, Expression wanted) =>
        (asked, wanted) switch
        {
            (Expression.Subscript(var whole, Expression.Constant(0L, _), _), Expression.Constant(long major, _))
                when IsMember(whole, "sys", "version_info") => Major.CompareTo(major),
            // If the common prefix is equal, the longer tuple is greater.
            (_, Expression.Tuple([Expression.Constant(long major, _), Expression.Constant(long minor, _)], _))
                when IsMember(asked, "sys", "version_info") => (Major, Minor).CompareTo((major, minor)) < 0 ? -1 : 1,
            (_, Expression.Tuple([Expression.Constant(long major, _)], _))
                when IsMember(asked, "sys", "version_info") => Major < major ? -1 : 1,
            _ => null,
        };

    private static bool IsMember(Expression expression, string module, string member) =>
        expression is Expression.Attribute(Expression.Name owner, var name, _) && owner.Id == module && name == member;
}
