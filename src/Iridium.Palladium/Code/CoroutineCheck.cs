using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Reports an <c>await</c> that is missing, or that is before a plain function. A coroutine that is passed on or stored
/// in an object may be awaited elsewhere, so only one that is dropped, or used as if it were its result, counts.
/// </summary>
/// <param name="hasTests">Whether dropping an own coroutine is an error, because a test would pass without it.</param>
internal sealed class CoroutineCheck(ModuleIndex index, HostDeclarations host, Handler[] handlers, bool hasTests)
{
    private static readonly HashSet<string> OfLibrary =
    [
        "iridium.call",
        "iridium.until",
        .. "sleep wait wait_for to_thread Event().wait Lock().acquire Queue().get Queue().put Queue().join"
            .Split(' ')
            .Select(name => $"asyncio.{name}"),
        .. ConnectionReader.Methods.Append("request").Select(name => $"httpx.AsyncClient().{name}"),
    ];

    private static readonly HashSet<string> TakeData =
    [
        "iridium.publish",
        "json.dumps",
        "decimal.Decimal",
        .. "print str len int float bool round sum".Split(' ').Select(name => $"builtins.{name}"),
    ];

    private readonly Dictionary<IndexedVariable, bool> _isLost = [];
    private readonly HashSet<string> _handlers = [.. handlers.Select(handler => handler.Function)];

    public void Run()
    {
        foreach (Expression.Call call in index.All<Expression.Call>())
        {
            Place place = index[call];
            if (place.Parent!.Syntax is Expression.Await)
                CheckAwaited(call, place.Parent.Span);
            else if (MakesCoroutine(call, place) && IsLost(place, depth: 0))
                ReportLost(call, place);
        }
    }

    private void CheckAwaited(Expression.Call call, Span span)
    {
        string? origin = index.OriginOf(call.Function);
        bool isPlain =
            origin is "iridium.publish"
            || origin?.Split('.') is (["requests" or "httpx", _] or ["iridium", "http", _]) and [.., var method]
                && ConnectionReader.Methods.Contains(method)
            || host.FindFunction(origin) is ({ IsAsync: false }, _);
        if (isPlain)
            index.Warn(span, $"{NameOf(call)}() is not async, so `await` fails after it has run", "remove `await`");
    }

    private void ReportLost(Expression.Call call, Place place)
    {
        Scope frame = place.Scope.Frame;
        string hint =
            frame.IsAsync ? "write `await` before it"
            : frame is not { Kind: ScopeKind.Function, Name: [not '<', ..] }
                ? "pass it to asyncio.run(), or await it in an async function"
            : $"write `await` before it, and `async` before `def {frame.Name}`";
        string message = ErrorMessages.NeverAwaited(NameOf(call));
        if (call.Function.LastName != "gather")
            message += ", so it does nothing";
        bool isError =
            hasTests
            && place.Parent!.Syntax is Statement.Evaluation
            && FindOwn(call.Function) is { } own
            && !index[own].Scope.HasVariables;
        if (isError)
            index.Module.Errors.Add(SourceErrorKind.RuntimeWarning, call.Span, message, hint);
        else
            index.Warn(call.Span, message, hint);
    }

    private string NameOf(Expression.Call call) => index.Quote(call.Function) ?? call.Function.LastName ?? "...";

    private bool MakesCoroutine(Expression.Call call, Place place)
    {
        if (FindOwn(call.Function) is { } own)
            return own.IsAsync && !index.Module.Names[own].IsGenerator && index.IsUnwrapped(own);
        if (index.OriginOf(call.Function) is not { } origin)
            return false;
        if (host.FindFunction(origin) is var (declared, _))
            return declared.IsAsync;
        if (index.FindImported(origin) is var (module, imported))
            return imported is { IsAsync: true, Decorators: [] } && !module.Names[imported].IsGenerator;
        // Its tasks start by themselves, but an event's own instance ends them when the handler returns.
        if (origin == "asyncio.gather")
            return place.Parent!.Syntax is Statement.Evaluation
                && handlers.Any(one => one.Function == place.Owner && one.Kind == HandlerKind.Own);
        return OfLibrary.Contains(origin);
    }

    private Statement.Function? FindOwn(Expression function)
    {
        IndexedVariable? variable = function switch
        {
            Expression.Name name => index.VariableOf(name),
            Expression.Attribute method when ClassOf(method.Value) is { } type && type.Uses.ContainsKey(method.Id) =>
                index.VariableOf(method.Id, type),
            _ => null,
        };
        return variable?.Bindings is [Statement.Function only] ? only : null;
    }

    private Scope? ClassOf(Expression instance)
    {
        if (instance is Expression.Name { Id: "self" })
            return index[instance].Scope.Frame.Parent is { Kind: ScopeKind.Class } around ? around : null;
        Expression? value = instance is Expression.Name name ? index.VariableOf(name).OnlyValue : instance;
        return
            value is Expression.Call { Function: Expression.Name called }
            && index.VariableOf(called).Bindings is [Statement.Class { Decorators: [] } type]
            ? index.Module.Names[type]
            : null;
    }

    /// <summary>Whether nothing can await the value of an expression.</summary>
    private bool IsLost(Place place, int depth) =>
        depth < ModuleIndex.MaxDepth
        && place.Parent!.Syntax switch
        {
            Statement.Evaluation or Statement.If or Statement.While or Statement.Assert or Statement.For => true,
            Statement.Augmentation or Statement.Match or Statement.Assignment([Expression.Sequence], _, _) => true,
            Expression.Unary or Expression.Binary or Expression.Format or Expression.Comparison => true,
            Expression.Attribute member => member.Id
                is not ("send" or "throw" or "close" or ['c', 'r', '_', ..] or ['_', '_', ..]),
            Expression.Subscript item => place.Is(item.Value),
            Expression.Boolean => IsLost(place.Parent, depth + 1),
            Expression.Conditional either => place.Is(either.Test) || IsLost(place.Parent, depth + 1),
            Expression.Comprehension items => !(place.Is(items.Element) || place.Is(items.Value))
                || place.Parent.Parent!.Syntax is Statement.Evaluation,
            Expression.Call or Expression.Dict or Expression.Sequence => IsTakenAsData(place, depth),
            Statement.Return => place.Scope.IsAsync && _handlers.Contains(place.Scope.QualifiedName),
            Statement.Assignment([Expression.Name name], _, _) => IsLost(index.VariableOf(name), depth),
            Statement.Annotation { Target: Expression.Name name } => IsLost(index.VariableOf(name), depth),
            Expression.Named named => IsLost(index.VariableOf(named.Target), depth) && IsLost(place.Parent, depth + 1),
            _ => false,
        };

    /// <summary>Whether a value, by itself or in a display, goes to a function that awaits nothing.</summary>
    private bool IsTakenAsData(Place place, int depth) =>
        place.Parent!.Syntax switch
        {
            Expression.Dict or Expression.Sequence => depth < ModuleIndex.MaxDepth
                && IsTakenAsData(place.Parent, depth + 1),
            Expression.Call call when index.OriginOf(call.Function) is { } origin => TakeData.Contains(origin)
                || host.FindFunction(origin) is not null,
            _ => false,
        };

    private bool IsLost(IndexedVariable variable, int depth)
    {
        if (_isLost.TryAdd(variable, false))
            _isLost[variable] =
                variable.Reads.TrueForAll(read => IsLost(read, depth + 1))
                || variable.Bindings.Count == 1 && variable.Reads.Exists(ReadsField);
        return _isLost[variable];

        // In `job = task or work()`, the variable can hold something that has the field.
        bool ReadsField(Place read) =>
            variable.OnlyValue is Expression.Call
            && read.Parent!.Syntax is Expression.Attribute or Expression.Subscript
            && IsLost(read, depth + 1);
    }
}
