using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Follows events, the results of host functions, and numbers through a module's variables and arguments. It ignores
/// the order of statements, so a variable has a type only if all of its values have one.
/// </summary>
internal sealed class DeclaredValues
{
    private readonly Dictionary<object, DeclaredType?> _known = new(ReferenceEqualityComparer.Instance);

    /// <summary>The fields that the module assigns, as in <c>data.amount = float(data.amount)</c>.</summary>
    private readonly HashSet<string> _replaced = [];
    private readonly ModuleIndex _index;
    private readonly HostDeclarations _host;
    private readonly ILookup<Names.Scope, Expression> _results;
    private int _depth;

    public DeclaredValues(ModuleIndex index, HostDeclarations host, IEnumerable<Handler> handlers)
    {
        (_index, _host) = (index, host);
        _results = index
            .All<Statement.Return>()
            .Where(one => one.Value is not null)
            .ToLookup(one => index[one].Scope, one => one.Value!);
        foreach (IGrouping<string, Handler> same in handlers.GroupBy(handler => handler.Function))
        {
            IndexedVariable name = index.VariableOf(same.Key, index.Module.Names.Module);
            if (name.Bindings is not [Statement.Function function] || !index.IsUnwrapped(function))
                continue;
            if (function.Signature.Parameters is not [{ Kind: <= ParameterKind.Positional } first, ..])
                continue;
            IndexedVariable parameter = index.VariableOf(first.Name, index.Module.Names[function]);
            // One handler can pass its own event to another.
            IEnumerable<Handler> subscriptions = name.Reads.Count == 0 ? same : handlers;
            if (parameter.Bindings.Count == 1)
                _known[parameter] = Union(subscriptions.Select(EventOf));
        }
        KeyValuePair<object, DeclaredType?>[] events = [.. _known];
        foreach (
            Place target in index.Places.Where(place =>
                place is { IsTarget: true, Parent.Syntax: not Statement.Augmentation }
            )
        )
        {
            if (AsField(target.Syntax) is var (owner, name) && Of(owner)?.Fields is not null)
                _replaced.Add(name);
        }
        // The answers so far were found without knowing of all replacements.
        _known = new(events, ReferenceEqualityComparer.Instance);

        DeclaredType? EventOf(Handler one) => Remember(one, () => host.EventOf(one.Pattern, index.Source));
    }

    public static bool IsArithmetic(string symbol) => symbol is "+" or "-" or "*" or "/" or "//" or "%" or "**";

    /// <summary>Recognizes <c>owner.field</c>, <c>owner["field"]</c> and <c>owner.get("field")</c>.</summary>
    public static (Expression Owner, string Field)? AsField(object syntax) =>
        syntax switch
        {
            Expression.Attribute(var owner, var name, _) => (owner, name),
            Expression.Subscript(var owner, Expression.Constant { Value: string key }, _) => (owner, key),
            Expression.Call(Expression.Attribute(var owner, "get", _), [var first, ..], _)
                when first.Value is Expression.Constant { Value: string key } => (owner, key),
            _ => null,
        };

    public DeclaredType? Of(Expression expression) => Remember(expression, () => Find(expression));

    /// <summary>Computes each answer once. Meanwhile it is unknown, which ends the cycle in <c>a = a.b</c>.</summary>
    private DeclaredType? Remember(object key, Func<DeclaredType?> find)
    {
        if (_depth >= ModuleIndex.MaxDepth || !_known.TryAdd(key, null))
            return _known.GetValueOrDefault(key);
        _depth++;
        DeclaredType? found = find();
        _depth--;
        return _known[key] = found;
    }

    private DeclaredType? Find(Expression expression) =>
        expression switch
        {
            _ when AsField(expression) is var (owner, name) && Of(owner)?.Fields is { } fields => _replaced.Contains(
                name
            )
                ? null
                : fields.GetValueOrDefault(name),
            Expression.Constant { Value: double } => DeclaredType.Float,
            Expression.Constant { Value: long } => DeclaredType.Integer,
            Expression.Name name when _index.VariableOf(name) is var variable => Remember(variable, () => Of(variable)),
            Expression.Subscript { Index: Expression.Slice } slice => Of(slice.Value),
            Expression.Subscript item => Of(item.Value)?.Item,
            Expression.Await awaited => Of(awaited.Value),
            Expression.Unary("-" or "+", var operand, _) => Of(operand),
            Expression.Binary binary when IsArithmetic(binary.Operator) => OfArithmetic(binary),
            Expression.Conditional either => Widest([Of(either.Then), Of(either.Else)]),
            Expression.Boolean { IsAnd: false } either => Widest([.. either.Operands.Select(Of)]),
            Expression.Comprehension { Value: null } items => new("list") { Item = Of(items.Element) },
            Expression.Dict rates when Widest([.. rates.Items.Select(item => Of(item.Value))]) == DeclaredType.Float =>
                new("dict") { Item = DeclaredType.Float, IsDict = true },
            Expression.Call call => OfResult(call),
            _ => null,
        };

    private DeclaredType? Of(IndexedVariable variable)
    {
        // Code that asks for the class of a value has branches for other classes.
        if (
            variable.Reads.Exists(read =>
                read.Parent!.Syntax is Expression.Call { Function.LastName: "isinstance" or "type" }
            )
        )
            return null;
        if (!variable.IsTraced)
            return variable.Bindings is [Parameter { Annotation.LastName: "Decimal", Kind: ParameterKind.Positional }]
                ? DeclaredType.Decimal
                : null;
        ILookup<bool, DeclaredType?> values = variable
            .Sources.Where(source => source.Value is not Expression.Constant { Value: null })
            .ToLookup(source => source.Flow == Flow.Updated, source => Of(source.Flow, source.Value));
        // The calls f(price, 2) and f(3, 0.5) never bring a Decimal and a float together.
        DeclaredType? type = variable.Bindings is [Parameter, ..] ? Union(values[false]) : Widest([.. values[false]]);
        if (type == DeclaredType.Integer)
            return Widest([type, .. values[true]]);
        return IsNumber(type) || !values.Contains(true) ? type : null;
    }

    private DeclaredType? Of(Flow flow, Expression value) =>
        flow switch
        {
            Flow.Entered => null,
            Flow.Iterated => Of(value) is { IsDict: false } items ? items.Item : null,
            _ => Of(value),
        };

    private DeclaredType? OfArithmetic(Expression.Binary binary)
    {
        DeclaredType? type = Widest([Of(binary.Left), Of(binary.Right)]);
        if (type == DeclaredType.Integer && binary.Operator == "/")
            return DeclaredType.Float;
        return IsNumber(type) ? type : null;
    }

    private DeclaredType? OfResult(Expression.Call call)
    {
        if (call.Function is Expression.Attribute method && Of(method.Value) is { } owner)
            return method.Id switch
            {
                "quantize" or "copy" => owner,
                "get" => owner.Item,
                "values" => new("list") { Item = owner.Item },
                _ => null,
            };
        if (call.Function is Expression.Name name && _index.VariableOf(name).Bindings is [Statement.Function own])
            return Remember(own, () => OfResult(own));
        return (_index.OriginOf(call.Function), call.Arguments) switch
        {
            ("decimal.Decimal", _) => DeclaredType.Decimal,
            ("builtins.float", _) => DeclaredType.Float,
            ("builtins.int" or "builtins.len", _) => DeclaredType.Integer,
            ("builtins.abs", [var number]) => Of(number.Value),
            ("builtins.round", [var number, _]) => Of(number.Value),
            ("builtins.sum" or "builtins.min" or "builtins.max", [var items]) => Of(Flow.Iterated, items.Value),
            ("builtins.min" or "builtins.max", [var one, var other]) => Widest([Of(one.Value), Of(other.Value)]),
            ("builtins.sorted" or "builtins.reversed" or "builtins.list", [var items, ..]) => new("list")
            {
                Item = Of(Flow.Iterated, items.Value),
            },
            ("iridium.call", [var function, ..]) => _host.FindFunction(_index.OriginOf(function.Value))?.Result,
            (var origin, _) => _host.FindFunction(origin)?.Result,
        };
    }

    private DeclaredType? OfResult(Statement.Function function)
    {
        Names.Scope scope = _index.Module.Names[function];
        bool isPlain = function is { Decorators: [], IsAsync: false } && !scope.IsGenerator;
        return isPlain ? Widest([.. _results[scope].Select(Of)]) : null;
    }

    private static bool IsNumber(DeclaredType? type) =>
        type == DeclaredType.Decimal || type == DeclaredType.Float || type == DeclaredType.Integer;

    /// <summary>Like a union, but an int gives way to another number, as in a sum that starts at 0.</summary>
    private DeclaredType? Widest(DeclaredType?[] types) =>
        types.Length > 0 && types.All(IsNumber)
            ? Union(types.Where(type => type != DeclaredType.Integer).DefaultIfEmpty(DeclaredType.Integer))
            : Union(types);

    private DeclaredType? Union(IEnumerable<DeclaredType?> types) => DeclaredType.Union(types, _index.Source);
}
