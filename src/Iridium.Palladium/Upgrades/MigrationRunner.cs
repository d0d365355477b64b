using Iridium.Palladium.Analysis;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Runs the migrations that a program has not run yet, and notes which variables they read from <c>old</c>.
/// </summary>
/// <param name="machine">The merged machine.</param>
/// <param name="before">The variables before the upgrade, by <see cref="UpgradeLink.KeyOf"/>.</param>
internal sealed class MigrationRunner(PythonMachine machine, Dictionary<string, Value> before, UpgradeContext upgrade)
{
    /// <summary>Each migration has the fuel of a call, so this bounds the work of an upgrade.</summary>
    private const int MaxPending = 100;

    /// <summary>The keys of the variables that a migration has read since they were last assigned.</summary>
    public HashSet<string> Read { get; } = [];

    /// <summary>The keys of the variables that a migration has assigned.</summary>
    public HashSet<string> Assigned { get; } = [];

    /// <summary>
    /// Lists the migrations that a program must run. Those of a module that it has not imported do not concern it.
    /// </summary>
    public static (int Module, string Name)[] FindPending(ValueMachine fresh, UpgradeLink link, UpgradeRecord record)
    {
        if (link.New.Migrations.GroupBy(one => one.Name).FirstOrDefault(group => group.Count() > 1) is { } twice)
            throw new UpgradeRejectedException(
                $"Two migrations are named {twice.Key}(). A migration is identified by its name, so rename one."
            );
        foreach ((_, string name) in link.Old.Migrations)
            record.Migrations[name] = true;
        (int, string)[] pending =
        [
            .. link.New.Migrations.Where(one =>
                !record.Migrations.ContainsKey(one.Name)
                && fresh.Globals[fresh.Program.SlotOf(one.Module, one.Name)].IsBound
            ),
        ];
        foreach ((_, string name) in link.New.Migrations)
            record.Migrations.Remove(name);
        return pending.Length <= MaxPending
            ? pending
            : throw new UpgradeRejectedException(
                $"The program would have to run {pending.Length:N0} migrations, and one upgrade runs at most "
                    + $"{MaxPending}. Combine them, or upgrade in several steps."
            );
    }

    public void Run(int module, string name)
    {
        ValueMachine values = machine.Values;
        string what = $"The migration {name}()";
        string prefix = $"{values.Program.Modules[module].Name}.";
        var heap = Heap.Unlimited();
        var variables = new DictObject(heap);
        var read = new SetObject(heap);
        foreach ((string key, Value value) in before)
        {
            bool isOwn = key.StartsWith(prefix, StringComparison.Ordinal) && key.IndexOf('.', prefix.Length) < 0;
            variables.Set(heap, isOwn ? key[prefix.Length..] : key, value);
        }
        Value[] globals = [.. values.Globals];
        upgrade.Runner.BeginStep();
        Value track = values.Prelude.Get("track_reads");
        Value old = upgrade.Runner.Call(machine, UpgradeStep.Migration, what, track, variables, read);
        Value migration = values.Globals[values.Program.SlotOf(module, name)];
        Value result = upgrade.Runner.Call(machine, UpgradeStep.Migration, what, migration, old);
        if (result.Ref is GeneratorObject)
            throw new UpgradeRejectedException(
                $"{what} is async or a generator, so its body did not run. "
                    + $"Make it a plain function, which can create tasks."
            );
        for (int index = 0; index < read.End; index++)
            if (read.KeyAt(index).String is { } key)
                Read.Add(key.Contains('.') ? key : prefix + key);
        for (int slot = 0; slot < globals.Length; slot++)
        {
            if (upgrade.Link.IsLibrary(slot) || !values.Globals[slot].IsBound)
                continue;
            string key = upgrade.Link.KeyOf(slot);
            // An assignment of the initial value cannot be observed, so it is inferred from the code.
            if (
                PlainData.AreSame(globals[slot], values.Globals[slot])
                && (before.ContainsKey(key) || !upgrade.Link.New.AssignedBy(module, name).Contains(slot))
            )
                continue;
            bool replacesObject =
                globals[slot].Ref is ListObject or HashTable or InstanceObject
                && globals[slot].Ref != values.Globals[slot].Ref;
            if (upgrade.Link.New.Has(slot, SlotUse.PassedOn) && replacesObject)
                upgrade.Report.Warnings.Add(
                    $"{name}() assigns `{upgrade.Report.NameOf(key)}`, but the top-level code has passed on its "
                        + $"previous object, which imports, defaults and tables keep; change it in place instead"
                );
            before[key] = values.Globals[slot];
            Read.Remove(key);
            Assigned.Add(key);
        }
    }
}
