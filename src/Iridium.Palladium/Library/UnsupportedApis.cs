using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The CPython APIs that the supported modules lack. A test generates <c>UnsupportedApis.txt</c> by probing the library
/// for everything that CPython and the HTTP clients' originals have. Each row has a module or class followed by
/// members, such as <c>cast</c>, and keywords, such as <c>tobytes(order=)</c>. A row such as <c>decimal.*</c> lists a
/// module's methods whose names occur nowhere else in the library.
/// </summary>
internal static class UnsupportedApis
{
    /// <summary>The suffix for a run-time error that would otherwise look like a mistake in the program.</summary>
    public const string Note = " (Python has it, but it is not available in Iridium)";

    /// <summary>Library classes come last in the MRO, and the search is not metered.</summary>
    private const int MaxAncestors = 6;

    /// <summary>No class of the library has a longer name, and hashing one is not metered.</summary>
    private const int MaxClassNameLength = 64;

    private static readonly Dictionary<string, List<string>> Owners = Read();

    /// <summary>
    /// Used at run time, where many classes report a different module from the one that exports them.
    /// </summary>
    private static readonly Lazy<HashSet<(string Owner, string Member)>> ByLastName = new(() =>
        [.. Owners.SelectMany(gap => gap.Value.Select(owner => (owner.Split('.')[^1], gap.Key)))]
    );

    /// <summary>The modules and classes that lack a member.</summary>
    public static IReadOnlyList<string> OwnersOf(string member) =>
        Owners.TryGetValue(member, out List<string>? owners) ? owners : Array.Empty<string>();

    public static bool Has(string owner, string member) => OwnersOf(member).Contains(owner);

    public static bool HasAttribute(Value target, string name)
    {
        if (target.Ref is ModuleObject module)
            return Has(module.Name, name);
        if (!Owners.ContainsKey(name))
            return false;
        ClassObject[] types = (target.Ref as ClassObject ?? Classes.Of(target)).Mro;
        foreach (ClassObject type in types.AsSpan(Math.Max(0, types.Length - MaxAncestors)))
        {
            bool isKnown =
                type is { Module: not "__main__", Name.Length: <= MaxClassNameLength }
                && ByLastName.Value.Contains((type.Name, name));
            if (isKnown)
                return true;
        }
        return false;
    }

    /// <param name="function">Its qualified name.</param>
    [Bounded("StandardLibrary.NoteOnKeyword skips long names.")]
    public static bool HasKeyword(string function, string keyword) =>
        function.Split('.') switch
        {
            [var type, "__init__" or "__new__"] => OwnersOf($"{type}({keyword}=)").Count > 0,
            [var type, var method] => ByLastName.Value.Contains((type, $"{method}({keyword}=)")),
            _ => OwnersOf($"{function}({keyword}=)").Count > 0,
        };

    [Bounded("It builds a static table.")]
    private static Dictionary<string, List<string>> Read()
    {
        var all = new Dictionary<string, List<string>>();
        using var reader = new StreamReader(
            typeof(UnsupportedApis).Assembly.GetManifestResourceStream("UnsupportedApis.txt")!
        );
        while (reader.ReadLine()?.Split(' ') is [var owner, .. var members])
        {
            foreach (string member in members)
                all.GetOrAdd(member, _ => []).Add(owner);
        }
        return all;
    }
}
