using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// Finds generator expressions that a built-in consumes at once, as in <c>sum(line.amount for line in lines)</c>. No
/// code can see such a generator, so it runs as a loop in the enclosing frame, like a list comprehension. The variables
/// that it reads then need no cells.
/// </summary>
internal static class InlineGenerators
{
    private static readonly string[] Consumers =
    [
        "sum",
        "any",
        "all",
        "next",
        "min",
        "max",
        "list",
        "tuple",
        "set",
        "dict",
        "sorted",
    ];

    /// <summary>Functions through which a module can bind a name without writing it as a target.</summary>
    private static readonly string[] DynamicBinders = ["globals", "locals", "exec", "builtins", "__builtins__"];

    /// <summary>
    /// Turns the scopes of those generator expressions into inline ones. Call it before names are resolved.
    /// </summary>
    public static void Apply(NameTable table)
    {
        HashSet<string>? shadowed = null;
        foreach ((Expression.Call call, _) in table.Calls)
        {
            if (GeneratorOf(call) is not { Clauses.IsEmpty: false } generator || !IsConsumed(call, generator))
                continue;
            if (table[generator] is not { IsAsync: false, HasWalrus: false } scope || IsInClassOrType(scope.Parent!))
                continue;
            if (call.Function is Expression.Name name)
            {
                shadowed ??= FindShadowed(table);
                if (shadowed.Contains(name.Id))
                    continue;
            }
            scope.MakeInline();
        }
    }

    /// <summary>Returns the first argument of a call if it is a generator expression; otherwise null.</summary>
    public static Expression.Comprehension? GeneratorOf(Expression.Call call) =>
        call.Arguments is [{ Kind: ArgumentKind.Positional } first, ..]
        && first.Value is Expression.Comprehension { Kind: ComprehensionKind.Generator } generator
            ? generator
            : null;

    private static bool IsConsumed(Expression.Call call, Expression.Comprehension generator)
    {
        ReadOnlySpan<Argument> others = call.Arguments.AsSpan()[1..];
        return call.Function switch
        {
            Expression.Attribute { Value: Expression.Constant { Value: string }, Id: "join" } => others.IsEmpty,
            Expression.Name { Id: "any" or "all" or "list" or "tuple" or "set" } => others.IsEmpty,
            Expression.Name { Id: "dict" } => others.IsEmpty
                && generator.Element is Expression.Tuple { Items: [not Expression.Starred, not Expression.Starred] },
            Expression.Name { Id: "sum" } => others is [] or [{ Kind: ArgumentKind.Positional } or { Name: "start" }],
            Expression.Name { Id: "next" } => others is [] or [{ Kind: ArgumentKind.Positional }],
            Expression.Name { Id: "min" or "max" } => call
                .Arguments.Skip(1)
                .All(other => other is { Name: "default" } or { Name: "key", Value: Expression.Lambda }),
            // These arguments are evaluated after the loop instead of before it.
            Expression.Name { Id: "sorted" } => call
                .Arguments.Skip(1)
                .All(other => other is { Name: "key" or "reverse", Value: Expression.Lambda or Expression.Constant }),
            _ => false,
        };
    }

    private static bool IsInClassOrType(Scope scope) =>
        scope.Frame.Kind == ScopeKind.Class || scope.TypeContext is not null;

    /// <summary>
    /// Whether the module gets at its variables, or at the built-ins, without one of the <see cref="DynamicBinders"/>.
    /// </summary>
    private static bool CanReachNamespace(NameTable table) =>
        table.Calls.Any(found => found is ({ Function: Expression.Name { Id: "vars" }, Arguments.IsEmpty: true }, _))
        || table.Imports.Any(found =>
            found.Statement is Statement.Import import
            && import.Modules.Any(module => module.Module is "builtins" or "__main__")
        );

    /// <summary>Returns the consumers whose names might refer to something else anywhere in the module.</summary>
    private static HashSet<string> FindShadowed(NameTable table)
    {
        bool mayBindAnyName =
            table.HasStarImport
            || table.Reads.Any(read => DynamicBinders.Contains(read.Name))
            || CanReachNamespace(table);
        if (mayBindAnyName)
            return [.. Consumers];
        // The names in a class body are not visible to its methods.
        return
        [
            .. from scope in table.Scopes
            let shadowing = scope.Kind == ScopeKind.Class ? NameUse.Global | NameUse.Nonlocal : ~NameUse.Read
            from name in Consumers
            where (scope.UseOf(name) & shadowing) != 0
            select name,
        ];
    }
}
