using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// What CPython has and this library lacks, within the modules that are here. Nobody writes <c>Gaps.txt</c>: a test asks the
/// library for all that CPython has. A row is a module or class, then members, <c>cast</c>, and keywords,
/// <c>tobytes(order=)</c>. The row <c>decimal.*</c> has those methods of a module whose names nothing else in the library has.
/// </summary>
internal static class Gaps
{
    /// <summary>Ends the text of an error at run time, which else would read like a mistake of the program.</summary>
    public const string Note = " (Python has it, but it is not available in Iridium)";

    private static readonly Dictionary<string, List<string>> Owners = Read();

    /// <summary>The modules and classes that lack a member.</summary>
    public static IReadOnlyList<string> OwnersOf(string member) =>
        Owners.TryGetValue(member, out List<string>? owners) ? owners : Array.Empty<string>();

    public static bool Has(string owner, string member) => OwnersOf(member).Contains(owner);

    public static bool HasAttribute(Value target, string name)
    {
        if (target.Ref is ModuleObject module) return Has(module.Name, name);
        ClassObject[] types = (target.Ref as ClassObject ?? Classes.Of(target)).Mro;
        // Many classes are defined in another module than the one that offers them.
        return OwnersOf(name).Any(owner => types.Any(type => type.Module != "__main__" && IsCalled(owner, type.Name)));
    }

    /// <param name="function">Its qualified name.</param>
    public static bool HasKeyword(string function, string keyword) => function.Split('.') switch
    {
        [var type, "__init__" or "__new__"] => OwnersOf($"{type}({keyword}=)").Count > 0,
        [var type, var method] => OwnersOf($"{method}({keyword}=)").Any(owner => IsCalled(owner, type)),
        _ => OwnersOf($"{function}({keyword}=)").Count > 0,
    };

    private static bool IsCalled(string owner, string name) => owner.AsSpan(owner.LastIndexOf('.') + 1).SequenceEqual(name);

    private static Dictionary<string, List<string>> Read()
    {
        var all = new Dictionary<string, List<string>>();
        using var reader = new StreamReader(typeof(Gaps).Assembly.GetManifestResourceStream("Gaps.txt")!);
        while (reader.ReadLine()?.Split(' ') is [var owner, .. var members])
        {
            foreach (string member in members)
            {
                if (!all.TryGetValue(member, out List<string>? owners)) all[member] = owners = [];
                owners.Add(owner);
            }
        }
        return all;
    }
}
