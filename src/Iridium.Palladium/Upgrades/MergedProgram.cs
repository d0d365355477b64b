using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// A program between the merge and the commit. It runs the working image, which still has all old code.
/// </summary>
internal sealed class MergedProgram
{
    private readonly UpgradeRequest _request;
    private readonly PythonMachine _machine;
    private readonly UpgradeLink _link;
    private readonly UpgradeRunner _runner;
    private readonly ReportBuilder _report;
    private readonly ClassChanges _classes;
    private readonly ObjectRepair _repair;
    private readonly UpgradeRecord _record;

    /// <summary>Holds a script's frames while other code runs.</summary>
    private readonly ValueMachine _parked;

    /// <summary>The frames of the tasks that a migration has cancelled.</summary>
    private readonly HashSet<HeapObject> _cancelled = [];
    private MigrationRunner? _migrations;

    public MergedProgram(
        UpgradeRequest request,
        PythonMachine machine,
        UpgradeLink link,
        UpgradeRunner runner,
        ReportBuilder report,
        ClassChanges classes
    )
    {
        _request = request;
        _machine = machine;
        _link = link;
        _runner = runner;
        _report = report;
        _classes = classes;
        _repair = new ObjectRepair(machine, runner);
        _record = new UpgradeRecord(Values);
        _parked = new ValueMachine(Values.Program, machine.Limits);
        HostControl.ResumeAt(Values, request.Module);
        ExecutionTransfer.Take(_parked, Values, relocation: null);
        ExecutionTransfer.Drop(Values);
    }

    private ValueMachine Values => _machine.Values;

    /// <param name="objects">The whole heap.</param>
    /// <param name="freshTables">
    /// The tables that the new top-level code made, whose keys have taken over other identities.
    /// </param>
    public void Repair(IReadOnlyList<HeapObject> objects, HashSet<HeapObject> freshTables)
    {
        _runner.BeginStep();
        HashSet<(ClassObject, ClassObject)> joined =
        [
            .. objects
                .OfType<ClassObject>()
                .SelectMany(parent => parent.Subclasses, (parent, child) => (parent, child)),
        ];
        foreach (ClassObject type in objects.OfType<ClassObject>())
        {
            bool isRemoved = _classes.IsRemoved(type);
            bool isUnknownToBase =
                !isRemoved
                && type.QualifiedName.Contains("<locals>", StringComparison.Ordinal)
                && type.Bases.Any(parent => !parent.IsBuiltIn && !joined.Contains((parent, type)));
            if (!isRemoved && !isUnknownToBase)
                continue;
            _runner.Charge(type.Bases.Sum(parent => (long)parent.Subclasses.Count) / 32);
            if (isRemoved)
                type.LeaveBases();
            else
                type.JoinBases();
        }
        // A default factory can look things up, and a key's hash can depend on its new fields.
        if (_classes.NewFields.Count > 0)
            _repair.Rehash(objects, _ => false);
        _repair.FillNewFields(objects, _classes.NewFields);
        _repair.Rehash(objects, table =>
            !_link.HasSameCode || freshTables.Contains(table) || _report.Changed.Count > 0
        );
    }

    public void Migrate((int Module, string Name)[] pending, Dictionary<string, Value> old)
    {
        _migrations = new MigrationRunner(_machine, old, _link, _runner, _report);
        foreach ((int module, string name) in pending)
        {
            Dictionary<GeneratorObject, bool> tasks = new ProgramLoop(_machine).ListCoroutines();
            _migrations.Run(module, name);
            ReportTasks(name, tasks);
            _report.Migrations.Add(name);
        }
        _runner.BeginStep();
        // A migration can have filled in the fields that a key's hash depends on.
        if (pending.Length > 0)
            _repair.Rehash(Baseline.ObjectsOf(Values), _ => true);
    }

    /// <summary>Checks the state, and moves it to an image without the old code that it does not reach.</summary>
    public PythonMachine Finish(VariableMerger variables, HeapMerge heaps, EffectReview effects)
    {
        HashSet<int> removed = [.. variables.Removed.Select(variable => variable.Slot)];
        HeldCall[] calls = [.. _request.Host.ListHeldCalls()];
        var retention = new Retention(Values, _runner);
        Check(retention, removed);
        foreach (HeldCall call in calls)
            CheckCall(call, retention, removed);
        foreach (
            (Value callback, TupleObject arguments) in _link.HasSameCode ? [] : new ProgramLoop(_machine).TimedCallbacks
        )
            StateCheck.CheckCallback(callback, arguments.Count);
        retention.Complete();
        SetAside(variables, retention);
        // Old code that only a variable that was set aside reaches must work when the variable is back.
        foreach (Value value in _record.SetAside.Values)
            retention.Walker.Add(value);
        retention.Complete();
        _record.Retained.Clear();
        foreach (
            (int slot, Value origin, _) in variables.Removed.Where(variable =>
                variable.Origin.IsBound && retention.Reached.Contains(variable.Slot)
            )
        )
            _record.Retained[_link.KeyOf(slot)] = origin.IsInteger
                ? heaps.Structure.Digest(Values.Globals[slot])
                : origin;
        List<TracebackEntry> frames = _parked.Introspection.CallsOf(default);
        GeneratorObject[] generators =
        [
            .. retention.Walker.Objects.OfType<GeneratorObject>().Where(frame => !_cancelled.Contains(frame)),
        ];
        new WaitingCodeReview(Values, variables.ChangedConstants, _report, _runner).Run(frames, generators);
        new HostCallReview(Values, heaps.Live.Program, _runner).Run(
            frames
                .Select(frame => Values.Program.Functions[frame.Function])
                .Concat(generators.Where(one => !one.IsCompleted).Select(one => one.Body))
                .Union(
                    retention
                        .Runnable.Except(_cancelled.OfType<GeneratorObject>().Select(one => one.Body))
                        .OrderBy(one => one.Number)
                ),
            _report
        );
        new OldCodeReview(Values, heaps, _report).Run(retention);
        effects.ReviewTimers(calls.Where(call => !call.IsNew), _link, variables.ChangedConstants);
        WarnAboutDroppedFields(retention.Walker.Objects);
        new CachedPropertyReview(Values, _link, variables.ChangedConstants, _report, _runner).Run(
            retention.Walker.Objects
        );
        return MoveTo(_link.Link(retention.Functions, retention.Globals, retention.Modules), slot =>
            retention.Reached.Contains(slot) || slot < Values.Program.Own.Globals && !removed.Contains(slot)
        );
    }

    /// <summary>
    /// Says which tasks a migration has cancelled or created. The plan does not run them, so it cannot show what they
    /// do.
    /// </summary>
    private void ReportTasks(string migration, Dictionary<GeneratorObject, bool> before)
    {
        foreach ((GeneratorObject coroutine, bool isCancelled) in new ProgramLoop(_machine).ListCoroutines())
        {
            string task = coroutine.Body.Code.QualifiedName;
            if (!before.TryGetValue(coroutine, out bool wasCancelled))
            {
                _report.Warnings.Add(
                    $"{migration}() starts a task for {task}(), which runs from its beginning right after the "
                        + $"upgrade, including its host calls"
                );
            }
            else if (isCancelled && !wasCancelled)
            {
                _report.Warnings.Add(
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
        var check = new StateCheck(Values, walker, _classes, _repair);
        int[] slots = [.. _link.Order.Where(slot => slot < Values.Program.Own.Globals && !removed.Contains(slot))];
        // A removed class may stay for old code, and its own attributes are not state.
        walker.StopsAt = _classes.IsRemoved;
        foreach (int slot in slots.Where(slot => !_link.IsLibrary(slot)))
            walker.Add(Values.Globals[slot]);
        check.CheckObjects(
            root => _report.NameOf(slots.First(slot => !_link.IsLibrary(slot) && Values.Globals[slot].Ref == root)),
            allowsRetained: false
        );

        foreach (int slot in slots)
            walker.Add(Values.Globals[slot]);
        foreach (
            ModuleObject module in Values
                .Modules.All.Take(Values.Program.Own.Modules)
                .OfType<ModuleObject>()
                .Concat(Values.Modules.Native)
        )
            walker.Add(module);
        foreach (
            (_, Value value) in DictObject.NamedIn(Values.Singletons).Where(entry => !UpgradeRecord.Owns(entry.Name))
        )
            walker.Add(value);
        walker.Add(Values.Heap.ArithmeticContext ?? default(Value));
        MachineFields.Visit(_parked, walker);
        foreach (TracebackEntry frame in _parked.Introspection.CallsOf(default))
            retention.Keep(Values.Program.Functions[frame.Function], canRun: true);
        var loop = new ProgramLoop(_machine);
        if (loop.HasReady || loop.NextTimer is not null || loop.TaskCount > 0)
            retention.KeepEventLoop();
        check.CheckObjects(
            root => _parked.IsSuspended ? "<a local variable>" : "<a task or library module>",
            allowsRetained: true
        );

        walker.StopsAt = null;
        foreach (HeapObject type in walker.Objects.Where(_classes.IsRemoved).ToArray())
            walker.Enter(type);
    }

    private void CheckCall(HeldCall call, Retention retention, HashSet<int> removed)
    {
        ValueMachine live = _request.Machine.Values;
        int old = live.Program.SlotOf(live.Modules.MainNumber, call.Function);
        int slot = Values.Program.SlotOf(Values.Modules.MainNumber, call.Function);
        // Old code has set a timer for a function that was already kept for it.
        bool isRetained = old >= live.Program.Own.Globals && removed.Contains(slot);
        if (isRetained)
            retention.KeepGlobal(slot);
        Value current = slot < 0 || removed.Contains(slot) && !isRetained ? default : Values.Globals[slot];
        StateCheck.CheckCall(
            call,
            live.PeekVariable(call.Function),
            Values.Introspection.IsCallable(current) ? current : default
        );
    }

    /// <summary>A migration that mentions a field is taken to have moved its values.</summary>
    private void WarnAboutDroppedFields(IReadOnlyList<HeapObject> objects)
    {
        if (_classes.DroppedFields.Count == 0)
            return;
        ProgramCode program = Values.Program;
        HashSet<string?> mentioned =
        [
            .. program
                .Functions.Where(function => _report.Migrations.Contains(function.Code.QualifiedName.Split('.')[0]))
                .SelectMany(EncodedInstruction.AllOf)
                .Where(instruction => instruction.KindOfD == Vm.Isa.OperandKind.Constant)
                .Select(instruction => program.Constants[instruction.D].String),
        ];
        foreach (
            ClassObject type in objects
                .Select(item => item.Class)
                .Where(_classes.DroppedFields.ContainsKey)
                .Distinct()
                .Where(type => !mentioned.Contains(_classes.DroppedFields[type]))
        )
        {
            _report.Warnings.Add(
                $"the dataclass {type.Name} no longer has the field `{_classes.DroppedFields[type]}`"
                    + (
                        _classes.NewFields.GetValueOrDefault(type) is [var added, ..]
                            ? $", and existing objects get the default for `{Excerpt.Of(added)}`; to "
                                + $"rename a field, copy it in a @migration"
                            : "; existing objects keep the attribute, but do not compare or copy it"
                    )
            );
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
            string key = _link.KeyOf(slot);
            if (retention.Reached.Contains(slot) && _migrations!.Read.Contains(key) && !origin.IsBoolean)
                _report.Warnings.Add(
                    $"old code still uses `{_report.NameOf(key)}`, which a migration has converted; changes to "
                        + $"the old and to the new variables do not reach each other"
                );
            if (!Values.Globals[slot].IsBound || origin.IsBound && !_migrations!.Assigned.Contains(key))
                continue;
            if (!retention.Reached.Contains(slot))
                _record.SetAside[key] = Values.Globals[slot];
            else if (isNew && !_migrations!.Read.Contains(key))
                _report.Warnings.Add(
                    $"the new version does not bind `{_report.NameOf(key)}`, which has changed; it is kept for "
                        + $"old code, and then set aside"
                );
            if (isNew && !retention.Reached.Contains(slot))
                keys.Add(key);
        }
        foreach (string key in _migrations!.Read)
            _record.SetAside.Remove(key);
        foreach (string key in _request.Prune ? [.. _record.SetAside.Keys] : keys.Where(_record.SetAside.ContainsKey))
        {
            _report.Warnings.Add(
                $"the new version has no variable `{_report.NameOf(key)}`, which has changed; "
                    + (
                        _request.Prune
                            ? "it is deleted"
                            : "it is set aside until a version binds it again, a migration reads it from `old`, "
                                + "or a deployment prunes it"
                    )
            );
        }
        if (_request.Prune)
            _record.SetAside.Clear();
    }

    private PythonMachine MoveTo(Relocation relocation, Predicate<int> isKept)
    {
        Vm.Isa.Limits limits = _request.Machine.Limits;
        var roots = new ValueMachine(relocation.To, _machine.Limits) { Singletons = Values.Singletons };
        ExecutionTransfer.Take(roots, _parked, relocation);
        for (int slot = 0; slot < Values.Globals.Length; slot++)
            if (relocation.Globals[slot] >= 0)
                roots.Globals[relocation.Globals[slot]] = isKept(slot) ? Values.Globals[slot] : default;
        _record.WriteTo(roots);
        roots.Heap.TakeStateFrom(Values.Heap);
        roots.Heap.ArithmeticContext = Values.Heap.ArithmeticContext;
        PythonMachine upgraded = new HeapTransfer(Values, roots, relocation).Run(
            limits,
            _request.Machine.Id,
            _request.Machine.FuelUsed
        );
        ValueMachine values = upgraded.Values;
        HostControl.ResumeAt(values, _request.Module);
        long bytes = MemoryCounter.Measure(values);
        if (bytes > limits.HeapBytes)
            throw new UpgradeRejection(
                $"The upgraded state needs {bytes:N0} bytes of memory; the limit is {limits.HeapBytes:N0}. "
                    + $"Raise the limit, or reduce the state."
            );
        values.Meter.SetUsed(bytes);
        return upgraded;
    }
}
