namespace Iridium.Vm.Values;

/// <summary>
/// A hidden class: maps attribute names to slots. Instances that received the same attributes in the same order share a
/// shape, so an instruction can cache the slot instead of looking up the name.
/// </summary>
internal sealed class Shape
{
    /// <summary>An instance with more attributes, or longer names, keeps them in a dict.</summary>
    private const int MaxAttributes = 64, MaxNameLength = 48;

    /// <summary>The maximum number of cached shapes per class and per program. The cache is not metered.</summary>
    private const int MaxShared = 256, MaxSharedInProgram = 32_768;

    private readonly Shape? _parent;
    private readonly string _name = "";
    private Dictionary<string, Shape>? _next;

    public Shape(ClassObject @class, bool isOpen = false)
    {
        Class = @class;
        IsOpen = isOpen;
    }

    private Shape(Shape parent, string name)
    {
        Class = parent.Class;
        _parent = parent;
        _name = name;
        Count = parent.Count + 1;
    }

    /// <remarks>
    /// <c>object</c> and <c>type</c> are created first and refer to each other. <see cref="Classes"/> completes that
    /// cycle.
    /// </remarks>
    public ClassObject Class { get; internal set; }

    /// <summary>Whether the attributes are in a dict instead of slots.</summary>
    public bool IsOpen { get; }

    public int Count { get; }

    /// <summary>On a class's empty shape, the number of shapes cached for that class.</summary>
    public int SharedCount { get; private set; }

    /// <summary>The attribute names in slot order.</summary>
    public string[] Names
    {
        get
        {
            string[] names = new string[Count];
            for (Shape shape = this; shape._parent is not null; shape = shape._parent)
                names[shape.Count - 1] = shape._name;
            return names;
        }
    }

    public bool HasRoomFor(string name) => Count < MaxAttributes && name.Length <= MaxNameLength;

    /// <summary>The slot of an attribute, or -1.</summary>
    public int Find(string name)
    {
        for (Shape shape = this; shape._parent is not null; shape = shape._parent)
            if (shape._name == name) return shape.Count - 1;
        return -1;
    }

    /// <summary>Returns the shape that results from adding an attribute.</summary>
    public Shape With(string name, Meter meter)
    {
        if (_next is not null && _next.TryGetValue(name, out Shape? known)) return known;
        var next = new Shape(this, name);
        if (Class.EmptyShape.SharedCount == MaxShared || meter.SharedShapes >= MaxSharedInProgram) return next;
        Class.EmptyShape.SharedCount++;
        meter.SharedShapes++;
        return (_next ??= [])[name] = next;
    }
}
