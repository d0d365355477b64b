using Iridium.Palladium.Analysis;
using Iridium.Palladium.Errors;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// What the differences between two versions' classes demand of existing objects. The classes are those of the merged
/// machine.
/// </summary>
internal sealed class ClassChanges
{
    private readonly UpgradeRunner _runner;
    private readonly Dictionary<ClassObject, string[]> _required = [];
    private readonly Dictionary<ClassObject, string> _unconverted = [];
    private readonly Dictionary<ClassObject, (bool IsNew, bool HasOtherLayout)> _removed = [];

    public ClassChanges(HeapMerge heaps, ClassMerger classes, HeapTransfer transfer, UpgradeRunner runner)
    {
        _runner = runner;
        foreach ((ClassObject old, ClassObject fresh) in heaps.Definitions.Classes)
        {
            bool mayHaveChanged = !heaps.Link.HasSameCode && !heaps.Live.Program.HasLibraryModule(old.Module);
            if (!mayHaveChanged || transfer.CopyOf(fresh) is not ClassObject type)
                continue;
            string[] before = [.. ObjectRepair.FieldsOf(old, runner).Select(one => one.Name)];
            string[] after = [.. ObjectRepair.FieldsOf(fresh, runner).Select(one => one.Name)];
            string[] fields = [.. after.Except(before)];
            if (fields.Length > 0)
                NewFields[type] = fields;
            string[] attributes =
            [
                .. InitializerAnalysis
                    .AttributesSetBy(fresh, heaps.Link.New, runner)
                    .Except(InitializerAnalysis.AttributesSetBy(old, heaps.Link.Old, runner))
                    .Where(name => !Provides(fresh, name))
                    .Order(StringComparer.Ordinal),
            ];
            if (fields.Length + attributes.Length > 0)
                _required[type] = [.. fields.Union(attributes)];
            if (before.Except(after).FirstOrDefault() is { } dropped)
                DroppedFields[type] = Excerpt.Of(dropped);
            NoteRemovedWithin(old, isNew: true, heaps, transfer);
        }
        foreach ((ClassObject layout, string field) in classes.Unconverted)
            _unconverted[(ClassObject)transfer.CopyOf(layout)!] = field;
        for (int slot = 0; slot < heaps.Live.Globals.Length; slot++)
        {
            int target = heaps.Link.Working.Globals[slot];
            if (heaps.Live.Globals[slot].Ref is not ClassObject { IsBuiltIn: false } type)
                continue;
            if (heaps.Live.Program.HasLibraryModule(type.Module) || heaps.Link.Old.Has(slot, SlotUse.Rebound))
                continue;
            bool survives =
                heaps.Definitions.Find(type) is not null
                || heaps.Link.New.Binds(target) && heaps.Fresh.Globals[target].Ref == type;
            bool hasOtherLayout = heaps.Fresh.Globals[target].Ref is ClassObject other && other != type;
            if (!survives)
                NoteRemoved(type, isNew: slot < heaps.Live.Program.Own.Globals, hasOtherLayout, heaps, transfer);
        }
    }

    public Dictionary<ClassObject, string[]> NewFields { get; } = [];

    /// <summary>For each dataclass that has lost fields, the first of them.</summary>
    public Dictionary<ClassObject, string> DroppedFields { get; } = [];

    public bool IsRemoved(HeapObject item) => item is ClassObject type && _removed.ContainsKey(type);

    /// <summary>Describes what an object is if the new version cannot use it; otherwise returns null.</summary>
    /// <param name="item">An object of the merged machine.</param>
    /// <param name="allowsRetained">Whether it may be of a class that an earlier upgrade kept for old code.</param>
    public string? FindProblem(HeapObject item, bool allowsRetained)
    {
        ClassObject type = item.Class;
        if (type.IsBuiltIn || item is ClassObject)
            return null;
        if (_removed.TryGetValue(type, out (bool IsNew, bool HasOtherLayout) removed))
        {
            return !removed.IsNew && allowsRetained ? null
                : removed.HasOtherLayout
                    ? $"is an object of the class {type.QualifiedName}, whose built-in base type has changed"
                : Structure.IsEnumMember(item)
                    ? $"is {Structure.NameOfMember(item)}, a member of the removed enum {type.QualifiedName}"
                : $"is an object of the removed class {type.QualifiedName}";
        }
        if (_unconverted.TryGetValue(type, out string? field))
            return $"is an object of {type.Name} that lacks the new field `{Excerpt.Of(field)}`, which has no default";
        if (Structure.IsEnumMember(item))
            return IsCurrentMember(item) ? null : $"is the removed enum member {Structure.NameOfMember(item)}";
        foreach (string name in _required.GetValueOrDefault(type) ?? [])
        {
            _runner.Charge(1 + name.Length / 16);
            if (ObjectRepair.GetAttribute(item, name).IsBound)
                continue;
            string missing =
                NewFields.GetValueOrDefault(type)?.Contains(name) == true
                    ? $"the new field `{Excerpt.Of(name)}`, which has no default"
                    : $"the attribute `{name}`, which the new __init__ sets and the class does not provide";
            return $"is an object of {type.Name} that lacks {missing}";
        }
        return null;
    }

    public static bool Provides(ClassObject type, string name) =>
        type.Mro.Any(one =>
            one.Attributes?.Get(name).Ref is not (null or MemberObject)
            || one.Attributes?.Contains("__getattr__") == true
        );

    private bool IsCurrentMember(HeapObject member)
    {
        string name = ObjectRepair.GetAttribute(member, "_name_").String ?? "";
        _runner.Charge(name.Length / 16);
        if (DefinitionMap.MembersOf(member.Class)?.Get(name).Ref == member)
            return true;
        if (member.Class.Attributes!.Get("_value2member_map_").Ref is not DictObject known)
            return false;
        _runner.Charge(known.End / 8);
        return Enumerable.Range(0, known.End).Any(index => known.ItemAt(index).Ref == member);
    }

    private void NoteRemoved(ClassObject old, bool isNew, bool hasOtherLayout, HeapMerge heaps, HeapTransfer transfer)
    {
        if (transfer.CopyOf(old) is ClassObject copy && _removed.TryAdd(copy, (isNew, hasOtherLayout)))
            NoteRemovedWithin(old, isNew, heaps, transfer);
    }

    private void NoteRemovedWithin(ClassObject outer, bool isNew, HeapMerge heaps, HeapTransfer transfer)
    {
        foreach ((string name, Value member) in _runner.Named(outer.Attributes))
        {
            if (member.Ref is not ClassObject nested || nested.QualifiedName != $"{outer.QualifiedName}.{name}")
                continue;
            if (heaps.Definitions.Find(nested) is null)
                NoteRemoved(nested, isNew, hasOtherLayout: false, heaps, transfer);
        }
    }
}
