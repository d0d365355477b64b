using Iridium.Palladium.Analysis;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Pairs the functions, methods, classes and enum members of an old-image heap with those that another heap binds to
/// the same names.
/// </summary>
internal sealed class DefinitionMap
{
    /// <summary>A longer qualified name would be hashed for each function object that has it.</summary>
    private const int MaxQualifiedName = 1000;

    private readonly UpgradeRunner _runner;
    private readonly Dictionary<HeapObject, HeapObject> _counterparts = [];
    private readonly HashSet<HeapObject> _targets = [];
    private readonly List<(ClassObject From, ClassObject To)> _classes = [];
    private readonly ILookup<(string, string), FunctionObject> _byQualifiedName;

    /// <param name="from">A machine of the old image.</param>
    /// <param name="facts">The old image's facts.</param>
    /// <param name="valueIn">Returns what the other heap binds to the name of a slot.</param>
    /// <param name="objects">All objects of the other heap.</param>
    /// <param name="runner">Is charged for the work.</param>
    public DefinitionMap(
        ValueMachine from,
        VersionFacts facts,
        Func<int, Value> valueIn,
        IEnumerable<HeapObject> objects,
        UpgradeRunner runner
    )
    {
        _runner = runner;
        _byQualifiedName = objects.OfType<FunctionObject>().Where(IsNamed).ToLookup(KeyOf);
        // The name that defines an object decides, and only then the names that import it or are assigned it.
        foreach (bool isDefining in (bool[])[true, false])
        {
            for (int slot = 0; slot < from.Program.Base.Globals.Length; slot++)
            {
                if (from.Globals[slot].Ref is not HeapObject { Mark: not HeapObject.Shared } item)
                    continue;
                if (Defines(from, facts, slot, item) == isDefining && Names(from, facts, slot, item))
                    Add(item, valueIn(slot));
            }
        }
        for (int index = 0; index < _classes.Count; index++)
            AddMembers(_classes[index].From, _classes[index].To);
    }

    public IReadOnlyList<(ClassObject From, ClassObject To)> Classes => _classes;

    public IEnumerable<KeyValuePair<HeapObject, HeapObject>> Pairs => _counterparts;

    /// <summary>Returns the function inside a method, a static or class method, or a property.</summary>
    public static FunctionObject? FunctionOf(Value member) =>
        member.Ref switch
        {
            MethodWrapper wrapper => wrapper.Function.Ref as FunctionObject,
            PropertyObject property => property.Getter.Ref as FunctionObject,
            _ => member.Ref as FunctionObject,
        };

    public static DictObject? MembersOf(ClassObject type) => type.Attributes?.Get("_member_map_").Ref as DictObject;

    /// <summary>
    /// A function that no name is bound to, because a decorator wrapped it, is found by its qualified name.
    /// </summary>
    public HeapObject? Find(HeapObject item) =>
        _counterparts.GetValueOrDefault(item)
        ?? (
            item is FunctionObject function
            && IsNamed(function)
            && _byQualifiedName[KeyOf(function)].Take(2).ToArray() is [var only]
            && !MustStay(function, only)
                ? only
                : null
        );

    public bool IsTarget(HeapObject item) => _targets.Contains(item);

    /// <summary>Compares two objects by name if either is a definition; otherwise returns null.</summary>
    public bool? Decide(HeapObject left, HeapObject right) =>
        Find(left) is { } counterpart ? counterpart == right
        : IsTarget(right) ? false
        : null;

    public void Remove(HeapObject item) => _counterparts.Remove(item);

    public void Add(HeapObject item, Value counterpart)
    {
        if (item.Mark == HeapObject.Shared || _counterparts.ContainsKey(item))
            return;
        if (counterpart.Ref is not HeapObject other || MustStay(item, other))
            return;
        // A decorator can return anything. Frames, instances and closures rely on the type and the state of these
        // objects.
        if (item is GeneratorObject || item is HashTable or CellObject && item.GetType() != other.GetType())
            return;
        if (item is ClassObject type && (other is not ClassObject { IsBuiltIn: false } same || !CanReplace(type, same)))
            return;
        _counterparts[item] = other;
        _targets.Add(other);
        if (item is ClassObject from)
            _classes.Add((from, (ClassObject)other));
    }

    /// <summary>
    /// Objects cannot move to a class that stores them differently, so the old class then counts as removed. Enum
    /// members do not move, but are replaced.
    /// </summary>
    /// <remarks>
    /// Any class can pose as an enum, so this only chooses the outcome. <see cref="HeapTransfer.CheckLayout"/> enforces
    /// the rule.
    /// </remarks>
    private bool CanReplace(ClassObject old, ClassObject fresh) =>
        (MembersOf(old), MembersOf(fresh)) switch
        {
            (null, null) => old.Layout == fresh.Layout,
            ({ } before, { } after) => old.Layout == fresh.Layout
                || !old.FindUserMember("_boundary_").IsBound
                    && _runner.Named(before).All(member => after.Contains(member.Name)),
            _ => false,
        };

    /// <summary>
    /// The state keeps the stub that it holds if the host has changed its parameters. With the new stub, a stored
    /// <c>partial(move, 1)</c> would fill whichever parameter is now the first.
    /// </summary>
    private static bool MustStay(HeapObject item, HeapObject counterpart) =>
        (item, counterpart) is (FunctionObject old, FunctionObject fresh) && StubChanges.Differ(old.Body, fresh.Body);

    private static bool IsNamed(FunctionObject function) =>
        !function.Code.FindsGlobalsByName
        && function.Code.QualifiedName.Length <= MaxQualifiedName
        && !function.Code.QualifiedName.Contains('<')
        && function.Code.Kind < FunctionKind.ClassBody;

    private static (string, string) KeyOf(FunctionObject function) =>
        (function.Body.Program.Modules[function.Code.Module].Name, function.Code.QualifiedName);

    private static bool Defines(ValueMachine from, VersionFacts facts, int slot, HeapObject item) =>
        facts.Has(slot, SlotUse.Defined)
        || (item as ClassObject)?.Name == from.Program.Globals[slot].Name.TrimEnd('\'')
            && !facts.Has(slot, SlotUse.Imported)
        || slot >= from.Program.Own.Globals
            && (item as FunctionObject)?.Name == from.Program.Globals[slot].Name.TrimEnd('\'');

    /// <summary>
    /// Whether a variable stands for the object that it holds, as opposed to holding it for the moment.
    /// </summary>
    private static bool Names(ValueMachine from, VersionFacts facts, int slot, HeapObject item)
    {
        GlobalCode global = from.Program.Globals[slot];
        bool inLibrary = from.Program.Modules[global.Module].IsLibrary;
        string? module = item is FunctionObject function
            ? from.Program.Modules[function.Code.Module].Name
            : (item as ClassObject)?.Module;
        bool isLibrary = module is not null && from.Program.HasLibraryModule(module);
        if (facts.Has(slot, SlotUse.Rebound))
            return facts.Has(slot, SlotUse.Defined)
                && ((item as FunctionObject)?.Name ?? (item as ClassObject)?.Name) == global.Name;
        if (inLibrary)
            return isLibrary && (item is ClassObject || Defines(from, facts, slot, item));
        return Defines(from, facts, slot, item)
            || !isLibrary
                && (
                    item is ClassObject
                    || item is FunctionObject named && IsNamed(named) && facts.Has(slot, SlotUse.Imported)
                );
    }

    private void AddMembers(ClassObject from, ClassObject to)
    {
        foreach ((string name, Value member) in _runner.Named(MembersOf(from)))
        {
            if (member.Ref is InstanceObject item && item.GetAttribute("_name_").String == name)
                Add(item, MembersOf(to)!.Get(name));
        }
        foreach ((string name, Value member) in _runner.Named(from.Attributes))
        {
            bool isNested = member.Ref is ClassObject nested && nested.Name == name;
            if (!isNested && FunctionOf(member) is null)
                continue;
            _runner.Charge(to.Mro.Length * (16L + name.Length) / 64);
            Value counterpart = to.FindUserMember(name);
            if (isNested || member.Ref!.GetType() == counterpart.Ref?.GetType())
                Add((HeapObject)member.Ref!, counterpart);
            if (FunctionOf(member) is not { } function || FunctionOf(counterpart) is not { } other)
                continue;
            if (!IsNamed(function) || function.Code.Name == name)
                Add(function, other);
        }
    }
}
