using System.Collections.Immutable;
using Iridium.Palladium.Analysis;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Upgrades a program to a new version and keeps its state, by the rules in
/// docs/write-scripts/changing-running-code.md. It initializes both versions, merges the heaps into a machine of the
/// working image, runs the migrations there, checks the result, and drops the old code that nothing reaches.
/// </summary>
internal sealed class Upgrader(UpgradeContext upgrade)
{
    public const string OnlyPython = "Only Python programs can be upgraded.";

    private ValueMachine Live => upgrade.Request.Machine.Values;

    private static UpgradeContext Prepare(UpgradeRequest request, UpgradeRunner runner)
    {
        if (request.Version.Values is not { } version)
            throw new UpgradeRejectedException(OnlyPython);
        if (request.Module.Length > 0 && !version.ModulesByName.ContainsKey(request.Module))
            throw new UpgradeRejectedException(
                $"The program runs the module '{request.Module}', which the new version does not have. "
                    + $"Keep the module, or end the program first."
            );
        var link = UpgradeLink.Of(request.Machine.Image, request.Version, request.OldVersionNumber);
        var report = new ReportBuilder(link, request.Module.Length > 0 ? request.Module : version.Modules[0].Name);
        return new UpgradeContext(request, link, runner, report);
    }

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
                UpgradeContext attempt = Prepare(request with { Version = modules.Embed(runner) }, runner);
                if (new Upgrader(attempt).Upgrade(modules) is { } upgraded)
                    return new UpgradeResult.Upgraded(upgraded, attempt.Report.ToReport(), runner.FuelUsed);
            }
        }
        catch (OperationCanceledException)
        {
            request.Cancelled?.Invoke(runner.FuelUsed);
            throw;
        }
        catch (UpgradeRejectedException rejection)
        {
            return Reject(rejection.Message, rejection.Traceback);
        }
        catch (Exception exceeded)
            when (Meter.FaultOf(exceeded) is not null || exceeded is InsufficientExecutionStackException)
        {
            return Reject("Merging the state exceeds the program's limits. Raise them, or reduce the state.", "");
        }
        catch (Exception failure)
            when (failure is ImageException or InvalidDataException or ProgramError
                || ValueInterpreter.IsNativeFault(failure)
            )
        {
            // A program can put its classes and library modules into any state, and that must not fail its host.
            return Reject($"The state cannot be merged into the new version: {failure.Message}", failure.ToString());
        }

        UpgradeResult.Rejected Reject(string reason, string traceback) => new(reason, traceback, runner.FuelUsed);
    }

    /// <summary>Returns the names of a version's migrations, in the order in which they run.</summary>
    public static ImmutableArray<string> MigrationsOf(VerifiedImage version) =>
        version.Values is { } program
            ? [.. VersionFacts.Of(program).Migrations.Select(migration => migration.Name)]
            : [];

    /// <returns>Null if the new version has loaded modules, and the upgrade must start again with them.</returns>
    private PythonMachine? Upgrade(LoadedModules modules)
    {
        (UpgradeRequest request, UpgradeLink link, UpgradeRunner runner, ReportBuilder report) = upgrade;
        var effects = new EffectReview(report);
        var sites = new ScheduleSites(Live.Program, request.Version.Values!, runner);
        runner.Observer = (call, step, machine) =>
        {
            effects.Observe(call, step);
            sites.Observe(call, step, machine);
        };
        PythonMachine fresh = runner.Create(link.Working.Image);
        runner.Initialize(fresh, UpgradeStep.TopLevel);
        if (modules.AddThoseOf(fresh))
            return null;
        var structure = new Structure(Live, link, runner);
        var baseline = new Baseline(request, link, runner, structure);
        var heaps = new HeapMerge(Live, fresh.Values, baseline, link, structure);
        effects.CompareTopLevels(fresh, baseline.Machine);
        request.Host.MergeSchedules(sites.MayStillSet, report);
        new WrittenFiles(Live, runner).Review(heaps.Fresh, baseline.Values, report);
        var record = new UpgradeRecord(Live);
        (int Module, string Name)[] pending = MigrationRunner.FindPending(heaps.Fresh, link, record);
        DictObject before = ListVariables(record, isNeeded: pending.Length > 0);

        var variables = new VariableMerger(heaps, record, report, runner.Heap.Meter);
        var classes = new ClassMerger(heaps, report, runner);
        classes.MapFlags(fresh);
        heaps.MergeMachineState(runner.MainName);
        variables.MergeState();
        variables.MergeConstants();
        classes.Merge();
        heaps.HandOverIdentities();
        record.WriteTo(heaps.Fresh);
        heaps.Fresh.Singletons ??= new DictObject(Heap.Unlimited());
        heaps.Fresh.Singletons.Set(Heap.Unlimited(), UpgradeRecord.OldVariables, before);

        var transfer = new HeapTransfer(Live, heaps.Fresh, link.Working)
        {
            FindReplacement = item => classes.Convert(heaps.FindReplacement(item) ?? item),
        };
        transfer.RelocatedExceptions.UnionWith(heaps.FreshObjects.OfType<ExceptionObject>());
        // A migration needs room for the old and the new form of the state.
        Vm.Isa.Limits limits = request.Machine.Limits;
        int doubled = (int)Math.Min(int.MaxValue, 2L * limits.HeapBytes);
        PythonMachine merged = transfer.Run(limits with { HeapBytes = doubled }, request.Machine.Id);
        Dictionary<string, Value> old = DictObject.NamedIn((DictObject)transfer.CopyOf(before)!).ToDictionary();
        var program = new MergedProgram(merged, new ClassChanges(heaps, classes, transfer, runner), old, upgrade);
        program.Repair(
            transfer.Copies,
            [.. heaps.FreshObjects.OfType<HashTable>().Select(transfer.CopyOf).OfType<HeapObject>()]
        );
        program.Migrate(pending);
        LoadedModules.RejectIfLoaded(merged);
        return program.Finish(variables, heaps, effects);
    }

    /// <summary>Lists the program's own variables for <c>old</c>.</summary>
    private DictObject ListVariables(UpgradeRecord record, bool isNeeded)
    {
        var heap = Heap.Unlimited();
        Meter strings = upgrade.Runner.Heap.Meter;
        var variables = new DictObject(heap);
        if (!isNeeded)
            return variables;
        foreach ((string key, Value value) in record.SetAside)
            variables.Set(heap, key, value);
        foreach ((int slot, int target) in upgrade.Link.Working.Globals.Index())
        {
            bool isUserVariable = Live.Globals[slot].IsBound && !upgrade.Link.IsLibrary(target);
            if (isUserVariable && !VariableMerger.IsSpecial(upgrade.Link.NameOf(target)))
                variables.Set(heap, upgrade.Link.KeyOf(target), GrowingString.Peek(Live.Globals[slot], strings));
        }
        return variables;
    }
}
