using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>
/// Binds arguments for functions whose parameters are known only at run time, such as a dataclass's <c>__init__</c>.
/// The errors match those of a handwritten function.
/// </summary>
/// <param name="function">The function's name.</param>
/// <param name="parameters">The parameter names, without <c>self</c>.</param>
/// <param name="keywordOnly">The keyword-only parameter names.</param>
/// <param name="defaults">The defaults by name.</param>
internal readonly ref struct ArgumentBinder(
    string function,
    ReadOnlySpan<Value> parameters,
    ReadOnlySpan<Value> keywordOnly,
    DictObject defaults
)
{
    private readonly ReadOnlySpan<Value> _parameters = parameters;
    private readonly ReadOnlySpan<Value> _keywordOnly = keywordOnly;

    /// <summary>Returns the value of each parameter, keyword-only ones last.</summary>
    /// <exception cref="ProgramError">TypeError: the arguments do not match.</exception>
    public Value[] Bind(Heap heap, ReadOnlySpan<Value> positional, DictObject keywords)
    {
        heap.Meter.Work((WorkFor(_parameters) + WorkFor(_keywordOnly)) * (8 + keywords.End) / 8);
        keywords.ChargeForDeletedEntries(heap.Meter);
        Value[] values = heap.Meter.Scratch<Value>(_parameters.Length + _keywordOnly.Length);
        positional[..Math.Min(positional.Length, _parameters.Length)].CopyTo(values);
        for (int index = 0; index < keywords.End; index++)
        {
            if (!keywords.IsAt(index))
                continue;
            string name = PlainData.Unwrap(keywords.KeyAt(index)).String
                ?? throw ProgramErrors.Type("keywords must be strings");
            int place = IndexOfParameter(name);
            if (place < 0)
                throw Unexpected(heap.Meter, name);
            if (values[place].IsBound)
                throw ProgramErrors.Type($"{function}() got multiple values for argument '{name}'");
            values[place] = keywords.ItemAt(index);
        }
        if (positional.Length > _parameters.Length)
            throw TooMany(positional.Length, keywords);
        FillDefaults(heap, values, _parameters, 0, "positional");
        FillDefaults(heap, values, _keywordOnly, _parameters.Length, "keyword-only");
        return values;
    }

    /// <summary>Returns the fuel for searching the names. A typical number of names is free.</summary>
    [Bounded("Callers charge its result, which covers this loop too.")]
    public static long WorkFor(ReadOnlySpan<Value> names)
    {
        long work = names.Length;
        foreach (Value name in names)
            work += (name.String?.Length ?? 0) / 8;
        return work / 64 * 64;
    }

    [ChargedByCaller("WorkFor the names.")]
    private int IndexOfParameter(string name)
    {
        for (int place = 0; place < _parameters.Length; place++)
            if (_parameters[place].String == name)
                return place;
        for (int place = 0; place < _keywordOnly.Length; place++)
            if (_keywordOnly[place].String == name)
                return _parameters.Length + place;
        return -1;
    }

    [ChargedByCaller("WorkFor the names.")]
    private void FillDefaults(Heap heap, Span<Value> values, ReadOnlySpan<Value> names, int first, string kind)
    {
        MeteredList<string>? missing = null;
        for (int place = 0; place < names.Length; place++)
        {
            ref Value value = ref values[first + place];
            if (value.IsBound)
                continue;
            value = defaults.Get(names[place].String!);
            if (!value.IsBound)
                (missing ??= new MeteredList<string>(heap.Meter)).Add(names[place].String!);
        }
        if (missing is not null)
            throw Missing(heap, missing.Items, kind);
    }

    private ProgramError Missing(Heap heap, ReadOnlySpan<string> names, string kind)
    {
        // The message shows less than this.
        const int MaxLength = 4096;
        var list = new TextBuffer(heap);
        for (int index = 0; index < names.Length && list.Length < MaxLength; index++)
        {
            list.Append(
                index == 0 ? "'"
                : index < names.Length - 1 ? ", '"
                : index == 1 ? " and '"
                : ", and '"
            );
            list.Append(names[index].AsSpan(0, Math.Min(names[index].Length, MaxLength)));
            list.Append('\'');
        }
        ErrorText message =
            $"{function}() missing {names.Length} required {kind} argument{Plural(names.Length)}: {list.Written}";
        list.Release();
        return ProgramErrors.Type(message);
    }

    private ProgramError Unexpected(Meter meter, string name)
    {
        var known = new MeteredList<string>(meter);
        meter.Work(50L * Math.Min(Suggestion.MaxCandidates, _parameters.Length + _keywordOnly.Length));
        foreach (Value parameter in _parameters)
            known.Add(parameter.String!);
        foreach (Value parameter in _keywordOnly)
            known.Add(parameter.String!);
        string hint = Suggestion.Sentence(name, known.ToArray());
        return ProgramErrors.Type($"{function}() got an unexpected keyword argument '{name}'{hint}");
    }

    /// <remarks>These errors count <c>self</c>.</remarks>
    [ChargedByCaller("WorkFor the names.")]
    private ProgramError TooMany(int given, DictObject keywords)
    {
        int optional = 0;
        foreach (Value parameter in _parameters)
            if (defaults.Contains(parameter.String!))
                optional++;
        int named = 0;
        foreach (Value parameter in _keywordOnly)
            if (keywords.Contains(parameter.String!))
                named++;
        int max = _parameters.Length + 1;
        string takes =
            optional > 0
                ? $"from {max - optional} to {max} positional arguments"
                : $"{max} positional argument{Plural(max)}";
        given++;
        return named > 0
            ? ProgramErrors.Type(
                $"{function}() takes {takes} but {given} positional argument{Plural(given)} "
                    + $"(and {named} keyword-only argument{Plural(named)}) were given"
            )
            : ProgramErrors.Type($"{function}() takes {takes} but {given} {(given == 1 ? "was" : "were")} given");
    }

    private static string Plural(int count) => count == 1 ? "" : "s";
}
