using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Names every library object that a program can reference. Snapshots refer to functions and types by name, so they
/// stay valid when the library grows.
/// </summary>
internal sealed class LibraryNames
{
    private static readonly ConditionalWeakTable<ILibrary, LibraryNames> Known = [];

    /// <summary>The endings of a member's own name, and of the names of the functions in it.</summary>
    private static readonly string[] Suffixes = ["", "()", " get", " set"];

    /// <summary>A name is the prefix of a table, a key of that table, and one of the <see cref="Suffixes"/>.</summary>
    private readonly List<(string Prefix, IReadOnlyDictionary<string, Value> Members)> _tables = [];

    /// <summary>The names that have been found. A restore needs only a few of them.</summary>
    private readonly ConcurrentDictionary<string, HeapObject> _objects = [];

    private LibraryNames(ILibrary library)
    {
        var types = new Dictionary<string, Value>(Classes.ByName.Count + library.Members.Count);
        foreach ((string name, ClassObject type) in Classes.ByName)
            types.Add(name, type);
        // Two types can share a name, such as the two kinds of range and of function. They differ in their base or in
        // their instances.
        foreach (ClassObject type in library.Members.Keys)
        {
            string ancestry = string.Join(':', Array.ConvertAll(type.Mro, one => one.Name));
            types.TryAdd($"{type.Module}.{ancestry}{(type.Create is null ? "" : "+")}", type);
        }
        _tables.Add(("", new Dictionary<string, Value> { ["()"] = TupleObject.Empty }));
        _tables.Add(("type ", types));
        _tables.Add(("", library.BuiltIns));
        foreach ((ClassObject type, IReadOnlyDictionary<string, Value> members) in library.Members)
        {
            bool isNamesake = Classes.ByName.GetValueOrDefault(type.Name, type) != type;
            _tables.Add(($"{type.Module}.{type.Name}{(isNamesake ? "+" : "")}/", members));
        }
        foreach ((string module, IReadOnlyDictionary<string, Value> members) in library.Modules)
            _tables.Add(($"{module}:", members));
    }

    /// <summary>An object is written under its first name but can be found by all of them.</summary>
    private Dictionary<HeapObject, string> Names => field ??= CollectNames();

    public static LibraryNames Of(ILibrary library) =>
        Known.GetValue(library, static library => new LibraryNames(library));

    public string NameOf(HeapObject item) =>
        Names.TryGetValue(item, out string? name)
            ? name
            : throw new InvalidOperationException(
                $"The library has no name for {item}: a snapshot cannot refer to it."
            );

    public HeapObject? Find(string name)
    {
        if (_objects.TryGetValue(name, out HeapObject? known))
            return known;
        foreach ((string prefix, IReadOnlyDictionary<string, Value> members) in _tables)
        {
            if (!name.StartsWith(prefix, StringComparison.Ordinal))
                continue;
            string rest = name[prefix.Length..];
            foreach (string suffix in Suffixes)
            {
                bool fits = rest.EndsWith(suffix, StringComparison.Ordinal);
                if (fits && PartOf(members.GetValueOrDefault(rest[..^suffix.Length]), suffix) is { } item)
                    return _objects[name] = item;
            }
        }
        return null;
    }

    /// <summary>A class method is called through its wrapped function, and a property through its getter.</summary>
    private static HeapObject? PartOf(Value member, string suffix) =>
        (member.Ref, suffix) switch
        {
            (HeapObject item, "") => item,
            (MethodWrapper wrapper, "()") => wrapper.Function.Ref as HeapObject,
            (PropertyObject property, " get") => property.Getter.Ref as HeapObject,
            (PropertyObject property, " set") => property.Setter.Ref as HeapObject,
            _ => null,
        };

    private Dictionary<HeapObject, string> CollectNames()
    {
        int count = _tables.Sum(table => table.Members.Count);
        var names = new Dictionary<HeapObject, string>(count, ReferenceEqualityComparer.Instance);
        foreach ((string prefix, IReadOnlyDictionary<string, Value> members) in _tables)
        foreach ((string name, Value member) in members)
        foreach (string suffix in Suffixes)
            if (PartOf(member, suffix) is { } item && !names.ContainsKey(item))
                names[item] = prefix + name + suffix;
        return names;
    }
}
