using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Reads the subscriptions of a module from its source. Events must find their handlers before any instance exists, so
/// a use of <c>on</c> that only a run would reveal is an error.
/// </summary>
/// <param name="settings">The module's settings, with the values that its schedules use.</param>
internal sealed class HandlerReader(SourceModule module, ImmutableArray<Setting> settings)
{
    /// <summary>Starts a line of the stub of <c>host</c> that declares a type of events.</summary>
    public const string Declaration = "# event ";

    private const string Package = LibrarySources.NativePackage;

    private const string HookUsage = "@hook takes the literal name of a hook, as in @hook(\"booking.check\")";

    private Origins Origins => field ??= new(module, name => name is Package or "datetime");

    private List<(Handler Handler, Span Span)> Found =>
        field ??= module.Errors.Source.Text.Contains(Package, StringComparison.Ordinal) ? Read() : [];

    private string[] PublishedTypes =>
        field ??= [
            .. module
                .Names.Calls.Where(found => found.Call is { Function.LastName: "publish", Arguments.Length: > 0 })
                .Select(found => Origins.StringOf(found.Call.Arguments[0].Value))
                .OfType<string>()
                .Distinct()
                .Take(Handler.Max),
        ];

    /// <summary>The first schedule that is invalid: why, and which settings it has read.</summary>
    public (string Problem, ImmutableArray<string> Settings)? InvalidSchedule { get; private set; }

    /// <summary>Parses a module of an image; null if it can have neither handlers nor settings.</summary>
    /// <param name="name">Empty for the first.</param>
    public static SourceModule? Parse(VerifiedImage image, string name) =>
        image.Values is { } program
        && program.Modules[program.ModulesByName.GetValueOrDefault(name)] is { Source: { } source } code
        && source.Contains(Package, StringComparison.Ordinal)
            ? SourceModule.Read(code.Name, new SourceText(source, code.File))
            : null;

    public Handler[] ReadAll() => [.. Found.Select(one => one.Handler)];

    /// <summary>Reports the subscriptions that cannot work, and those to types that the host does not have.</summary>
    /// <param name="maySubscribe">Whether the module is the main one, or one that a test deploys.</param>
    /// <param name="findHost">Returns the stub of <c>host</c>.</param>
    public void Check(Findings findings, bool maySubscribe, Func<PythonModule?> findHost)
    {
        foreach (SettingSite site in maySubscribe ? [] : module.SettingSites)
            Reject(
                site.Call.Span,
                "only the main module can have settings",
                "move it, and pass its value to the functions of this module"
            );
        string[]? declared = null;
        foreach ((Handler handler, Span span) in Found)
        {
            declared ??=
            [
                .. HostModule.CommentsOf(findHost()?.Text ?? "", Declaration).Select(line => line.Split(' ')[0]),
            ];
            string[] known = EventNames.IsSystem(handler.Pattern)
                ? [.. EventNames.HealthTypes]
                : Array.FindAll(declared, type => EventNames.IsAsk(type) == handler.IsHook);
            bool isKnown =
                known.Length == 0
                || handler.Times is not null
                || handler.Pattern.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal)
                || known.Any(type => EventNames.Matches(handler.Pattern, type));
            if (!maySubscribe)
                Reject(span, "only the main module can have handlers", "move it");
            else if (
                !isKnown && (handler.IsHook || !PublishedTypes.Any(type => EventNames.Matches(handler.Pattern, type)))
            )
            {
                (string message, string hint) = ExplainUnknown(handler, known);
                findings.Warnings.Add(SourceErrorKind.RuntimeWarning, span, message, hint);
            }
        }
    }

    private (string Message, string Hint) ExplainUnknown(Handler handler, string[] known)
    {
        int prefix = handler.IsHook ? EventNames.HookPrefix.Length : 0;
        string name = handler.Pattern[prefix..];
        string[] names = Array.ConvertAll(known, type => type[prefix..]);
        string? typo = module.Errors.Source.HintForTypo(name, names);
        return handler.IsHook
            ? ($"the host declares no hook '{name}'", typo ?? $"it declares {string.Join(", ", names.Take(10))}")
            : ($"the host publishes no event '{name}'", typo ?? "this is fine if a program publishes it");
    }

    private List<(Handler Handler, Span Span)> Read()
    {
        var decorated = new Dictionary<Expression, Statement.Function>(ReferenceEqualityComparer.Instance);
        // A later definition replaces an earlier one of the same name, whose events would then go to the wrong code.
        Statement.Function[] functions =
        [
            .. module.Tree.Body.OfType<Statement.Function>().Reverse().DistinctBy(one => one.Name),
        ];
        foreach (Statement.Function last in functions)
        foreach (Expression decorator in last.Decorators)
            decorated[decorator] = last;

        List<(Handler Handler, Span Span)> handlers = [];
        foreach ((Expression.Call call, Scope scope) in module.Names.Calls)
        {
            if (DecoratorOf(call.Function, scope) is not { } kind)
                continue;
            if (!decorated.TryGetValue(call, out Statement.Function? function))
                Reject(
                    call.Span,
                    $"@{kind} must decorate a top-level function with a name of its own; "
                        + "check that the line starts with @, and that no later function has that name"
                );
            else if (!Handler.IsFunction(function.Name))
                Reject(call.Span, $"@{kind} must decorate a top-level function whose name does not start with _");
            else if (handlers.Count == Handler.Max)
                Reject(call.Span, $"a module can have {Handler.Max} subscriptions; use a pattern such as \"ticket.*\"");
            else if ((kind == "hook" ? ReadHook(call, function.Name) : Read(call, function.Name)) is not { } handler)
                continue;
            else if (FindConflict(handler, handlers.Select(one => one.Handler)) is { } conflict)
                Reject(call.Span, conflict);
            else
                handlers.Add((handler, call.Span));
        }
        HashSet<string> names = [.. handlers.Select(one => one.Handler.Function)];
        foreach (Statement.Function function in functions.Where(one => names.Contains(one.Name)))
        {
            (string role, string argument) = handlers.Exists(one =>
                one.Handler is { IsHook: true } hook && hook.Function == function.Name
            )
                ? ("hook", "request")
                : ("handler", "event");
            if (module.Names[function].IsGenerator)
                Reject(
                    function.Header,
                    $"a {role} cannot contain `yield`, because nothing reads what it yields",
                    "use `return` to end it, or `await` to wait"
                );
            if (!MayTakeEvent(function))
                Reject(
                    function.Header,
                    $"a {role} gets one argument, the {argument}",
                    $"write `def {function.Name}({argument}):`"
                );
        }
        foreach (Expression bare in decorated.Keys)
        {
            if (DecoratorOf(bare, module.Names.Module) is { } kind)
                Reject(
                    bare.Span,
                    kind == "hook" ? HookUsage : "@on needs the type of the events, as in @on(\"ticket.created\")"
                );
        }
        return handlers;
    }

    private static string? FindConflict(Handler added, IEnumerable<Handler> earlier) =>
        earlier
            .Select(other =>
                added.IsHook && other.Pattern == added.Pattern
                    ? $"{other.Function}() answers this hook already, and a module has one function for each hook"
                : other.Function == added.Function && other.IsHook != added.IsHook
                    ? "a function cannot have both @on and @hook, because they pass it different arguments"
                : null
            )
            .FirstOrDefault(conflict => conflict is not null);

    /// <remarks>Another decorator can give the function any signature.</remarks>
    private bool MayTakeEvent(Statement.Function function)
    {
        Parameter[] parameters = [.. function.Signature.Parameters];
        bool takesOne =
            parameters is [{ Kind: not (ParameterKind.KeywordOnly or ParameterKind.DoubleStar) }, ..]
            && parameters[1..]
                .All(one => one is { Default: not null } or { Kind: ParameterKind.Star or ParameterKind.DoubleStar });
        return takesOne
            || !function.Decorators.All(one =>
                one is Expression.Call call && DecoratorOf(call.Function, module.Names.Module) is not null
            );
    }

    private string? DecoratorOf(Expression function, Scope scope) =>
        Origins.IsOfPackage(function, scope, "on") ? "on"
        : Origins.IsOfPackage(function, scope, "hook") ? "hook"
        : null;

    private Handler? ReadHook(Expression.Call call, string function) =>
        call.Arguments is [{ Kind: ArgumentKind.Positional } only]
        && Origins.StringOf(only.Value) is { } name
        && EventNames.IsHook(name)
            ? new Handler(EventNames.HookPrefix + name, function, HandlerKind.Own)
            : Reject(call.Span, HookUsage);

    private Handler? Read(Expression.Call call, string function)
    {
        if (ScheduleReader.IsSchedule(call))
            return ReadSchedule(call, function);
        if (
            call.Arguments is not [{ Kind: ArgumentKind.Positional } first, .. var options]
            || Origins.StringOf(first.Value) is not { } pattern
            || !EventNames.IsPattern(pattern)
        )
            return Reject(
                call.Span,
                "@on takes a literal type such as \"ticket.created\", a prefix such as \"ticket.*\", cron= or every="
            );
        if (EventNames.IsAsk(pattern))
            return Reject(call.Span, $"the asks of a hook reach no handler; {HookUsage}");
        (bool isPerSubject, bool isSerial) = (false, false);
        foreach (Argument option in options)
        {
            if (option is { Name: "per", Value: Expression.Constant { Value: "subject" or null } per })
                isPerSubject = per.Value is not null;
            else if (option is { Name: "serial", Value: Expression.Constant { Value: bool serial } })
                isSerial = serial;
            else
                return Reject(option.Value.Span, "the options of @on are per=\"subject\" and serial=True, as literals");
        }
        if (isSerial && !isPerSubject)
            return Reject(
                call.Span,
                "serial=True needs per=\"subject\": otherwise each event has an instance of its own"
            );
        HandlerKind shared = isSerial ? HandlerKind.Serial : HandlerKind.Subject;
        return new Handler(pattern, function, isPerSubject ? shared : HandlerKind.Own);
    }

    private Handler? ReadSchedule(Expression.Call call, string function)
    {
        var reader = new ScheduleReader(module, Origins, settings);
        Handler? handler = reader.Read(call, function);
        if (reader.Problem is { } problem)
            InvalidSchedule ??= (problem, [.. reader.UsedSettings]);
        return handler;
    }

    private Handler? Reject(Span place, string message, string? hint = null)
    {
        module.Errors.Add(SourceErrorKind.TypeError, place, message, hint);
        return null;
    }
}
