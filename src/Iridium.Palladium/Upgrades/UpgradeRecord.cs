using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// What a program remembers of its earlier upgrades. It is part of the program's state, and takes no space while it is
/// empty.
/// </summary>
internal sealed class UpgradeRecord(ValueMachine machine)
{
    /// <summary>Holds the values for <c>old</c> during an upgrade, so that they are copied and counted.</summary>
    public const string OldVariables = "<old>";

    private static readonly string[] Names = ["<migrations>", "<set aside>", "<retained>"];

    private readonly Dictionary<string, Value>[] _tables = Array.ConvertAll(Names, name =>
        DictObject.NamedIn(machine.Singletons?.Get(name).Ref as DictObject).ToDictionary()
    );

    /// <summary>
    /// The migrations that count as done although the current version does not have them. The values mean nothing.
    /// </summary>
    public Dictionary<string, Value> Migrations => _tables[0];

    /// <summary>
    /// The changed variables that the current version does not bind, by <see cref="UpgradeLink.KeyOf"/>.
    /// </summary>
    public Dictionary<string, Value> SetAside => _tables[1];

    /// <summary>
    /// For each removed name that was not state and is kept for old code: True for a definition, or else the digest of
    /// its value.
    /// </summary>
    public Dictionary<string, Value> Retained => _tables[2];

    /// <summary>Returns the singletons of a machine that belong to its library, and not to this record.</summary>
    public static IEnumerable<(string Name, Value Value)> LibraryStateOf(ValueMachine machine) =>
        DictObject.NamedIn(machine.Singletons).Where(one => one.Name != OldVariables && !Names.Contains(one.Name));

    public void WriteTo(ValueMachine machine)
    {
        var heap = Heap.Unlimited();
        heap.Seed = machine.Heap.Seed;
        var singletons = new DictObject(heap);
        foreach ((string name, Value value) in LibraryStateOf(machine).Where(one => one.Name != ValueMachine.CacheName))
            singletons.Set(heap, name, value);
        foreach (var (name, table) in Names.Zip(_tables).Where(pair => pair.Second.Count > 0))
        {
            var dict = new DictObject(heap);
            foreach ((string key, Value value) in table)
                dict.Set(heap, key, value);
            singletons.Set(heap, name, dict);
        }
        machine.Singletons = singletons.Count > 0 ? singletons : null;
    }
}
