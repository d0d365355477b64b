namespace Iridium.Vm.Values;

/// <summary>
/// A hidden class: maps attribute names to slots. Instances that received the same attributes in the same order share a
/// shape, so an instruction can cache the slot instead of looking up the name.
/// </summary>
[Bounded("A shape has at most MaxAttributes names of MaxNameLength characters, and MaxShared successors.")]
internal sealed class Shape
{
    /// <summary>An instance with more attributes, or longer names, keeps them in a dict.</summary>
    private const int MaxAttributes = 64,
        MaxNameLength = 48;

    /// <summary>The maximum number of cached shapes per class and per program. The cache is not metered.</summary>
    private const int MaxShared = 256,
        MaxSharedInProgram = 32_768;

    /// <summary>
    /// The first <see cref="Count"/> are this shape's. A shape shares the array with its first successor and holds no
    /// link to its predecessor, so an object with a shape of its own keeps one shape alive, and not one for each
    /// attribute.
    /// </summary>
    private readonly string?[] _names = [];

    /// <summary>
    /// The only successor, or a dictionary of them by name. Most shapes have one, and a dictionary is several times
    /// their size.
    /// </summary>
    private object? _next;

    public Shape(ClassObject @class, bool isOpen = false)
    {
        Class = @class;
        IsOpen = isOpen;
    }

    private Shape(Shape parent, string name)
    {
        Class = parent.Class;
        Count = parent.Count + 1;
        _names = parent._names;
        if (_names.Length < Count || _names[parent.Count] is not null)
        {
            _names = new string?[System.Numerics.BitOperations.RoundUpToPowerOf2((uint)Count)];
            Array.Copy(parent._names, _names, parent.Count);
        }
        _names[parent.Count] = name;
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
    public short SharedCount { get; private set; }

    /// <summary>The attribute names in slot order.</summary>
    public string[] Names => _names[..Count]!;

    public bool HasRoomFor(string name) => Count < MaxAttributes && name.Length <= MaxNameLength;

    /// <summary>The slot of an attribute, or -1.</summary>
    public int Find(string name)
    {
        for (int slot = Count - 1; slot >= 0; slot--)
            if (FastPaths.AreEqual(_names[slot]!, name))
                return slot;
        return -1;
    }

    /// <summary>Whether an attribute is in that slot.</summary>
    public bool HasAt(int slot, string name) => (uint)slot < (uint)Count && _names[slot] == name;

    /// <summary>Returns the shape that results from adding an attribute.</summary>
    public Shape With(string name, Heap heap)
    {
        if (_next is Shape only && only._names[Count] == name)
            return only;
        if (_next is Dictionary<string, Shape> several && several.TryGetValue(name, out Shape? known))
            return known;
        var next = new Shape(this, name);
        if (Class.EmptyShape.SharedCount == MaxShared || heap.Caches.SharedShapes >= MaxSharedInProgram)
            return next;
        Class.EmptyShape.SharedCount++;
        heap.Caches.SharedShapes++;
        if (_next is Shape first)
            _next = new Dictionary<string, Shape> { [first._names[Count]!] = first };
        if (_next is Dictionary<string, Shape> successors)
            successors[name] = next;
        else
            _next = next;
        return next;
    }
}
