namespace Iridium.Vm.Values;

/// <summary>
/// A type. Built-in ones are shared by all programs and never change; their members are the library's
/// (<see cref="ILibrary.Members"/>). Those of the program hold their members in <see cref="Attributes"/>.
/// </summary>
public sealed class ClassObject : HeapObject
{
    private static readonly string[] Orders = ["__lt__", "__le__", "__gt__", "__ge__"];

    private readonly Dictionary<string, Value> _found = [];
    private Traits? _traits;
    private Shape? _openShape;
    private List<ClassObject>? _subclasses;

    /// <summary>A built-in type.</summary>
    /// <param name="name">As <c>type(x).__name__</c> gives it.</param>
    /// <param name="module">Where it can be imported from; <c>builtins</c> for what is always there.</param>
    /// <param name="base">What it derives from; null for <c>object</c> alone.</param>
    /// <param name="create">An empty object for a snapshot to fill, if its objects are <see cref="LibraryObject"/>s.</param>
    public ClassObject(
        string name, string module = "builtins", ClassObject? @base = null, Func<LibraryObject>? create = null)
        : base(new Shape(Classes.Type))
    {
        Name = name;
        QualifiedName = name;
        Module = module;
        Bases = @base is null ? [] : [@base];
        Mro = @base is null ? [this] : [this, .. @base.Mro];
        IsBuiltIn = true;
        Create = create;
        Mark = Shared;
        EmptyShape = new Shape(this);
    }

    /// <summary>A class of the program.</summary>
    /// <param name="metaclass">Its own type, mostly <c>type</c>.</param>
    /// <param name="name">As written.</param>
    /// <param name="bases">What it derives from, in order.</param>
    /// <param name="mro">The order in which members are looked for: the class itself is put in front.</param>
    /// <param name="members">What its body defined.</param>
    internal ClassObject(
        ClassObject metaclass, string name, ClassObject[] bases, ReadOnlySpan<ClassObject> mro, DictObject members)
        : base(new Shape(metaclass))
    {
        EmptyShape = new Shape(this);
        Name = name;
        QualifiedName = name;
        Module = "";
        Bases = bases;
        Mro = [this, .. mro];
        Attributes = members;
        foreach (ClassObject parent in bases)
            if (!parent.IsBuiltIn) (parent._subclasses ??= []).Add(this);
    }

    public string Name { get; internal set; }

    /// <summary>With the names of the functions and classes around it.</summary>
    public string QualifiedName { get; internal set; }

    public string Module { get; internal set; }

    /// <summary>
    /// As errors name it: types of modules in C# with their module, as CPython does, <c>collections.deque</c>.
    /// </summary>
    public string FullName => IsNativeInCPython && Module is not ("builtins" or "types") ? $"{Module}.{Name}" : Name;

    private bool IsNativeInCPython =>
        IsBuiltIn || (Module, Name) is ("collections", "defaultdict" or "OrderedDict") or ("_io", _);

    public ClassObject[] Bases { get; internal set; }

    /// <summary>The class itself, then all it derives from, in the order in which members are looked for.</summary>
    public ClassObject[] Mro { get; internal set; }

    public bool IsBuiltIn { get; }

    /// <summary>Own members of a class of the program, in the order of its body; null for a built-in one.</summary>
    public override DictObject? Attributes { get; internal set; }

    internal Func<LibraryObject>? Create { get; }

    internal Hashing Hashing => (_traits ?? FindTraits()).Hashing;

    /// <summary>Whether the program defines <c>__eq__</c> for it.</summary>
    internal bool ComparesByProgram => (_traits ?? FindTraits()).Compares;

    /// <summary>Whether the program defines <c>__lt__</c> or one of its kind for it.</summary>
    internal bool IsOrderedByProgram => (_traits ?? FindTraits()).Orders;

    /// <summary>Whether the program answers for its <c>__class__</c>, as proxies do.</summary>
    internal bool OverridesClass => !IsBuiltIn && (_traits ?? FindTraits()).OverridesClass;

    /// <summary>Whether it, or a class that it derives from, names something in <c>__slots__</c>.</summary>
    internal bool HasSlots =>
        Array.Exists(Mro, one => one.Attributes?.Get("__slots__").Ref is not (null or TupleObject { Count: 0 }));

    /// <summary>The built-in type that its objects are made as; all exceptions are made alike.</summary>
    internal ClassObject Layout => IsSubclassOf(Classes.Of(ErrorKind.BaseException))
        ? Classes.Of(ErrorKind.BaseException) : Array.Find(Mro, one => one.IsBuiltIn)!;

    /// <summary>The shape of an instance that has no attributes yet.</summary>
    internal Shape EmptyShape { get; }

    public bool IsSubclassOf(ClassObject other)
    {
        foreach (ClassObject one in Mro)
            if (one == other) return true;
        return false;
    }

    public override string ToString() => $"<class '{Name}'>";

    /// <summary>The shape of instances whose attributes lie in a dict, where nobody can remember a slot.</summary>
    internal Shape OpenShape => _openShape ??= new Shape(this, isOpen: true);

    /// <summary>The only names that instances may have as attributes, if each class that it derives from has <c>__slots__</c>.</summary>
    internal HashSet<string>? Slots { get; set; }

    /// <summary>For how many attributes a new instance has room: as many as one of them came to have.</summary>
    internal int SlotCount;

    /// <summary>Whether nothing abstract was found in it, since its members last changed.</summary>
    internal bool IsConcrete { get; set; }

    /// <summary>Classes of the program that derive from it directly; a built-in type does not know them.</summary>
    internal IReadOnlyList<ClassObject> Subclasses => _subclasses ?? [];

    internal bool Allows(string name) => !IsBuiltIn && (Slots is null || Slots.Contains(name));

    /// <summary>What was found for a name the last time, from here up the order; an unbound value if there was nothing.</summary>
    internal bool TryGetCached(string name, out Value member) => _found.TryGetValue(name, out member);

    /// <summary>No program pays for this, so it keeps few names, and short ones.</summary>
    internal Value Remember(string name, Value member) =>
        _found.Count < 256 && name.Length < 64 ? _found[name] = member : member;

    internal void InvalidateLookups()
    {
        _found.Clear();
        _found.TrimExcess();
    }

    /// <summary>Fuel for a search through all it derives from; nothing for the few that classes mostly have.</summary>
    internal long WorkToFind(string name) => Mro.Length / 16 * (8L + name.Length);

    /// <summary>Forgets subclasses that nobody reaches any more. The newest may still be in the making.</summary>
    internal void KeepSubclasses(int mark)
    {
        if (_subclasses is [.., var newest]) _subclasses.RemoveAll(one => one.Mark != mark && one != newest);
    }

    /// <summary>An empty class of the program, for a snapshot to fill.</summary>
    internal ClassObject()
        : base(new Shape(Classes.Type))
    {
        EmptyShape = new Shape(this);
        (Name, QualifiedName, Module, Bases, Mro) = ("", "", "", [], [this]);
    }

    internal override long Size => 600 + 8 * Mro.Length + HashTable.EntryBytes * (Slots?.Count ?? 0);

    internal override void Visit(IFieldVisitor fields)
    {
        (string? name, string? qualified, string? module) = (Name, QualifiedName, Module);
        fields.Visit(ref name);
        fields.Visit(ref qualified);
        fields.Visit(ref module);
        (Name, QualifiedName, Module) = (name!, qualified!, module!);
        fields.Visit(ref SlotCount);
        (Bases, Mro) = (VisitClasses(fields, Bases), VisitClasses(fields, Mro));
        IEnumerable<string>? names = fields is MemoryCounter ? Slots : Slots?.Order(StringComparer.Ordinal);
        Value[]? slots = names is null ? null : [.. names.Select(slot => (Value)slot)];
        fields.Visit(ref slots);
        if (fields.IsReading) Slots = slots is null ? null : [.. slots.Select(slot => slot.String!)];
        // Programs see their order. They keep nothing alive, so the count of memory does not come here.
        if (fields.SnapshotFormat >= 5) _subclasses = VisitClasses(fields, [.. Subclasses]) is [_, ..] some ? [.. some] : null;
        if (!fields.IsReading || fields.SnapshotFormat >= 5) return;
        foreach (ClassObject parent in Bases)
            if (!parent.IsBuiltIn) (parent._subclasses ??= []).Add(this);
    }

    private static ClassObject[] VisitClasses(IFieldVisitor fields, ClassObject[] classes)
    {
        int count = classes.Length;
        fields.Visit(ref count);
        if (fields.IsReading) classes = new ClassObject[fields.ValidateLength(count, count)];
        foreach (ref ClassObject one in classes.AsSpan()) fields.Visit(ref one!);
        return classes;
    }

    /// <summary>Forgets what was worked out from members, here and in all classes that derive from this one.</summary>
    internal void OnMembersChanged(Meter meter)
    {
        InvalidateCaches(meter);
        if (_subclasses is null) return;
        var seen = new HashSet<ClassObject>();
        long steps = 0;
        for (var waiting = new Stack<ClassObject>(_subclasses); waiting.TryPop(out ClassObject? type); steps++)
        {
            if (!seen.Add(type)) continue;
            type.InvalidateCaches(meter);
            foreach (ClassObject subclass in type.Subclasses) waiting.Push(subclass);
        }
        // A few are free.
        meter.Work(steps / 16 * 64);
    }

    private void InvalidateCaches(Meter meter)
    {
        // For the searches that fill the caches again.
        meter.Work(Mro.Length / 16 * 64);
        _traits = null;
        _found.Clear();
        IsConcrete = false;
    }

    /// <summary>
    /// A member that a class of the program defines, or an unbound value. A built-in type that comes before ends the search: it has
    /// an answer of its own.
    /// </summary>
    internal Value FindProgramMember(string name)
    {
        if (IsBuiltIn) return default;
        foreach (ClassObject @class in Mro)
        {
            // Exceptions leave equality and order to a mixin behind them.
            if (@class.IsBuiltIn && @class.IsSubclassOf(Classes.Of(ErrorKind.BaseException))) continue;
            if (@class.IsBuiltIn) break;
            if (@class.Attributes!.Get(name) is { IsBound: true } member) return member;
        }
        return default;
    }

    private Traits FindTraits()
    {
        Value hash = FindProgramMember("__hash__");
        bool changes = this == Classes.List || this == Classes.Dict || this == Classes.Set || this == Classes.ByteArray;
        Hashing hashing = hash.IsNone || changes ? Hashing.Never
            : hash.IsBound ? Hashing.ByProgram
            : !IsBuiltIn && Array.Exists(Mro, one => one is { IsBuiltIn: true, Hashing: Hashing.Never }) ? Hashing.Never
            : Hashing.Plain;
        return _traits = new Traits(
            hashing, FindProgramMember("__eq__").IsBound, Array.Exists(Orders, name => FindProgramMember(name).IsBound),
            FindProgramMember("__class__").IsBound || FindProgramMember("__getattribute__").IsBound);
    }

    private sealed record Traits(Hashing Hashing, bool Compares, bool Orders, bool OverridesClass);
}
