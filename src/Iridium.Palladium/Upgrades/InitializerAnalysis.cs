using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Analysis;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the attributes that a class's <c>__init__</c> sets on every path, including through the methods and setters of
/// <c>self</c>.
/// </summary>
internal sealed class InitializerAnalysis(ClassObject type, VersionFacts facts, UpgradeRunner runner)
{
    /// <summary>Protects the thread's stack, because the analysis recurses into each called method.</summary>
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

    /// <param name="start">Where the search for it begins in the method resolution order.</param>
    private ImmutableHashSet<string> OfMethod(string name, int start)
    {
        Enter();
        if (start < 0 || start > type.Mro.Length || _depth > MaxDepth)
            return [];
        int owner = Array.FindIndex(type.Mro, start, one => one.Attributes?.Contains(name) == true);
        object? member = owner < 0 ? null : type.Mro[owner].Attributes!.Get(name).Ref;
        if ((member is PropertyObject property ? property.Setter.Ref : member) is not FunctionObject function)
            return [];
        if (!_known.TryAdd((owner, name), []))
            return _known[(owner, name)];
        function = CallSignature.Unwrap(function);
        // Finding the definition scans the module's statements.
        runner.Charge((function.Body.Program.Modules[function.Code.Module].Source?.Length ?? 0) / 256);
        _depth++;
        ImmutableHashSet<string> result = [];
        if (function.Body.Program.Modules[function.Code.Module].Name == "dataclasses")
        {
            result = OfMethod("__post_init__", 0);
            var fields = ObjectRepair.FieldsOf(type.Mro[owner], runner);
            result = result.Union(from one in fields where one.Field.GetAttribute("init").Bits != 0 select one.Name);
        }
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
                IEnumerable<string> targets = with.Items.SelectMany(item => Assigned(item.Target, method));
                return After(with.Body, set.Union(targets), method);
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
                ImmutableHashSet<string>? withoutError = After(guarded.Else, After(guarded.Body, set, method), method);
                return After(guarded.Finally, paths.Aggregate(withoutError, Meet), method);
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

    private ImmutableHashSet<string> SetByCall(Expression.Call call, Method method)
    {
        bool passesSelf = call.Arguments is [{ Value: Expression.Name first }, ..] && first.Id == method.Self;
        bool isSetter =
            call.Function is Expression.Name { Id: "setattr" } or Expression.Attribute { Id: "__setattr__" };
        if (isSetter && passesSelf && call.Arguments is [_, { Value: Expression.Constant { Value: string set } }, _])
            return [set];
        if (call.Function is not Expression.Attribute(var owner, var name, _))
            return [];
        return owner switch
        {
            Expression.Call { Function: Expression.Name { Id: "super" } } => OfMethod(name, method.Owner + 1),
            Expression.Name self when self.Id == method.Self => OfMethod(Mangle(name, method), 0),
            _ => passesSelf ? OfMethod(name, Array.FindIndex(type.Mro, one => one.Name == owner.LastName)) : [],
        };
    }

    private string Mangle(string name, Method method) => Scope.Mangle(name, type.Mro[method.Owner].Name);

    private sealed record Method(string Self, int Owner)
    {
        public ImmutableHashSet<string>? Returned { get; set; }
    }
}
