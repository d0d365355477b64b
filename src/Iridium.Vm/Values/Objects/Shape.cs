namespace Iridium.Vm.Values;

/// <summary>
/// Which attributes an instance has, and in which slots: instances that got the same attributes in the same order share one,
/// so that an instruction which has met a shape knows the slot without looking for the name.
/// </summary>
internal sealed class Shape
{
    /// <summary>An instance with more attributes, or longer names, keeps them in a dict.</summary>
    private const int MaxAttributes = 64, MaxNameLength = 48;

    /// <summary>How many a class remembers, and all of a program: no program pays for them.</summary>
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

    /// <remarks><c>object</c> and <c>type</c> come first and refer to one another; <see cref="Classes"/> ties that knot.</remarks>
    public ClassObject Class { get; internal set; }

    /// <summary>Whether the attributes lie in a dict instead.</summary>
    public bool IsOpen { get; }

    public int Count { get; }

    /// <summary>Of the empty shape of a class: how many others it remembers.</summary>
    public int SharedCount { get; private set; }

    /// <summary>The names, in the order of the slots.</summary>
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

    /// <summary>The shape of an instance of this one that gets another attribute.</summary>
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
