using System.Collections.Immutable;
using Iridium.Palladium.Analysis;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Upgrades a program to a new version and keeps its state, by the rules in docs/upgrades.md. It initializes both
/// versions, merges the heaps into a machine of the working image, runs the migrations there, checks the result, and
/// drops the old code that nothing reaches.
/// </summary>
internal sealed class Upgrader
{
    public const string OnlyPython = "Only Python programs can be upgraded.";

    private readonly UpgradeRequest _request;
    private readonly UpgradeRunner _runner;
    private readonly UpgradeLink _link;
    private readonly ReportBuilder _report;

    private Upgrader(UpgradeRequest request, UpgradeRunner runner)
    {
        _request = request;
        _runner = runner;
        if (request.Version.Values is not { } version)
            throw new UpgradeRejection(OnlyPython);
        if (request.Module.Length > 0 && !version.ModulesByName.ContainsKey(request.Module))
            throw new UpgradeRejection(
                $"The program runs the module '{request.Module}', which the new version does not have. "
                    + $"Keep the module, or end the program first."
            );
        _link = UpgradeLink.Of(request.Machine.Image, request.Version, request.OldVersionNumber);
        _report = new ReportBuilder(_link, request.Module.Length > 0 ? request.Module : version.Modules[0].Name);
    }

    private ValueMachine Live => _request.Machine.Values;

    /// <summary>Upgrades a copy of a program.</summary>
    /// <exception cref="OperationCanceledException">The request was canceled.</exception>
    /// <exception cref="HostFailureException">The machine's backstop tripped.</exception>
    public static UpgradeResult Run(UpgradeRequest request)
    {
        var runner = new UpgradeRunner(request);
        try
        {
            request = request with { Machine = ModuleEmbedder.Move(request.Machine) };
            var modules = new LoadedModules(request);
            // Which modules the new top-level code loads is known only when it has run. It has no effects.
            while (true)
            {
                runner = new UpgradeRunner(request) { FuelUsed = runner.FuelUsed };
                var upgrader = new Upgrader(request with { Version = modules.Embed(runner) }, runner);
                if (upgrader.Upgrade(modules) is { } upgraded)
                    return new UpgradeResult.Upgraded(upgraded, upgrader._report.ToReport(), runner.FuelUsed);
            }
        }
        catch (OperationCanceledException)
        {
            request.Cancelled?.Invoke(runner.FuelUsed);
            throw;
        }
        catch (UpgradeRejection rejection)
        {
            return new UpgradeResult.Rejected(rejection.Message, rejection.Traceback, runner.FuelUsed);
        }
        catch (Exception exceeded)
            when (Meter.FaultOf(exceeded) is not null || exceeded is InsufficientExecutionStackException)
        {
            return new UpgradeResult.Rejected(
                "Merging the state exceeds the program's limits. Raise them, or reduce the state.",
                "",
                runner.FuelUsed
            );
        }
        catch (Exception failure)
            when (failure is ImageException or InvalidDataException or ProgramError
                || ValueInterpreter.IsNativeFault(failure)
            )
        {
            // A program can put its classes and library modules into any state, and that must not fail its host.
            return new UpgradeResult.Rejected(
                $"The state cannot be merged into the new version: {failure.Message}",
                failure.ToString(),
                runner.FuelUsed
            );
        }
    }

    /// <summary>Returns the names of a version's migrations, in the order in which they run.</summary>
    public static ImmutableArray<string> MigrationsOf(VerifiedImage version) =>
        version.Values is { } program
            ? [.. VersionFacts.Of(program).Migrations.Select(migration => migration.Name)]
            : [];

    /// <returns>Null if the new version has loaded modules, and the upgrade must start again with them.</returns>
    private PythonMachine? Upgrade(LoadedModules modules)
    {
        var effects = new EffectReview(_report);
        var sites = new ScheduleSites(Live.Program, _request.Version.Values!, _runner);
        _runner.Observer = (request, step, machine) =>
        {
            effects.Observe(request, step);
            sites.Observe(request, step, machine);
        };
        PythonMachine fresh = _runner.Create(_link.Working.Image);
        _runner.Initialize(fresh, UpgradeStep.TopLevel);
        if (modules.AddThoseOf(fresh))
            return null;
        var structure = new Structure(Live, _link, _runner);
        var baseline = new Baseline(_request, _link, _runner, structure);
        var heaps = new HeapMerge(Live, fresh.Values, baseline, _link, structure);
        effects.CompareTopLevels(fresh, baseline.Machine);
        ScheduleChanges schedules = _request.Host.MergeSchedules(sites.MayStillSet);
        _report.Added.AddRange(schedules.Added);
        _report.Changed.AddRange(schedules.Replaced);
        _report.Removed.AddRange(schedules.Removed);
        new WrittenFiles(Live, _runner).Review(heaps.Fresh, baseline.Values, _report);
        var record = new UpgradeRecord(Live);
        (int Module, string Name)[] pending = MigrationRunner.FindPending(heaps.Fresh, _link, record);
        DictObject before = ListVariables(record, isNeeded: pending.Length > 0);

        var variables = new VariableMerger(heaps, record, _report, _runner.Heap.Meter);
        var classes = new ClassMerger(heaps, _report, _runner);
        classes.MapFlags(fresh);
        heaps.MergeMachineState(_runner.MainName);
        variables.MergeState();
        variables.MergeConstants();
        classes.Merge();
        heaps.HandOverIdentities();
        record.WriteTo(heaps.Fresh);
        heaps.Fresh.Singletons = WithEntry(heaps.Fresh.Singletons, before);

        var transfer = new HeapTransfer(Live, heaps.Fresh, _link.Working)
        {
            FindReplacement = item => classes.Convert(heaps.FindReplacement(item) ?? item),
        };
        transfer.RelocatedExceptions.UnionWith(heaps.FreshObjects.OfType<ExceptionObject>());
        // A migration needs room for the old and the new form of the state.
        Vm.Isa.Limits limits = _request.Machine.Limits;
        int doubled = (int)Math.Min(int.MaxValue, 2L * limits.HeapBytes);
        PythonMachine merged = transfer.Run(limits with { HeapBytes = doubled }, _request.Machine.Id);
        var program = new MergedProgram(
            _request,
            merged,
            _link,
            _runner,
            _report,
            new ClassChanges(heaps, classes, transfer, _runner)
        );
        Dictionary<string, Value> old = DictObject
            .NamedIn((DictObject)transfer.CopyOf(before)!)
            .ToDictionary(entry => entry.Name, entry => entry.Value);
        program.Repair(
            transfer.Copies,
            [.. heaps.FreshObjects.OfType<HashTable>().Select(transfer.CopyOf).OfType<HeapObject>()]
        );
        program.Migrate(pending, old);
        LoadedModules.RejectIfLoaded(merged);
        return program.Finish(variables, heaps, effects);
    }

    /// <summary>Lists the program's own variables for <c>old</c>.</summary>
    private DictObject ListVariables(UpgradeRecord record, bool isNeeded)
    {
        var heap = Heap.Unlimited();
        var variables = new DictObject(heap);
        if (!isNeeded)
            return variables;
        foreach ((string key, Value value) in record.SetAside)
            variables.Set(heap, key, value);
        foreach ((int slot, int target) in _link.Working.Globals.Index())
        {
            bool isUserVariable = Live.Globals[slot].IsBound && !_link.IsLibrary(target);
            if (isUserVariable && !VariableMerger.IsSpecial(_link.NameOf(target)))
                variables.Set(heap, _link.KeyOf(target), GrowingString.Peek(Live.Globals[slot], _runner.Heap.Meter));
        }
        return variables;
    }

    private static DictObject WithEntry(DictObject? singletons, DictObject before)
    {
        var heap = Heap.Unlimited();
        (singletons ??= new DictObject(heap)).Set(heap, UpgradeRecord.OldVariables, before);
        return singletons;
    }
}
