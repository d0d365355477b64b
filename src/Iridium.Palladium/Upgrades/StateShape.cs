using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Compares the types and keys in the state of two programs that run the same version and have had the same calls: one
/// was upgraded after the calls, the other before them. A difference is data that the old code wrote and the new code
/// would write in another form.
/// </summary>
internal sealed class StateShape(ProgramCode program)
{
    /// <summary>
    /// A longer key or attribute name is data. Many objects can share one, so a review must not hash or copy it for
    /// each.
    /// </summary>
    public const int MaxNameLength = 255;

    /// <summary>Bounds the time of a comparison, at the risk of missing a difference in a large state.</summary>
    private const int MaxSteps = 20_000;

    /// <summary>Ends the recursion in deep or cyclic data.</summary>
    private const int MaxDepth = 8;

    /// <summary>Keeps the report short, because one change of form can show in many places.</summary>
    private const int MaxFindings = 5;

    private readonly HashSet<string> _literals = [.. program.Constants.Select(one => one.String).OfType<string>()];
    private readonly HashSet<HeapObject> _seen = [];
    private readonly List<string> _findings = [];
    private int _steps;

    /// <param name="upgraded">The program that ran the calls on the old code.</param>
    /// <param name="replayed">The program that ran them on the new code.</param>
    /// <returns>Warnings, which name no values and so are alike for all instances.</returns>
    public static IReadOnlyList<string> Compare(ValueMachine upgraded, ValueMachine replayed)
    {
        var shape = new StateShape(replayed.Program);
        // Both images begin with the version's own variables.
        for (int slot = 0; slot < Math.Min(upgraded.Program.Own.Globals, replayed.Program.Own.Globals); slot++)
        {
            (string name, int module) = replayed.Program.Globals[slot];
            ModuleCode owner = replayed.Program.Modules[module];
            string path = module == replayed.Modules.MainNumber ? name : $"{owner.Name}.{name}";
            if (!owner.IsLibrary)
                shape.Compare(path, upgraded.Globals[slot], replayed.Globals[slot], depth: 0);
        }
        return [.. shape._findings.Distinct().Take(MaxFindings)];
    }

    private void Compare(string path, Value existing, Value written, int depth)
    {
        bool isAbsent = !existing.IsBound || !written.IsBound || existing.IsNone || written.IsNone;
        if (isAbsent || depth > MaxDepth)
            return;
        _steps++;
        if (_steps > MaxSteps)
            return;
        string was = Classes.Of(existing).Name;
        string now = Classes.Of(written).Name;
        if (was != now)
            _findings.Add(
                $"`{path}` has the type {was} in existing instances, but the new code stores {now} there; "
                    + $"convert it in a @migration"
            );
        if (was != now || written.Ref is not HeapObject item || !_seen.Add(item))
            return;
        bool isOpaque = Structure.IsOfAsyncio(item) || Structure.IsEnumMember(item);
        if (isOpaque)
            return;
        switch (existing.Ref, item)
        {
            case (ListObject before, ListObject after) when before.Count == after.Count:
                for (int index = after.Count - 1; index >= 0 && _steps < MaxSteps; index--)
                    Compare($"{path}[...]", before[index], after[index], depth + 1);
                break;
            case (TupleObject before, TupleObject after) when before.Count != after.Count && path.EndsWith(']'):
                _findings.Add(
                    $"`{path}` has {before.Count} items in existing instances, but the new code stores "
                        + $"{after.Count}; convert it in a @migration"
                );
                break;
            case (TupleObject before, TupleObject after) when before.Count == after.Count:
                for (int index = 0; index < after.Count && _steps < MaxSteps; index++)
                    Compare($"{path}[{index}]", before[index], after[index], depth + 1);
                break;
            case (DictObject before, DictObject after):
                CompareEntries(path, before, after, depth);
                break;
            case (InstanceObject before, InstanceObject after):
                foreach ((string name, Value part) in Structure.AttributesOf(after).TakeWhile(_ => ++_steps < MaxSteps))
                    if (name.Length <= MaxNameLength)
                        Compare($"{path}.{name}", before.GetAttribute(name), part, depth + 1);
                break;
        }
    }

    /// <summary>A key that the source spells out is a field of a record. Any other is data.</summary>
    private void CompareEntries(string path, DictObject before, DictObject after, int depth)
    {
        var heap = Heap.Unlimited();
        for (int index = 0; index < after.End; index++)
        {
            _steps++;
            if (_steps >= MaxSteps)
                break;
            Value key = after.KeyAt(index);
            if (!key.IsBound || key.Ref is HeapObject or string { Length: > MaxNameLength })
                continue;
            bool isField = key.String is { } name && _literals.Contains(name);
            string step = isField ? $"['{key.String}']" : "[...]";
            if (before.TryFind(heap, key, out int found) && found >= 0)
                Compare(path + step, before.ItemAt(found), after.ItemAt(index), depth + 1);
            else if (isField)
                _findings.Add(
                    $"`{path}` lacks the key '{key.String}' in existing instances, but the new code stores it; "
                        + $"add it in a @migration"
                );
        }
    }
}
