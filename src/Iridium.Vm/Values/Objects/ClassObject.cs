using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A Python type. Built-in types are immutable and shared by all programs, and their members come from
/// <see cref="ILibrary.Members"/>. User-defined classes keep their members in <see cref="Attributes"/>.
/// </summary>
internal sealed class ClassObject : HeapObject
{
    private static readonly (string, ClassTraits)[] TraitsByMember =
    [
        ("__hash__", ClassTraits.Hash),
        ("__eq__", ClassTraits.Equality),
        ("__ne__", ClassTraits.Inequality),
        ("__lt__", ClassTraits.Ordering),
        ("__le__", ClassTraits.Ordering),
        ("__gt__", ClassTraits.Ordering),
        ("__ge__", ClassTraits.Ordering),
        ("__class__", ClassTraits.ClassOverride),
        ("__getattribute__", ClassTraits.ClassOverride),
        ("__getattribute__", ClassTraits.GetAttribute),
        ("__bool__", ClassTraits.Truth),
        ("__len__", ClassTraits.Length),
        ("__contains__", ClassTraits.Contains),
        ("__getitem__", ClassTraits.GetItem),
        ("__setitem__", ClassTraits.SetItem),
        ("__iter__", ClassTraits.Iteration),
        ("__call__", ClassTraits.Call),
        ("__set__", ClassTraits.DataDescriptor),
        ("__delete__", ClassTraits.DataDescriptor),
    ];

    private NameMap? _found;
    private ClassTraits _traits;
    private ComparedFields.Methods? _generatedMethods;
    private Shape? _openShape;
    private List<ClassObject>? _subclasses;

    /// <summary>Creates a built-in type.</summary>
    /// <param name="name">The value of <c>type(x).__name__</c>.</param>
    /// <param name="module">The module that exports the type, or <c>builtins</c>.</param>
    /// <param name="base">The base type. Null only for <c>object</c>.</param>
    /// <param name="create">
    /// Creates an empty instance for a snapshot to fill. Required if instances are <see cref="LibraryObject"/>s.
    /// </param>
    public ClassObject(
        string name,
        string module = "builtins",
        ClassObject? @base = null,
        Func<LibraryObject>? create = null
    )
        : base(new Shape(Classes.Type))
    {
        QualifiedName = LibraryStrings.Share(name);
        Name = QualifiedName;
        Module = LibraryStrings.Share(module);
        Bases = @base is null ? [] : [@base];
        Mro = @base is null ? [this] : [this, .. @base.Mro];
        IsBuiltIn = true;
        Create = create;
        Mark = Shared;
        EmptyShape = new Shape(this);
    }

    /// <summary>Creates a user-defined class.</summary>
    /// <param name="metaclass">The metaclass, usually <c>type</c>.</param>
    /// <param name="name">The declared name.</param>
    /// <param name="bases">The base classes, in order.</param>
    /// <param name="mro">The method resolution order, without the class itself.</param>
    /// <param name="members">The members defined by the class body.</param>
    [Bounded("ClassFactory limits the numbers of bases and ancestors.")]
    internal ClassObject(
        ClassObject metaclass,
        string name,
        ClassObject[] bases,
        ReadOnlySpan<ClassObject> mro,
        DictObject members
    )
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
            if (!parent.IsBuiltIn)
                (parent._subclasses ??= []).Add(this);
    }

    [Bounded("ClassFactory.CheckName limits it.")]
    public string Name { get; internal set; }

    /// <summary>The name including enclosing functions and classes.</summary>
    [Bounded("ClassFactory.CheckName limits it.")]
    public string QualifiedName { get; internal set; }

    /// <summary>
    /// The module, for messages and for recognizing library classes. Only the member <c>__module__</c> keeps a very
    /// long name.
    /// </summary>
    [Bounded("The setter replaces a long one.")]
    public string Module
    {
        get;
        internal set => field = value.Length <= ClassFactory.MaxNameLength ? value : "...";
    }

    /// <summary>
    /// The name used in error messages. As in CPython, native types include their module: <c>collections.deque</c>.
    /// </summary>
    [Bounded("Name and Module are.")]
    public string FullName => IsNativeInCPython && Module is not ("builtins" or "types") ? $"{Module}.{Name}" : Name;

    private bool IsNativeInCPython =>
        IsBuiltIn
        || (Module, Name)
            is
                ("collections", "defaultdict" or "OrderedDict")
                or
                ("_io", _)
                or
                ("array", "array")
                or
                ("sys", "version_info" or "float_info" or "flags");

    [Bounded("ClassFactory.MaxBases limits it.")]
    public ClassObject[] Bases { get; internal set; }

    /// <summary>The method resolution order, starting with the class itself.</summary>
    [Bounded("ClassFactory.MaxAncestors limits it.")]
    public ClassObject[] Mro { get; internal set; }

    public bool IsBuiltIn { get; }

    /// <summary>The members of a user-defined class, in definition order. Null for a built-in type.</summary>
    internal override DictObject? Attributes { get; set; }

    internal Func<LibraryObject>? Create { get; }

    internal Hashing Hashing =>
        Has(ClassTraits.Unhashable) ? Hashing.Unhashable
        : !Has(ClassTraits.Hash) ? Hashing.Plain
        : Has(ClassTraits.HashByName) ? Hashing.ByName
        : Hashing.UserDefined;

    /// <summary>The members of a built-in type, including inherited ones, once they have been looked up.</summary>
    internal LibraryIndex.TypeMembers? BuiltInMembers;

    /// <summary>How the class creates instances, if that has been determined since its members last changed.</summary>
    internal Instantiation Instantiation;

    /// <summary>The <c>__init__</c> that belongs to <see cref="Instantiation"/>, or null if it is built in.</summary>
    internal FunctionObject? Initializer;

    /// <summary>
    /// The <c>__init__</c> if a call is known to do nothing else but create a plain instance; otherwise null.
    /// </summary>
    internal FunctionObject? DirectInitializer =>
        Instantiation == Instantiation.Object && IsConcrete && IsCalledPlainly ? Initializer : null;

    /// <summary>The shortcut of <see cref="Initializer"/> or, if there is none, of <c>__new__</c>.</summary>
    internal CallShortcut? Shortcut;

    /// <summary>Whether the metaclass has no say in calls of this class.</summary>
    internal bool IsCalledPlainly => Class.IsBuiltIn || !Class.Has(ClassTraits.Call);

    /// <summary>Whether the class has at least one of the traits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool Has(ClassTraits traits) => ((_traits != 0 ? _traits : FindTraits()) & traits) != 0;

    /// <summary>Whether the class has a user-defined <c>__eq__</c>.</summary>
    internal bool HasUserEquality => Has(ClassTraits.Equality);

    /// <summary>Whether the class has a user-defined <c>__lt__</c> or another ordering method.</summary>
    internal bool HasUserOrdering => Has(ClassTraits.Ordering);

    /// <summary>Whether the class overrides <c>__class__</c>, as proxies do.</summary>
    internal bool OverridesClass
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => !IsBuiltIn && Has(ClassTraits.ClassOverride);
    }

    /// <summary>Whether the class or an ancestor has nonempty <c>__slots__</c>.</summary>
    internal bool HasSlots =>
        Array.Exists(Mro, one => one.Attributes?.Get("__slots__").Ref is not (null or TupleObject { Count: 0 }));

    /// <summary>
    /// The built-in type that determines how instances are represented. All exceptions share one layout.
    /// </summary>
    internal ClassObject Layout =>
        IsSubclassOf(Classes.Of(ErrorKind.BaseException))
            ? Classes.Of(ErrorKind.BaseException)
            : Array.Find(Mro, one => one.IsBuiltIn)!;

    /// <summary>The shape of an instance that has no attributes yet.</summary>
    internal Shape EmptyShape { get; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsSubclassOf(ClassObject other)
    {
        foreach (ClassObject one in Mro)
            if (one == other)
                return true;
        return false;
    }

    public override string ToString() => $"<class '{Name}'>";

    /// <summary>The shape of instances whose attributes are in a dict, so that slots cannot be cached.</summary>
    internal Shape OpenShape => _openShape ??= new Shape(this, isOpen: true);

    /// <summary>The only attribute names that instances can have, if every ancestor defines <c>__slots__</c>.</summary>
    internal HashSet<string>? Slots { get; set; }

    /// <summary>The number of attribute slots to preallocate, based on earlier instances.</summary>
    internal int SlotCount;

    /// <summary>Whether the class was found to have no abstract members since its members last changed.</summary>
    internal bool IsConcrete { get; set; }

    /// <summary>The direct user-defined subclasses. Built-in types do not track theirs.</summary>
    internal IReadOnlyList<ClassObject> Subclasses => _subclasses ?? [];

    internal bool Allows(string name) => !IsBuiltIn && (Slots is null || Slots.Contains(name));

    /// <summary>Gets the cached result of looking up a name along the MRO. An unbound value records a miss.</summary>
    internal bool TryGetCached(string name, out Value member)
    {
        member = default;
        return _found is not null && _found.TryGet(name, out member);
    }

    /// <summary>Caches a lookup. The cache is not metered, so it holds only a few short names.</summary>
    internal Value Cache(string name, Value member)
    {
        // A full cache starts again, because one instruction can look the same name up several times.
        if (name.Length < 64 && (_found is not { Count: < 256 } || !_found.TryAdd(name, member)))
            (_found = new NameMap()).TryAdd(name, member);
        return member;
    }

    /// <summary>
    /// What the library has derived from lookups in this class. It is dropped when the class's members change.
    /// </summary>
    internal object? LibraryCache;

    internal ComparedFields.Methods GeneratedMethods => _generatedMethods ??= new ComparedFields.Methods(this);

    internal void InvalidateLookups() => _found = null;

    /// <summary>
    /// Drops the caches that hold heap objects. No count includes them, because no charge may depend on a cache.
    /// </summary>
    internal void DropCaches()
    {
        LibraryCache = null;
        _generatedMethods = null;
        Instantiation = default;
        Shortcut = null;
    }

    /// <summary>Whether the class has a user-defined <c>__ne__</c>.</summary>
    internal bool DefinesUnequal => !IsBuiltIn && Has(ClassTraits.Inequality);

    /// <summary>Removes unreachable subclasses. The newest one might still be under construction.</summary>
    internal void KeepSubclasses(int mark)
    {
        if (_subclasses is [.., var newest])
            _subclasses.RemoveAll(one => one.Mark != mark && one != newest);
    }

    /// <summary>Adds this class to the subclasses of its bases, after an upgrade has replaced them.</summary>
    [ChargedByCaller("The number of subclasses of each base.")]
    internal void JoinBases()
    {
        foreach (ClassObject parent in Bases)
            if (!parent.IsBuiltIn && !parent.Subclasses.Contains(this))
                (parent._subclasses ??= []).Add(this);
    }

    /// <summary>Removes this class from the subclasses of its bases.</summary>
    internal void LeaveBases()
    {
        foreach (ClassObject parent in Bases)
            parent._subclasses?.Remove(this);
    }

    /// <summary>Creates an empty user-defined class for a snapshot to fill.</summary>
    internal ClassObject()
        : base(new Shape(Classes.Type))
    {
        EmptyShape = new Shape(this);
        Name = "";
        QualifiedName = "";
        Module = "";
        Bases = [];
        Mro = [this];
    }

    internal override long Size => 600 + 8 * Mro.Length + HashTable.EntryBytes * (Slots?.Count ?? 0);

    internal override void Visit(IFieldVisitor fields)
    {
        string? name = Name;
        string? qualified = QualifiedName;
        string? module = Module;
        fields.Visit(ref name);
        fields.Visit(ref qualified);
        fields.Visit(ref module);
        Name = name!;
        QualifiedName = qualified!;
        Module = module!;
        fields.Visit(ref SlotCount);
        Bases = VisitClasses(fields, Bases);
        Mro = VisitClasses(fields, Mro);
        IEnumerable<string>? names = fields is MemoryCounter ? Slots : Slots?.Order(StringComparer.Ordinal);
        Value[]? slots = names is null ? null : [.. names.Select(slot => (Value)slot)];
        fields.Visit(ref slots);
        if (fields.IsReading)
            Slots = slots is null ? null : [.. slots.Select(slot => slot.String!)];
        // KeepSubclasses keeps the newest one even if it is unreachable, and what is kept must be counted.
        if (fields is MemoryCounter && _subclasses is [.., var newest])
            fields.Visit(ref newest);
        // Programs can observe the order of subclasses. The references are weak, so memory counting skips them.
        if (fields.IsSnapshot)
            _subclasses = VisitClasses(fields, [.. Subclasses]) is [_, ..] some ? [.. some] : null;
    }

    private static ClassObject[] VisitClasses(IFieldVisitor fields, ClassObject[] classes)
    {
        int count = fields.Visit(classes.Length);
        if (fields.IsReading)
            classes = new ClassObject[fields.ValidateLength(count, count)];
        foreach (ref ClassObject one in classes.AsSpan())
            fields.Visit(ref one!);
        return classes;
    }

    /// <summary>Invalidates everything derived from members, in this class and all its subclasses.</summary>
    /// <param name="meter">Is charged for each class.</param>
    /// <param name="name">The member that has changed.</param>
    [Bounded("Each class that is queued is charged for when it is taken from the queue.")]
    internal void OnMembersChanged(Meter meter, string name)
    {
        bool isSpecial = name is ['_', '_', .., '_', '_'];
        InvalidateCaches(meter, isSpecial);
        if (_subclasses is null)
            return;
        meter.Work(4);
        var seen = new HashSet<ClassObject>();
        for (var waiting = new Stack<ClassObject>(_subclasses); waiting.TryPop(out ClassObject? type); )
        {
            meter.Work(8);
            if (!seen.Add(type))
                continue;
            type.InvalidateCaches(meter, isSpecial);
            foreach (ClassObject subclass in type.Subclasses)
                waiting.Push(subclass);
        }
    }

    private void InvalidateCaches(Meter meter, bool isSpecial)
    {
        _found = null;
        LibraryCache = null;
        _generatedMethods = null;
        // Only special members decide the rest, so a counter in a class does not slow down its instances.
        if (!isSpecial)
            return;
        meter.Work(4 * Mro.Length);
        _traits = default;
        Instantiation = default;
        Initializer = null;
        Shortcut = null;
        IsConcrete = false;
    }

    /// <summary>
    /// Finds a user-defined member, or returns an unbound value. A built-in type earlier in the MRO ends the search
    /// because it has its own implementation.
    /// </summary>
    internal Value FindUserMember(string name)
    {
        if (IsBuiltIn)
            return default;
        foreach (ClassObject @class in Mro)
        {
            // Exceptions defer equality and ordering to a mixin later in the MRO.
            if (@class.IsBuiltIn && @class.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
                continue;
            if (@class.IsBuiltIn)
                break;
            if (@class.Attributes!.Get(name) is { IsBound: true } member)
                return member;
        }
        return default;
    }

    private bool IsInAnyUserClass(string name)
    {
        foreach (ClassObject @class in Mro)
            if (@class.Attributes?.Contains(name) == true)
                return true;
        return false;
    }

    private ClassTraits FindTraits()
    {
        Value hash = FindUserMember("__hash__");
        bool changes = this == Classes.List || this == Classes.Dict || this == Classes.Set || this == Classes.ByteArray;
        bool isUnhashable =
            hash.IsNone
            || changes
            || !hash.IsBound
                && !IsBuiltIn
                && Array.Exists(Mro, one => one is { IsBuiltIn: true, Hashing: Hashing.Unhashable });
        ClassTraits traits = ClassTraits.Known | (isUnhashable ? ClassTraits.Unhashable : 0);
        // A built-in base may lack __bool__ and __len__, so a mixin behind it can supply them.
        foreach ((string name, ClassTraits trait) in IsBuiltIn ? [] : TraitsByMember)
            if (IsInAnyUserClass(name) && (MayComeFromMixin(trait) || FindUserMember(name).IsBound))
                traits |= trait;
        if (
            hash.Ref is FunctionObject { Code.QualifiedName: "Enum.__hash__" } function
            && function.Body.Program.Modules[function.Code.Module].IsLibrary
        )
            traits |= ClassTraits.HashByName;
        return _traits = traits;
    }

    private static bool MayComeFromMixin(ClassTraits trait) =>
        trait
            is ClassTraits.Call
                or ClassTraits.Truth
                or ClassTraits.Length
                or ClassTraits.DataDescriptor
                or ClassTraits.GetAttribute;
}
