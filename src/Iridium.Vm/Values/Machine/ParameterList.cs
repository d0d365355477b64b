using System.Runtime.CompilerServices;
using System.Text;

namespace Iridium.Vm.Values;

/// <summary>
/// Binds arguments to the parameters of a Python function, a native function or a record. Each of those then fills in
/// its own defaults.
/// </summary>
/// <param name="names">In the order of their registers, with <c>*args</c> after the positional ones.</param>
[Bounded("A function has at most 255 parameters, and a record charges for its fields.")]
internal readonly ref struct ParameterList(
    ReadOnlySpan<Value> names,
    int positional,
    int positionalOnly = 0,
    bool takesRest = false,
    bool takesKeywords = false
)
{
    /// <summary>The outcomes of <see cref="Bind"/>, apart from the index of a keyword that has no free place.</summary>
    public const int Fits = -1,
        TooMany = -2;

    private readonly ReadOnlySpan<Value> _names = names;

    private int FirstKeywordOnly => positional + (takesRest ? 1 : 0);

    private int End => _names.Length - (takesKeywords ? 1 : 0);

    /// <summary>Binds arguments that are on the machine's stack, and leaves the parameters in their place.</summary>
    /// <inheritdoc cref="Bind"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int BindOnStack(ValueMachine machine, int window, int count, ReadOnlySpan<Value> keywords)
    {
        if (takesRest | takesKeywords)
            machine.DeadRegisters.HoldArguments(machine, window, count);
        Span<Value> stack = machine.Stack.Values.AsSpan(window);
        if (keywords.IsEmpty)
            return Bind(machine.Heap, stack[..count], keywords, stack);
        // The margin above the arguments has room for any parameters.
        int outcome = Bind(machine.Heap, stack[..count], keywords, stack[count..]);
        FastPaths.CopyRange(stack, stack.Slice(count, _names.Length));
        return outcome;
    }

    /// <summary>Puts each argument in the place of its parameter. The other places become unbound.</summary>
    /// <param name="heap">Is charged for <c>*args</c> and <c>**kwargs</c>. Without them, binding is free.</param>
    /// <param name="arguments">The positional arguments, followed by one for each keyword.</param>
    /// <param name="bound">Can begin at the arguments only if there are no keywords.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Bind(Heap heap, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords, Span<Value> bound)
    {
        int given = arguments.Length - keywords.Length;
        // These come first, because a charge can cause a recount, which clears every register but the arguments.
        TupleObject? rest = takesRest ? CollectRest(heap.Meter, arguments[Math.Min(given, positional)..given]) : null;
        DictObject? others = takesKeywords ? CollectKeywords(heap, arguments[given..], keywords) : null;
        int place = 0;
        for (; place < Math.Min(given, positional); place++)
            FastPaths.Initialize(ref bound[place], arguments[place]);
        for (; place < _names.Length; place++)
            bound[place] = default;
        if (rest is not null)
            bound[positional] = rest;
        if (others is not null)
            bound[End] = others;
        for (int index = 0; index < keywords.Length && others?.Count != keywords.Length; index++)
        {
            place = PlaceOf(keywords[index].String, likely: given + index);
            if (place >= 0 ? bound[place].IsBound : others is null)
                return index;
            if (place >= 0)
                FastPaths.Initialize(ref bound[place], arguments[given + index]);
        }
        return given > positional && !takesRest ? TooMany : Fits;
    }

    /// <summary>Returns the place of a parameter that can be passed by keyword, or -1.</summary>
    /// <param name="likely">Keywords usually come in the order of their parameters.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int PlaceOf(string? keyword, int likely = 0)
    {
        if (keyword is null)
            return -1;
        if (likely >= positionalOnly && likely < positional && IsAt(likely, keyword))
            return likely;
        for (int place = positionalOnly; place < End; place++)
            if ((place != positional || !takesRest) && IsAt(place, keyword))
                return place;
        return -1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsAt(int place, string keyword) =>
        _names[place].Ref is string name && FastPaths.AreEqual(name, keyword);

    private static TupleObject CollectRest(Meter meter, ReadOnlySpan<Value> rest)
    {
        meter.Take(TupleObject.BytesFor(rest.Length));
        return rest.IsEmpty ? TupleObject.Empty : new TupleObject(rest);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private DictObject CollectKeywords(Heap heap, ReadOnlySpan<Value> values, ReadOnlySpan<Value> keywords)
    {
        var others = new DictObject(heap);
        for (int index = 0; index < keywords.Length; index++)
        {
            if (PlaceOf(keywords[index].String) >= 0)
                continue;
            others.Reserve(heap.Meter, keywords.Length - index);
            others.Set(heap, keywords[index].String!, values[index]);
        }
        return others;
    }

    /// <summary>
    /// Returns the message of CPython's TypeError for a call of a Python function that has not been bound.
    /// </summary>
    /// <param name="outcome">What <see cref="Bind"/> has returned.</param>
    /// <param name="given">The number of positional arguments.</param>
    /// <param name="bound">The parameters, with their defaults if the outcome is <see cref="Fits"/>.</param>
    /// <param name="optional">The number of positional parameters with a default.</param>
    /// <param name="self">1 if the function has a first parameter that is not in this list.</param>
    public ErrorText Explain(
        ValueMachine machine,
        string function,
        int outcome,
        int given,
        ReadOnlySpan<Value> keywords,
        ReadOnlySpan<Value> bound,
        int optional,
        int self = 0
    )
    {
        machine.Meter.Work(_names.Length + keywords.Length);
        if (outcome >= 0)
            return $"{function}() got {ExplainKeyword(machine, function, keywords[outcome].String!, keywords)}";
        List<string> keywordOnly = Unbound(bound, FirstKeywordOnly, End);
        if (outcome == Fits)
        {
            List<string> missing = Unbound(bound, 0, positional) is [_, ..] some ? some : keywordOnly;
            string others =
                missing.Count == 1 ? "" : Quote([.. missing[..^1]]) + (missing.Count > 2 ? ", and " : " and ");
            string kind = missing == keywordOnly ? "keyword-only" : "positional";
            return $"{function}() missing {Count(missing.Count, $"required {kind}")}: {others}'{missing[^1]}'";
        }
        int most = positional + self;
        int named = End - FirstKeywordOnly - keywordOnly.Count;
        string takes =
            optional > 0 ? $"from {most - optional} to {most} positional arguments" : Count(most, "positional");
        string were =
            named > 0
                ? $"{Count(given + self, "positional")} (and {Count(named, "keyword-only")}) were"
                : $"{given + self} {(given + self == 1 ? "was" : "were")}";
        return $"{function}() takes {takes} but {were} given";
    }

    /// <summary>Returns a suggestion for a misspelled keyword, as the end of a message.</summary>
    public string Suggest(Meter meter, string keyword)
    {
        meter.Work(Suggestion.WorkFor(keyword, _names.Length));
        Value[] known = [.. _names[positionalOnly..positional], .. _names[FirstKeywordOnly..End]];
        return Suggestion.Sentence(keyword, known.Select(name => name.String!));
    }

    /// <summary>Lists names for an error message. It stops after the length that a message shows.</summary>
    public static string Quote(ReadOnlySpan<string> names)
    {
        const int MaxLength = 2000;
        var list = new StringBuilder();
        for (int index = 0; index < names.Length && list.Length < MaxLength; index++)
            list.Append(index == 0 ? "'" : ", '")
                .Append(names[index], 0, Math.Min(names[index].Length, MaxLength))
                .Append('\'');
        return list.ToString();
    }

    private ErrorText ExplainKeyword(ValueMachine machine, string function, string name, ReadOnlySpan<Value> keywords)
    {
        if (PlaceOf(name) >= 0)
            return $"multiple values for argument '{name}'";
        var given = new ParameterList(keywords, keywords.Length);
        List<string> misplaced = [];
        foreach (Value parameter in _names[..positionalOnly])
            if (given.PlaceOf(parameter.String) >= 0)
                misplaced.Add(parameter.String!);
        if (misplaced.Count > 0)
            return $"some positional-only arguments passed as keyword arguments: '{string.Join(", ", misplaced)}'";
        string hint = machine.Library.NoteOnKeyword(function, name) ?? Suggest(machine.Meter, name);
        return $"an unexpected keyword argument '{name}'{hint}";
    }

    private List<string> Unbound(ReadOnlySpan<Value> bound, int first, int end)
    {
        List<string> unbound = [];
        for (int place = first; place < end; place++)
            if (!bound[place].IsBound)
                unbound.Add(_names[place].String!);
        return unbound;
    }

    private static string Count(int count, string kind) => $"{count} {kind} argument{(count == 1 ? "" : "s")}";
}
