using System.Collections;

namespace Iridium.Vm.Values;

/// <summary>
/// The members of a module or built-in type, written as a collection initializer: <c>new() { { "pi", Math.PI }, {
/// "sqrt", "x, /", Sqrt } }</c>.
/// </summary>
internal sealed class MemberTable : IEnumerable<KeyValuePair<string, Value>>
{
    private readonly Dictionary<string, Value> _members = [];

    public IReadOnlyDictionary<string, Value> Members => _members;

    [Bounded("It builds the library's static tables.")]
    public void Add(string name, Value value)
    {
        if (value.Ref is HeapObject item)
            item.Mark = HeapObject.Shared;
        _members.Add(LibraryStrings.Share(name), value.String is { } text ? LibraryStrings.Share(text) : value);
    }

    /// <summary>Adds a function. See <see cref="NativeFunction"/> for the parameter syntax.</summary>
    [Bounded("It builds the library's static tables.")]
    public void Add(string name, string parameters, Native code) =>
        _members.Add(LibraryStrings.Share(name), new NativeFunction(name, parameters, code));

    /// <summary>Adds a read-only instance attribute.</summary>
    public void Add(string name, Native getter) =>
        Add(name, new PropertyObject(new NativeFunction(name, "self, /", getter), Value.None, Value.None, Value.None));

    /// <summary>Adds a writable instance attribute. The setter receives the object and the value.</summary>
    public void Add(string name, Native getter, Native setter) =>
        Add(
            name,
            new PropertyObject(
                new NativeFunction(name, "self, /", getter),
                new NativeFunction(name, "self, value, /", setter),
                Value.None,
                Value.None
            )
        );

    /// <summary>Adds a class method, such as <c>datetime.fromisoformat</c>.</summary>
    public void AddClassMethod(string name, string parameters, Native code) =>
        Add(name, new MethodWrapper(new NativeFunction(name, parameters, code), bindsClass: true));

    public void AddStaticMethod(string name, string parameters, Native code) =>
        Add(name, new MethodWrapper(new NativeFunction(name, parameters, code), bindsClass: false));

    public IEnumerator<KeyValuePair<string, Value>> GetEnumerator() => _members.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
