using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Sorts the uses of a module variable into reads, and changes of it or of its contents.</summary>
internal sealed class VariableChanges
{
    /// <summary>The methods that change a collection, an event or a queue, and those of the module's classes.</summary>
    private readonly HashSet<string> _methods =
    [
        .. "append appendleft extend insert add update setdefault remove discard pop popleft popitem clear".Split(' '),
        .. "set set_result put put_nowait".Split(' '),
    ];

    private readonly ModuleIndex _index;

    public VariableChanges(ModuleIndex index)
    {
        _index = index;
        IEnumerable<Place> selves = index.Variables.Where(one => one.Name == "self").SelectMany(one => one.Reads);
        _methods.UnionWith([.. selves.Where(IsChange).Select(place => place.Scope.Frame.Name)]);
    }

    /// <summary>Returns the uses inside functions, in the order of the source.</summary>
    public (Place[] Changes, Place[] Reads) Of(IndexedVariable variable)
    {
        bool isData = variable.Bindings is [Statement.Class] || variable.Sources.Exists(one => IsData(one.Value));
        return (
            InFunctions(variable.Writes.Concat(variable.Reads.Where(read => isData && IsChange(read)))),
            InFunctions(variable.Reads.Where(read => !(isData && IsChange(read)) || UsesResult(read)))
        );

        static Place[] InFunctions(IEnumerable<Place> places) =>
            [.. places.Where(place => place.Owner.Length > 0).OrderBy(place => place.Span.Start)];
    }

    /// <summary>Returns the statement around an expression, or in a very deep one, an outer expression.</summary>
    public static Place StatementOf(Place place)
    {
        for (int depth = 0; depth < ModuleIndex.MaxDepth && place.Syntax is Expression; depth++)
            place = place.Parent!;
        return place;
    }

    /// <summary>With <c>cart = instance("cart")</c>, a call of <c>cart.add()</c> changes another program.</summary>
    private bool IsData(Expression value) =>
        value switch
        {
            Expression.List or Expression.Set or Expression.Dict or Expression.Comprehension => true,
            Expression.Call { Function: Expression.Name name }
                when _index.VariableOf(name).Bindings is [Statement.Class] => true,
            Expression.Call call => _index.OriginOf(call.Function)?.Split('.')[0]
                is "builtins"
                    or "collections"
                    or "asyncio"
                    or "types",
            _ => false,
        };

    private bool IsChange(Place name) =>
        PathFrom(name) is var path
        && (path.IsTarget || path is { Call: not null, Syntax: Expression.Attribute one } && _methods.Contains(one.Id));

    /// <summary>Whether a change also reads, as <c>due = pending.pop()</c> does.</summary>
    private static bool UsesResult(Place name) =>
        PathFrom(name) is { IsTarget: false, Parent.Parent.Syntax: not (Statement.Evaluation or Expression.Await) };

    /// <summary>Returns all of <c>name.a[b].c</c>.</summary>
    private static Place PathFrom(Place place)
    {
        while (
            place.Parent!.Syntax is Expression.Attribute
            || place.Parent.Syntax is Expression.Subscript item && place.Is(item.Value)
        )
            place = place.Parent;
        return place;
    }
}
