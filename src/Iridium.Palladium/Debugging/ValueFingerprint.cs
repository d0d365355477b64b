using System.Diagnostics.CodeAnalysis;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>A hash of everything that a value contains, by which a debugger notices that it has changed.</summary>
/// <remarks>
/// Definitions and generators count by their type alone: they reach most of the program, so every line would change
/// them.
/// </remarks>
internal sealed class ValueFingerprint : IFieldVisitor
{
    /// <summary>A longer string is hashed once, however many references to it there are.</summary>
    private const int ShortString = 256;

    private readonly Dictionary<string, int> _longStrings = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<HeapObject> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<HeapObject> _pending = [];
    private HashCode _hash;

    public ValueFingerprint(Value value)
    {
        Add(value);
        while (_pending.TryDequeue(out HeapObject? item))
            AddContents(item);
        Hash = _hash.ToHashCode();
    }

    public int Hash { get; }

    /// <summary>About how many values were visited.</summary>
    public long Cost { get; private set; }

    public bool IsReading => false;

    public Meter Meter => Meter.Unlimited();

    public int ValidateLength(int length, int used) => length;

    public void Visit(ref Value field) => Add(field);

    public void Visit(ref long field) => _hash.Add(field);

    public void Visit(ref int field) => _hash.Add(field);

    public void Visit(ref double field) => _hash.Add(field);

    public void Visit(ref bool field) => _hash.Add(field);

    public void Visit([NotNullIfNotNull(nameof(field))] ref string? field) => Add(new Value(field, 0));

    public void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field)
    {
        Cost += (field?.Length ?? 0) / 16;
        _hash.AddBytes(field);
    }

    public void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field)
    {
        foreach (Value item in field ?? [])
            Add(item);
    }

    public void Visit(ref Value[] field, int used)
    {
        foreach (Value item in field.AsSpan(0, used))
            Add(item);
    }

    private void Add(Value value)
    {
        Cost++;
        if (value.Ref is string text)
            AddString(text);
        else if (value.Ref is not HeapObject item)
        {
            _hash.Add(value.Ref);
            if (value.Ref is not null)
                _hash.Add(value.Bits);
        }
        else
        {
            AddString(
                item is FunctionObject function ? function.QualifiedName : (item as ClassObject ?? item.Class).Name
            );
            if (_seen.Add(item))
                _pending.Enqueue(item);
        }
    }

    private void AddString(string text)
    {
        if (text.Length <= ShortString || !_longStrings.TryGetValue(text, out int hash))
        {
            Cost += text.Length / 16;
            hash = text.GetHashCode(StringComparison.Ordinal);
            if (text.Length > ShortString)
                _longStrings[text] = hash;
        }
        _hash.Add(hash);
    }

    private void AddContents(HeapObject item)
    {
        _hash.Add(-1);
        switch (item)
        {
            case ListObject list:
                for (int index = 0; index < list.Count; index++)
                    Add(list[index]);
                break;
            case TupleObject tuple:
                foreach (Value part in tuple.Items)
                    Add(part);
                break;
            case HashTable table:
                for (int index = 0; index < table.End; index++)
                {
                    if (!table.IsAt(index))
                        continue;
                    Add(table.KeyAt(index));
                    if (table is DictObject dict)
                        Add(dict.ItemAt(index));
                }
                break;
            case InstanceObject instance:
                Add(instance.Payload);
                foreach ((string name, Value attribute) in VariableTree.AttributesOf(instance))
                {
                    AddString(name);
                    Add(attribute);
                }
                break;
            // A code object never changes, and only a snapshot can visit it.
            case (LibraryObject and not CodeObject)
            or BigIntegerObject
            or BytesObject
            or ByteArrayObject
            or ComplexObject
            or RangeObject:
                item.Visit(this);
                break;
        }
    }
}
