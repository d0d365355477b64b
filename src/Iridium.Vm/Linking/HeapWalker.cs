using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Finds the objects that a snapshot would contain, from roots that are added one at a time. It goes breadth first and
/// remembers how it got to each object. The machine must not run while a walker is in use.
/// </summary>
internal sealed class HeapWalker : ObjectVisitor
{
    private readonly List<HeapObject> _objects = [];
    private readonly List<int> _parents = [];
    private readonly int _firstMark;
    private int _visited;
    private int _current = -1;

    public HeapWalker(ValueMachine machine)
        : base(machine)
    {
        IsSnapshot = true;
        _firstMark = machine.Marks.BeginTraversal();
    }

    /// <summary>The objects found so far.</summary>
    public IReadOnlyList<HeapObject> Objects => _objects;

    /// <summary>Receives each function that an object refers to, and whether the object can still run it.</summary>
    public Action<FunctionBody, bool>? OnFunction { get; init; }

    /// <summary>Decides which objects are not entered. Pass them to <see cref="Enter"/> later.</summary>
    public Predicate<HeapObject>? StopsAt { get; set; }

    public void Add(Value root) => Visit(ref root);

    /// <summary>Visits everything that the roots reach.</summary>
    public void Walk()
    {
        while (_visited < _objects.Count)
        {
            HeapObject item = _objects[_visited++];
            if (StopsAt?.Invoke(item) != true)
                Enter(item);
        }
    }

    public void Enter(HeapObject item)
    {
        _current = IndexOf(item);
        item.Visit(this);
        if (!item.Class.IsBuiltIn)
            Add(item.Class);
        if (item is not InstanceObject && item.Attributes is { } attributes)
            Add(attributes);
        _current = -1;
    }

    /// <summary>Returns the position of an object in <see cref="Objects"/>, or -1.</summary>
    public int IndexOf(HeapObject item) => item.Mark > _firstMark ? item.Mark - _firstMark - 1 : -1;

    /// <summary>Returns the objects from a root to an object that was found, inclusive.</summary>
    public List<HeapObject> PathTo(HeapObject item)
    {
        var path = new List<HeapObject>();
        for (int index = IndexOf(item); index >= 0; index = _parents[index])
            path.Add(_objects[index]);
        path.Reverse();
        return path;
    }

    public override void Visit(ref Value field)
    {
        if (field.Ref is not HeapObject item || item.Mark == HeapObject.Shared || item.Mark > _firstMark)
            return;
        item.Mark = Machine.Marks.Next();
        _objects.Add(item);
        _parents.Add(_current);
    }

    public override void Visit(ref FunctionBody field) =>
        Report(field, _current >= 0 && _objects[_current] is FunctionObject or GeneratorObject { IsCompleted: false });

    public override void VisitTracedFunction(ref int number) => Report(Machine.Program.Functions[number], false);

    /// <summary>A unit of code is in no image, and travels with the objects that refer to it.</summary>
    private void Report(FunctionBody function, bool canRun)
    {
        if (function.Code.Unit is null)
            OnFunction?.Invoke(function, canRun);
    }
}
