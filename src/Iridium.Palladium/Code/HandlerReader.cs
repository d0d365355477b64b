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

    private readonly Origins _origins = new(module, name => name is Package or "datetime");

    private HandlerReader(SourceModule module)
        : this(module, module.Settings) { }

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

    public Handler[] ReadAll() => [.. Read().Select(one => one.Handler)];

    public static Handler[] Of(SourceModule module) =>
        module.Errors.Source.Text.Contains(Package, StringComparison.Ordinal)
            ? new HandlerReader(module).ReadAll()
            : [];

    /// <summary>Reports the subscriptions that cannot work, and those to types that the host does not have.</summary>
    /// <param name="maySubscribe">Whether the module is the main one, or one that a test deploys.</param>
    /// <param name="findHost">Returns the stub of <c>host</c>.</param>
    public static void Check(SourceModule module, Findings findings, bool maySubscribe, Func<PythonModule?> findHost)
    {
        if (!module.Errors.Source.Text.Contains(Package, StringComparison.Ordinal))
            return;
        foreach (SettingSite site in maySubscribe ? [] : module.SettingSites)
            module.Errors.Add(
                SourceErrorKind.TypeError,
                site.Call.Span,
                "only the main module can have settings",
                "move it, and pass its value to the functions of this module"
            );
        string[]? declared = null;
        var published = new Lazy<string[]>(() =>
            [.. new HandlerReader(module).PublishedTypes().Distinct().Take(Handler.Max)]
        );
        foreach ((Handler handler, Span span) in new HandlerReader(module).Read())
        {
            declared ??= DeclaredIn(findHost()?.Text ?? "");
            string[] known = EventNames.IsSystem(handler.Pattern)
                ? [.. EventNames.HealthTypes]
                : Array.FindAll(declared, type => EventNames.IsAsk(type) == handler.IsHook);
            bool isKnown =
                known.Length == 0
                || handler.Times is not null
                || handler.Pattern.StartsWith(EventNames.WebhookPrefix, StringComparison.Ordinal)
                || known.Any(type => EventNames.Matches(handler.Pattern, type));
            if (!maySubscribe)
                module.Errors.Add(SourceErrorKind.TypeError, span, "only the main module can have handlers", "move it");
            else if (handler.IsHook && !isKnown)
                WarnOfUnknownHook(handler, span, known);
            else if (!isKnown && !published.Value.Any(type => EventNames.Matches(handler.Pattern, type)))
                findings.Warnings.Add(
                    SourceErrorKind.RuntimeWarning,
                    span,
                    $"the host publishes no event '{handler.Pattern}'",
                    module.Errors.Source.Suggest(handler.Pattern, known) is { } near
                        ? $"did you mean '{near}'?"
                        : "this is fine if a program publishes it"
                );
        }

        void WarnOfUnknownHook(Handler handler, Span span, string[] known)
        {
            string name = handler.Pattern[EventNames.HookPrefix.Length..];
            string[] names = Array.ConvertAll(known, type => type[EventNames.HookPrefix.Length..]);
            findings.Warnings.Add(
                SourceErrorKind.RuntimeWarning,
                span,
                $"the host declares no hook '{name}'",
                module.Errors.Source.Suggest(name, names) is { } near
                    ? $"did you mean '{near}'?"
                    : $"it declares {string.Join(", ", names.Take(10))}"
            );
        }
    }

    private static string[] DeclaredIn(string stub) =>
        [
            .. from line in stub.Split('\n')
            where line.StartsWith(Declaration, StringComparison.Ordinal)
            select line[Declaration.Length..].Split(' ')[0],
        ];

    /// <summary>Returns the signatures of the declared events to which a module subscribes; null for none.</summary>
    public static string? FormatEvents(SourceModule module, HostFunctions? host)
    {
        if (host is null or { EventSignatures: [] })
            return null;
        string events = Linkage.HostSignatures.FormatMethods(host.EventsOf(new HandlerReader(module).ReadAll()));
        return events.Length == 0 ? null : events;
    }

    /// <summary>Returns the signatures of all events that a stub declares. Tests have no host to ask.</summary>
    public static string? FormatEvents(PythonModule? stub)
    {
        string events = Linkage.HostSignatures.FormatMethods(
            from line in stub?.Text.Split('\n') ?? []
            where line.StartsWith(HostModule.EventContractStart, StringComparison.Ordinal)
            let parts = line[HostModule.EventContractStart.Length..].TrimEnd().Split(' ', 2)
            select (Linkage.HostSignatures.EventPrefix + parts[0], Linkage.HostSignatures.EventStart + parts[^1])
        );
        return events.Length == 0 ? null : events;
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
                    call,
                    $"@{kind} must decorate a top-level function with a name of its own; "
                        + "check that the line starts with @, and that no later function has that name"
                );
            else if (!Handler.IsFunction(function.Name))
                Reject(call, $"@{kind} must decorate a top-level function whose name does not start with _");
            else if (handlers.Count == Handler.Max)
                Reject(call, $"a module can have {Handler.Max} subscriptions; use a pattern such as \"ticket.*\"");
            else if ((kind == "hook" ? ReadHook(call, function.Name) : Read(call, function.Name)) is not { } handler)
                continue;
            else if (FindConflict(handler, handlers.Select(one => one.Handler)) is { } conflict)
                Reject(call, conflict);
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
                module.Errors.Add(
                    SourceErrorKind.TypeError,
                    function.Header,
                    $"a {role} cannot contain `yield`, because nothing reads what it yields",
                    "use `return` to end it, or `await` to wait"
                );
            if (!MayTakeEvent(function))
                module.Errors.Add(
                    SourceErrorKind.TypeError,
                    function.Header,
                    $"a {role} gets one argument, the {argument}",
                    $"write `def {function.Name}({argument}):`"
                );
        }
        foreach (Expression bare in decorated.Keys)
        {
            if (DecoratorOf(bare, module.Names.Module) is { } kind)
                Reject(
                    bare,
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

    private IEnumerable<string> PublishedTypes() =>
        module
            .Names.Calls.Where(found => found.Call is { Function.LastName: "publish", Arguments.Length: > 0 })
            .Select(found => _origins.StringOf(found.Call.Arguments[0].Value))
            .OfType<string>();

    private string? DecoratorOf(Expression function, Scope scope) =>
        _origins.IsOfPackage(function, scope, "on") ? "on"
        : _origins.IsOfPackage(function, scope, "hook") ? "hook"
        : null;

    private Handler? ReadHook(Expression.Call call, string function) =>
        call.Arguments is [{ Kind: ArgumentKind.Positional } only]
        && _origins.StringOf(only.Value) is { } name
        && EventNames.IsHook(name)
            ? new Handler(EventNames.HookPrefix + name, function, HandlerKind.Own)
            : Reject(call, HookUsage);

    private Handler? Read(Expression.Call call, string function)
    {
        if (ScheduleReader.IsSchedule(call))
            return ReadSchedule(call, function);
        if (
            call.Arguments is not [{ Kind: ArgumentKind.Positional } first, .. var options]
            || _origins.StringOf(first.Value) is not { } pattern
            || !EventNames.IsPattern(pattern)
        )
            return Reject(
                call,
                "@on takes a literal type such as \"ticket.created\", a prefix such as \"ticket.*\", cron= or every="
            );
        if (EventNames.IsAsk(pattern))
            return Reject(call, $"the asks of a hook reach no handler; {HookUsage}");
        (bool isPerSubject, bool isSerial) = (false, false);
        foreach (Argument option in options)
        {
            if (option is { Name: "per", Value: Expression.Constant { Value: "subject" or null } per })
                isPerSubject = per.Value is not null;
            else if (option is { Name: "serial", Value: Expression.Constant { Value: bool serial } })
                isSerial = serial;
            else
                return Reject(option.Value, "the options of @on are per=\"subject\" and serial=True, as literals");
        }
        if (isSerial && !isPerSubject)
            return Reject(call, "serial=True needs per=\"subject\": otherwise each event has an instance of its own");
        HandlerKind shared = isSerial ? HandlerKind.Serial : HandlerKind.Subject;
        return new Handler(pattern, function, isPerSubject ? shared : HandlerKind.Own);
    }

    private Handler? ReadSchedule(Expression.Call call, string function)
    {
        var reader = new ScheduleReader(module, _origins, settings);
        Handler? handler = reader.Read(call, function);
        if (reader.Problem is { } problem)
            InvalidSchedule ??= (problem, [.. reader.UsedSettings]);
        return handler;
    }

    private Handler? Reject(Expression place, string message)
    {
        module.Errors.Add(SourceErrorKind.TypeError, place.Span, message);
        return null;
    }
}
