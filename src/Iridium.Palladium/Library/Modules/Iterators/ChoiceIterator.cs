using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Iterators;

/// <summary>
/// A combinatoric iterator. It holds the index of each selected item in its pool and advances the last index that can
/// move.
/// </summary>
internal sealed class ChoiceIterator(Choice choice) : NativeIterator(Types[(int)choice])
{
    /// <summary>The items. For a product, all pools concatenated.</summary>
    private Value[]? _items = [];

    /// <summary>The size of each pool of a product.</summary>
    private Value[]? _sizes = [];

    /// <summary>The selected indexes, or null when the iterator is exhausted.</summary>
    private Value[]? _indexes;

    /// <summary>One type per <see cref="Choice"/>, so that each has its own name.</summary>
    public static ClassObject[] Types { get; } =
    [
        Make("combinations", Choice.Combinations),
        Make("combinations_with_replacement", Choice.CombinationsWithReplacement),
        Make("permutations", Choice.Permutations),
        Make("product", Choice.Product),
    ];

    public override bool IsPlain => true;

    public override long Bytes => 160 + 16L * (_items!.Length + _sizes!.Length + (_indexes?.Length ?? 0));

    public static MemberTable TableOf(Choice choice) =>
        choice switch
        {
            Choice.Product => new() { { "__new__", "cls, *iterables, repeat=1", NewProduct } },
            Choice.Permutations => new()
            {
                { "__new__", "cls, iterable, r=None", (ref call) => New(ref call, choice) },
            },
            _ => new() { { "__new__", "cls, iterable, r", (ref call) => New(ref call, choice) } },
        };

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _items);
        fields.Visit(ref _sizes);
        fields.Visit(ref _indexes);
    }

    public override Value Next(ref NativeCall call)
    {
        if (_indexes is null)
            return default;
        call.Meter.Take(TupleObject.BytesFor(0));
        Value[] row = call.Meter.NewArray<Value>(_indexes.Length);
        call.Meter.Loop(row.Length);
        long first = 0;
        for (int index = 0; index < row.Length; index++)
        {
            row[index] = _items![first + _indexes[index].Bits];
            if (choice == Choice.Product)
                first += _sizes![index].Bits;
        }
        if (!Advance(call.Meter, _indexes))
            _indexes = null;
        return new TupleObject(row);
    }

    private static ClassObject Make(string name, Choice choice) =>
        new(name, "itertools", Classes.Object, () => new ChoiceIterator(choice));

    private static Value New(ref NativeCall call, Choice choice)
    {
        if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        if (choice == Choice.Permutations && !call[2].IsNone && !PlainData.Unwrap(call[2]).IsIntegral)
            return call.TypeError("Expected int as r");
        long count = call[2].IsNone && choice == Choice.Permutations ? items.Length : call.Integer(2);
        if (count < 0)
            return call.ValueError("r must be non-negative");
        var made = new ChoiceIterator(choice) { _items = call.Meter.Copy(items) };
        call.Meter.Loop(items.Length);
        bool isPossible =
            choice == Choice.CombinationsWithReplacement ? count == 0 || items.Length > 0 : count <= items.Length;
        if (isPossible)
        {
            made._indexes = call.Meter.NewArray<Value>(count);
            for (int index = 0; index < count; index++)
                made._indexes[index] = choice == Choice.CombinationsWithReplacement ? 0 : index;
        }
        return made;
    }

    private static Value NewProduct(ref NativeCall call)
    {
        ReadOnlySpan<Value> iterables = call.Object<TupleObject>(1).Items;
        long repeat = call.Integer(2);
        if (repeat < 0)
            return call.ValueError("repeat argument cannot be negative");
        call.Work(iterables.Length);
        var items = new MeteredList<Value>(call.Meter);
        var sizes = new MeteredList<Value>(call.Meter);
        bool hasEmptyPool = false;
        foreach (Value iterable in iterables)
        {
            if (!Iterables.TryGet(ref call, iterable, out ReadOnlySpan<Value> pool))
                return call.DeferIfNeeded("product_of_lists", call.Object<ClassObject>(0), call[1], repeat);
            items.AddRange(pool);
            sizes.Add(pool.Length);
            hasEmptyPool |= pool.IsEmpty;
        }
        repeat = Math.Min(repeat, int.MaxValue);
        var made = new ChoiceIterator(Choice.Product)
        {
            _items = call.Meter.NewArray<Value>(items.Count * repeat),
            _sizes = call.Meter.NewArray<Value>(sizes.Count * repeat),
            _indexes = call.Meter.NewArray<Value>(sizes.Count * repeat),
        };
        Repetition.Fill(made._items, items.Items);
        Repetition.Fill(made._sizes, sizes.Items);
        Array.Fill(made._indexes, 0);
        if (repeat > 0 && hasEmptyPool)
            made._indexes = null;
        return made;
    }

    private bool Advance(Meter meter, Value[] places)
    {
        for (int last = places.Length - 1; last >= 0; last--)
        {
            long next = places[last].Bits + 1;
            switch (choice)
            {
                case Choice.Product:
                    places[last] = next < _sizes![last].Bits ? next : 0;
                    if (next < _sizes[last].Bits)
                        return true;
                    break;
                case Choice.Combinations when next <= _items!.Length - places.Length + last:
                    for (; last < places.Length; last++)
                        places[last] = next++;
                    return true;
                case Choice.CombinationsWithReplacement when next < _items!.Length:
                    for (; last < places.Length; last++)
                        places[last] = next;
                    return true;
                case Choice.Permutations when TryRearrange(meter, places, last):
                    return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Advances a position to the next item not used before it, and resets later positions to the first unused items.
    /// </summary>
    private bool TryRearrange(Meter meter, Value[] places, int from)
    {
        meter.Work(places.Length / 8);
        // Of any run of items, no more are taken than there are places, so the number of items does not matter.
        int width = places.Length,
            first = (int)places[from].Bits + 1;
        Span<bool> taken = width <= 256 ? stackalloc bool[width] : meter.Scratch<bool>(width);
        MarkTaken(taken, places.AsSpan(0, from), first);
        int next = first + taken.IndexOf(false);
        if (next >= _items!.Length)
            return false;
        places[from] = next;
        if (from == width - 1)
            return true;
        taken.Clear();
        MarkTaken(taken, places.AsSpan(0, from + 1), 0);
        next = 0;
        for (int index = from + 1; index < places.Length; index++)
        {
            while (taken[next])
                next++;
            places[index] = next++;
        }
        return true;
    }

    private static void MarkTaken(Span<bool> taken, ReadOnlySpan<Value> places, int first)
    {
        foreach (Value place in places)
            if ((ulong)(place.Bits - first) < (ulong)taken.Length)
                taken[(int)place.Bits - first] = true;
    }
}
