using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Sums the sizes of a program's reachable objects.</summary>
internal sealed class MemoryCounter(ValueMachine machine) : ObjectVisitor(machine)
{
    /// <summary>
    /// A restored machine counts the same as the original; see <see cref="LibraryStrings"/>. Results are rounded as a
    /// second defense, so that a shared string that was overlooked changes no charge, except at a rounding boundary.
    /// </summary>
    private const int StepsInLimit = 256,
        ObjectsStep = 4096;

    /// <summary>Each object is likely to be a cache miss or two.</summary>
    private const int FuelPerObject = 2;

    /// <summary>Must be a power of two, because a hash is masked to index the cache.</summary>
    private const int RecentStrings = 256;

    private readonly string?[] _recent = new string?[RecentStrings];

    /// <summary>The objects are wrapped because storing into an array of a base class checks the type.</summary>
    private readonly Stack<ValueTuple<HeapObject>> _waiting = new();
    private readonly StringCounter _strings = new(machine.Program, machine.Heap.Caches.CountedStrings);
    private readonly KeyPool _keys = new();
    private long _bytes;
    private long _stringReferences;
    private int _mark;
    private bool _isReadOnly;

    /// <summary>Whether this count happens at the same instruction in every run, and so may change the state.</summary>
    private bool _isReplayed;
    private Action<HeapObject>? _met;

    public static long Count(ValueMachine machine, Action<HeapObject>? met = null)
    {
        var counter = new MemoryCounter(machine)
        {
            _mark = machine.Marks.BeginTraversal() + 1,
            _met = met,
            _isReplayed = true,
        };
        machine.Marks.Next();
        machine.Meter.Work((counter.Walk() / ObjectsStep + 1) * ObjectsStep * FuelPerObject);
        long step = Math.Max(1, machine.Meter.Limit / StepsInLimit);
        return counter._bytes / step * step;
    }

    /// <summary>
    /// The same sum for the host, not rounded. It costs no fuel and changes nothing that the program can observe.
    /// </summary>
    public static long Measure(ValueMachine machine)
    {
        var counter = new MemoryCounter(machine) { _mark = machine.Marks.BeginTraversal() + 1, _isReadOnly = true };
        machine.Marks.Next();
        counter.Walk();
        return counter._bytes;
    }

    /// <summary>Passes every reachable object to a callback, at the program's expense.</summary>
    public static void Search(ValueMachine machine, Action<HeapObject> met)
    {
        machine.Meter.Work(2L * machine.Stack.Depth);
        machine.Meter.Work(Count(machine, met) / 64);
    }

    /// <summary>Marks every object that the program can reach.</summary>
    public static void Mark(ValueMachine machine, int mark) => new MemoryCounter(machine) { _mark = mark }.Walk();

    /// <returns>The number of objects.</returns>
    private long Walk()
    {
        MachineFields.Visit(Machine, this);
        long objects = 0;
        var classes = new List<ClassObject>();
        while (_waiting.TryPop(out ValueTuple<HeapObject> next))
        {
            HeapObject item = next.Item1;
            objects++;
            _met?.Invoke(item);
            long size = item.Size;
            _bytes += size;
            item.Visit(this);
            if (item.Class is { IsBuiltIn: false } type && type.Mark != _mark)
                Visit(ref type);
            if (item is ClassObject met)
                classes.Add(met);
            if (item is not InstanceObject && item.Attributes is { } attributes)
                Visit(ref attributes!);
        }
        if (!_isReadOnly)
        {
            foreach (ClassObject type in classes)
            {
                type.KeepSubclasses(_mark);
                type.DropCaches();
            }
            Machine.Heap.Caches.CountedStrings = (int)_strings.Count;
            Machine.Heap.Caches.SharedShapes = classes.Sum(type => type.EmptyShape.SharedCount);
        }
        _bytes += _strings.Bytes;
        // Every reference to a string is looked up by its identity.
        return objects + _strings.Count + _stringReferences / 2;
    }

    /// <summary>Takes back the size of a dict's keys if an earlier dict has equal ones.</summary>
    /// <returns>False if the keys have to be visited.</returns>
    public bool TryShareKeys(HashTable table)
    {
        HashTable first = _keys.FirstLike(table);
        // The host's measurement is of the memory that is really in use.
        bool isShared = first != table && (_isReplayed || table.SharesKeysWith(first));
        if (isShared)
            _bytes -= table.BytesOfKeys;
        if (_isReplayed)
            table.CountKeysWith(first);
        return isShared;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public override void Visit(ref Value field)
    {
        if (field.Ref is string text)
            Add(text);
        else if (field.Object is { Mark: not HeapObject.Shared } item && item.Mark != _mark)
        {
            item.Mark = _mark;
            _waiting.Push(new(item));
        }
    }

    public void Visit(ReadOnlySpan<Value> items)
    {
        foreach (ref readonly Value item in items)
            Visit(ref Unsafe.AsRef(in item));
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field)
    {
        if (field is not null)
            Add(field);
    }

    public override void Visit(ref Value[] field, int used)
    {
        for (int index = 0; index < used; index++)
            Visit(ref field[index]);
    }

    public override void Visit(ref FunctionBody field) => Add(field.Code.Unit);

    public override void VisitTracedFunction(ref int number) => Add(Machine.Program.Functions[number].Code.Unit);

    public override void Visit([NotNullIfNotNull(nameof(unit))] ref CodeUnit? unit, bool isModule) => Add(unit);

    private void Add(CodeUnit? unit)
    {
        if (unit is null || unit.Mark == _mark)
            return;
        unit.Mark = _mark;
        _bytes += CodeUnit.BytesFor(unit.Image);
        Visit(unit.Strings);
        unit.VisitObjects(this);
    }

    /// <summary>Single-character strings are shared by all programs, and are not counted.</summary>
    private void Add(string text)
    {
        if (CodePoints.IsShared(text))
            return;
        _stringReferences++;
        // Keys and categories recur in every record, and this is faster than looking them up.
        ref string? recent = ref _recent[(text.Length * 31 + text[0] * 7 + text[^1]) & (RecentStrings - 1)];
        if (ReferenceEquals(recent, text))
            return;
        recent = text;
        _strings.Add(text);
    }
}
