using Iridium.Palladium.Analysis;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// A variable of the program that the new version does not bind. It stays in its slot until the migrations have run.
/// </summary>
/// <param name="Slot">Its slot in the working image.</param>
/// <param name="Origin">
/// The entry for <see cref="UpgradeRecord.Retained"/>; unbound if the program has changed the variable.
/// </param>
/// <param name="IsNew">Whether this upgrade removed it, and not an earlier one.</param>
internal sealed record RemovedVariable(int Slot, Value Origin, bool IsNew);

/// <summary>
/// Decides for each module variable whether it gets the new value or keeps the program's, and stores the result in the
/// fresh machine.
/// </summary>
internal sealed class VariableMerger(HeapMerge heaps, UpgradeRecord record, ReportBuilder report, Meter strings)
{
    private readonly Value[] _initial = [.. heaps.Fresh.Globals];

    /// <summary>The first slot that each fresh object is bound to.</summary>
    private readonly Dictionary<HeapObject, int> _owners = [];

    /// <summary>The fresh objects inside the new values that were bound so far.</summary>
    private readonly HashSet<HeapObject> _insideNewValues = [];
    private readonly List<(int Slot, int Old)> _constants = [];
    private readonly HashSet<int> _state = [];

    public List<RemovedVariable> Removed { get; } = [];

    /// <summary>The slots of the program's own constants that get another value.</summary>
    public HashSet<int> ChangedConstants { get; } = [];

    /// <summary>The keys that this upgrade sets aside, because their names now stand for definitions.</summary>
    public List<string> Displaced { get; } = [];

    private UpgradeLink Link => heaps.Link;

    private Value[] Merged => heaps.Fresh.Globals;

    public static bool IsSpecial(string name) =>
        name.StartsWith("__", StringComparison.Ordinal) && name.EndsWith("__", StringComparison.Ordinal);

    /// <summary>
    /// Decides everything except whether a constant keeps its old object, which depends on all state being known.
    /// </summary>
    public void MergeState()
    {
        foreach (int slot in Link.Order)
            if (_initial[slot].Ref is HeapObject item && !Link.New.Has(slot, SlotUse.Imported))
                _owners.TryAdd(item, slot);
        foreach (int slot in Link.Order)
        {
            int old = Link.OldSlots[slot].OrderByDescending(one => heaps.Live.Globals[one].IsBound).FirstOrDefault(-1);
            Value live = old < 0 ? default : heaps.Live.Globals[old];
            if (Link.NameOf(slot) == "__name__" && live.IsBound)
                Merged[slot] = GrowingString.Peek(live, strings);
            else if (Link.IsLibrary(slot))
                MergeLibraryVariable(slot, old, live);
            else if (IsSpecial(Link.NameOf(slot)) && !Link.Old.Has(old, SlotUse.Rebound | SlotUse.Defined))
                Merged[slot] = _initial[slot].IsBound ? _initial[slot] : live;
            else if (!Link.New.Binds(slot) && !_initial[slot].IsBound)
                Remove(slot, old, live);
            else if (Link.New.Has(slot, SlotUse.Defined | SlotUse.Imported) && _initial[slot].IsBound)
                MergeDefinition(slot, old, live);
            else
                MergeVariable(slot, old, live);
        }
    }

    public void MergeConstants()
    {
        foreach ((int slot, int old) in _constants)
        {
            Value live = heaps.Live.Globals[old];
            Value fresh = _initial[slot];
            if (heaps.KeepIfEqual(live, fresh))
                Merged[slot] = GrowingString.Peek(live, strings);
            else if (!Link.IsLibrary(slot))
                ReportChange(slot, old, live, fresh);
        }
    }

    private void ReportChange(int slot, int old, Value live, Value fresh)
    {
        if (live.Ref is FunctionObject function && fresh.Ref is FunctionObject)
        {
            if (IsOwner(slot) && heaps.Definitions.Find(function) is null)
                heaps.Definitions.Add(function, fresh);
        }
        string name = report.NameOf(slot);
        string before = heaps.Baseline.Values.Globals[old] is { IsBound: true } initial ? heaps.Preview(initial) : "";
        string after = heaps.Preview(fresh);
        if (fresh.Ref is not (FunctionObject or ClassObject))
            ChangedConstants.Add(slot);
        report.Changed.Add(before == after || before.Length == 0 ? name : $"{name} {before} -> {after}");
        bool isMutated = Link.New.Has(slot, SlotUse.Mutated) || Link.Old.Has(old, SlotUse.Mutated);
        if (isMutated && !Link.New.Has(slot, SlotUse.Setting))
            report.Warnings.Add(
                $"the constant `{name}` changed, but a function assigns its items; instances where that has "
                    + $"happened keep their own"
            );
    }

    private bool IsOwner(int slot) =>
        _initial[slot].Ref is HeapObject item && _owners.GetValueOrDefault(item, -1) == slot;

    private bool IsRebound(int slot, int old) =>
        Link.New.Has(slot, SlotUse.Rebound) || Link.Old.Has(old, SlotUse.Rebound);

    private bool IsRetained(int old) => old >= heaps.Live.Program.Own.Globals;

    private bool WasDefinition(int slot, int old) =>
        IsRetained(old)
            ? record.Retained.GetValueOrDefault(Link.KeyOf(slot)).IsBoolean
            : Link.Old.Has(old, SlotUse.Defined | SlotUse.Imported);

    private bool IsUnchanged(int slot, int old) =>
        !IsRetained(old)
            ? heaps.Baseline.IsUnchanged(old)
            : record.Retained.GetValueOrDefault(Link.KeyOf(slot)) is { IsInteger: true } digest
                && digest.Bits == heaps.Structure.Digest(heaps.Live.Globals[old]);

    private void Remove(int slot, int old, Value live)
    {
        Merged[slot] =
            live.Ref is ModuleObject { IsLibrary: false } module && Link.NameOf(slot).Contains(StubChanges.Pinned)
                ? StubChanges.Copy(heaps.Live, module)
                : GrowingString.Peek(live, strings);
        // The host, or another module, gave the program a variable that neither version binds.
        bool isGiven =
            live.IsBound
            && slot < Link.Working.To.Own.Globals
            && !IsRetained(old)
            && !Link.Old.Has(old, SlotUse.Bound | SlotUse.Rebound);
        if (isGiven)
            return;
        Value origin =
            !live.IsBound ? default
            : WasDefinition(slot, old) ? true
            : IsUnchanged(slot, old) ? heaps.Structure.Digest(live)
            : default(Value);
        if (live.IsBound || Link.New.Has(slot, SlotUse.Rebound))
            Removed.Add(new RemovedVariable(slot, origin, !IsRetained(old)));
        if (live.IsBound && !IsRetained(old) && !Link.Old.Has(old, SlotUse.Imported))
            report.Removed.Add(Link.Old.Has(old, SlotUse.Defined) ? report.Describe(slot, live) : report.NameOf(slot));
    }

    private void MergeDefinition(int slot, int old, Value live)
    {
        // Numbers and strings have no identity by which an import of a kept variable could be recognized.
        int source = Link.New.SourceOfImport(slot);
        bool importsState = source >= 0 && _state.Contains(source) && !Link.New.Has(source, SlotUse.Rebound);
        if (importsState && _initial[slot].Ref is not HeapObject)
        {
            Merged[slot] = Merged[source];
            _state.Add(slot);
        }
        if (live.IsBound && !WasDefinition(slot, old) && !IsUnchanged(slot, old))
        {
            record.SetAside[Link.KeyOf(slot)] = live;
            Displaced.Add(Link.KeyOf(slot));
        }
        if (!Link.New.Has(slot, SlotUse.Defined))
            return;
        if (!live.IsBound || IsRetained(old))
            report.Added.Add(report.Describe(slot, _initial[slot]));
        else if (Link.HasChanged(slot) || HasOtherSurroundings(slot, old))
            report.Changed.Add(report.Describe(slot, _initial[slot]));
        bool carriesState =
            live.Ref is not (null or ClassObject)
            && heaps.Baseline.Values.Globals[old] is { IsBound: true } defined
            && !heaps.Baseline.CarriesNoState(live, defined);
        if (carriesState)
            report.Warnings.Add($"the cache, counter or other values that {report.NameOf(slot)}() carries start again");
    }

    private bool HasOtherSurroundings(int slot, int old) =>
        heaps.Baseline.Values.Globals[old] is { IsBound: true } before
        && !heaps.Baseline.IsVolatile(old)
        && !heaps.HasSameSurroundings(before, _initial[slot], _owners.ContainsKey);

    private void MergeVariable(int slot, int old, Value live)
    {
        Value fresh = _initial[slot];
        // A variable is also back if its name has stood for a definition or an import meanwhile.
        Value setAside = default;
        bool returns =
            (!live.IsBound || WasDefinition(slot, old)) && record.SetAside.Remove(Link.KeyOf(slot), out setAside);
        if (returns)
            live = setAside;
        if (!live.IsBound)
        {
            // A function has deleted the variable.
            if (Link.Old.Has(old, SlotUse.Rebound) && heaps.Baseline.Values.Globals[old].IsBound)
                Merged[slot] = default;
            else if (fresh.IsBound)
                report.Added.Add($"{report.NameOf(slot)} = {heaps.Preview(fresh)}");
            NoteNewValue(slot);
        }
        // A setting has the chosen value even if the name used to be state, or a function has changed its list.
        else if (fresh.IsBound && (Link.New.Has(slot, SlotUse.Setting) || !returns && IsConstant(slot, old, live)))
        {
            _constants.Add((slot, old));
            NoteNewValue(slot);
        }
        else
        {
            KeepState(slot, old, live);
            if (!Link.New.Has(slot, SlotUse.Defined | SlotUse.Imported))
                report.Kept.Add(report.NameOf(slot));
            else if (Link.HasChanged(slot))
                report.Warnings.Add(
                    $"{report.Describe(slot, live)} keeps its old code, because an upgrade does not run the "
                        + $"statement that defines it"
                );
            WarnIfInitialValueChanged(slot, old);
        }
    }

    private bool IsConstant(int slot, int old, Value live)
    {
        if (WasDefinition(slot, old) && live.Ref is FunctionObject or ClassObject or ModuleObject or NativeFunction)
            return !IsRebound(slot, old);
        string name = Link.NameOf(slot);
        bool isDeclared =
            name.Any(char.IsUpper) && !name.Any(char.IsLower)
            || Link.New.Has(slot, SlotUse.Final)
            || Link.Old.Has(old, SlotUse.Final | SlotUse.Setting)
            // Otherwise `vips = set(VIPS)` would silently ignore a change of the setting.
            || Link.New.Has(slot, SlotUse.FromSetting) && !Link.New.Has(slot, SlotUse.Mutated);
        return !IsRebound(slot, old) && IsUnchanged(slot, old) && (isDeclared || heaps.Structure.IsImmutable(live));
    }

    private void NoteNewValue(int slot)
    {
        for (var waiting = new Stack<Value>([_initial[slot]]); waiting.TryPop(out Value next); )
        {
            if (next.Ref is not HeapObject item || item is ClassObject or FunctionObject or ModuleObject)
                continue;
            bool isNew = heaps.FreshObjects.Contains(item) && !_state.Contains(_owners.GetValueOrDefault(item, -1));
            if (!isNew || !_insideNewValues.Add(item))
                continue;
            foreach (Value part in heaps.Structure.PartsOf(item))
                waiting.Push(part);
        }
    }

    private void KeepState(int slot, int old, Value live)
    {
        Merged[slot] = GrowingString.Peek(live, strings);
        _state.Add(slot);
        // After `plan = PLANS["free"]`, a function may rebind `plan`. Its current value must not replace the entry of
        // the table.
        if (!IsOwner(slot) || IsRebound(slot, old) && IsSharedOrImmutable((HeapObject)_initial[slot].Ref!))
            return;
        KeepWithParts(_initial[slot], live, depth: Link.IsLibrary(slot) ? 1 : 3);
    }

    private bool IsSharedOrImmutable(HeapObject fresh) =>
        _insideNewValues.Contains(fresh) || heaps.Structure.IsImmutable(fresh);

    /// <summary>New values can also refer to a part of a kept variable, as in <c>@audited(app.log)</c>.</summary>
    private void KeepWithParts(Value fresh, Value live, int depth)
    {
        heaps.Keep(fresh, live);
        if (depth == 0 || fresh.Ref is not (HeapObject item and (DictObject or InstanceObject)))
            return;
        if (live.Ref?.GetType() != item.GetType())
            return;
        heaps.Structure.Runner.Charge((item as DictObject ?? item.Attributes)?.End ?? 0);
        var parts = item is DictObject dict ? DictObject.NamedIn(dict) : Structure.AttributesOf(item);
        foreach ((string name, Value part) in parts)
        {
            heaps.Structure.Runner.Charge(name.Length / 16);
            if (part.Ref is not HeapObject inner || _owners.ContainsKey(inner) || IsSharedOrImmutable(inner))
                continue;
            Value livePart = live.Ref is DictObject kept
                ? kept.Get(name)
                : ((InstanceObject)live.Ref!).GetAttribute(name);
            KeepWithParts(part, livePart, depth - 1);
        }
    }

    private void WarnIfInitialValueChanged(int slot, int old)
    {
        Value before = old < 0 ? default : heaps.Baseline.Values.Globals[old],
            after = _initial[slot];
        bool mayHaveChanged = (!Link.HasSameCode || Link.New.HasSettings) && before.IsBound && after.IsBound;
        if (!mayHaveChanged || heaps.Baseline.IsVolatile(old))
            return;
        bool IsKept(HeapObject item) =>
            _owners.TryGetValue(item, out int owner) && (Link.IsLibrary(owner) || _state.Contains(owner));
        if (heaps.HasSameInitialValue(before, after, IsKept))
            return;
        (string from, string to) = (heaps.Preview(before), heaps.Preview(after));
        report.Warnings.Add(
            $"the initial value of `{report.NameOf(slot)}` "
                + $"changed{(from == to ? "" : $" from {from} to {to}")}; existing instances keep theirs"
        );
    }

    /// <summary>
    /// Library modules keep their state. A variable that the new version's tree shaking omits stays for old code.
    /// </summary>
    private void MergeLibraryVariable(int slot, int old, Value live)
    {
        Value fresh = _initial[slot];
        if (!live.IsBound || PlainData.AreSame(live, fresh))
            return;
        bool isRedefined = live.Ref is HeapObject item && fresh.IsBound && heaps.Definitions.Find(item) == fresh.Ref;
        if (isRedefined)
            return;
        if (!fresh.IsBound || Link.New.Has(slot, SlotUse.Imported))
            Merged[slot] = GrowingString.Peek(live, strings);
        else if (!IsRebound(slot, old) && heaps.Structure.IsImmutable(live) && heaps.Baseline.IsUnchanged(old))
            _constants.Add((slot, old));
        else
        {
            KeepState(slot, old, live);
            bool isOfLoop = Link.KeyOf(slot).StartsWith($"{TasksModule.LoopModule}.", StringComparison.Ordinal);
            if (live.Ref is DictObject table && fresh.Ref is DictObject more && !isOfLoop)
                AddRegistrations(table, more);
        }
    }

    /// <summary>
    /// A registry of the library, such as its loggers, also gets the entries that only the new top-level code made.
    /// </summary>
    private void AddRegistrations(DictObject table, DictObject more)
    {
        var heap = Heap.Unlimited();
        int[] missing =
        [
            .. more.Indexes.Where(index =>
                more.KeyAt(index).Ref is not HeapObject
                && table.TryFind(heap, more.KeyAt(index), out int found)
                && found < 0
            ),
        ];
        if (missing.Length == 0 || !table.Class.IsBuiltIn)
            return;
        var both = new DictObject(heaps.Fresh.Heap);
        both.CopyFrom(heap.Meter, table);
        foreach (int index in missing)
            both.AddFrom(heap.Meter, more, index, more.ItemAt(index));
        heaps.Rebuilt[table] = both;
    }
}
