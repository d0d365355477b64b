using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Determines which library object an expression refers to, when the source leaves no doubt: all bindings of a name
/// must agree. An origin is written as an access path: <c>os.path</c>, <c>decimal.Decimal</c>, or
/// <c>decimal.Decimal()</c> for an instance.
/// </summary>
/// <param name="isOfLibrary">Whether a module name refers to a library module.</param>
internal sealed class Origins(SourceModule module, Func<string, bool> isOfLibrary)
{
    /// <summary>The suffix appended to a base class's origin for a user-defined subclass.</summary>
    public const char Derived = '+';

    /// <summary>Bounds the analysis, because assignment chains can be arbitrarily long.</summary>
    private const int MaxSteps = 12,
        MaxOriginLength = 200;

    private readonly ILookup<string, FoundBinding> _bindings = module.Names.Bindings.ToLookup(binding => binding.Name);
    private readonly Dictionary<string, ILookup<object, FoundBinding>> _variables = [];
    private readonly Dictionary<object, string?> _known = [];
    private readonly bool _hasStarImport = module.Names.HasStarImport;

    /// <summary>Whether instances belong to subclasses, which can have more members.</summary>
    public static bool IsAbstract(string origin) =>
        origin.Split('.') is ["typing" or "numbers" or "io", ..] or ["collections", "abc", ..];

    /// <returns>Null if the origin is unknown.</returns>
    public string? Of(Expression expression, Scope scope, int steps = 0)
    {
        if (steps > MaxSteps)
            return null;
        steps++;
        return expression switch
        {
            Expression.Name name => OfName(name.Id, scope, steps),
            Expression.Attribute member when _bindings.Contains("." + member.Id) => member.Value
                is Expression.Name { Id: "self" }
            && !_bindings.Contains(member.Id)
                ? OfName("." + member.Id, scope, steps)
                : null,
            Expression.Attribute member => Of(member.Value, scope, steps) is { Length: < MaxOriginLength } owner
            && member.Id.Length < MaxOriginLength
                ? $"{owner}.{member.Id}"
                : null,
            Expression.Call { Function: Expression.Name { Id: "super" } } => ResultOf(OfClass(scope.Parent, steps)),
            Expression.Call call => ResultOf(Of(call.Function, scope, steps)),
            _ => null,
        };
    }

    /// <summary>Whether an expression is a member of <c>iridium</c>, under any name.</summary>
    /// <remarks>An assignment such as <c>self.on = …</c> does not cast doubt on <c>iridium.on</c>.</remarks>
    public bool IsOfPackage(Expression expression, Scope scope, string member)
    {
        const string Package = LibrarySources.NativePackage;
        if (expression is Expression.Attribute attribute && attribute.Id == member)
            return Of(attribute.Value, scope) == Package;
        if (Of(expression, scope) is { } origin)
            return origin == $"{Package}.{member}";
        return expression is Expression.Name name
            && name.Id == member
            && scope.Find(member) is null
            && module.StarSources.Contains(Package)
            && !module.Names.Binding.Contains(member);
    }

    /// <summary>The origin of the class whose body a scope is.</summary>
    public string? OfClass(Scope? body, int steps = 0) =>
        body is { Kind: ScopeKind.Class, Parent: { } around, Name.Length: < MaxOriginLength }
        && OfName(body.Name, around, steps) is [.., Derived] origin
            ? origin
            : null;

    /// <summary>Returns a string that is a literal or the only value of a name.</summary>
    public string? StringOf(Expression expression) => (ValueOf(expression) as Expression.Constant)?.Value as string;

    /// <summary>Returns the only value of a name, or else the expression itself.</summary>
    public Expression ValueOf(Expression expression) =>
        expression is Expression.Name name && _bindings[name.Id].Take(2).ToArray() is [{ Source: Expression only }]
            ? only
            : expression;

    private static string? ResultOf(string? function) =>
        function switch
        {
            null or { Length: >= MaxOriginLength } => null,
            "argparse.ArgumentParser().add_argument" => "argparse.Action()",
            "argparse.ArgumentParser().add_argument_group" => "argparse._ArgumentGroup()",
            "argparse.ArgumentParser().add_mutually_exclusive_group" => "argparse._MutuallyExclusiveGroup()",
            "argparse.ArgumentParser().add_subparsers" => "argparse._SubParsersAction()",
            "argparse._SubParsersAction().add_parser" => "argparse.ArgumentParser()",
            "asyncio.get_event_loop"
            or "asyncio.get_running_loop"
            or "asyncio.new_event_loop"
            or "asyncio.AbstractEventLoop" => "asyncio.EventLoop()",
            "asyncio.create_task" or "asyncio.current_task" or "asyncio.EventLoop().create_task" => "asyncio.Task()",
            "decimal.getcontext" => "decimal.Context()",
            "hmac.new" => "hmac.HMAC()",
            "inspect.signature" => "inspect.Signature()",
            "logging.getLogger" => "logging.Logger()",
            "re.compile" => "re.Pattern()",
            "urllib3.request" or "urllib3.PoolManager().request" => "urllib3.HTTPResponse()",
            _ when ModuleFiles.IsReplaced(function) && ConnectionReader.UrlPositionOf(function) >= 0 =>
                $"{function.Split('.')[0]}.Response()",
            _ => function.TrimEnd(Derived) + "()",
        };

    private string? OfName(string name, Scope scope, int steps)
    {
        if (!_bindings.Contains(name))
            return _hasStarImport || name.Length >= MaxOriginLength ? null : $"builtins.{name}";
        object variable = VariableOf(name, scope);
        // Record the origin as unknown while computing it, which breaks cycles.
        if (!_known.TryAdd(variable, null))
            return _known[variable];
        var places = _variables.GetOrAdd(name, _ => _bindings[name].ToLookup(one => VariableOf(name, one.Scope)));
        string? agreed = null;
        foreach (FoundBinding binding in places[variable])
        {
            if (Of(binding, steps) is not { } origin)
                return null;
            agreed ??= origin;
            if (origin != agreed)
                return null;
        }
        return _known[variable] = agreed;
    }

    private string? Of(FoundBinding binding, int steps) =>
        binding.Source switch
        {
            string { Length: < MaxOriginLength } imported => isOfLibrary(imported.Split('.')[0]) ? imported : null,
            Expression value => Of(value, binding.Scope, steps),
            Statement.Class { Arguments: [{ Kind: ArgumentKind.Positional } only], Decorators: [] }
                when Of(only.Value, binding.Scope, steps) is { } inherited => inherited + Derived,
            Parameter { Name: "self" } => ResultOf(OfClass(binding.Scope.Parent, steps)),
            Parameter { Annotation: { } hint, Kind: not (ParameterKind.Star or ParameterKind.DoubleStar) }
                when Of(hint, binding.Scope.Parent!, steps) is { } type && !IsAbstract(type) => ResultOf(type),
            _ => null,
        };

    private static object VariableOf(string name, Scope scope) => scope.Find(name) ?? (object)name;
}
