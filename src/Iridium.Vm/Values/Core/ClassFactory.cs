namespace Iridium.Vm.Values;

/// <summary>Creates a class from the namespace that its body defined.</summary>
internal sealed class ClassFactory(ValueMachine machine)
{
    /// <summary>Keeps the checks of the bases within what the flat <c>FuelPerClass</c> pays for.</summary>
    private const int MaxBases = 100;

    /// <summary>The length of a chain of user-defined metaclasses, which snapshots follow recursively.</summary>
    public const int MaxMetaclasses = 100;

    /// <summary>MRO searches are cached, so they cannot be metered: a restored machine has no caches.</summary>
    private const int MaxAncestors = 128;

    /// <summary>Hundreds of error messages include a class name and are built before they are charged for.</summary>
    public const int MaxNameLength = 1000;

    /// <summary>
    /// It includes the shapes and caches that the first instances fill, on which no charge may depend.
    /// </summary>
    private const int FuelPerClass = 400;

    /// <exception cref="ProgramError">The arguments do not form a valid class.</exception>
    [Bounded("FuelPerClass covers the checks of at most MaxBases bases, and the rest is charged by its size.")]
    public ClassObject Make(ClassObject metaclass, string name, TupleObject bases, DictObject body)
    {
        Heap heap = machine.Heap;
        heap.Meter.Work(FuelPerClass);
        CheckName(name);
        if (bases.Count > MaxBases)
            throw ProgramErrors.Type($"a class can have at most {MaxBases} bases");
        if (IsNestedTooDeeply(metaclass))
            throw new ProgramError(ErrorKind.RecursionError, "metaclasses are nested too deeply");
        var parents = new ClassObject[Math.Max(1, bases.Count)];
        parents[0] = Classes.Object;
        for (int index = 0; index < bases.Count; index++)
            parents[index] =
                bases[index].Ref as ClassObject
                ?? throw ProgramErrors.Type(
                    machine.Members.FindMember(bases[index], "__mro_entries__").IsBound
                        ? "type() doesn't support MRO entry resolution; use types.new_class()"
                        : "bases must be types"
                );
        foreach (ClassObject parent in parents)
        {
            if (IsFinal(parent))
                throw ProgramErrors.Type($"type '{parent.FullName}' is not an acceptable base type");
            if (!metaclass.IsSubclassOf(parent.Class) && parent.Class.IsSubclassOf(metaclass))
                metaclass = parent.Class;
        }
        if (!Array.TrueForAll(parents, parent => metaclass.IsSubclassOf(parent.Class)))
            throw ProgramErrors.Type(
                "metaclass conflict: the metaclass of a derived class must be a (non-strict) subclass of the "
                    + "metaclasses of all its bases"
            );
        if (metaclass.FindUserMember("mro").IsBound)
            throw new ProgramError(
                ErrorKind.NotImplementedError,
                "a metaclass cannot define mro() in Iridium: reorder the bases"
            );
        long inherited = parents.Sum(parent => parent.Mro.Length);
        heap.Meter.Work(
            body.End + (parents.Length == 1 ? inherited : inherited * inherited * (1 + parents.Length / 32))
        );
        if (parents.Length > 1)
        {
            heap.Meter.Work(parents.Sum(parent => (long)parent.Mro.Length * (parent.Slots?.Count ?? 0)));
            CheckLayout(parents);
        }
        heap.Meter.Take(600 + 8 * inherited);
        var members = new DictObject(heap);
        // There is room for __doc__.
        members.Reserve(heap.Meter, body.Count + 1);
        foreach (int index in body.Indexes)
            if (body.KeyAt(index).String is { } key and not "__classcell__")
                members.Set(heap, key, Wrap(key, body.ItemAt(index)));
        if (!members.Contains("__doc__"))
            members.Set(heap, "__doc__", Value.None);
        if (members.Contains("__eq__") && !members.Contains("__hash__"))
            members.Set(heap, "__hash__", Value.None);
        if (members.Get("__qualname__") is { IsBound: true } given && PlainData.Unwrap(given).String is null)
            throw ProgramErrors.Type($"type __qualname__ must be a str, not {given.TypeName}");
        ClassObject[] order = Linearize(parents);
        if (order.Length > MaxAncestors)
            throw ProgramErrors.Type($"a class can have at most {MaxAncestors} ancestors");
        var made = new ClassObject(metaclass, name, parents, order, members)
        {
            Slots = FindSlots(name, order, members),
        };
        if (members.Get("__qualname__").String is { } qualified)
        {
            made.QualifiedName = CheckName(qualified);
            members.RemoveAt(heap.Meter, members.Find("__qualname__"));
        }
        // A class statement sets the module itself. For type("Name", (), {}), use the caller's module.
        made.Module = members.Get("__module__").String ?? machine.Introspection.CallerModule;
        if (!members.Contains("__module__"))
            members.Set(heap, "__module__", made.Module);
        if (body.Get("__classcell__").Ref is CellObject cell)
            cell.Content = made;
        return made;
    }

    public static string CheckName(string name) =>
        name.Length <= MaxNameLength
            ? name
            : throw ProgramErrors.Value($"a class name can have at most {MaxNameLength} characters");

    public static bool IsNestedTooDeeply(ClassObject metaclass)
    {
        for (int level = 0; level < MaxMetaclasses && !metaclass.IsBuiltIn; level++)
            metaclass = metaclass.Class;
        return !metaclass.IsBuiltIn;
    }

    /// <summary>Whether a member has <c>__set_name__</c> or a base class overrides <c>__init_subclass__</c>.</summary>
    public static bool HasCreationHooks(ValueMachine machine, ClassObject made)
    {
        if (made.Mro.Skip(1).Any(parent => parent.Attributes?.Contains("__init_subclass__") == true))
            return true;
        DictObject members = made.Attributes!;
        foreach (int index in members.Indexes)
        {
            bool mayHaveHook = members.ItemAt(index).Ref is LibraryObject or HeapObject { Class.IsBuiltIn: false };
            if (mayHaveHook && machine.Members.FindMember(members.ItemAt(index), "__set_name__").IsBound)
                return true;
        }
        return false;
    }

    private bool IsFinal(ClassObject type) =>
        type.IsBuiltIn
        && (type.Module, type.Name) switch
        {

            ("types", not ("module" or "GenericAlias"))
            or
            ("builtins", "bool" or "range" or "slice" or "memoryview")
            or ("re", "Pattern" or "Match") => true,
            ("builtins", "object") or ("datetime", "tzinfo") => false,
            // A subclass would create plain instances, on which the native methods cannot work.
            _ => machine.Members.FindMember(type, "__new__").Ref
                == machine.Members.FindMember(Classes.Object, "__new__").Ref,
        };

    /// <summary>An object can have only one built-in layout, and slots from only one inheritance chain.</summary>
    private static void CheckLayout(ClassObject[] parents)
    {
        // A program can hide a slot for a while, so the layouts are compared by themselves.
        ClassObject layout = Classes.Object;
        ClassObject slots = Classes.Object;
        for (int index = 0; index < parents.Length; index++)
        {
            if (Array.IndexOf(parents, parents[index], index + 1) >= 0)
                throw ProgramErrors.Type($"duplicate base class {parents[index].Name}");
            layout = MoreDerived(layout, parents[index].Layout);
            slots = MoreDerived(slots, Array.Find(parents[index].Mro, AddsSlots) ?? parents[index].Layout);
        }

        static ClassObject MoreDerived(ClassObject first, ClassObject second) =>
            second.IsSubclassOf(first) ? second
            : first.IsSubclassOf(second) ? first
            : throw ProgramErrors.Type("multiple bases have instance lay-out conflict");
    }

    private static bool AddsSlots(ClassObject type) =>
        type.Slots is { } slots
        && slots.Any(name => name != "__weakref__" && type.Attributes!.Get(name).Ref is MemberObject);

    /// <summary>Wraps the methods that are implicitly class or static methods.</summary>
    private static Value Wrap(string name, Value member) =>
        member.Ref is not FunctionObject
            ? member
            : name switch
            {
                "__new__" => new MethodWrapper(member, bindsClass: false),
                "__init_subclass__" or "__class_getitem__" => new MethodWrapper(member, bindsClass: true),
                _ => member,
            };

    /// <summary>Computes the method resolution order by C3 linearization.</summary>
    [ChargedByCaller("The square of the number of inherited classes.")]
    private static ClassObject[] Linearize(ClassObject[] parents)
    {
        if (parents is [var only])
            return only.Mro;
        List<List<ClassObject>> orders = [.. parents.Select(parent => parent.Mro.ToList()), [.. parents]];
        var merged = new List<ClassObject>();
        while (true)
        {
            orders.RemoveAll(order => order.Count == 0);
            if (orders.Count == 0)
                return [.. merged];
            ClassObject? next = orders
                .Select(order => order[0])
                .FirstOrDefault(first => !orders.Exists(order => order.IndexOf(first, 1) > 0));
            if (next is null)
                throw ProgramErrors.Type(
                    $"Cannot create a consistent method resolution order (MRO) for bases {string.Join(", ",
                    parents.Select(parent => parent.Name))}"
                );
            merged.Add(next);
            foreach (List<ClassObject> order in orders)
                if (order[0] == next)
                    order.RemoveAt(0);
        }
    }

    /// <summary>Returns the attribute names that instances can have, or null if any name is allowed.</summary>
    [Bounded("AddSlot charges for each name, and a long one is rejected before it is read.")]
    private HashSet<string>? FindSlots(string type, ClassObject[] order, DictObject members)
    {
        Value slots = members.Get("__slots__");
        if (!slots.IsBound)
            return null;
        machine.Meter.Loop(order.Length);
        bool hasFixedLayout = Array.Find(order, one => one.IsBuiltIn) is { Name: "int" or "tuple" or "bytes" };
        var names = new HashSet<string>();
        foreach (string name in order.SelectMany(parent => parent.Slots ?? []))
            AddSlot(names, name);
        Value[] given =
            slots.Ref is string
                ? [slots]
                : Iteration.TryCollect(machine, slots)
                    ?? throw ProgramErrors.Type($"__slots__ must be a tuple or list of names, not '{slots.TypeName}'");
        foreach (Value slot in given)
        {
            string name = slot.String
                ?? throw ProgramErrors.Type($"__slots__ items must be strings, not '{slot.TypeName}'");
            CheckSlotLength(name);
            if (name is "" or [>= '0' and <= '9', ..] || name.AsSpan().ContainsAny(" ,.-\0"))
                throw ProgramErrors.Type("__slots__ must be identifiers");
            if (name != "__dict__" && hasFixedLayout)
                throw ProgramErrors.Type($"nonempty __slots__ not supported for subtype of '{order[0].Name}'");
            // A class with __eq__ has been given a __hash__ of None, which its slot replaces.
            if (name == "__hash__" && members.Get(name).IsNone)
                members.RemoveAt(machine.Meter, members.Find(name));
            if (members.Contains(name) && name != "__doc__")
                throw ProgramErrors.Value($"'{name}' in __slots__ conflicts with class variable");
            if (name.StartsWith("__", StringComparison.Ordinal) && !name.EndsWith("__", StringComparison.Ordinal))
            {
                machine.Meter.Take(ValueMachine.StringBytes(type.Length + name.Length));
                name = $"_{type.TrimStart('_')}{name}";
                CheckSlotLength(name);
            }
            AddSlot(names, name);
            if (name != "__dict__")
                members.Set(machine.Heap, name, machine.Meter.TakeObject(new MemberObject(name)));
        }
        bool isOpen = names.Contains("__dict__") || order.Any(parent => !parent.IsBuiltIn && parent.Slots is null);
        return isOpen ? null : names;
    }

    private static void CheckSlotLength(string name)
    {
        if (name.Length > MemberObject.MaxNameLength)
            throw ProgramErrors.Type($"a name in __slots__ can have at most {MemberObject.MaxNameLength} characters");
    }

    [Bounded("It charges for the hash, and for the entry if there is a new one.")]
    private void AddSlot(HashSet<string> names, string name)
    {
        machine.Meter.Work(1 + name.Length / 16);
        if (names.Add(name))
            machine.Meter.Take(HashTable.EntryBytes);
    }
}
