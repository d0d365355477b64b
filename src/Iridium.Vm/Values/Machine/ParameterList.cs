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

    /// <summary>
    /// The memory to charge for <c>*args</c> and <c>**kwargs</c>. It costs no fuel, because each argument already has.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long BytesToCollect(int given, int keywords) =>
        (takesRest ? TupleObject.BytesFor(given - positional) : 0)
        + (takesKeywords ? HashTable.EmptyBytes + HashTable.EntryBytes * keywords : 0);

    /// <summary>Binds arguments that are on the machine's stack, and leaves the parameters in their place.</summary>
    /// <inheritdoc cref="Bind"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int BindOnStack(ValueMachine machine, int window, int count, ReadOnlySpan<Value> keywords)
    {
        int given = count - keywords.Length;
        if (takesRest | takesKeywords)
        {
            // The charge can cause a recount, which clears every register but the arguments.
            machine.DeadRegisters.HoldArguments(machine, window, count);
            machine.Meter.TakeWithoutFuel(BytesToCollect(given, keywords.Length));
        }
        Span<Value> stack = machine.Stack.Values.AsSpan(window);
        // The keyword arguments move out of the way of the parameters, into the margin above both.
        Span<Value> named = stack.Slice(Math.Max(count, _names.Length), keywords.Length);
        FastPaths.CopyRange(named, stack[given..count]);
        return BindOthers(machine.Heap, stack[Math.Min(given, positional)..given], named, keywords, stack, given);
    }

    /// <summary>Puts each argument in the place of its parameter. The other places become unbound.</summary>
    /// <param name="heap">The caller charges it <see cref="BytesToCollect"/>.</param>
    /// <param name="arguments">The positional arguments, followed by one for each keyword.</param>
    /// <param name="bound">Must not overlap the arguments.</param>
    /// <param name="self">1 if the caller has bound the first parameter, which must be positional.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Bind(
        Heap heap,
        ReadOnlySpan<Value> arguments,
        ReadOnlySpan<Value> keywords,
        Span<Value> bound,
        int self = 0
    )
    {
        int given = arguments.Length - keywords.Length;
        int placed = Math.Min(given, positional - self);
        for (int index = 0; index < placed; index++)
            FastPaths.Initialize(ref bound[self + index], arguments[index]);
        return BindOthers(heap, arguments[placed..given], arguments[given..], keywords, bound, self + given);
    }

    /// <summary>Completes a binding whose positional parameters have their arguments.</summary>
    /// <param name="rest">The positional arguments that are left over.</param>
    /// <param name="named">The value of each keyword.</param>
    /// <param name="given">The number of all positional arguments.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int BindOthers(
        Heap heap,
        ReadOnlySpan<Value> rest,
        ReadOnlySpan<Value> named,
        ReadOnlySpan<Value> keywords,
        Span<Value> bound,
        int given
    )
    {
        // The rest can be in the places that are cleared next.
        TupleObject? collected = takesRest && !rest.IsEmpty ? new TupleObject(rest) : null;
        for (int place = given - rest.Length; place < _names.Length; place++)
            bound[place] = default;
        if (takesRest)
            bound[positional] = collected ?? TupleObject.Empty;
        int outcome = keywords.IsEmpty && !takesKeywords ? Fits : BindKeywords(heap, named, keywords, bound, given);
        return outcome != Fits || rest.IsEmpty || takesRest ? outcome : TooMany;
    }

    /// <remarks>It is not inlined, because most calls have no keywords.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int BindKeywords(
        Heap heap,
        ReadOnlySpan<Value> named,
        ReadOnlySpan<Value> keywords,
        Span<Value> bound,
        int given
    )
    {
        DictObject? others = takesKeywords ? new DictObject(heap.Seed) : null;
        if (others is not null)
            bound[End] = others;
        for (int index = 0; index < keywords.Length; index++)
        {
            int place = PlaceOf(keywords[index].String, likely: given + index);
            if (place >= 0 ? bound[place].IsBound : others is null)
                return index;
            if (place >= 0)
                FastPaths.Initialize(ref bound[place], named[index]);
            else
                others!.AddKeyword(keywords[index].String!, named[index], room: keywords.Length - index);
        }
        return Fits;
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
        // Matches ErrorText.MaxPartLength, beyond which the message is truncated anyway.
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
