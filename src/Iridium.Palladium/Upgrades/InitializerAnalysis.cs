using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Analysis;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the attributes that a class's <c>__init__</c> sets on every path, including through the methods and setters of
/// <c>self</c>.
/// </summary>
internal sealed class InitializerAnalysis(ClassObject type, VersionFacts facts, UpgradeRunner runner)
{
    private const int MaxDepth = 20;

    private readonly Dictionary<(int, string), ImmutableHashSet<string>> _known = [];
    private int _depth;

    public static ImmutableHashSet<string> AttributesSetBy(
        ClassObject type,
        VersionFacts facts,
        UpgradeRunner runner
    ) => FieldsOfGenerated(type, runner) ?? new InitializerAnalysis(type, facts, runner).OfMethod("__init__", 0);

    /// <summary>
    /// An <c>__init__</c> from <c>exec</c> has no source in the version. Such code is generated from a list of fields,
    /// and stores each parameter under its name, or in a private slot of that name.
    /// </summary>
    /// <returns>Null if the class has no such method.</returns>
    private static ImmutableHashSet<string>? FieldsOfGenerated(ClassObject type, UpgradeRunner runner)
    {
        if (type.Attributes?.Get("__init__").Ref is not FunctionObject { Code: { FindsGlobalsByName: true } code })
            return null;
        if (code.TakesRest || code.TakesKeywords)
            return null;
        runner.Charge(8L * code.Parameters.Length);
        return
        [
            .. code.Parameters.Skip(1).Select(name => type.Slots?.Contains($"_{name}") == true ? $"_{name}" : name),
        ];
    }

    /// <summary>Null stands for a path that has ended, and so does not restrict the result.</summary>
    private ImmutableHashSet<string>? Meet(ImmutableHashSet<string>? left, ImmutableHashSet<string>? right)
    {
        if (left is null || right is null)
            return left ?? right;
        runner.Charge(2L * right.Count);
        return left.Intersect(right);
    }

    /// <summary>Charges for a step that searches the class's ancestors.</summary>
    private void Enter()
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        runner.Charge(8 + type.Mro.Length / 4);
    }

    /// <param name="name">The method's name.</param>
    /// <param name="start">Where the search for it begins in the method resolution order.</param>
    private ImmutableHashSet<string> OfMethod(string name, int start)
    {
        Enter();
        int owner =
            start < 0
                ? -1
                : Array.FindIndex(type.Mro, Math.Min(start, type.Mro.Length), one =>
                    one.Attributes?.Contains(name) == true
                );
        object? member = owner < 0 ? null : type.Mro[owner].Attributes!.Get(name).Ref;
        if (
            _depth > MaxDepth
            || (member is PropertyObject property ? property.Setter.Ref : member) is not FunctionObject function
        )
            return [];
        if (!_known.TryAdd((owner, name), []))
            return _known[(owner, name)];
        function = CallSignature.Unwrap(function);
        // Finding the definition scans the module's statements.
        runner.Charge((function.Body.Program.Modules[function.Code.Module].Source?.Length ?? 0) / 256);
        _depth++;
        ImmutableHashSet<string> result = [];
        if (function.Body.Program.Modules[function.Code.Module].Name == "dataclasses")
            result = OfMethod("__post_init__", 0)
                .Union(
                    ObjectRepair
                        .FieldsOf(type.Mro[owner], runner)
                        .Where(one => one.Field.GetAttribute("init").Bits != 0)
                        .Select(one => one.Name)
                );
        else if (
            facts.FindDefinition(function.Code) is { IsAsync: false, Signature.Parameters: [var self, ..] } definition
        )
        {
            var method = new Method(self.Name, owner);
            result = Meet(After(definition.Body, [], method), method.Returned) ?? [];
        }
        _depth--;
        runner.Charge(result.Count);
        return _known[(owner, name)] = result;
    }

    private ImmutableHashSet<string>? After(
        ImmutableArray<Statement> body,
        ImmutableHashSet<string>? set,
        Method method
    )
    {
        foreach (Statement statement in body)
            if (set is not null)
                set = After(statement, set, method);
        return set;
    }

    private ImmutableHashSet<string>? After(Statement statement, ImmutableHashSet<string> set, Method method)
    {
        Enter();
        switch (statement)
        {
            case Statement.Assignment assignment:
                return set.Union(assignment.Targets.SelectMany(target => Assigned(target, method)));
            case Statement.Annotation { Value: not null } annotation:
                return set.Union(Assigned(annotation.Target, method));
            case Statement.Delete delete:
                return set.Except(Assigned(delete.Target, method));
            case Statement.Evaluation { Value: Expression.Call call }:
                return set.Union(SetByCall(call, method));
            case Statement.With with:
                return After(
                    with.Body,
                    set.Union(with.Items.SelectMany(item => Assigned(item.Target, method))),
                    method
                );
            case Statement.If branches:
                return branches
                    .Branches.Select(branch => After(branch.Body, set, method))
                    .Aggregate(After(branches.Else, set, method), Meet);
            case Statement.Match match:
                bool isExhaustive = match.Cases is [.., { Guard: null, Pattern: Pattern.Capture }];
                return match
                    .Cases.Select(one => After(one.Body, set, method))
                    .Aggregate(isExhaustive ? null : set, Meet);
            case Statement.Try guarded:
                var paths = guarded.Handlers.Select(handler => After(handler.Body, set, method));
                return After(
                    guarded.Finally,
                    paths.Aggregate(After(guarded.Else, After(guarded.Body, set, method), method), Meet),
                    method
                );
            case Statement.For or Statement.While:
                After((statement as Statement.For)?.Body ?? ((Statement.While)statement).Body, set, method);
                return set;
            case Statement.Return or Statement.Raise:
                if (statement is Statement.Return)
                    method.Returned = Meet(method.Returned, set);
                return null;
            default:
                return set;
        }
    }

    private IEnumerable<string> Assigned(Expression? target, Method method)
    {
        Enter();
        return target switch
        {
            Expression.Attribute { Value: Expression.Name owner, Id: var name } when owner.Id == method.Self =>
                type.FindUserMember(Mangle(name, method)).Ref is PropertyObject
                    ? OfMethod(Mangle(name, method), 0)
                    : [Mangle(name, method)],
            Expression.Sequence targets => targets.Items.SelectMany(item => Assigned(item, method)),
            Expression.Starred starred => Assigned(starred.Value, method),
            _ => [],
        };
    }

    private ImmutableHashSet<string> SetByCall(Expression.Call call, Method method) =>
        (call.Function, call.Arguments) switch
        {
            (
                Expression.Name { Id: "setattr" }
                    or Expression.Attribute { Id: "__setattr__" },
                [{ Value: Expression.Name target }, { Value: Expression.Constant { Value: string name } }, _]
            ) when target.Id == method.Self => [name],
            (
                Expression.Attribute
                {
                    Value: Expression.Call { Function: Expression.Name { Id: "super" } },
                    Id: var name
                },
                _
            ) => OfMethod(name, method.Owner + 1),
            (Expression.Attribute { Value: Expression.Name owner, Id: var name }, _) when owner.Id == method.Self =>
                OfMethod(Mangle(name, method), 0),
            (Expression.Attribute { Id: var name } member, [{ Value: Expression.Name first }, ..])
                when first.Id == method.Self => OfMethod(
                name,
                Array.FindIndex(type.Mro, one => one.Name == member.Value.LastName)
            ),
            _ => [],
        };

    private string Mangle(string name, Method method) =>
        name.StartsWith("__", StringComparison.Ordinal) && !name.EndsWith("__", StringComparison.Ordinal)
            ? $"_{type.Mro[method.Owner].Name.TrimStart('_')}{name}"
            : name;

    private sealed record Method(string Self, int Owner)
    {
        public ImmutableHashSet<string>? Returned { get; set; }
    }
}
