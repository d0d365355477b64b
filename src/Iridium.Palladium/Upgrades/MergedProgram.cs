using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// A program between the merge and the commit. It runs the working image, which still has all old code.
/// </summary>
/// <param name="old">The variables before the upgrade, for the migrations.</param>
internal sealed class MergedProgram(
    PythonMachine machine,
    ClassChanges classes,
    Dictionary<string, Value> old,
    UpgradeContext upgrade
)
{
    private readonly ObjectRepair _repair = new(machine, upgrade.Runner);
    private readonly MigrationRunner _migrations = new(machine, old, upgrade);
    private readonly UpgradeRecord _record = new(machine.Values);

    /// <summary>Holds a script's frames while other code runs.</summary>
    private readonly ValueMachine _parked = Park(machine, upgrade.Request.Module);

    /// <summary>The frames of the tasks that a migration has cancelled.</summary>
    private readonly HashSet<GeneratorObject> _cancelled = [];

    private ValueMachine Values => machine.Values;

    /// <param name="objects">The whole heap.</param>
    /// <param name="freshTables">
    /// The tables that the new top-level code made, whose keys have taken over other identities.
    /// </param>
    public void Repair(IReadOnlyList<HeapObject> objects, HashSet<HeapObject> freshTables)
    {
        upgrade.Runner.BeginStep();
        ClassObject[] types = [.. objects.OfType<ClassObject>()];
        var joined = types.SelectMany(parent => parent.Subclasses, (parent, child) => (parent, child)).ToHashSet();
        foreach (ClassObject type in types)
        {
            bool isRemoved = classes.IsRemoved(type);
            bool isUnknownToBase =
                !isRemoved
                && type.QualifiedName.Contains("<locals>", StringComparison.Ordinal)
                && type.Bases.Any(parent => !parent.IsBuiltIn && !joined.Contains((parent, type)));
            if (!isRemoved && !isUnknownToBase)
                continue;
            upgrade.Runner.Charge(type.Bases.Sum(parent => (long)parent.Subclasses.Count) / 32);
            if (isRemoved)
                type.LeaveBases();
            else
                type.JoinBases();
        }
        // A default factory can look things up, and a key's hash can depend on its new fields.
        if (classes.NewFields.Count > 0)
            _repair.Rehash(objects, _ => false);
        _repair.FillNewFields(objects, classes.NewFields);
        _repair.Rehash(objects, table =>
            !upgrade.Link.HasSameCode || freshTables.Contains(table) || upgrade.Report.Changed.Count > 0
        );
    }

    public void Migrate((int Module, string Name)[] pending)
    {
        foreach ((int module, string name) in pending)
        {
            Dictionary<GeneratorObject, bool> tasks = new ProgramLoop(machine).ListCoroutines();
            _migrations.Run(module, name);
            ReportTasks(name, tasks);
            upgrade.Report.Migrations.Add(name);
        }
        upgrade.Runner.BeginStep();
        // A migration can have filled in the fields that a key's hash depends on.
        if (pending.Length > 0)
            _repair.Rehash(Baseline.ObjectsOf(Values), _ => true);
    }

    /// <summary>Checks the state, and moves it to an image without the old code that it does not reach.</summary>
    public PythonMachine Finish(VariableMerger variables, HeapMerge heaps, EffectReview effects)
    {
        HashSet<int> removed = [.. variables.Removed.Select(variable => variable.Slot)];
        HeldCall[] calls = [.. upgrade.Request.Host.ListHeldCalls()];
        var retention = new Retention(Values, upgrade.Runner);
        Check(retention, removed);
        foreach (HeldCall call in calls)
            CheckCall(call, retention, removed);
        if (!upgrade.Link.HasSameCode)
            foreach ((Value callback, TupleObject arguments) in new ProgramLoop(machine).TimedCallbacks)
                StateCheck.CheckCallback(callback, arguments.Count);
        retention.Complete();
        SetAside(variables, retention);
        // Old code that only a variable that was set aside reaches must work when the variable is back.
        foreach (Value value in _record.SetAside.Values)
            retention.Walker.Add(value);
        retention.Complete();
        _record.Retained.Clear();
        foreach ((int slot, Value origin, _) in variables.Removed.Where(one => retention.Reached.Contains(one.Slot)))
        {
            Value entry = origin.IsInteger ? heaps.Structure.Digest(Values.Globals[slot]) : origin;
            if (entry.IsBound)
                _record.Retained[upgrade.Link.KeyOf(slot)] = entry;
        }
        List<TracebackEntry> frames = _parked.Introspection.CallsOf(default);
        GeneratorObject[] generators = [.. retention.Walker.Objects.OfType<GeneratorObject>().Except(_cancelled)];
        new WaitingCodeReview(Values, variables.ChangedConstants, upgrade).Run(frames, generators);
        IEnumerable<FunctionBody> waiting = frames
            .Select(frame => Values.Program.Functions[frame.Function])
            .Concat(generators.Where(one => !one.IsCompleted).Select(one => one.Body));
        var callable = retention.Runnable.Except(_cancelled.Select(one => one.Body)).OrderBy(one => one.Number);
        new HostCallReview(Values, heaps.Live.Program, upgrade.Runner).Run(waiting.Union(callable), upgrade.Report);
        new OldCodeReview(Values, heaps, upgrade.Report).Run(retention);
        effects.ReviewTimers(calls.Where(call => !call.IsNew), upgrade.Link, variables.ChangedConstants);
        WarnAboutDroppedFields(retention.Walker.Objects);
        new CachedPropertyReview(Values, variables.ChangedConstants, upgrade).Run(retention.Walker.Objects);
        return MoveTo(upgrade.Link.Link(retention.Functions, retention.Globals, retention.Modules), slot =>
            retention.Reached.Contains(slot) || slot < Values.Program.Own.Globals && !removed.Contains(slot)
        );
    }

    /// <summary>
    /// Says which tasks a migration has cancelled or created. The plan does not run them, so it cannot show what they
    /// do.
    /// </summary>
    private void ReportTasks(string migration, Dictionary<GeneratorObject, bool> before)
    {
        foreach ((GeneratorObject coroutine, bool isCancelled) in new ProgramLoop(machine).ListCoroutines())
        {
            string task = coroutine.Body.Code.QualifiedName;
            if (!before.TryGetValue(coroutine, out bool wasCancelled))
            {
                upgrade.Report.Warnings.Add(
                    $"{migration}() starts a task for {task}(), which runs from its beginning right after the "
                        + $"upgrade, including its host calls"
                );
            }
            else if (isCancelled && !wasCancelled)
            {
                upgrade.Report.Warnings.Add(
                    $"{migration}() cancels the task of {task}(), whose `except` and `finally` blocks then run"
                );
                GeneratorObject? frame = coroutine;
                while (frame is { IsCompleted: false, IsRunning: false } && _cancelled.Add(frame))
                    frame = frame.Awaited.Ref as GeneratorObject;
            }
        }
    }

    private void Check(Retention retention, HashSet<int> removed)
    {
        HeapWalker walker = retention.Walker;
        var check = new StateCheck(Values, walker, classes, _repair);
        int[] slots =
        [
            .. upgrade.Link.Order.Where(slot => slot < Values.Program.Own.Globals && !removed.Contains(slot)),
        ];
        // A removed class may stay for old code, and its own attributes are not state.
        walker.StopsAt = classes.IsRemoved;
        int[] ofUser = [.. slots.Where(slot => !upgrade.Link.IsLibrary(slot))];
        foreach (int slot in ofUser)
            walker.Add(Values.Globals[slot]);
        string NameOf(HeapObject root) => upgrade.Report.NameOf(ofUser.First(slot => Values.Globals[slot].Ref == root));
        check.CheckObjects(NameOf, allowsRetained: false);

        foreach (int slot in slots)
            walker.Add(Values.Globals[slot]);
        IEnumerable<ModuleObject> own = Values.Modules.All.Take(Values.Program.Own.Modules).OfType<ModuleObject>();
        foreach (ModuleObject module in own.Concat(Values.Modules.Native))
            walker.Add(module);
        foreach ((_, Value value) in UpgradeRecord.LibraryStateOf(Values))
            walker.Add(value);
        walker.Add(Values.Heap.ArithmeticContext ?? default(Value));
        MachineFields.Visit(_parked, walker);
        foreach (TracebackEntry frame in _parked.Introspection.CallsOf(default))
            retention.Keep(Values.Program.Functions[frame.Function], canRun: true);
        var loop = new ProgramLoop(machine);
        if (loop.HasReady || loop.NextTimer is not null || loop.TaskCount > 0)
            retention.KeepEventLoop();
        check.CheckObjects(
            root => _parked.IsSuspended ? "<a local variable>" : "<a task or library module>",
            allowsRetained: true
        );

        walker.StopsAt = null;
        foreach (HeapObject type in walker.Objects.Where(classes.IsRemoved).ToArray())
            walker.Enter(type);
    }

    private void CheckCall(HeldCall call, Retention retention, HashSet<int> removed)
    {
        ValueMachine live = upgrade.Request.Machine.Values;
        int old = live.Program.SlotOf(live.Modules.MainNumber, call.Function);
        int slot = Values.Program.SlotOf(Values.Modules.MainNumber, call.Function);
        // Old code has set a timer for a function that was already kept for it.
        bool isRetained = old >= live.Program.Own.Globals && removed.Contains(slot);
        if (isRetained)
            retention.KeepGlobal(slot);
        Value current = slot < 0 || removed.Contains(slot) && !isRetained ? default : Values.Globals[slot];
        Value callee = Values.Introspection.IsCallable(current) ? current : default;
        StateCheck.CheckCall(call, live.PeekVariable(call.Function), callee);
    }

    /// <summary>A migration that mentions a field is taken to have moved its values.</summary>
    private void WarnAboutDroppedFields(IReadOnlyList<HeapObject> objects)
    {
        if (classes.DroppedFields.Count == 0)
            return;
        ProgramCode program = Values.Program;
        HashSet<string?> mentioned =
        [
            .. program
                .Functions.Where(function =>
                    upgrade.Report.Migrations.Contains(function.Code.QualifiedName.Split('.')[0])
                )
                .SelectMany(EncodedInstruction.AllOf)
                .Where(instruction => instruction.KindOfD == Vm.Isa.OperandKind.Constant)
                .Select(instruction => program.Constants[instruction.D].String),
        ];
        foreach (ClassObject type in objects.Select(item => item.Class).Distinct())
        {
            if (!classes.DroppedFields.TryGetValue(type, out string? field) || mentioned.Contains(field))
                continue;
            string outcome = classes.NewFields.GetValueOrDefault(type) is [var added, ..]
                ? $", and existing objects get the default for `{Excerpt.Of(added)}`; to "
                    + "rename a field, copy it in a @migration"
                : "; existing objects keep the attribute, but do not compare or copy it";
            upgrade.Report.Warnings.Add($"the dataclass {type.Name} no longer has the field `{field}`{outcome}");
        }
    }

    /// <summary>
    /// State is never dropped silently. A changed variable that old code reaches stays in its slot until it no longer
    /// does.
    /// </summary>
    private void SetAside(VariableMerger variables, Retention retention)
    {
        List<string> keys = [.. variables.Displaced];
        foreach ((int slot, Value origin, bool isNew) in variables.Removed)
        {
            string key = upgrade.Link.KeyOf(slot);
            if (retention.Reached.Contains(slot) && _migrations.Read.Contains(key) && !origin.IsBoolean)
                upgrade.Report.Warnings.Add(
                    $"old code still uses `{upgrade.Report.NameOf(key)}`, which a migration has converted; "
                        + "changes to the old and to the new variables do not reach each other"
                );
            if (!Values.Globals[slot].IsBound || origin.IsBound && !_migrations.Assigned.Contains(key))
                continue;
            if (!retention.Reached.Contains(slot))
                _record.SetAside[key] = Values.Globals[slot];
            else if (isNew && !_migrations.Read.Contains(key))
                upgrade.Report.Warnings.Add(
                    $"the new version does not bind `{upgrade.Report.NameOf(key)}`, which has changed; "
                        + "it is kept for old code, and then set aside"
                );
            if (isNew && !retention.Reached.Contains(slot))
                keys.Add(key);
        }
        foreach (string key in _migrations.Read)
            _record.SetAside.Remove(key);
        string outcome = upgrade.Request.Prune
            ? "it is deleted"
            : "it is set aside until a version binds it again, a migration reads it from `old`, "
                + "or a deployment prunes it";
        IEnumerable<string> affected = upgrade.Request.Prune ? _record.SetAside.Keys : keys;
        foreach (string name in affected.Where(_record.SetAside.ContainsKey).Select(upgrade.Report.NameOf))
            upgrade.Report.Warnings.Add($"the new version has no variable `{name}`, which has changed; {outcome}");
        if (upgrade.Request.Prune)
            _record.SetAside.Clear();
    }

    private static ValueMachine Park(PythonMachine machine, string module)
    {
        var parked = new ValueMachine(machine.Values.Program, machine.Limits);
        HostControl.ResumeAt(machine.Values, module);
        ExecutionTransfer.Take(parked, machine.Values, relocation: null);
        ExecutionTransfer.Drop(machine.Values);
        return parked;
    }

    private PythonMachine MoveTo(Relocation relocation, Predicate<int> isKept)
    {
        Vm.Isa.Limits limits = upgrade.Request.Machine.Limits;
        var roots = new ValueMachine(relocation.To, machine.Limits) { Singletons = Values.Singletons };
        ExecutionTransfer.Take(roots, _parked, relocation);
        for (int slot = 0; slot < Values.Globals.Length; slot++)
            if (relocation.Globals[slot] >= 0)
                roots.Globals[relocation.Globals[slot]] = isKept(slot) ? Values.Globals[slot] : default;
        _record.WriteTo(roots);
        PythonMachine upgraded = new HeapTransfer(Values, roots, relocation).RunInPlaceOf(upgrade.Request.Machine);
        ValueMachine values = upgraded.Values;
        long bytes = MemoryCounter.Measure(values);
        if (bytes > limits.HeapBytes)
            throw new UpgradeRejectedException(
                $"The upgraded state needs {bytes:N0} bytes of memory; the limit is {limits.HeapBytes:N0}. "
                    + $"Raise the limit, or reduce the state."
            );
        values.Meter.SetUsed(bytes);
        return upgraded;
    }
}
