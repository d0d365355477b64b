using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Analysis;
using Iridium.Vm.Image;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Everything about an upgrade that depends only on the two images. Its <see cref="Working"/> image is the new version
/// with all old code appended, so that migrations can use objects of removed classes. It is cached and thread-safe.
/// </summary>
internal sealed class UpgradeLink
{
    /// <summary>
    /// Ends the slot name of a removed variable whose name the new version uses for something else, such as a built-in.
    /// </summary>
    private const char Shadowed = '\'';

    /// <summary>Bounds the memory for linked images. A cache that exceeds it is cleared.</summary>
    private const int MaxCached = 32;

    private static readonly ConditionalWeakTable<
        VerifiedImage,
        ConcurrentDictionary<(ProgramCode, int), UpgradeLink>
    > Known = [];

    private readonly ConcurrentDictionary<string, Relocation> _linked = [];
    private readonly UInt128[] _oldPrints,
        _newPrints;
    private readonly VerifiedImage _version;
    private readonly HashSet<int> _changed;

    private UpgradeLink(ProgramCode old, VerifiedImage version, int oldVersion)
    {
        ProgramCode fresh = version.Values!;
        _version = version;
        Old = VersionFacts.Of(old);
        New = VersionFacts.Of(fresh);
        int[] modules = Array.ConvertAll(old.Modules, module => fresh.ModulesByName.GetValueOrDefault(module.Name, -1));
        var stubs = new StubChanges(old, fresh);
        string[] names = [.. old.Globals.Select((_, slot) => stubs.Pin(slot, Old) ?? NameInWorkingImage(old, slot))];
        int[] globals = [.. old.Globals.Select((global, slot) => fresh.SlotOf(modules[global.Module], names[slot]))];
        _oldPrints = new Fingerprints(old, slot => names[slot]).ComputeAll();
        _newPrints = new Fingerprints(fresh, slot => fresh.Globals[slot].Name).ComputeAll();
        int[] functions = MatchFunctions();
        HasSameCode =
            old.Own.Functions == fresh.Functions.Length && functions.Take(old.Own.Functions).All(number => number >= 0);
        var matched = new Relocation(old, version, functions, globals, modules);
        var linker = new ImageLinker(matched, slot => names[slot], oldVersion);
        for (int module = 0; module < modules.Length; module++)
            linker.KeepModule(module, canBeImported: old.HasTopLevelCode(module));
        for (int slot = 0; slot < globals.Length; slot++)
            linker.KeepGlobal(slot);
        for (int function = 0; function < functions.Length; function++)
            linker.KeepFunction(function);
        Working = linker.Link();
        ILookup<(string, string), UInt128> before = CodeByName(old, _oldPrints),
            after = CodeByName(fresh, _newPrints);
        _changed =
        [
            .. after
                .Where(group => !group.SequenceEqual(before[group.Key]))
                .Select(group => fresh.SlotOf(fresh.ModulesByName[group.Key.Item1], group.Key.Item2)),
        ];
        OldSlots = Enumerable.Range(0, globals.Length).ToLookup(slot => Working.Globals[slot]);
        Order =
        [
            .. New.BindingOrder.Union(Enumerable.Range(0, Working.To.Globals.Length)).OrderByDescending(IsLibrary),
        ];
    }

    /// <summary>The facts of the old image, by its own slots.</summary>
    public VersionFacts Old { get; }

    /// <summary>The facts of the new version, whose slots are also the working image's.</summary>
    public VersionFacts New { get; }

    public Relocation Working { get; }

    /// <summary>The old image's slots for each slot of the working image.</summary>
    public ILookup<int, int> OldSlots { get; }

    /// <summary>
    /// The slots of the working image: the library's first, then in the order in which the new version binds them.
    /// </summary>
    public int[] Order { get; }

    /// <summary>Whether the versions differ at most in comments and layout.</summary>
    public bool HasSameCode { get; }

    /// <summary>For each main module, the old slots whose initial values depend on the clock or randomness.</summary>
    public ConcurrentDictionary<string, HashSet<int>> VolatileSlots { get; } = [];

    private HashSet<UInt128> OldPrints => field ??= [.. _oldPrints];

    /// <exception cref="ImageException">The two images together are too large.</exception>
    public static UpgradeLink Of(VerifiedImage old, VerifiedImage version, int oldVersion)
    {
        var links = Known.GetOrCreateValue(version);
        if (links.Count > MaxCached)
            links.Clear();
        // Two loads of one image have distinct constants, which a relocation finds by identity. So the key is the
        // object, not its hash.
        return links.GetOrAdd((old.Values!, oldVersion), _ => new UpgradeLink(old.Values!, version, oldVersion));
    }

    public bool IsLibrary(int slot) => Working.To.Modules[Working.To.Globals[slot].Module].IsLibrary;

    /// <summary>Whether the code of the function or class in a slot differs between the versions.</summary>
    public bool HasChanged(int slot) => _changed.Contains(slot);

    /// <summary>Whether a function of the working image has code that the old version does not have.</summary>
    public bool IsNewCode(FunctionBody function) =>
        function.Number < _newPrints.Length && !OldPrints.Contains(_newPrints[function.Number]);

    public string NameOf(int slot) => Working.To.Globals[slot].Name.TrimEnd(Shadowed);

    /// <summary>Returns the name of a variable with its module's, by which a program's records refer to it.</summary>
    public string KeyOf(int slot) => $"{Working.To.Modules[Working.To.Globals[slot].Module].Name}.{NameOf(slot)}";

    /// <summary>
    /// Returns the fingerprint of a function of the old image or of the new version's part of the working image, or of
    /// code from <c>compile</c>.
    /// </summary>
    public UInt128 FingerprintOf(FunctionBody function) =>
        function.Code.Unit is { } unit
            ? BitConverter.ToUInt128(unit.Hash) + (uint)(function.Number - unit.Place.Functions.Start)
        : function.Program != Working.To ? _oldPrints[function.Number]
        : _newPrints.ElementAtOrDefault(function.Number);

    /// <summary>
    /// Links the new version with a part of the old code. Without any, the result is the version's own image.
    /// </summary>
    public Relocation Link(SortedSet<int> functions, SortedSet<int> globals, SortedSet<int> modules)
    {
        if (_linked.Count > MaxCached)
            _linked.Clear();
        string key = $"{string.Join(',', functions)};{string.Join(',', globals)};{string.Join(',', modules)}";
        return _linked.GetOrAdd(key, _ =>
        {
            ProgramCode working = Working.To;
            var start = new Relocation(
                working,
                _version,
                Own(working.Functions.Length, working.Own.Functions),
                Own(working.Globals.Length, working.Own.Globals),
                Own(working.Modules.Length, working.Own.Modules)
            );
            if (functions.Count + globals.Count + modules.Count == 0)
                return start;
            var linker = new ImageLinker(start, slot => working.Globals[slot].Name, oldVersion: 0);
            foreach (int module in modules)
                linker.KeepModule(module, canBeImported: functions.Contains(working.Modules[module].Main));
            foreach (int slot in globals)
                linker.KeepGlobal(slot);
            foreach (int function in functions)
                linker.KeepFunction(function);
            return linker.Link();
        });

        static int[] Own(int length, int own) =>
            [.. Enumerable.Range(0, length).Select(number => number < own ? number : -1)];
    }

    private static ILookup<(string, string), UInt128> CodeByName(ProgramCode program, UInt128[] prints) =>
        program
            .Functions.Take(program.Own.Functions)
            .ToLookup(
                function => (program.Modules[function.Code.Module].Name, function.Code.QualifiedName.Split('.')[0]),
                function => prints[function.Number]
            );

    private string NameInWorkingImage(ProgramCode old, int oldSlot)
    {
        ProgramCode fresh = _version.Values!;
        (string name, int module) = old.Globals[oldSlot];
        string plain = name.TrimEnd(Shadowed);
        int newSlot = fresh.SlotOf(fresh.ModulesByName.GetValueOrDefault(old.Modules[module].Name, -1), plain);
        if (newSlot < 0)
            return name;
        bool wasBound = oldSlot >= old.Own.Globals || Old.Has(oldSlot, SlotUse.Bound | SlotUse.Rebound);
        bool isRemoved = wasBound && !New.Has(newSlot, SlotUse.Bound | SlotUse.Rebound);
        bool isUserVariable = !plain.StartsWith("__", StringComparison.Ordinal) && !old.Modules[module].IsLibrary;
        return isRemoved && isUserVariable ? plain + Shadowed : plain;
    }

    /// <summary>
    /// Identical functions, such as two equal lambdas, are matched in order, so that each keeps its own source line.
    /// </summary>
    private int[] MatchFunctions()
    {
        ILookup<UInt128, int> candidates = _newPrints.Index().ToLookup(one => one.Item, one => one.Index);
        var seen = new Dictionary<UInt128, int>();
        return Array.ConvertAll(_oldPrints, print =>
        {
            int count = seen[print] = seen.GetValueOrDefault(print) + 1;
            return candidates[print].Take(count).LastOrDefault(-1);
        });
    }
}
