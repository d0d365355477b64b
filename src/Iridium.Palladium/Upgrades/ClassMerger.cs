using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Moves changed class attributes to the new classes, and converts the named tuples and flags of classes whose fields
/// or bits changed.
/// </summary>
internal sealed class ClassMerger(HeapMerge heaps, ReportBuilder report, UpgradeRunner runner)
{
    /// <summary>No combination of 64 real names is longer.</summary>
    private const int MaxFlagName = 64 * 256;

    private readonly Dictionary<ClassObject, TupleChange> _tuples = [];
    private readonly Dictionary<TupleObject, TupleObject> _converted = [];

    /// <summary>
    /// The classes of the named tuples that could not be converted, each with the field that they lack.
    /// </summary>
    public Dictionary<ClassObject, string> Unconverted { get; } = [];

    /// <summary>
    /// Combinations of flags are matched by the names of their bits. This runs code, so it precedes all changes to the
    /// fresh heap.
    /// </summary>
    public void MapFlags(PythonMachine fresh)
    {
        var flags = heaps.Definitions.Classes.Where(pair => pair.To.FindUserMember("_boundary_").IsBound);
        foreach ((ClassObject old, ClassObject type) in flags)
        {
            var known = old.Attributes!.Get("_value2member_map_").Ref as DictObject;
            for (int index = 0; known is not null && index < known.End; index++)
            {
                runner.Charge(1);
                if (!known.IsAt(index) || known.ItemAt(index).Ref is not InstanceObject flag)
                    continue;
                if (heaps.Definitions.Find(flag) is not null)
                    continue;
                string names = flag.GetAttribute("_name_").String ?? $"{flag.GetAttribute("_value_").Bits}";
                if (names.Length > MaxFlagName)
                    continue;
                runner.Charge(names.Length);
                long?[] bits = Array.ConvertAll(names.Split('|'), name => BitsOf(type, name));
                if (bits.Contains(null))
                    continue;
                long combined = bits.Aggregate(0L, (all, bit) => all | bit!.Value);
                heaps.Definitions.Add(flag, runner.Call(fresh, UpgradeStep.TopLevel, $"{type.Name}()", type, combined));
            }
        }
    }

    public void Merge()
    {
        foreach ((ClassObject old, ClassObject type) in heaps.Definitions.Classes)
        {
            MergeAttributes(old, heaps.Baseline.Definitions.Find(old) as ClassObject, type);
            bool areTuples = old.Layout == Classes.Tuple && type.Layout == Classes.Tuple;
            if (!areTuples)
                continue;
            if (FieldsOf(old) is { } before && FieldsOf(type) is { } after && !before.SequenceEqual(after))
                _tuples[old] = new TupleChange(before, after, type);
        }
    }

    /// <summary>Returns a named tuple with the fields of its new class, or any other object as it is.</summary>
    public HeapObject Convert(HeapObject item)
    {
        if (item is not TupleObject tuple || !_tuples.TryGetValue(tuple.Class, out TupleChange? change))
            return item;
        if (_converted.TryGetValue(tuple, out TupleObject? known))
            return known;
        runner.Heap.Meter.Take(TupleObject.BytesFor(Math.Max(change.After.Length, tuple.Count)));
        runner.Charge(change.After.Length / 4);
        Value[] items = Array.ConvertAll(change.Sources, source =>
            (uint)source.Index < (uint)tuple.Count ? tuple[source.Index] : source.Default
        );
        int missing = Array.FindIndex(items, one => !one.IsBound);
        if (missing < 0 && change.Dropped is { } dropped && !change.HasWarned)
        {
            report.Warnings.Add(
                $"the named tuple {change.Class.Name} no longer has the field "
                    + $"`{Excerpt.Of(dropped)}`; its values are dropped"
            );
            change.HasWarned = true;
        }
        if (missing >= 0)
            change.OldLayout ??= KeepLayout(tuple.Class, change, change.After[missing]);
        TupleObject converted = missing < 0 ? new(items, change.Class) : new([.. tuple.Items], change.OldLayout);
        converted.Identity = tuple.Identity;
        converted.Attributes = tuple.Attributes;
        return _converted[tuple] = converted;
    }

    private string[]? FieldsOf(ClassObject type)
    {
        if (type.FindUserMember("_fields").Ref is not TupleObject fields)
            return null;
        string[] names = [.. fields.Items.ToArray().Select(field => field.String ?? "")];
        runner.Charge(names.Sum(name => 4L + name.Length / 4));
        return names;
    }

    /// <param name="name">A member of a flag, or the number for the bits that have no name.</param>
    private static long? BitsOf(ClassObject flag, string name)
    {
        if (long.TryParse(name, out long unnamed))
            return unnamed;
        var member = DefinitionMap.MembersOf(flag)!.Get(name).Ref as InstanceObject;
        return member?.GetAttribute("_value_") is { IsInteger: true } value ? value.Bits : null;
    }

    /// <summary>
    /// The class statement, <c>dataclass</c>, <c>Enum</c> and <c>ABC</c> derive these from the source.
    /// </summary>
    private static bool IsGenerated(string name) =>
        name is ['_', _, .., '_'] or "_abc_impl" or "_fields" or "_field_defaults";

    /// <summary>
    /// Creates a subclass of the new class that still has the old fields, so that a migration can read the tuple.
    /// </summary>
    private ClassObject KeepLayout(ClassObject old, TupleChange change, string missing)
    {
        var heap = Heap.Unlimited();
        var members = new DictObject(heap);
        foreach (string name in change.Before.Concat(["_fields", "__repr__", "__match_args__"]))
            if (old.FindUserMember(name) is { IsBound: true } member)
                members.Set(heap, name, member);
        var layout = new ClassObject(change.Class.Class, old.Name, [], change.Class.Mro, members)
        {
            Module = change.Class.Module,
            Bases = [change.Class],
        };
        Unconverted[layout] = missing;
        return layout;
    }

    private void MergeAttributes(ClassObject old, ClassObject? initial, ClassObject type)
    {
        var heap = Heap.Unlimited();
        bool isLibrary = heaps.Live.Program.HasLibraryModule(old.Module);
        foreach ((string name, Value live) in runner.Named(old.Attributes))
        {
            bool isMadeByClass =
                IsGenerated(name)
                || live.Ref is MemberObject or TupleField
                || DefinitionMap.MembersOf(old)?.Contains(name) == true;
            if (isMadeByClass)
                continue;
            Value before = initial?.Attributes!.Get(name) ?? default;
            Value fresh = type.Attributes!.Get(name);
            FunctionObject? function = DefinitionMap.FunctionOf(live);
            bool isChanged =
                initial is null
                    ? function is null
                        && live.Ref is not ClassObject
                        && (heaps.Link.Old.AssignedAttributes.Contains(name) || !heaps.Structure.IsImmutable(live))
                : function is not null ? !IsSameCode(function.Body, DefinitionMap.FunctionOf(before)?.Body)
                : !heaps.Baseline.IsUnchanged(live, before);
            if (isChanged || isLibrary && !fresh.IsBound)
            {
                if (function is not null && function.Code.QualifiedName.Contains('<'))
                    heaps.Definitions.Remove(function);
                if (!heaps.Structure.IsImmutable(fresh) && !heaps.Link.Old.AssignedAttributes.Contains(name))
                    heaps.Keep(fresh, live);
                bool mayHaveChanged = before.IsBound && fresh.IsBound && !heaps.Link.HasSameCode;
                if (!isLibrary && mayHaveChanged && !heaps.HasSameInitialValue(before, fresh, _ => false))
                    report.Warnings.Add(
                        $"the initial value of `{type.Name}.{Excerpt.Of(name)}` changed; instances "
                            + $"that have changed it keep theirs"
                    );
                type.Attributes.Set(heap, name, live);
            }
            else if (function is null && fresh.Ref is HeapObject)
                heaps.KeepIfEqual(live, fresh);
            else if (!isLibrary && function is not null && CarriesState(function, before))
                report.Warnings.Add(
                    $"the cache, counter or other values that {type.Name}.{Excerpt.Of(name)}() "
                        + $"carries start again"
                );
        }
        foreach ((string name, _) in runner.Named(initial?.Attributes))
        {
            bool wasDeleted = !IsGenerated(name) && !old.Attributes!.Contains(name);
            if (wasDeleted && type.Attributes!.Find(name) is >= 0 and var deleted)
                type.Attributes.RemoveAt(heap.Meter, deleted);
        }
    }

    private bool CarriesState(FunctionObject function, Value initial) =>
        initial.IsBound && !heaps.Baseline.CarriesNoState(function, DefinitionMap.FunctionOf(initial)!);

    private sealed record TupleChange(string[] Before, string[] After, ClassObject Class)
    {
        /// <summary>For each new field, its index among the old ones or -1, and its default.</summary>
        public (int Index, Value Default)[] Sources { get; } =
            SourcesOf(
                After,
                Before.Index().ToLookup(one => one.Item, one => one.Index),
                Class.FindUserMember("_field_defaults").Ref as DictObject
            );

        public string? Dropped { get; } = Before.Except(After).FirstOrDefault();

        public ClassObject? OldLayout { get; set; }

        public bool HasWarned { get; set; }

        private static (int, Value)[] SourcesOf(string[] names, ILookup<string, int> indexes, DictObject? defaults) =>
            Array.ConvertAll(names, name => (indexes[name].FirstOrDefault(-1), defaults?.Get(name) ?? default));
    }

    /// <summary>Two machines of one image number its functions alike, but not those from <c>compile</c>.</summary>
    private bool IsSameCode(FunctionBody live, FunctionBody? initial) =>
        initial is not null
        && (
            live.Code.Unit is null
                ? live == initial
                : heaps.Link.FingerprintOf(live) == heaps.Link.FingerprintOf(initial)
        );
}
