using System.Runtime.InteropServices;
using System.Text;

namespace Iridium.Vm.Values;

/// <summary>Binds arguments to the parameters of a Python function. The TypeError messages match CPython's.</summary>
internal sealed class FunctionBinder(ValueMachine machine)
{
    private Value[] _given = new Value[16];

    private int _givenCount;

    private Meter Meter => machine.Meter;

    private Heap Heap => machine.Heap;

    /// <summary>Whether <see cref="ReleaseArguments"/> has anything to clear.</summary>
    public bool HoldsArguments => _givenCount != 0;

    /// <summary>Moves the arguments of a call into the function's parameter registers.</summary>
    public bool Bind(FunctionObject function, int window, int count, TupleObject names)
    {
        FunctionCode code = function.Body.Code;
        if (names.Count == 0 && count <= code.Positional && code.Parameters.Length == code.Positional)
            return FillDefaults(function, window, count);

        bool endsWithRest = code.TakesRest && code.Parameters.Length == code.Positional + (code.TakesKeywords ? 2 : 1);
        if (names.Count == 0 && count >= code.Positional && endsWithRest)
            return CollectRest(code, window, count);
        Span<Value> given = CopyArguments(window, count, code.Parameters.Length);
        Span<Value> parameters = machine.Stack.Values.AsSpan(window, code.Parameters.Length);
        parameters.Clear();
        int positional = count - names.Count;
        FastPaths.CopyAll(given[..Math.Min(positional, code.Positional)], parameters);
        if (code.TakesRest)
        {
            ReadOnlySpan<Value> rest = positional > code.Positional ? given[code.Positional..positional] : default;
            Meter.Take(TupleObject.BytesFor(rest.Length));
            parameters[code.Positional] = rest.IsEmpty ? TupleObject.Empty : new TupleObject(rest);
        }
        DictObject? keywords = null;
        if (code.TakesKeywords)
            parameters[^1] = keywords = new DictObject(Heap);
        for (int index = 0; index < names.Count; index++)
        {
            string name = names[index].String!;
            int place = IndexOfParameter(code, name);
            if (place < 0)
            {
                if (keywords is null)
                    return Unexpected(function, name, names);
                keywords.Set(Heap, name, given[positional + index]);
                continue;
            }
            if (parameters[place].IsBound)
                return Duplicate(function, name);
            parameters[place] = given[positional + index];
        }
        ReleaseArguments();
        if (positional > code.Positional && !code.TakesRest)
            return TooMany(function, positional, names.Count);
        return FillDefaults(function, window, code.Positional) && FillKeywordDefaults(function, parameters);
    }

    /// <summary>
    /// Binds positional arguments to a signature that ends with <c>*args</c> or <c>*args, **kwargs</c>.
    /// </summary>
    private bool CollectRest(FunctionCode code, int window, int count)
    {
        machine.DeadRegisters.HoldArguments(machine, window, Math.Max(count, code.Parameters.Length));
        ReadOnlySpan<Value> rest = machine.Stack.Values.AsSpan(window + code.Positional, count - code.Positional);
        Meter.Take(TupleObject.BytesFor(rest.Length));
        machine.Stack.Values[window + code.Positional] = rest.IsEmpty ? TupleObject.Empty : new TupleObject(rest);
        if (code.TakesKeywords)
            machine.Stack.Values[window + code.Positional + 1] = new DictObject(Heap);
        return true;
    }

    /// <summary>Copies arguments to where binding cannot overwrite them.</summary>
    /// <param name="window">
    /// The location of the arguments, and later of the parameters. They must count as live if binding triggers a
    /// recount.
    /// </param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="parameters">The number of parameters.</param>
    public Span<Value> CopyArguments(int window, int count, int parameters)
    {
        machine.DeadRegisters.HoldArguments(machine, window, parameters);
        if (_given.Length < count && count <= CallStack.Margin)
            _given = new Value[CallStack.Margin];
        Span<Value> given = count > CallStack.Margin ? Meter.Scratch<Value>(count) : _given.AsSpan(0, count);
        _givenCount = count > CallStack.Margin ? 0 : count;
        FastPaths.CopyAll(machine.Stack.Values.AsSpan(window, count), given);
        return given;
    }

    /// <summary>
    /// Clears what <see cref="CopyArguments"/> has copied, however the binding has ended. No recount sees the copies.
    /// </summary>
    [Bounded("There are at most Margin copies.")]
    public void ReleaseArguments()
    {
        _given.AsSpan(0, _givenCount).Clear();
        _givenCount = 0;
    }

    /// <summary>Clears the whole buffer of <see cref="CopyArguments"/>.</summary>
    [Bounded("The buffer has at most Margin entries.")]
    public void ClearArguments() => Array.Clear(_given);

    /// <summary>Returns the register of a parameter that can be passed by keyword, or -1.</summary>
    [Bounded("A function has at most 255 parameters, and Bind charges for a long signature.")]
    private static int IndexOfParameter(FunctionCode code, string name)
    {
        for (int place = code.PositionalOnly; place < code.Parameters.Length; place++)
            if (!Collects(code, place) && code.Parameters[place] == name)
                return place;
        return -1;
    }

    private static bool Collects(FunctionCode code, int place) =>
        code.TakesRest && place == code.Positional || code.TakesKeywords && place == code.Parameters.Length - 1;

    /// <param name="function">The function that supplies the defaults.</param>
    /// <param name="window">The location of the parameters.</param>
    /// <param name="given">
    /// The number of positional parameters that might be bound. The rest are treated as unbound.
    /// </param>
    [Bounded("A function has at most 255 parameters, and Bind charges for a long signature.")]
    private bool FillDefaults(FunctionObject function, int window, int given)
    {
        FunctionCode code = function.Body.Code;
        int first = code.Positional - function.Defaults.Count;
        bool isWhole = true;
        for (int place = 0; place < code.Positional; place++)
        {
            ref Value parameter = ref machine.Stack.Values[window + place];
            if (place < given && parameter.IsBound)
                continue;
            parameter = place >= first ? function.Defaults[place - first] : default;
            isWhole &= place >= first;
        }
        return isWhole || Missing(function, window, "positional", 0, code.Positional);
    }

    [Bounded("A function has at most 255 parameters, and Bind charges for a long signature.")]
    private bool FillKeywordDefaults(FunctionObject function, Span<Value> parameters)
    {
        FunctionCode code = function.Body.Code;
        int first = code.Positional + (code.TakesRest ? 1 : 0);
        int end = code.Parameters.Length - (code.TakesKeywords ? 1 : 0);
        bool isWhole = true;
        for (int place = first; place < end; place++)
        {
            if (parameters[place].IsBound)
                continue;
            parameters[place] = function.KeywordDefaults?.Get(code.Parameters[place]) ?? default;
            isWhole &= parameters[place].IsBound;
        }
        if (isWhole)
            return true;
        var names = new List<string>();
        for (int place = first; place < end; place++)
            if (!parameters[place].IsBound)
                names.Add(code.Parameters[place]);
        return Missing(function, "keyword-only", names);
    }

    [Bounded("A function has at most 255 parameters, and Bind charges for a long signature.")]
    private bool Missing(FunctionObject function, int window, string kind, int first, int end)
    {
        var names = new List<string>();
        for (int place = first; place < end; place++)
            if (!machine.Stack.Values[window + place].IsBound)
                names.Add(function.Body.Code.Parameters[place]);
        return Missing(function, kind, names);
    }

    private bool Missing(FunctionObject function, string kind, List<string> names)
    {
        ErrorText list =
            names.Count == 1
                ? (ErrorText)$"'{names[0]}'"
                : (ErrorText)
                    $"{Quote(CollectionsMarshal.AsSpan(names)[..^1])}{(names.Count > 2 ? "," : "")} and '{names[^1]}'";
        return machine.Throw(
            ErrorKind.TypeError,
            $"{function.QualifiedName}() missing {names.Count} required {kind} "
                + $"argument{(names.Count == 1 ? "" : "s")}: {list}"
        );
    }

    /// <summary>Lists names for an error message.</summary>
    [Bounded("It stops after MaxLength characters.")]
    public static string Quote(ReadOnlySpan<string> names)
    {
        const int MaxLength = 2000;
        var list = new StringBuilder();
        foreach (string name in names)
        {
            if (list.Length >= MaxLength)
                break;
            list.Append(list.Length == 0 ? "'" : ", '").Append(name, 0, Math.Min(name.Length, MaxLength)).Append('\'');
        }
        return list.ToString();
    }

    private bool Duplicate(FunctionObject function, string name) =>
        machine.Throw(ErrorKind.TypeError, $"{function.QualifiedName}() got multiple values for argument '{name}'");

    private bool TooMany(FunctionObject function, int given, int named)
    {
        FunctionCode code = function.Body.Code;
        int least = code.Positional - function.Defaults.Count;
        string takes = function.Defaults.Count > 0 ? $"from {least} to {code.Positional}" : $"{code.Positional}";
        string plural = code.Positional == 1 && function.Defaults.Count == 0 ? "" : "s";
        int keywordOnly = code.Parameters.Length - code.Positional - (code.TakesKeywords ? 1 : 0);
        string were =
            named > 0 && keywordOnly > 0
                ? $"{given} positional argument{(given == 1 ? "" : "s")} (and {named} keyword-only "
                    + $"argument{(named == 1 ? "" : "s")}) were given"
                : $"{given} {(given == 1 ? "was" : "were")} given";
        return machine.Throw(
            ErrorKind.TypeError,
            $"{function.QualifiedName}() takes {takes} positional argument{plural} but {were}"
        );
    }

    [Prepaid("It charges for the signature, and Bind has charged for comparing each keyword with it.")]
    private bool Unexpected(FunctionObject function, string name, TupleObject names)
    {
        FunctionCode code = function.Body.Code;
        // Covers the suggestion, which computes the edit distance to every parameter.
        Meter.Work(Suggestion.WorkFor(name, code.Parameters.Length));
        string misplaced = string.Join(", ", code.Parameters.Take(code.PositionalOnly).Where(IsGiven));
        if (misplaced.Length > 0)
            return machine.Throw(
                ErrorKind.TypeError,
                $"{function.QualifiedName}() got some positional-only arguments passed as keyword arguments: "
                    + $"'{misplaced}'"
            );
        string hint = Suggestion.Sentence(
            name,
            code.Parameters.Where((_, place) => place >= code.PositionalOnly && !Collects(code, place))
        );
        hint = machine.Library.NoteOnKeyword(function.QualifiedName, name) ?? hint;
        return machine.Throw(
            ErrorKind.TypeError,
            $"{function.QualifiedName}() got an unexpected keyword argument '{name}'{hint}"
        );

        // A keyword can be very long, so it is compared and not hashed.
        bool IsGiven(string parameter)
        {
            foreach (Value given in names.Items)
                if (given.String == parameter)
                    return true;
            return false;
        }
    }
}
