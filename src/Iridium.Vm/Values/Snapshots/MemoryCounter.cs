using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Values;

/// <summary>Adds up what the living objects of a program take. What nobody can reach any more is not among them.</summary>
internal sealed class MemoryCounter(ValueMachine machine) : ObjectVisitor(machine)
{
    /// <summary>
    /// Results are rounded. A restored machine has copies of the few texts that the first one shared with the library, and counts
    /// some hundred bytes more: but for the rare count at the edge of a step, that must not change what it pays.
    /// </summary>
    private const int StepsInLimit = 256, ObjectsStep = 4096;

    /// <summary>A program near its limit is counted again and again: a new set each time was more than the limit.</summary>
    [ThreadStatic]
    private static WeakReference? _spareStrings;

    private readonly Stack<HeapObject> _waiting = new();
    private readonly HashSet<string> _texts =
        _spareStrings?.Target as HashSet<string> ?? new(ReferenceEqualityComparer.Instance);
    private long _bytes;
    private int _mark;
    private bool _isReadOnly;
    private Action<HeapObject>? _met;

    public override bool IsReading => false;

    public static long Count(ValueMachine machine, Action<HeapObject>? met = null)
    {
        var counter = new MemoryCounter(machine) { _mark = machine.BeginMarks() + 1, _met = met };
        machine.NewMark();
        machine.Meter.Work((counter.Walk() / ObjectsStep + 1) * ObjectsStep);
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

    /// <summary>Puts a mark on every object that the program can reach.</summary>
    public static void Mark(ValueMachine machine, int mark) => new MemoryCounter(machine) { _mark = mark }.Walk();

    /// <returns>How many objects there are.</returns>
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
        objects += _texts.Count;
        _texts.Clear();
        _spareStrings = new WeakReference(_texts);
        return objects;
    }

    public override int ValidateLength(int length, int used) => length;

    public override void Visit(ref Value field)
    {
        switch (field.Ref)
        {
            case string text:
                Add(text);
                break;
            case HeapObject item when item.Mark != HeapObject.Shared && item.Mark != _mark:
                item.Mark = _mark;
                _waiting.Push(item);
                break;
        }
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

    /// <summary>Texts of one character are there once for all programs, and texts of the image belong to it.</summary>
    private void Add(string text)
    {
        if (text.Length > 1 && Machine.Program.NumberOf(text) < 0 && _texts.Add(text)) _bytes += ValueMachine.StringBytes(text.Length);
    }
}
