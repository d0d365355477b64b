using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Sums the sizes of a program's reachable objects.</summary>
internal sealed class MemoryCounter(ValueMachine machine) : ObjectVisitor(machine)
{
    /// <summary>
    /// A restored machine counts the same as the original; see <see cref="LibraryStrings"/>. Results are rounded as a second
    /// defense, so that a shared string that was overlooked changes no charge, except at a rounding boundary.
    /// </summary>
    private const int StepsInLimit = 256, ObjectsStep = 4096;

    /// <summary>A program near its limit is counted again and again, and a new set each time would be more garbage than its limit.</summary>
    [ThreadStatic]
    private static WeakReference? _spareStrings;

    /// <summary>Each object is likely to be a cache miss or two.</summary>
    private const int FuelPerObject = 2;

    private const int RecentStrings = 256;

    private readonly string?[] _recent = new string?[RecentStrings];
    private readonly Stack<HeapObject> _waiting = new();
    private readonly StringIdentitySet _texts = _spareStrings?.Target as StringIdentitySet ?? new();
    private long _bytes;
    private long _strings, _stringReferences;
    private int _mark;
    private bool _isReadOnly;
    private Action<HeapObject>? _met;

    public override bool IsReading => false;

    public static long Count(ValueMachine machine, Action<HeapObject>? met = null)
    {
        var counter = new MemoryCounter(machine) { _mark = machine.BeginMarks() + 1, _met = met };
        machine.NewMark();
        machine.Meter.Work((counter.Walk() / ObjectsStep + 1) * ObjectsStep * FuelPerObject);
        long step = Math.Max(1, machine.Meter.Limit / StepsInLimit);
        return counter._bytes / step * step;
    }

    /// <summary>The same sum for the host, not rounded. It costs no fuel and changes nothing that the program can observe.</summary>
    public static long Measure(ValueMachine machine)
    {
        var counter = new MemoryCounter(machine) { _mark = machine.BeginMarks() + 1, _isReadOnly = true };
        machine.NewMark();
        counter.Walk();
        return counter._bytes;
    }

    public static bool Finds(ValueMachine machine, Predicate<HeapObject> isWanted)
    {
        bool isFound = false;
        machine.Meter.Work(Count(machine, item => isFound |= isWanted(item)) / 64);
        return isFound;
    }

    /// <summary>Marks every object that the program can reach.</summary>
    public static void Mark(ValueMachine machine, int mark) => new MemoryCounter(machine) { _mark = mark }.Walk();

    /// <returns>The number of objects.</returns>
    private long Walk()
    {
        _spareStrings = null;
        Machine.Visit(this);
        long objects = 0;
        var classes = new List<ClassObject>();
        while (_waiting.TryPop(out HeapObject? item))
        {
            objects++;
            _met?.Invoke(item);
            _bytes += item.Size;
            item.Visit(this);
            if (item.Class is { IsBuiltIn: false } type) Visit(ref type);
            if (item is ClassObject met) classes.Add(met);
            if (item is not InstanceObject && item.Attributes is { } attributes) Visit(ref attributes!);
        }
        if (!_isReadOnly)
        {
            foreach (ClassObject type in classes) type.KeepSubclasses(_mark);
            Machine.Meter.SharedShapes = classes.Sum(type => type.EmptyShape.SharedCount);
        }
        // Every reference to a string is looked up by its identity.
        objects += _strings + _stringReferences / 2;
        _texts.Clear();
        _spareStrings = new WeakReference(_texts);
        return objects;
    }

    public override int ValidateLength(int length, int used) => length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public override void Visit(ref Value field)
    {
        if (field.Ref is string text) Add(text);
        else if (field.Object is { Mark: not HeapObject.Shared } item && item.Mark != _mark)
        {
            item.Mark = _mark;
            _waiting.Push(item);
        }
    }

    public void Visit(ReadOnlySpan<Value> items)
    {
        foreach (ref readonly Value item in items) Visit(ref Unsafe.AsRef(in item));
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field)
    {
        if (field is not null) Add(field);
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field) => Visit(ref field!, field?.Length ?? 0);

    public override void Visit(ref Value[] field, int used)
    {
        for (int index = 0; index < used; index++) Visit(ref field[index]);
    }

    public override void Visit(ref long field)
    {
    }

    public override void Visit(ref int field)
    {
    }

    public override void Visit(ref double field)
    {
    }

    public override void Visit(ref bool field)
    {
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field)
    {
    }

    public override void Visit(ref FunctionBody field)
    {
    }

    /// <summary>
    /// Single-character strings are shared by all programs and constants and names belong to the image, so neither is counted.
    /// </summary>
    private void Add(string text)
    {
        if (text is "" or [<= '\xFF']) return;
        _stringReferences++;
        // Keys and categories recur in every record, and this is much faster than hashing by identity.
        ref string? recent = ref _recent[(text.Length * 31 + text[0] * 7 + text[^1]) & (RecentStrings - 1)];
        if (ReferenceEquals(recent, text)) return;
        recent = text;
        if (!_texts.Add(text) || Machine.Program.NumberOf(text) != -1) return;
        _strings++;
        _bytes += ValueMachine.StringBytes(text.Length);
    }
}
