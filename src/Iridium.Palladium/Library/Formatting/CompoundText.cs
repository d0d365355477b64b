using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// A cursor for formatting a list, dict or other container. It writes the punctuation and returns the contained values
/// one at a time.
/// </summary>
internal struct CompoundText
{
    private readonly Parts? _parts;
    private int _index;

    public CompoundText(ref TextBuffer buffer, HeapObject container)
    {
        Container = container;
        switch (container)
        {
            case ListObject:
                buffer.Append('[');
                break;
            case TupleObject:
                buffer.Append('(');
                break;
            case DictObject:
                buffer.Append('{');
                break;
            case SetObject set:
                if (set.Class != Classes.Set || set.Count == 0)
                {
                    buffer.Append(set.Class.Name);
                    buffer.Append('(');
                }
                if (set.Count > 0)
                    buffer.Append('{');
                break;
            default:
                _parts = SplitIntoParts(buffer.Heap, container);
                break;
        }
    }

    public HeapObject Container { get; }

    /// <summary>Returns the placeholder for a container that contains itself.</summary>
    public static string RecursiveRepr(HeapObject container) =>
        container switch
        {
            ListObject => "[...]",
            TupleObject => "(...)",
            DictObject => "{...}",
            SetObject => $"{container.Class.Name}(...)",
            ICompound compound => compound.RecursiveRepr,
            _ => "...",
        };

    /// <summary>Whether an object's repr is composed of the reprs of other values.</summary>
    public static bool IsCompound(HeapObject item) =>
        item is ListObject or HashTable
        || item is TupleObject tuple && (tuple.Class == Classes.Tuple || !tuple.Class.IsBuiltIn)
        || item
            is DictViewObject
                or SliceObject
                or ExceptionObject
                or BoundMethod { Function.Ref: FunctionObject }
                or MethodWrapper
                or ICompound;

    /// <summary>Writes up to the next value, or to the end.</summary>
    public bool MoveNext(ref TextBuffer buffer, out Value value)
    {
        value = default;
        switch (Container)
        {
            case ListObject list:
                if (_index >= list.Count)
                    return End(ref buffer, "]");
                value = list[_index];
                break;
            case TupleObject tuple:
                if (_index >= tuple.Count)
                    return End(ref buffer, tuple.Count == 1 ? ",)" : ")");
                value = tuple[_index];
                break;
            case DictObject dict:
                return MoveNext(ref buffer, dict, out value);
            case SetObject set:
                int index = SkipDeleted(buffer.Heap.Meter, set, _index);
                if (index >= set.End)
                    return End(
                        ref buffer,
                        set.Count == 0 ? ")"
                            : set.Class == Classes.Set ? "}"
                            : "})"
                    );
                if (_index > 0)
                    buffer.Append(", ");
                value = set.KeyAt(index);
                _index = index + 1;
                return true;
            default:
                return MoveNext(ref buffer, _parts!, out value);
        }
        _index++;
        if (_index > 1)
            buffer.Append(", ");
        return true;
    }

    /// <remarks>Even positions are keys, and odd positions are values.</remarks>
    private bool MoveNext(ref TextBuffer buffer, DictObject dict, out Value value)
    {
        int entry = _index / 2;
        if (_index % 2 == 1)
        {
            buffer.Append(": ");
            value = dict.ItemAt(entry);
            _index++;
            return true;
        }
        entry = SkipDeleted(buffer.Heap.Meter, dict, entry);
        value = default;
        if (entry >= dict.End)
            return End(ref buffer, "}");
        if (_index > 0)
            buffer.Append(", ");
        value = dict.KeyAt(entry);
        _index = 2 * entry + 1;
        return true;
    }

    private bool MoveNext(ref TextBuffer buffer, Parts parts, out Value value)
    {
        for (; _index < parts.Count; _index++)
        {
            (string? text, value) = parts[_index];
            if (text is null)
            {
                _index++;
                return true;
            }
            buffer.Append(text);
        }
        value = default;
        return false;
    }

    private static int SkipDeleted(Meter meter, HashTable table, int start)
    {
        int entry = start;
        while (entry < table.End && !table.IsAt(entry))
            entry++;
        meter.Work((entry - start) / 16);
        return entry;
    }

    private static bool End(ref TextBuffer buffer, string text)
    {
        buffer.Append(text);
        return false;
    }

    private static Parts SplitIntoParts(Heap heap, HeapObject container)
    {
        var parts = new Parts(heap.Meter);
        switch (container)
        {
            case ICompound compound:
                compound.AddParts(parts);
                break;
            case SliceObject slice:
                parts.Add("slice(").Add(slice.Start).Add(", ").Add(slice.Stop).Add(", ").Add(slice.Step).Add(")");
                break;
            case DictViewObject view:
                heap.Meter.Loop(view.Dict.Class.Mro.Length);
                if (view.Dict.Class.Mro.Any(type => type is { Name: "OrderedDict", Module: "collections" }))
                    parts.Add("o");
                parts.Add($"{view.Class.Name}(").Add(Collect(heap, view)).Add(")");
                break;
            case ExceptionObject { Arguments.Count: 1 } exception:
                parts.Add($"{exception.Class.Name}(").Add(exception.Arguments[0]).Add(")");
                break;
            case ExceptionObject exception:
                parts.Add(exception.Class.Name).Add(exception.Arguments);
                break;
            case MethodWrapper wrapper:
                parts.Add($"<{wrapper.Class.Name}(").Add(wrapper.Function).Add(")>");
                break;
            case BoundMethod method:
                parts
                    .Add("<bound method ")
                    .Add((method.Function.Ref as FunctionObject)?.QualifiedName ?? "")
                    .Add(" of ")
                    .Add(method.Self)
                    .Add(">");
                break;
        }
        return parts;
    }

    private static ListObject Collect(Heap heap, DictViewObject view)
    {
        heap.Meter.Work(view.Dict.Count);
        var items = new ListObject(heap.Meter, view.Dict.Count);
        IteratorObject iterator = view.Iterate();
        while (iterator.TryNext(heap.Meter, out Value item))
            items.Add(heap, item);
        return items;
    }
}
