using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// A module's syntax as a flat list, and the uses of each variable. Checks loop over it instead of walking the tree,
/// which can be <see cref="Parser.MaxHeight"/> deep.
/// </summary>
internal sealed class ModuleIndex
{
    /// <summary>How far a check follows a value. A chain of assignments can be as long as the source.</summary>
    public const int MaxDepth = 32;

    private readonly Dictionary<object, Place> _places = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, IndexedVariable> _variables = [];
    private readonly Func<string, SourceModule?> _findImported;
    private readonly Findings _findings;
    private readonly Origins _origins;

    /// <param name="module">A module without syntax errors.</param>
    /// <param name="findImported">Returns a module that the program already has, and never adds one.</param>
    public ModuleIndex(SourceModule module, Findings findings, Func<string, SourceModule?> findImported)
    {
        (Module, _findings, _findImported) = (module, findings, findImported);
        _origins = new Origins(module, _ => true);
        var waiting = new Stack<Place>(
            module.Tree.Body.Reverse().Select(statement => new Place(statement, null, module.Names.Module))
        );
        while (waiting.TryPop(out Place? place))
        {
            if (!_places.TryAdd(place.Syntax, place))
                continue;
            Places.Add(place);
            if (place.Syntax is Expression.Name name)
                (place.IsTarget ? VariableOf(name).Writes : VariableOf(name).Reads).Add(place);
            foreach (Place part in place.Parts(module.Names).Reverse())
                waiting.Push(part);
        }
        foreach (FoundBinding binding in module.Names.Bindings)
            VariableOf(binding.Name, binding.Scope).Bindings.Add(binding.Source);
        foreach (Place place in Places)
            Trace(place);
    }

    public SourceModule Module { get; }

    public SourceText Source => Module.Errors.Source;

    /// <summary>Each place before its parts, and an assignment's value before its targets.</summary>
    public List<Place> Places { get; } = [];

    public IEnumerable<IndexedVariable> Variables => _variables.Values;

    public Place this[object syntax] => _places[syntax];

    /// <summary>Whether so much has been found that a search for further corrections would be wasted.</summary>
    public bool IsFull => _findings.Count >= ErrorList.MaxErrors;

    public IEnumerable<T> All<T>() => Places.Select(place => place.Syntax).OfType<T>();

    public IndexedVariable VariableOf(Expression.Name name) => VariableOf(name.Id, this[name].Scope);

    public IndexedVariable VariableOf(string name, Scope scope)
    {
        bool isOfClass = scope.IsClassName(name) && scope.UseOf(scope.Mangle(name)).HasFlag(NameUse.Bound);
        object key = scope.Find(name) ?? (isOfClass ? (scope, name) : (object)name);
        return _variables.GetOrAdd(key, _ => new IndexedVariable(name, isOfModule: key is string));
    }

    /// <summary>Returns the path of an imported object, as <see cref="Origins"/> writes it; otherwise null.</summary>
    public string? OriginOf(Expression expression) =>
        _origins.Of(expression, this[expression].Scope)
        ?? expression switch
        {
            Expression.Name name when VariableOf(name).Bindings.Count == 0 => $"{StarSourceOf(name.Id)}.{name.Id}",
            Expression.Attribute(Expression.Name owner, var member, _)
                when VariableOf(owner).OnlyValue is { } value && _origins.Of(value, this[value].Scope) is { } origin =>
                $"{origin}.{member}",
            _ => null,
        };

    /// <summary>Returns the definition of a function that another module of the program has; otherwise null.</summary>
    public (SourceModule Module, Statement.Function Function)? FindImported(string? origin) =>
        origin?.LastIndexOf('.') is > 0 and var dot
        && _findImported(origin[..dot]) is { IsLibrary: false, Errors.Count: 0 } other
        && other.Names.Binding[origin[(dot + 1)..]].Take(2).ToArray() is [{ Statement: Statement.Function function }]
            ? (other, function)
            : null;

    /// <summary>Whether it has only <c>@on</c> or <c>@hook</c>. Another decorator can turn it into anything.</summary>
    public bool IsUnwrapped(Statement.Function function)
    {
        Source.Spend(function.Decorators.Length);
        return function.Decorators.All(one =>
            one is Expression.Call call && OriginOf(call.Function) is "iridium.on" or "iridium.hook"
        );
    }

    /// <summary>Returns an expression's source for a message; null if it is too long for one.</summary>
    public string? Quote(Expression expression)
    {
        ReadOnlySpan<char> text = Source.Text.AsSpan(expression.Span.Start..expression.Span.End);
        return text.Length <= 60 && !text.Contains('\n') ? text.ToString() : null;
    }

    public void Warn(Span span, string message, string hint)
    {
        if (!Module.Names.Guards.IsUnreachable(span))
            _findings.Warnings.Add(SourceErrorKind.RuntimeWarning, span, message, hint);
    }

    private string StarSourceOf(string name) =>
        Module
            .StarSources.TakeLast(MaxDepth)
            .LastOrDefault(source =>
                _findImported(source)?.Names.Binding.Contains(name)
                ?? (StandardLibrary.Instance.Modules.TryGetValue(source, out var native) && native.ContainsKey(name))
            )
        ?? "builtins";

    private void Trace(Place place)
    {
        switch (place.Syntax)
        {
            case Statement.Assignment([Expression.Sequence targets], Expression.Sequence values, _)
                when !targets.Items.Concat(values.Items).Any(item => item is Expression.Starred):
                foreach ((Expression target, Expression value) in targets.Items.Zip(values.Items))
                    Trace(target, Flow.Assigned, value);
                break;
            case Statement.Assignment([Expression.Name name], Expression.Binary(Expression.Name left, _, var by, _), _)
                when left.Id == name.Id:
                Trace(name, Flow.Updated, by);
                break;
            case Statement.Assignment assignment:
                foreach (Expression target in assignment.Targets)
                    Trace(target, Flow.Assigned, assignment.Value);
                break;
            case Statement.Annotation { Value: { } value } annotation:
                Trace(annotation.Target, Flow.Assigned, value);
                break;
            case Expression.Named named:
                Trace(named.Target, Flow.Assigned, named.Value);
                break;
            case Statement.Augmentation augmentation:
                Trace(augmentation.Target, Flow.Updated, augmentation.Value);
                break;
            case Statement.For loop:
                Trace(loop.Target, Flow.Iterated, loop.Iterable);
                break;
            case Expression.Comprehension comprehension:
                foreach (ComprehensionClause clause in comprehension.Clauses)
                    Trace(clause.Target, Flow.Iterated, clause.Iterable);
                break;
            case Statement.With with:
                foreach (WithItem item in with.Items)
                    Trace(item.Target, Flow.Entered, item.Context);
                break;
            case Statement.Function { Decorators: [] } function when place.Scope.Kind != ScopeKind.Class:
                TraceParameters(function, VariableOf(function.Name, place.Scope));
                break;
        }
    }

    private void Trace(Expression? target, Flow flow, Expression value)
    {
        if (
            flow == Flow.Iterated
            && target is Expression.Tuple([_, var item], _)
            && value is Expression.Call(var function, [var items, ..], _)
            && OriginOf(function) == "builtins.enumerate"
        )
            (target, value) = (item, items.Value);
        if (target is not Expression.Name name)
            return;
        VariableOf(name).Sources.Add((flow, value));
        VariableOf(name).TracedBindings++;
    }

    /// <summary>A function that is also used as a value can get any arguments, so it is not traced.</summary>
    private void TraceParameters(Statement.Function function, IndexedVariable name)
    {
        if (name.Bindings.Count > 1 || name.Reads.Count == 0)
            return;
        Argument[][] calls = [.. name.Reads.Select(ArgumentsFor).OfType<Argument[]>()];
        if (calls.Length < name.Reads.Count || calls.Any(call => call.Any(argument => argument.IsUnpacked)))
            return;
        foreach ((int position, Parameter parameter) in function.Signature.Parameters.Take(MaxDepth).Index())
        {
            if (parameter.Kind is ParameterKind.Star or ParameterKind.DoubleStar)
                return;
            IndexedVariable variable = VariableOf(parameter.Name, Module.Names[function]);
            variable.TracedBindings++;
            foreach (Argument[] call in calls)
            {
                if ((ArgumentOf(call, position, parameter.Name) ?? parameter.Default) is { } value)
                    variable.Sources.Add((Flow.Passed, value));
            }
        }
    }

    /// <summary>
    /// Returns the arguments of <c>function(…)</c>, or of <c>send(function, …)</c> and the like; otherwise null.
    /// </summary>
    public Argument[]? ArgumentsFor(Place function) =>
        function.Call is { } direct ? [.. direct.Arguments]
        : function.Parent?.Syntax is Expression.Call { Arguments: [var first, ..] } call
        && function.Is(first.Value)
        && OriginOf(call.Function) is "iridium.send" or "iridium.call" or "iridium.schedule"
            ? [.. call.Arguments.Skip(1)]
        : null;

    public static Expression? ArgumentOf(Argument[] arguments, int position, string keyword) =>
        arguments.ElementAtOrDefault(position) is { Kind: ArgumentKind.Positional } positional
            ? positional.Value
            : Array.Find(arguments, argument => argument.Name == keyword)?.Value;
}
