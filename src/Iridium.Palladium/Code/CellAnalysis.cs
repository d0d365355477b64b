using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Finds what a notebook must know about a cell before it runs: the names that it needs, the arguments of its calls,
/// and the calls whose results are going to be awaited.
/// </summary>
/// <remarks>
/// Language models call a tool both directly and with <c>await</c>. A call whose result reaches an <c>await</c> or a
/// function such as <c>gather</c> is <i>deferred</i>: if its callee is a tool, it returns an awaitable. Any other call
/// returns plain data, which a cell may await too. So a call that this analysis misses only loses its concurrency.
/// </remarks>
internal sealed class CellAnalysis
{
    /// <summary>Stands for any name among the variables that a cell's functions can create.</summary>
    private const string AnyName = "*";

    private static readonly HashSet<string> Combinators =
    [
        "as_completed",
        "create_task",
        "ensure_future",
        "gather",
        "run_until_complete",
        "shield",
        "wait",
        "wait_for",
    ];

    private static readonly HashSet<string> Reflection = ["dir", "eval", "exec", "globals", "locals", "vars"];

    private readonly NameTable _names;
    private readonly SourceText _source;
    private readonly HashSet<object> _deferred = new(ReferenceEqualityComparer.Instance);

    /// <summary>
    /// What each variable is assigned, or has appended to it. An entry is removed when it is followed.
    /// </summary>
    private readonly Dictionary<(Scope? Owner, string Name), List<(Expression, Scope)>> _values = [];

    private readonly Stack<(Expression Value, Scope Scope)> _awaited = [];

    public CellAnalysis(SourceModule cell)
    {
        _names = cell.Names;
        _source = cell.Errors.Source;
        CollectValues();
        CollectAwaited();
        while (_awaited.TryPop(out (Expression Value, Scope Scope) next))
            Follow(next.Value, next.Scope);
        DeferUnusedCalls();
    }

    /// <summary>Returns the argument of <c>asyncio.run(…)</c>, or null for any other call.</summary>
    public static Expression? ArgumentOfRun(Expression.Call call) =>
        call
            is {
                Function: Expression.Attribute { Value: Expression.Name { Id: "asyncio" }, Id: "run" },
                Arguments: [{ Kind: ArgumentKind.Positional } only],
            }
            ? only.Value
            : null;

    /// <summary>Makes the last statement return its value, if it is an expression.</summary>
    public static Module WithResult(Module cell) =>
        cell.Body is [.., Statement.Evaluation last]
            ? new Module(cell.Body.SetItem(cell.Body.Length - 1, new Statement.Return(last.Value, last.Span)))
            : cell;

    public bool Defers(Expression.Call call) => _deferred.Contains(call);

    /// <summary>Returns nested lists of plain data. <c>_notebook.py</c> describes them.</summary>
    public object?[] Describe()
    {
        FoundCall[] calls = [.. _names.Calls.Where(IsOfGlobalName)];
        HashSet<string> called = [.. calls.Select(CalleeOf)];
        HashSet<string> defined =
        [
            .. from binding in _names.Bindings
            where IsGlobal(binding.Name, binding.Scope) && binding.Source is not (null or Expression)
            select binding.Name,
        ];
        Dictionary<string, long> needed = [];
        foreach (NameRead read in _names.Reads.Where(read => read.Scope.Find(read.Name) is null))
        {
            bool isBound = IsBound(read.Name);
            // In `refund = refund(…)`, the name is the tool before it is the variable.
            if (isBound && (!called.Contains(read.Name) || defined.Contains(read.Name)))
                continue;
            if (needed.GetValueOrDefault(read.Name) == 0)
                needed[read.Name] = !isBound && MustExist(read) ? _source.LineOf(read.Span.Start) : 0;
        }
        NameRead[] reflection = [.. _names.Reads.Where(read => Reflection.Contains(read.Name))];
        bool functionsReflect = reflection.Any(read => read is { Name: "globals" or "exec", Scope.Frame.Parent: { } });
        return
        [
            needed.Select(pair => new object?[] { pair.Key, pair.Value }).ToArray(),
            calls
                .Where(call => !IsBound(CalleeOf(call)) && !call.Call.Arguments.Any(one => one.IsUnpacked))
                .Select(Describe)
                .ToArray(),
            _names.Globals.Concat(functionsReflect ? [AnyName] : []).ToArray(),
            reflection.Length > 0 || _names.HasStarImport,
        ];
    }

    private static bool IsOfGlobalName(FoundCall found) =>
        found.Call.Function is Expression.Name name && found.Scope.Find(name.Id) is null;

    private static string CalleeOf(FoundCall found) => ((Expression.Name)found.Call.Function).Id;

    private static bool IsGlobal(string name, Scope scope) => scope.Find(name) is null && !scope.IsClassName(name);

    private static bool IsInAsyncFunction(Scope scope) => scope is { Kind: ScopeKind.Function, IsAsync: true };

    private static object?[]? ConstantOf(Expression value) =>
        value is Expression.Constant { Value: null or bool or long or double or string } constant
            ? [constant.Value]
            : null;

    private bool IsBound(string name) => _names.Module.UseOf(name).HasFlag(NameUse.Bound);

    private bool MustExist(NameRead read) =>
        read is { Scope.Frame.Kind: ScopeKind.Module, IsInVariableHint: false }
        && !_names.Guards.Handles(SourceErrorKind.NameError, read.Span);

    private object?[] Describe(FoundCall found) =>
        [
            CalleeOf(found),
            (long)_source.LineOf(found.Call.Span.Start),
            found.Call.Arguments.Select(one => new object?[] { one.Name, ConstantOf(one.Value) }).ToArray(),
        ];

    private void CollectValues()
    {
        foreach (FoundBinding binding in _names.Bindings)
        {
            if (binding.Source is Expression value)
                AddValue(binding.Name, value, binding.Scope);
        }
        foreach ((Expression.Call call, Scope scope) in _names.Calls)
        {
            if (call is { Function: Expression.Attribute { Value: Expression.Name list, Id: "append" or "extend" } })
                foreach (Argument argument in call.Arguments)
                    AddValue(list.Id, argument.Value, scope);
        }
    }

    private void AddValue(string name, Expression value, Scope scope) =>
        _values.GetOrAdd((scope.Find(name)?.Owner, name), _ => []).Add((value, scope));

    private void CollectAwaited()
    {
        // Top-level code calls a tool at once, even if it awaits the variable later.
        foreach ((Expression value, Scope scope) in _names.Awaited)
        {
            if (value is not Expression.Name || scope.Frame.Kind != ScopeKind.Module)
                _awaited.Push((value, scope));
        }
        foreach ((Expression.Call call, Scope scope) in _names.Calls)
        {
            string function = call.Function.LastName!;
            if (!Combinators.Contains(function) && ArgumentOfRun(call) is null)
                continue;
            int count = function == "gather" ? call.Arguments.Length : 1;
            foreach (Argument argument in call.Arguments.Take(count).Where(argument => argument.Name is null))
                _awaited.Push((argument.Value, scope));
        }
    }

    /// <summary>Follows an awaitable, or a collection of them, back to the calls that made it.</summary>
    private void Follow(Expression value, Scope scope)
    {
        _source.Spend();
        switch (value)
        {
            case Expression.Call { Function: Expression.Name { Id: "list" or "tuple" }, Arguments: [var items] }:
                _awaited.Push((items.Value, scope));
                break;
            case Expression.Call { Function: Expression.Name } call:
                _deferred.Add(call);
                break;
            case Expression.Call { Function: Expression.Attribute { Id: "values" } method }:
                _awaited.Push((method.Value, scope));
                break;
            case Expression.Name name when _values.Remove((scope.Find(name.Id)?.Owner, name.Id), out var values):
                values.ForEach(_awaited.Push);
                break;
            case Expression.Comprehension loop:
                _awaited.Push((loop.Value ?? loop.Element, _names[loop]));
                break;
            default:
                foreach (Expression part in PartsOf(value))
                    _awaited.Push((part, scope));
                break;
        }
    }

    private static IEnumerable<Expression> PartsOf(Expression value) =>
        value switch
        {
            Expression.Starred starred => [starred.Value],
            Expression.Conditional choice => [choice.Then, choice.Else],
            Expression.Sequence sequence => sequence.Items,
            Expression.Set set => set.Items,
            Expression.Dict dict => dict.Items.Select(item => item.Value),
            _ => [],
        };

    /// <summary>As in Python, a call in an async function does not run if nothing awaits or uses its result.</summary>
    private void DeferUnusedCalls()
    {
        HashSet<(Scope?, string)> used =
        [
            .. _names.Reads.Select(read => (read.Scope.Find(read.Name)?.Owner, read.Name)),
        ];
        foreach (FoundCall dropped in _names.DroppedCalls)
        {
            if (IsInAsyncFunction(dropped.Scope) && dropped.Call.Function is Expression.Name)
                _deferred.Add(dropped.Call);
        }
        foreach ((string name, Scope scope, object? source, _) in _names.Bindings)
        {
            bool isUnused =
                IsInAsyncFunction(scope) && scope.Find(name)?.Owner == scope && !used.Contains((scope, name));
            if (isUnused && source is Expression.Call { Function: Expression.Name } call)
                _deferred.Add(call);
        }
    }
}
