using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>The members of built-in types, including inherited ones. Computed once per library.</summary>
[Bounded("It holds only the library's tables, and builds each once.")]
internal sealed class LibraryIndex
{
    private static readonly ConditionalWeakTable<ILibrary, LibraryIndex> Known = [];

    private readonly ILibrary _library;
    private readonly NameMap _builtIns;
    private readonly ConcurrentDictionary<ClassObject, Dictionary<string, Value>> _members = [];

    private LibraryIndex(ILibrary library)
    {
        _library = library;
        _builtIns = MapOf(library.BuiltIns);
        // Errors and snapshots identify a function by its owner.
        foreach ((ClassObject type, IReadOnlyDictionary<string, Value> members) in library.Members)
            Own(type.Name, members);
        foreach (IReadOnlyDictionary<string, Value> members in library.Members.Values)
        foreach (Value member in members.Values)
            if (member.Ref is NativeFunction { Name: not "__new__" } method)
                method.IsMethod = true;
        SetReceivers(library);
        SetFastPath(library.Members.GetValueOrDefault(Classes.List), "append", FastPath.ListAppend);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Dict), "get", FastPath.DictGet);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Set), "add", FastPath.SetAdd);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Str), "__new__", FastPath.NewString);
        SetFastPath(
            library.Members.GetValueOrDefault(Classes.Of(ErrorKind.BaseException)),
            "__new__",
            FastPath.NewException
        );
        SetFastPath(library.Members.GetValueOrDefault(Classes.List), "pop", FastPath.ListPop);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Int), "__new__", FastPath.NewInteger);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Range), "__new__", FastPath.NewRange);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Type), "__new__", FastPath.TypeOf);
        SetFastPath(library.Members.GetValueOrDefault(Classes.Super), "__new__", FastPath.NewSuper);
        SetFastPath(library.BuiltIns, "abs", FastPath.Absolute);
        SetFastPath(library.BuiltIns, "min", FastPath.Minimum);
        SetFastPath(library.BuiltIns, "max", FastPath.Maximum);
        SetFastPath(library.BuiltIns, "next", FastPath.Next);
        SetFastPath(library.BuiltIns, "getattr", FastPath.GetAttribute);
        SetFastPath(library.BuiltIns, "hasattr", FastPath.HasAttribute);
        SetFastPath(library.BuiltIns, "hash", FastPath.Hash);
        SetFastPath(library.BuiltIns, "_hasher", FastPath.Hasher);
        SetFastPath(library.BuiltIns, "_find_key", FastPath.FindKey);
        SetFastPath(library.BuiltIns, "_get_name", FastPath.GetName);
        SetFastPath(library.BuiltIns, "len", FastPath.Length);
        SetFastPath(library.BuiltIns, "isinstance", FastPath.IsInstance);
        foreach ((string module, IReadOnlyDictionary<string, Value> members) in library.Modules)
            Own(module, members);
    }

    /// <summary>A method listed by several types accepts their common base type as its receiver.</summary>
    private static void SetReceivers(ILibrary library)
    {
        var receivers = new Dictionary<NativeFunction, ClassObject>(library.Members.Values.Sum(own => own.Count));
        foreach ((ClassObject type, IReadOnlyDictionary<string, Value> members) in library.Members)
        {
            foreach (Value member in members.Values)
            {
                Value function = member.Ref is MethodWrapper { BindsClass: true } wrapper ? wrapper.Function : member;
                if (function.Ref is not NativeFunction { Parameters.Names: ["self" or "cls", ..] } method)
                    continue;
                receivers[method] = receivers.TryGetValue(method, out ClassObject? other)
                    ? Array.Find(type.Mro, other.IsSubclassOf)!
                    : type;
            }
        }
        foreach ((NativeFunction method, ClassObject type) in receivers)
            method.Receiver = type == Classes.Object ? null : type;
    }

    private static void SetFastPath(IReadOnlyDictionary<string, Value>? members, string name, FastPath fastPath)
    {
        if (members?.GetValueOrDefault(name).Ref is NativeFunction function)
            function.FastPath = fastPath;
    }

    private static void Own(string owner, IReadOnlyDictionary<string, Value> members)
    {
        foreach (Value member in members.Values)
            if (member.Ref is NativeFunction { Owner: "" } function)
                function.Owner = owner;
    }

    public static LibraryIndex Of(ILibrary library) =>
        Known.GetValue(library, static library => new LibraryIndex(library));

    /// <summary>Finds a member of a built-in type or its bases, or returns an unbound value.</summary>
    public Value Find(ClassObject type, string name)
    {
        NameMap members = MembersOf(type).Members;
        return members.TryGet(name, out Value member) || !members.IsIncomplete
            ? member
            : Of(type).GetValueOrDefault(name);
    }

    /// <summary>
    /// Returns the method that a binary operator calls first on a built-in type, if it has exactly two parameters.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public (NativeFunction? Method, ReturnKind Kind) OperatorOf(ClassObject type, Opcode operation, bool isInPlace)
    {
        TypeMembers members = MembersOf(type);
        return (members.Operators ??= FindOperators(type))[2 * (operation - Opcode.Addv) + (isInPlace ? 1 : 0)];
    }

    private (NativeFunction?, ReturnKind)[] FindOperators(ClassObject type)
    {
        var operators = new (NativeFunction?, ReturnKind)[2 * (Opcode.Addiv - Opcode.Addv)];
        for (int index = 0; index < operators.Length; index++)
        {
            OperatorNames names = OperatorNames.Of((Opcode)((int)Opcode.Addv + index / 2));
            bool isInPlace = index % 2 == 1 && Find(type, names.InPlace).IsBound;
            // Adding to a total has its own rules.
            if (type == RunningTotal.Type)
                continue;
            Value member = Find(type, isInPlace ? names.InPlace : names.Method);
            if (
                member.Ref is NativeFunction { IsMethod: true, ParameterCount: 2 } method
                && method.NeedsOnlyDefaults(2, 2)
            )
                operators[index] = (method, isInPlace ? ReturnKind.InPlace : ReturnKind.Operator);
        }
        return operators;
    }

    /// <summary>Finds a built-in function or type, or returns an unbound value.</summary>
    public Value FindBuiltIn(string name) =>
        _builtIns.TryGet(name, out Value value) ? value : _library.BuiltIns.GetValueOrDefault(name);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public TypeMembers MembersOf(ClassObject type) =>
        type.BuiltInMembers is { } known && known.Index == this ? known : Attach(type);

    private TypeMembers Attach(ClassObject type) =>
        type.BuiltInMembers = new TypeMembers(
            this,
            MapOf(Of(type)),
            Of(type).GetValueOrDefault("__new__").Ref as NativeFunction
        );

    private static NameMap MapOf(IReadOnlyDictionary<string, Value> members)
    {
        var map = new NameMap(members.Count + 4);
        foreach ((string name, Value member) in members)
            map.TryAdd(name, member);
        return map;
    }

    /// <summary>A built-in type's members in one library. Types are shared by all libraries of a process.</summary>
    internal sealed record TypeMembers(LibraryIndex Index, NameMap Members, NativeFunction? Maker)
    {
        /// <summary>
        /// For each binary operator, its method and that of its augmented assignment. Null until first use.
        /// </summary>
        public (NativeFunction?, ReturnKind)[]? Operators { get; set; }
    }

    public IReadOnlyDictionary<string, Value> Of(ClassObject type) =>
        _members.TryGetValue(type, out Dictionary<string, Value>? members)
            ? members
            : _members.GetOrAdd(type, Collect(type));

    private Dictionary<string, Value> Collect(ClassObject type)
    {
        var members = new Dictionary<string, Value>();
        foreach (ClassObject one in type.Mro)
        {
            if (!_library.Members.TryGetValue(one, out IReadOnlyDictionary<string, Value>? own))
                continue;
            foreach ((string name, Value member) in own)
                members.TryAdd(name, member);
        }
        return members;
    }
}
