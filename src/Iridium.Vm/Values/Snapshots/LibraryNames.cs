using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Names every library object that a program can reference. Snapshots refer to functions and types by name, so they
/// stay valid when the library grows.
/// </summary>
internal sealed class LibraryNames
{
    private static readonly ConditionalWeakTable<ILibrary, LibraryNames> Known = [];

    private readonly Dictionary<HeapObject, string> _names = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, HeapObject> _objects = [];

    private LibraryNames(ILibrary library)
    {
        Add("()", TupleObject.Empty);
        foreach ((string name, ClassObject type) in Classes.ByName)
            Add($"type {name}", type);
        // Two types can share a name, such as the two kinds of range and of function. They differ in their base or in
        // their instances.
        foreach (ClassObject type in library.Members.Keys)
        {
            string ancestry = string.Join(':', type.Mro.Select(one => one.Name));
            Add($"type {type.Module}.{ancestry}{(type.Create is null ? "" : "+")}", type);
        }
        AddAll("", library.BuiltIns);
        foreach ((ClassObject type, IReadOnlyDictionary<string, Value> members) in library.Members)
        {
            bool isNamesake = Classes.ByName.GetValueOrDefault(type.Name, type) != type;
            AddAll($"{type.Module}.{type.Name}{(isNamesake ? "+" : "")}/", members);
        }
        foreach ((string module, IReadOnlyDictionary<string, Value> members) in library.Modules)
            AddAll($"{module}:", members);
    }

    public static LibraryNames Of(ILibrary library) =>
        Known.GetValue(library, static library => new LibraryNames(library));

    public string NameOf(HeapObject item) =>
        _names.TryGetValue(item, out string? name)
            ? name
            : throw new InvalidOperationException(
                $"The library has no name for {item}: a snapshot cannot refer to it."
            );

    public HeapObject? Find(string name) => _objects.GetValueOrDefault(name);

    private void AddAll(string owner, IReadOnlyDictionary<string, Value> members)
    {
        foreach ((string name, Value member) in members)
            if (member.Ref is HeapObject item)
                Add(owner + name, item);
    }

    /// <summary>An object is written under its first name but can be found by all of them.</summary>
    private void Add(string name, HeapObject item)
    {
        _names.TryAdd(item, name);
        _objects.TryAdd(name, item);
        // A class method is called through its wrapped function, and a property through its getter.
        if (item is MethodWrapper { Function.Ref: HeapObject function })
            Add($"{name}()", function);
        if (item is not PropertyObject property)
            return;
        if (property.Getter.Ref is HeapObject getter)
            Add($"{name} get", getter);
        if (property.Setter.Ref is HeapObject setter)
            Add($"{name} set", setter);
    }
}
