using System.Diagnostics.CodeAnalysis;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>
/// Lists and hashes what values contain, without running user code. The debugger and upgrades use it to find out
/// whether a value has changed, and each says what counts as a change.
/// </summary>
internal abstract class ValueContents(ValueMachine machine) : ObjectVisitor(machine)
{
    /// <summary>A longer string is hashed once, however many references to it there are.</summary>
    private const int ShortString = 256;

    private List<Value> _parts = [];

    /// <summary>
    /// Returns a hash of everything that a value contains. It is the same in a copy of the machine and in another
    /// process, so it can be stored.
    /// </summary>
    public long Digest(Value value)
    {
        var seen = new HashSet<HeapObject>(ReferenceEqualityComparer.Instance);
        var longStrings = new Dictionary<string, long>(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<Value>([value]);
        long digest = 0;
        while (waiting.TryPop(out Value next))
        {
            Charge(1);
            string? text = next.Ref is HeapObject named ? StandInFor(named) : next.String;
            digest = PlainData.Combine(digest, KindOf(next));
            digest = PlainData.Combine(digest, text is null ? next.Bits : HashOf(text, longStrings));
            if (text is not null || next.Ref is not HeapObject item || !seen.Add(item))
                continue;
            foreach (Value part in PartsOf(item))
                waiting.Push(part);
        }
        return digest;
    }

    /// <summary>Lists an object's class, contents and attributes. Capacities and stored hashes are left out.</summary>
    public List<Value> PartsOf(HeapObject item)
    {
        _parts = [item.Class];
        switch (item)
        {
            case ListObject list:
                _parts.AddRange(list.Items);
                break;
            // The order of a set's items depends on its history, which is no difference in content.
            case SetObject set
                when set.Indexes.Select(set.KeyAt).ToArray() is var keys && keys.All(key => key.Ref is not HeapObject):
                Charge(keys.Sum(key => 64L + (key.String?.Length ?? 0)) / 256 * int.Log2(keys.Length + 1));
                _parts.AddRange(keys.OrderBy(key => key.String, StringComparer.Ordinal).ThenBy(key => key.Bits));
                break;
            case HashTable table:
                foreach (int index in table.Indexes)
                    _parts.AddRange(table.KeyAt(index), table is DictObject dict ? dict.ItemAt(index) : default);
                break;
            case InstanceObject instance:
                _parts.Add(instance.Payload);
                break;
            case ClassObject type:
                _parts.AddRange([type.QualifiedName, .. type.Bases.Select(parent => (Value)parent)]);
                break;
            case FunctionObject function:
                _parts.AddRange([
                    FingerprintOf(function.Body),
                    function.Defaults,
                    function.KeywordDefaults ?? default(Value),
                    .. function.Cells.Select(cell => (Value)cell),
                ]);
                break;
            default:
                if (item is TupleObject)
                    _parts.Add(item.Class.FindUserMember("_fields"));
                item.Visit(this);
                break;
        }
        foreach ((string name, Value value) in AttributesThatCount(item))
            _parts.AddRange(name, value);
        Charge(
            _parts.Count
                + item.Class.Mro.Length / 4
                + (((item as HashTable)?.End ?? 0) + (item.Attributes?.End ?? 0)) / 16
        );
        return _parts;
    }

    public override void Visit(ref Value field) => _parts.Add(field);

    public override void Visit(ref long field) => _parts.Add(field);

    public override void Visit(ref int field) => _parts.Add(field);

    public override void Visit(ref double field) => _parts.Add(field);

    public override void Visit(ref bool field) => _parts.Add(field);

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field) =>
        _parts.Add(field ?? default(Value));

    public override void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field)
    {
        Charge((field?.Length ?? 0) / 16);
        _parts.Add(System.Text.Encoding.Latin1.GetString(field ?? []));
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field) => _parts.AddRange(field.AsSpan());

    public override void Visit(ref Value[] field, int used) => _parts.AddRange(field.AsSpan(0, used));

    public override void Visit(ref FunctionBody field) => _parts.Add(FingerprintOf(field));

    public override void VisitTracedFunction(ref int number) { }

    /// <param name="work">About how many values are visited.</param>
    protected abstract void Charge(long work);

    protected abstract long FingerprintOf(FunctionBody function);

    /// <summary>Returns the text that <see cref="Digest"/> hashes in place of an object's contents, or null.</summary>
    protected abstract string? StandInFor(HeapObject item);

    protected abstract IEnumerable<(string Name, Value Value)> AttributesThatCount(HeapObject item);

    /// <summary>Tells apart values that have the same bits, such as 0, 0.0, False and None.</summary>
    private static int KindOf(Value value) =>
        value switch
        {
            { IsInteger: true } => 1,
            { IsFloat: true } => 2,
            { IsBoolean: true } => 3,
            { IsNone: true } => 4,
            { Ref: string } => 5,
            { Ref: HeapObject } => 6,
            _ => 7,
        };

    private long HashOf(string text, Dictionary<string, long> longStrings)
    {
        bool isLong = text.Length > ShortString;
        if (isLong && longStrings.TryGetValue(text, out long known))
            return known;
        Charge(text.Length / 64);
        long hash = PlainData.HashString(text, 0);
        if (isLong)
            longStrings[text] = hash;
        return hash;
    }
}
