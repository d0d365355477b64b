using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Reports code that mistakes which instance runs it: variables that are not shared, a sleep that keeps other events
/// out, a schedule that each instance starts, and what a hook cannot do.
/// </summary>
internal sealed class InstanceCheck(ModuleIndex index, Handler[] handlers, HookCheck hooks)
{
    private const string KeepElsewhere =
        "keep the value in another deployment, and call its functions, as in `instance(\"totals\").add(1)`";

    private readonly VariableChanges _changes = new(index);

    /// <summary>The handlers that read what another handler changes.</summary>
    private readonly HashSet<string> _listeners = [];

    /// <summary>The places that name a top-level function or class, by the function that has them.</summary>
    private readonly ILookup<string, Place> _references = index
        .Variables.Where(one => one is { IsOfModule: true, Bindings: [Statement, ..] })
        .SelectMany(one => one.Reads)
        .ToLookup(place => place.Owner);

    public void Run()
    {
        ILookup<string, Handler> users = HandlersByFunction(handlers, _ => true);
        foreach (IndexedVariable variable in index.Variables.Where(one => one.IsOfModule).ToArray())
        {
            if (handlers.Length > 0 && !index.IsFull)
                Check(variable, users);
        }
        ILookup<string, Handler> callers = HandlersByFunction(handlers.Where(MustNotBlock), IsCall);
        ILookup<string, Handler> asked = HandlersByFunction(handlers.Where(one => one.IsHook), IsCall);
        HashSet<string> atStart = Reach("", IsCall);
        foreach (Expression.Call call in index.All<Expression.Call>())
        {
            Place place = index[call];
            string? origin = index.OriginOf(call.Function);
            if (asked[place.Owner].FirstOrDefault() is { } hook)
                hooks.Check(call, origin, hook);
            else if (origin == "time.sleep" && callers[place.Owner].FirstOrDefault() is { } handler)
                WarnOfSleep(call, place.Scope.Frame, handler);
            else if (origin == "iridium.schedule" && place.Scope.Frame.Height <= 1 && atStart.Contains(place.Owner))
                WarnOfSchedule(call);
        }
    }

    private static bool IsCall(Place function) => function.Call is not null;

    private bool IsAsync(Handler handler) =>
        index.VariableOf(handler.Function, index.Module.Names.Module).Bindings
            is [.., Statement.Function { IsAsync: true }];

    private bool MustNotBlock(Handler handler) =>
        IsAsync(handler) || handler.Kind == HandlerKind.Subject && _listeners.Contains(handler.Function);

    /// <summary>Finds who can run each function. It makes one pass for each of at most 100 handlers.</summary>
    private ILookup<string, Handler> HandlersByFunction(IEnumerable<Handler> starts, Func<Place, bool> follows) =>
        starts
            .SelectMany(handler => Reach(handler.Function, follows), (handler, function) => (handler, function))
            .ToLookup(pair => pair.function, pair => pair.handler);

    private HashSet<string> Reach(string start, Func<Place, bool> follows)
    {
        HashSet<string> reached = [start];
        var waiting = new Stack<string>(reached);
        while (waiting.TryPop(out string? function))
        {
            index.Source.Spend(1 + _references[function].Count() / 16);
            foreach (Place place in _references[function].Where(follows))
            {
                string name = ((Expression.Name)place.Syntax).Id;
                if (reached.Add(name))
                    waiting.Push(name);
            }
        }
        return reached;
    }

    private void Check(IndexedVariable variable, ILookup<string, Handler> users)
    {
        (Place[] changes, Place[] reads) = _changes.Of(variable);
        if (changes.Length == 0)
            return;
        Dictionary<Handler, Place> writers = FirstOfEach(changes);
        Dictionary<Handler, Place> readers = FirstOfEach(reads);
        index.Source.Spend(writers.Count * (readers.Count + changes.Length + reads.Length) / 16);
        Place? ofCaller = Array.Find(reads, read => !users.Contains(read.Owner) && IsPublic(read.Scope.Frame));
        foreach ((Handler writer, Place change) in writers)
        {
            Handler[] others = [.. readers.Keys.Where(reader => reader.Function != writer.Function)];
            _listeners.UnionWith(others.Select(reader => reader.Function));
            if (Array.Find(others, reader => !Share(writer, reader) && !IsScratch(writer, reader)) is { } apart)
                WarnOfReader(variable, change, writer, readers[apart], apart);
            else if (writer.Kind != HandlerKind.Own)
                continue;
            else if (ofCaller is not null && !IsAsync(writer) && !readers.ContainsKey(writer))
                WarnOfReader(variable, change, writer, ofCaller, reader: null);
            else if (ExpectsEarlierEvents(writer, change, changes, reads))
                index.Warn(
                    change.Span,
                    $"'{variable.Name}' starts afresh each time that {writer.Function}() runs, so the next run does "
                        + "not see this change",
                    HintFor([writer])
                );
        }

        Dictionary<Handler, Place> FirstOfEach(Place[] places)
        {
            Dictionary<Handler, Place> first = [];
            foreach (Place place in places.DistinctBy(one => one.Owner))
            {
                index.Source.Spend(users[place.Owner].Count() / 16);
                foreach (Handler handler in users[place.Owner])
                    first.TryAdd(handler, place);
            }
            return first;
        }

        // Both fill the variable for their own use: through one helper, such as a cache, or each before it reads it.
        bool IsScratch(Handler writer, Handler reader) =>
            readers.ContainsKey(writer)
            && writers.TryGetValue(reader, out Place? own)
            && (own == writers[writer] || IsSetFirst(writer) && IsSetFirst(reader) && !IsAsync(reader));

        bool IsSetFirst(Handler handler) =>
            writers[handler] is { IsTarget: true, Parent.Syntax: Statement.Assignment assignment } change
            && (readers[handler].Owner != change.Owner || readers[handler].Span.Start >= assignment.Span.End);
    }

    private static bool IsPublic(Scope function) => function is { Height: 1, Name: [not ('_' or '<'), ..] };

    /// <summary>
    /// A schedule has no subject, so it can share only with events that have none. A script that reads a subject shows
    /// that its events have one.
    /// </summary>
    private bool Share(Handler one, Handler other) =>
        one.Kind != HandlerKind.Own
        && other.Kind != HandlerKind.Own
        && (IsSchedule(one) == IsSchedule(other) || !index.Module.Names.Members.Contains("subject"));

    private static bool IsSchedule(Handler handler) => handler.Times is not null;

    /// <summary>
    /// Whether a handler counts its events, or looks for a mark that it sets afterward. A loop or a timer can do the
    /// same within one event, so the change must be in the handler's own straight code.
    /// </summary>
    private bool ExpectsEarlierEvents(Handler handler, Place change, Place[] changes, Place[] reads)
    {
        if (change.IsInLoop || changes.Any(one => one.Scope.QualifiedName != handler.Function))
            return false;
        Place statement = VariableChanges.StatementOf(change);
        bool isOnlyAddition = changes.Count(one => one.Parent!.Syntax is not Statement.Assignment) == 1;
        return isOnlyAddition && statement.Syntax is Statement.Augmentation
            || reads.Any(read =>
                read.Owner == handler.Function
                && (read.Span.Start < statement.Span.End && read.Scope.Frame == change.Scope || IsCounted(read))
            );

        bool IsCounted(Place read) =>
            change.Parent!.Syntax is Expression.Attribute { Id: "append" or "add" }
            && read.Parent is { Syntax: Expression.Call call, Parent.Syntax: Expression.Comparison }
            && index.OriginOf(call.Function) == "builtins.len";
    }

    /// <param name="reader">Null if the variable is read by a function that no handler runs.</param>
    private void WarnOfReader(IndexedVariable variable, Place change, Handler writer, Place read, Handler? reader) =>
        index.Warn(
            change.Span,
            $"{reader?.Function ?? read.Owner}() reads '{variable.Name}' in line "
                + $"{index.Source.LineOf(read.Span.Start)}, but never sees this change, because it does not share its "
                + $"variables with {writer.Function}()",
            HintFor(reader is null ? [writer] : [writer, reader])
        );

    private static string HintFor(Handler[] involved)
    {
        if (involved.Any(one => one.IsHook))
            return "each ask starts from the state after the top-level code; keep shared values in `kv`, which a "
                + "handler writes and a hook reads";
        if (involved.Any(IsSchedule) && !involved.All(IsSchedule))
            return $"a schedule cannot see the variables of a subject; {KeepElsewhere}";
        var plain = involved.Where(one => one.Kind == HandlerKind.Own).Select(one => $"{one.Function}()");
        string add = $"add per=\"subject\" to the @on of {string.Join(" and of ", plain)}";
        if (involved.All(IsSchedule))
            return add;
        string hint = $"{add}, so that the events of one subject share their variables";
        return involved.Length > 1 ? hint : $"{hint}; if it is about all subjects, {KeepElsewhere}";
    }

    private void WarnOfSleep(Expression.Call call, Scope function, Handler handler)
    {
        string? seconds = call.Arguments is [var only] ? index.Quote(only.Value) : null;
        string hint = $"write `await asyncio.sleep({seconds ?? "..."})`";
        if (!function.IsAsync)
            hint += $", and `async` before `def {function.Name}`";
        if (!function.IsAsync && function.Name != handler.Function)
            hint += $", and `await` before each call of {function.Name}()";
        if (!index.Module.Names.Binding.Contains("asyncio"))
            hint += ", and `import asyncio` at the top";
        string blocked = handler.Kind == HandlerKind.Subject ? "other event of its subject" : "task or timeout";
        index.Warn(call.Span, $"while {handler.Function}() waits in time.sleep(), no {blocked} can run", hint);
    }

    private void WarnOfSchedule(Expression.Call call)
    {
        IEnumerable<string> options =
            from argument in call.Arguments
            where argument.Name is "cron" or "every" or "tz"
            let literal = argument.Value is Expression.Constant ? index.Quote(argument.Value) : null
            select $"{argument.Name}={literal ?? (argument.Name == "every" ? "SECONDS" : "\"...\"")}";
        string function = call.Arguments is [{ Value: Expression.Name name }, ..] ? name.Id : "job";
        index.Warn(
            call.Span,
            "this schedule does not start at the deploy, but when a call or an event creates an instance, and each "
                + "instance has its own",
            $"for one schedule that starts at the deploy, write `@on({string.Join(", ", options)})` above "
                + $"`def {function}(event):` instead"
        );
    }
}
