namespace Iridium.Vm.Values;

/// <summary>Binds the arguments of a call to the parameters of a native function.</summary>
internal readonly ref struct NativeBinder(ValueMachine machine, NativeFunction function)
{
    private readonly NativeParameters _parameters = function.Parameters;

    /// <returns>False if the arguments do not match, after raising a TypeError.</returns>
    public bool Bind(int window, int count, TupleObject names)
    {
        if (names.Count == 0 && _parameters.TakesRest && count >= _parameters.Positional)
            return CollectRest(window, count);
        if (names.Count > 0 && TryBindNames(window, count, names.Items))
            return true;
        return BindAny(window, count, names);
    }

    private bool CollectRest(int window, int count)
    {
        machine.DeadRegisters.HoldArguments(machine, window, Math.Max(count, _parameters.Count));
        Span<Value> bound = machine.Stack.Values.AsSpan(window, _parameters.Count);
        ReadOnlySpan<Value> rest = machine.Stack.Values.AsSpan(
            window + _parameters.Positional,
            count - _parameters.Positional
        );
        machine.Meter.Take(TupleObject.BytesFor(rest.Length));
        bound[_parameters.Positional] = new TupleObject(rest);
        for (int place = _parameters.Positional + 1; place < bound.Length; place++)
            bound[place] = default;
        if (_parameters.TakesKeywords)
            bound[^1] = new DictObject(machine.Heap);
        return FillDefaults(bound, bound.Length);
    }

    /// <summary>
    /// Binds a valid call with keyword arguments that nothing collects. Any other call is left unchanged.
    /// </summary>
    [Bounded("The library declares the parameters, and there are no more arguments than those.")]
    private bool TryBindNames(int window, int count, ReadOnlySpan<Value> names)
    {
        int positional = count - names.Length;
        int found = 0;
        if (_parameters.Collects || positional > _parameters.Positional || count > _parameters.Count)
            return false;
        // The caller has made room for the parameters behind the arguments.
        Span<Value> given = machine.Stack.Values.AsSpan(window, count),
            sorted = machine.Stack.Values.AsSpan(window + count, _parameters.Count - positional);
        for (int place = positional; place < _parameters.Count; place++)
        {
            int name = place < _parameters.PositionalOnly ? -1 : names.Length - 1;
            while (name >= 0 && names[name].String != _parameters.Names[place])
                name--;
            if (name >= 0)
                found++;
            else if (_parameters.Required[place])
                return false;
            sorted[place - positional] = name >= 0 ? given[positional + name] : _parameters.Defaults[place];
        }
        if (found < names.Length)
            return false;
        for (int index = 0; index < sorted.Length; index++)
            machine.Stack.Values[window + positional + index] = sorted[index];
        return true;
    }

    private bool BindAny(int window, int count, TupleObject names)
    {
        if (names.Count == 0 && !_parameters.Collects && count <= _parameters.Positional)
            return FillDefaults(machine.Stack.Values.AsSpan(window, _parameters.Count), count);

        Span<Value> given = machine.Binder.CopyArguments(window, count, _parameters.Count);
        int positional = count - names.Count;
        Span<Value> bound = BindPositional(window, given[..positional]);
        if (_parameters.TakesRest)
        {
            ReadOnlySpan<Value> rest =
                positional > _parameters.Positional ? given[_parameters.Positional..positional] : default;
            machine.Meter.Take(TupleObject.BytesFor(rest.Length));
            bound[_parameters.Positional] = new TupleObject(rest);
        }
        else if (HasTooMany(count, names))
            return Fail(
                $"{Name}() takes at most {_parameters.Count - Self} "
                    + $"argument{(_parameters.Count - Self == 1 ? "" : "s")} ({count - Self} given)"
            );
        else if (positional > _parameters.Positional)
            return InvalidArgumentCount(positional);
        DictObject? keywords = null;
        if (_parameters.TakesKeywords)
            bound[^1] = keywords = new DictObject(machine.Heap);
        for (int index = 0; index < names.Count; index++)
        {
            string name = names[index].String!;
            int place = Array.IndexOf(_parameters.Names, name, _parameters.PositionalOnly);
            if (place >= 0 && !_parameters.IsCollector(place))
            {
                if (bound[place].IsBound)
                    return Fail($"argument for {Name}() given by name ('{name}') and position ({place + 1 - Self})");
                bound[place] = given[positional + index];
            }
            else if (keywords is not null)
                keywords.Set(machine.Heap, name, given[positional + index]);
            else if (machine.Library.NoteOnKeyword(FullName, name) is { } note)
                return Fail($"{Name}() got an unexpected keyword argument '{name}'{note}");
            else if (_parameters.Names.Length == _parameters.PositionalOnly)
                return Fail($"{FullName}() takes no keyword arguments");
            else
                return Fail(
                    $"{(Name == "sorted" ? "sort" : Name)}() got an unexpected keyword argument '{name}'"
                        + $"{SuggestKeyword(name)}"
                );
        }
        machine.Binder.ReleaseArguments();
        return FillDefaults(bound, bound.Length);
    }

    /// <summary>Returns the parameters, of which only the positional arguments are bound.</summary>
    [Bounded("The library declares the parameters.")]
    private Span<Value> BindPositional(int window, ReadOnlySpan<Value> given)
    {
        Span<Value> bound = machine.Stack.Values.AsSpan(window, _parameters.Count);
        bound.Clear();
        FastPaths.CopyAll(given[..Math.Min(given.Length, _parameters.Positional)], bound);
        return bound;
    }

    [Bounded("The library declares the parameters, and a long name gets no suggestion.")]
    private string SuggestKeyword(string name) =>
        Suggestion.Sentence(name, _parameters.Names.Skip(_parameters.PositionalOnly));

    /// <summary>The name for errors. The caller of a type does not know about its <c>__new__</c>.</summary>
    private string Name => function.Name is "__new__" or "__init__" ? function.Owner : function.Name;

    [Bounded("The library names its functions.")]
    private string FullName => function.Owner.Length > 0 && Name == function.Name ? $"{function.Owner}.{Name}" : Name;

    /// <summary>Messages do not count the receiver of a method.</summary>
    private int Self => _parameters.Names is ["self" or "cls", ..] ? 1 : 0;

    /// <summary>CPython checks the total before it looks at any keyword.</summary>
    private bool HasTooMany(int count, TupleObject names) =>
        names.Count > 0
        && count > _parameters.Count
        && !_parameters.Collects
        && _parameters.Count > _parameters.PositionalOnly
        && machine.Library.NoteOnKeyword(FullName, names[0].String!) is null;

    [Bounded("The library declares the parameters.")]
    private bool FillDefaults(Span<Value> bound, int given)
    {
        for (int place = given; place < bound.Length; place++)
            bound[place] = default;
        for (int place = 0; place < bound.Length; place++)
        {
            if (bound[place].IsBound)
                continue;
            if (_parameters.Required[place])
                return InvalidArgumentCount(Math.Min(given, place));
            bound[place] = _parameters.Defaults[place];
        }
        return true;
    }

    /// <summary>As in CPython, the wording depends on the function's signature.</summary>
    [Bounded("The library declares the parameters and names the function.")]
    private bool InvalidArgumentCount(int given)
    {
        int self = Self;
        int least = _parameters.Required.Count(required => required) - self;
        int max = _parameters.Positional - self;
        given -= self;
        if (given < 0)
            return Fail($"unbound method {FullName}() needs an argument");
        if (Name == "type")
            return Fail("type() takes 1 or 3 arguments");
        bool hasOptions = _parameters.Names.Length > _parameters.Positional;
        bool takesNames = _parameters.PositionalOnly < _parameters.Positional && max > 0;
        if (takesNames && !(Name is "int" or "str" && given > max))
        {
            if (given + self < _parameters.PositionalOnly)
                return Fail(
                    $"{Name}() takes at least {least} positional argument{(least == 1 ? "" : "s")} ({given} given)"
                );
            return Fail(
                given < least
                    ? $"{Name}() missing required argument '{_parameters.Names[given + self]}' (pos {given + 1})"
                    : $"{Name}() takes at most {max} "
                        + $"{(hasOptions ? "positional " : "")}argument{(max == 1 ? "" : "s")} ({given} given)"
            );
        }
        if (max == 0 && hasOptions)
            return Fail($"{Name}() takes no positional arguments");
        bool takesNoneOrOne = least == max && max <= 1 && !hasOptions;
        if (takesNoneOrOne && function.Name != "__new__")
            return Fail($"{FullName}() takes {(max == 0 ? "no arguments" : "exactly one argument")} ({given} given)");
        string bound =
            least == max ? $"{max}"
            : given < least ? $"at least {least}"
            : $"at most {max}";
        int shown = least == max || given > max ? max : least;
        return Fail($"{Name} expected {bound} argument{(shown == 1 ? "" : "s")}, got {given}");
    }

    private bool Fail(ErrorText message)
    {
        machine.Raise(ErrorKind.TypeError, message);
        return false;
    }
}
