using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>The kind of collection that an <see cref="IteratorObject"/> iterates over.</summary>
internal enum IteratorKind : byte
{
    List,
    Tuple,
    String,
    Range,
    Bytes,
    ByteArray,
    Keys,
    Items,
    Pairs,
    Members,

    /// <summary>From the last item to the first.</summary>
    ReversedList,
    ReversedTuple,
    ReversedString,
    ReversedKeys,
    ReversedItems,
    ReversedPairs,
}

/// <summary>An iterator over built-in data, which the VM advances without a call.</summary>
internal sealed class IteratorObject : HeapObject
{
    /// <summary>
    /// The position of the next item. For a string, the offset of its first code unit (or after its last, in reverse).
    /// For a range, the item itself.
    /// </summary>
    internal long Position;

    /// <summary>
    /// The initial count, for sources that must not change size. For a range, the number of items left.
    /// </summary>
    internal long Expected;

    /// <summary>For a range, the step. For a dict or set, the number of keys returned so far.</summary>
    internal long Step;

    /// <summary>The Python type of each kind, as shown by <c>type(iter([]))</c>.</summary>
    public static IReadOnlyList<ClassObject> Types { get; } =
    [
        .. new[]
        {
            "list_iterator",
            "tuple_iterator",
            "str_iterator",
            "range_iterator",
            "bytes_iterator",
            "bytearray_iterator",
            "dict_keyiterator",
            "dict_valueiterator",
            "dict_itemiterator",
            "set_iterator",
            "list_reverseiterator",
            "tuple_reverseiterator",
            "str_reverseiterator",
            "dict_reversekeyiterator",
            "dict_reversevalueiterator",
            "dict_reverseitemiterator",
            "str_ascii_iterator",
        }.Select(name => new ClassObject(name, @base: Classes.Iterator)),
    ];

    private static readonly Shape[] Shapes = [.. Types.Select(type => type.EmptyShape)];

    /// <summary>Creates an iterator.</summary>
    public IteratorObject(IteratorKind kind, Value source)
        : base(Shapes[(int)kind]) => Start(kind, source);

    /// <summary>
    /// Whether no program can hold a reference to the iterator. A restored one never says so, which only costs an
    /// allocation.
    /// </summary>
    internal bool IsReusable;

    public IteratorKind Kind;

    /// <summary>The collection, or an unbound value once the iterator is exhausted.</summary>
    public Value Source;

    /// <summary>Creates an iterator over built-in data, or returns null for any other value.</summary>
    public static IteratorObject? Over(Value value) =>
        TryClassify(ref value, out IteratorKind kind) ? new IteratorObject(kind, value) : null;

    /// <summary>Finds out how to iterate over built-in data. A view is replaced by its dict.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryClassify(ref Value source, out IteratorKind kind)
    {
        const IteratorKind None = (IteratorKind)byte.MaxValue;
        kind = source.Ref switch
        {
            ListObject => IteratorKind.List,
            RangeObject => IteratorKind.Range,
            TupleObject => IteratorKind.Tuple,
            string => IteratorKind.String,
            DictViewObject view => view.Kind,
            DictObject => IteratorKind.Keys,
            SetObject => IteratorKind.Members,
            BytesObject => IteratorKind.Bytes,
            ByteArrayObject => IteratorKind.ByteArray,
            _ => None,
        };
        if (source.Ref is DictViewObject { Dict: var dict })
            source = dict;
        return kind != None;
    }

    /// <summary>Positions the iterator before the first item of a collection.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Start(IteratorKind kind, Value source)
    {
        if (kind != Kind)
            Shape = Shapes[(int)kind];
        Kind = kind;
        Source = source;
        Position = 0;
        Expected = 0;
        Step = 0;
        if (kind <= IteratorKind.String)
            return;
        if (source.Table is { } table)
            Expected = table.Count;
        if (source.Ref is RangeObject range)
        {
            Position = range.Start;
            Expected = range.Count;
            Step = range.Step;
        }
        if (kind >= IteratorKind.ReversedList)
            Position = source.String?.Length ?? source.Table?.End ?? Math.Max(0, source.Object?.PlainLength ?? 0);
    }

    /// <summary>Gets the next item and charges for anything it allocates. Returns false at the end.</summary>
    /// <exception cref="ProgramError">RuntimeError: a dict or set changed size during iteration.</exception>
    public bool TryNext(Meter meter, out Value item)
    {
        item = default;
        switch (Source.Ref)
        {
            case ListObject list:
                if (Kind == IteratorKind.ReversedList)
                {
                    Position--;
                    if (Position < 0 || Position >= list.Count)
                        break;
                    item = list[(int)Position];
                    return true;
                }
                if (Position >= list.Count)
                    break;
                item = list[(int)Position++];
                return true;
            case TupleObject tuple:
                if (Kind == IteratorKind.ReversedTuple)
                    Position--;
                if ((ulong)Position >= (ulong)tuple.Count)
                    break;
                item = tuple[(int)Position];
                if (Kind == IteratorKind.Tuple)
                    Position++;
                return true;
            case string text:
                return TryNextCharacter(meter, text, out item);
            case RangeObject:
                if (Expected <= 0)
                    return false;
                Expected--;
                item = Position;
                Position += Step;
                return true;
            case BytesObject bytes:
                if (Position >= bytes.Count)
                    break;
                item = (long)bytes.Bytes[(int)Position++];
                return true;
            case ByteArrayObject bytes:
                if (Position >= bytes.Count)
                    break;
                item = (long)bytes.Bytes[(int)Position++];
                return true;
            case DictObject or SetObject:
                return TryNextKey(meter, Source.Table!, out item);
        }
        Source = default;
        return false;
    }

    internal IteratorObject Copy() =>
        new(Kind, Source)
        {
            Position = Position,
            Expected = Expected,
            Step = Step,
        };

    /// <summary>
    /// Whether this is an iterator over a sequence with items left, so that <see cref="TryTakePlain"/> will succeed.
    /// </summary>
    internal bool HasPlainItem =>
        Kind switch
        {
            IteratorKind.List => Source.Ref is ListObject list && (ulong)Position < (ulong)list.Length,
            IteratorKind.Tuple => Source.Ref is TupleObject tuple && (ulong)Position < (ulong)tuple.Count,
            IteratorKind.String => Source.Ref is string text
                && (ulong)Position < (ulong)text.Length
                && text[(int)Position] <= '\xFF',
            IteratorKind.Range => Source.Ref is RangeObject && Expected > 0,
            _ => false,
        };

    /// <summary>
    /// Gets the next item if that costs neither fuel nor memory. Otherwise returns false with no change.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryTakePlain(ref Value item)
    {
        Value next = TakePlain();
        if (next.IsBound)
            FastPaths.Put(ref item, next);
        return next.IsBound;
    }

    /// <summary>Like <see cref="TryTakePlain"/>, but returns the item or an unbound value.</summary>
    internal Value TakePlain()
    {
        int index = (int)Position;
        Value next;
        switch (Kind)
        {
            case IteratorKind.List when Source.Ref is ListObject list && (uint)index < (uint)list.Length:
                next = list.Array[index];
                break;
            case IteratorKind.Tuple when Source.Ref is TupleObject tuple && (uint)index < (uint)tuple.Count:
                next = tuple[index];
                break;
            case IteratorKind.String
                when Source.Ref is string text && (uint)index < (uint)text.Length && text[index] <= '\xFF':
                next = CodePoints.Of(text[index]);
                break;
            case IteratorKind.Range when Source.Ref is RangeObject && Expected > 0:
                Expected--;
                Position += Step;
                return Position - Step;
            case IteratorKind.Keys or IteratorKind.Items when Source.Ref is DictObject dict && TryCountKey(dict):
                next = Kind == IteratorKind.Keys ? dict.KeyAt(index) : dict.ItemAt(index);
                break;
            case IteratorKind.Members when Source.Ref is SetObject set && TryCountKey(set):
                next = set.KeyAt(index);
                break;
            case IteratorKind.ReversedList when Source.Ref is ListObject list && (uint)(index - 1) < (uint)list.Length:
                return list.Array[--Position];
            default:
                return default;
        }
        Position++;
        return next;
    }

    /// <summary>
    /// Ends the iteration if no items are left and finding that out is free. Otherwise returns false with no change.
    /// </summary>
    internal bool TryEnd()
    {
        switch (Kind)
        {
            case IteratorKind.Range:
                return Expected <= 0;
            case IteratorKind.List when Source.Ref is ListObject list && Position >= list.Length:
            case IteratorKind.Tuple when Source.Ref is TupleObject tuple && Position >= tuple.Count:
            case IteratorKind.String when Source.Ref is string text && Position == text.Length:
                break;
            case >= IteratorKind.Keys
            and <= IteratorKind.Members
                when Source.Table is { } table && table.Count == Expected && Position >= table.End:
                Position++;
                break;
            default:
                return false;
        }
        Source = default;
        return true;
    }

    internal override long KnownItems =>
        Kind switch
        {
            IteratorKind.Range => Expected,
            IteratorKind.List or IteratorKind.Tuple => (Source.Object?.PlainLength ?? 0) - Position,
            IteratorKind.String => (Source.String?.Length ?? 0) - Position,
            >= IteratorKind.Keys and <= IteratorKind.Members => Expected - Step,
            IteratorKind.ReversedList or IteratorKind.ReversedTuple => Position,
            _ => 0,
        };

    internal override bool TryTakePair(Meter meter, ref Value first, ref Value second)
    {
        if (Kind != IteratorKind.Pairs || Source.Ref is not DictObject dict || !TryCountKey(dict))
            return false;
        Value key = dict.KeyAt((int)Position);
        FastPaths.Copy(ref first, ref key);
        FastPaths.Copy(ref second, ref dict.ItemAt((int)Position++));
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryCountKey(HashTable table)
    {
        if (table.Count != Expected || Step >= Expected || !table.IsAt((int)Position))
            return false;
        Step++;
        return true;
    }

    internal long CountRest(Meter meter)
    {
        if (Kind == IteratorKind.Range)
            return Expected;
        if (Kind == IteratorKind.List && Source.Ref is ListObject list)
            return Math.Max(0, list.Count - Position);
        long count = 0;
        for (IteratorObject copy = Copy(); copy.TryNext(meter, out _); count++)
            meter.Work(1);
        return count;
    }

    private bool TryNextCharacter(Meter meter, string text, out Value item)
    {
        item = default;
        int offset = (int)Position;
        if (Kind == IteratorKind.ReversedString)
        {
            offset--;
            if (offset > 0 && CodePoints.IsPair(text, offset - 1))
                offset--;
            Position = offset;
        }
        if (offset < 0 || offset >= text.Length)
        {
            Source = default;
            return false;
        }
        string character = CodePoints.At(text, offset);
        if (character[0] > '\xFF')
            meter.Take(36);
        if (Kind == IteratorKind.String)
            Position += character.Length;
        item = character;
        return true;
    }

    private bool TryNextKey(Meter meter, HashTable table, out Value item)
    {
        item = default;
        if (table.Count != Expected)
        {
            string what = table is DictObject ? "dictionary" : "Set";
            throw new ProgramError(ErrorKind.RuntimeError, $"{what} changed size during iteration");
        }
        bool isReversed = Kind >= IteratorKind.ReversedKeys;
        int index = isReversed ? (int)Position : Math.Max((int)Position, table.Start),
            from = index;
        if (isReversed)
        {
            do index--;
            while (index >= 0 && !table.IsAt(index));
            Position = index;
        }
        else
        {
            while (index < table.End && !table.IsAt(index))
                index++;
            Position = index + 1;
        }
        meter.Work(Math.Abs(index - from) / 16);
        if (index < 0 || index >= table.End)
        {
            Source = default;
            return false;
        }
        Step++;
        if (Step > Expected && table is DictObject)
            throw new ProgramError(ErrorKind.RuntimeError, "dictionary keys changed during iteration");
        item = Kind switch
        {
            IteratorKind.Items or IteratorKind.ReversedItems => ((DictObject)table).ItemAt(index),
            IteratorKind.Pairs or IteratorKind.ReversedPairs => MakePair(meter, (DictObject)table, index),
            _ => table.KeyAt(index),
        };
        return true;
    }

    private static TupleObject MakePair(Meter meter, DictObject dict, int index)
    {
        meter.Take(TupleObject.BytesFor(2));
        return new TupleObject(dict.KeyAt(index), dict.ItemAt(index));
    }

    internal override long Size => 88;

    internal override void Visit(IFieldVisitor fields)
    {
        Kind = (IteratorKind)fields.Visit((int)Kind);
        fields.Visit(ref Source);
        fields.Visit(ref Position);
        fields.Visit(ref Expected);
        fields.Visit(ref Step);
    }
}
