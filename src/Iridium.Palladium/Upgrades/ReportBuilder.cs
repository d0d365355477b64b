using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Collects the <see cref="UpgradeReport"/>.</summary>
internal sealed class ReportBuilder(UpgradeLink link, string mainModule)
{
    /// <summary>
    /// A report is sent between nodes, and a program can have any number of variables and generators.
    /// </summary>
    private const int MaxEntries = 200;

    public List<string> Changed { get; } = [];

    public List<string> Added { get; } = [];

    public List<string> Kept { get; } = [];

    public List<string> Removed { get; } = [];

    public List<string> Migrations { get; } = [];

    public List<WaitingCode> OldCode { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>Returns a variable's name as a reader of the main module would write it.</summary>
    public string NameOf(int slot) => NameOf(link.KeyOf(slot));

    public string NameOf(string key) =>
        key[..key.LastIndexOf('.')] == mainModule ? key[(mainModule.Length + 1)..] : key;

    public string Describe(int slot, Value definition) =>
        definition.Ref is ClassObject ? $"class {NameOf(slot)}" : $"{NameOf(slot)}()";

    public UpgradeReport ToReport() =>
        new()
        {
            Changed = [.. Some(Changed)],
            Added = [.. Some(Added)],
            Removed = [.. Some(Removed)],
            Migrations = [.. Migrations],
            // The main module's variables come first, so that a library's cannot displace them.
            Kept = [.. Some(Kept.OrderBy(name => name.Contains('.')))],
            OldCode = [.. Some(OldCode)],
            Warnings = [.. Some(Warnings)],
        };

    private static IEnumerable<T> Some<T>(IEnumerable<T> entries) => entries.Distinct().Take(MaxEntries);
}
