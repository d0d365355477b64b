namespace Iridium.Vm.Values;

/// <summary>Binds the arguments of a call to the parameters of a native function.</summary>
internal readonly ref struct NativeBinder(ValueMachine machine, NativeFunction function)
{
    private readonly NativeParameters _parameters = function.Parameters;

    /// <returns>False if the arguments do not match, after raising a TypeError.</returns>
    public bool Bind(int window, int count, ReadOnlySpan<Value> names)
    {
        int outcome = _parameters.List.BindOnStack(machine, window, count, names);
        if (outcome != ParameterList.Fits)
            return Reject(outcome, count, names);
        Span<Value> bound = machine.Stack.Values.AsSpan(window, _parameters.Count);
        for (int place = 0; place < bound.Length; place++)
        {
            if (bound[place].IsBound)
                continue;
            if (_parameters.Required[place])
                return InvalidArgumentCount(place);
            bound[place] = _parameters.Defaults[place];
        }
        return true;
    }

    /// <summary>
    /// CPython words these errors differently for a native function, and finds them in another order.
    /// </summary>
    private bool Reject(int outcome, int count, ReadOnlySpan<Value> names)
    {
        int most = _parameters.Count - Self;
        if (HasTooMany(count, names))
            return Fail($"{Name}() takes at most {most} argument{(most == 1 ? "" : "s")} ({count - Self} given)");
        if (count - names.Length > _parameters.Positional && !_parameters.TakesRest)
            return InvalidArgumentCount(count - names.Length);
        string name = names[outcome].String!;
        if (_parameters.List.PlaceOf(name) is >= 0 and var place)
            return Fail($"argument for {Name}() given by name ('{name}') and position ({place + 1 - Self})");
        if (machine.Library.NoteOnKeyword(FullName, name) is { } note)
            return Fail($"{Name}() got an unexpected keyword argument '{name}'{note}");
        if (_parameters.Count == _parameters.PositionalOnly)
            return Fail($"{FullName}() takes no keyword arguments");
        string hint = _parameters.List.Suggest(machine.Meter, name);
        return Fail($"{(Name == "sorted" ? "sort" : Name)}() got an unexpected keyword argument '{name}'{hint}");
    }

    /// <summary>The name for errors. The caller of a type does not know about its <c>__new__</c>.</summary>
    private string Name => function.Name is "__new__" or "__init__" ? function.Owner : function.Name;

    [Bounded("The library names its functions.")]
    private string FullName => function.Owner.Length > 0 && Name == function.Name ? $"{function.Owner}.{Name}" : Name;

    /// <summary>Messages do not count the receiver of a method.</summary>
    private int Self => _parameters.Names is ["self" or "cls", ..] ? 1 : 0;

    /// <summary>CPython checks the total before it looks at any keyword.</summary>
    private bool HasTooMany(int count, ReadOnlySpan<Value> names) =>
        names.Length > 0
        && count > _parameters.Count
        && !_parameters.Collects
        && _parameters.Count > _parameters.PositionalOnly
        && machine.Library.NoteOnKeyword(FullName, names[0].String!) is null;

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
