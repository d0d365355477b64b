using Iridium.Palladium.Tracebacks;
using Iridium.Runtime.Execution;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Deployments;

/// <summary>
/// The state that all instances of a service's version go through: that of its top-level code, before its first effect
/// or input. The VM is deterministic, so restoring that state is the same as running the code, fuel included.
/// </summary>
internal static class VersionBase
{
    /// <summary>Less code runs about as fast as its state is restored.</summary>
    private const int MinFuel = 5000;

    /// <summary>A deploy waits for the code, so it runs no longer than this. Each instance runs the rest.</summary>
    private const int MaxFuel = 100_000_000;

    /// <summary>A base ends at most this much fuel before the first output.</summary>
    private const int SliceFuel = 2000;

    /// <summary>Runs the top-level code of an image that has no base yet.</summary>
    /// <returns>The base; empty if there is none worth storing.</returns>
    public static byte[] Compute(ProgramContext context, RecordedLimits limits, CopyRunner copies)
    {
        if (context.Image is not PythonImage)
            return [];
        (PythonMachine machine, int? quietSteps) = Run(context, limits, int.MaxValue, copies);
        // Output and failures show only after they have happened, so a second run stops before them.
        if (quietSteps is { } steps)
            (machine, quietSteps) = Run(context, limits, steps, copies);
        bool isUseful = quietSteps is null && machine.FuelUsed >= MinFuel && machine.FuelUsed < limits.CallFuel;
        return isUseful ? BaseSnapshot.Take(machine, Engine.Current.Build) : [];
    }

    /// <summary>Finds where top-level code first needs an input, or where it runs out of the fuel for a base.</summary>
    /// <returns>Null if its state is the same for all instances, as a hook needs.</returns>
    public static SourceLocation? FindUnshared(ProgramContext context, RecordedLimits limits, CopyRunner copies)
    {
        PythonMachine machine = RuntimeMachine.Load(context, default, limits, new MachineState()).Python;
        while (machine.FuelUsed < Math.Min(limits.CallFuel, MaxFuel))
        {
            if (machine.CanRun)
                ((IEngine)copies).Run(machine, CopyRunner.SliceFuel, []);
            else if (machine.PendingRequest is { Kind: HostRequestKind.Argument } request)
                machine.Reply(context.Template.ReplyTo(request, context.Template.Argv));
            else
                break;
        }
        return machine is { PendingRequest: null, CanRun: false } ? null
            : PythonLocation.Of(machine) is { } place ? SourceLocation.Of(place.File, place.Position.Line)
            : SourceLocation.Unknown;
    }

    /// <summary>Restores the base, unless the program must run its top-level code from the beginning.</summary>
    /// <remarks>
    /// A replay must decide as the program did, so the decision depends only on the version and the recorded limits.
    /// Within lower limits than the base had, the code may fail, and that must happen as it would without a base.
    /// </remarks>
    /// <exception cref="InvalidDataException">The base is corrupt.</exception>
    public static PythonMachine? TryRestore(ProgramContext context, Guid id, Vm.Isa.Limits limits, long callFuel)
    {
        if (
            context is not { Template: { ProgramKind: ProgramKind.Service, Module: "" }, Image: PythonImage image }
            || image.Base is not { } stored
            || limits.HeapBytes < stored.HeapBytes
        )
            return null;
        // Another build has other prices, and another limit has other recounts, so the replay would then diverge.
        if (context.RepeatsBase && stored.Build == Engine.Current.Build && stored.HeapBytes == limits.HeapBytes)
            return null;
        RestoreResult restored = ValueSnapshot.Restore(stored.Bytes, image, limits, id);
        // An image that an upgrade has linked has its version's base only to compare snapshots with.
        if (restored.Error == SnapshotError.Program)
            return null;
        var machine = (PythonMachine?)restored.Machine
            ?? throw new InvalidDataException($"The initial state of the version is corrupt: {restored.ToText()}.");
        return machine.FuelUsed < callFuel ? machine : null;
    }

    /// <summary>Runs the top-level code until it ends, or waits for anything but the version's arguments.</summary>
    /// <remarks>It stops before the first setting, so that deployments with different values share one image.</remarks>
    /// <returns>The machine, and the steps before one that has printed or failed, if any has.</returns>
    private static (PythonMachine, int?) Run(
        ProgramContext context,
        RecordedLimits limits,
        int steps,
        CopyRunner copies
    )
    {
        PythonMachine machine = RuntimeMachine.Load(context, default, limits, new MachineState()).Python;
        string[] arguments = [context.Template.File, .. context.Template.Arguments];
        List<VmEffect> effects = [];
        for (int step = 0; step < steps; step++)
        {
            long before = machine.FuelUsed;
            // The JIT would end its slices elsewhere in each run, and a repair needs the same bytes again.
            if (machine.CanRun && before < Math.Min(limits.CallFuel, MaxFuel))
                Interpreter.Instance.Run(machine, SliceFuel, effects);
            else if (
                machine.PendingRequest is { Kind: HostRequestKind.Argument } request
                && !Template.IsForSetting(request)
            )
                machine.Reply(context.Template.ReplyTo(request, arguments));
            else
                break;
            // A few instructions are not worth a write to the tenant's usage.
            copies.Spend(machine.FuelUsed < MinFuel ? 0 : machine.FuelUsed - before);
            ValueMachine values = machine.Values;
            // Code that has caught a MemoryError would do something else in an instance with a higher limit.
            if (
                effects.Count > 0
                || values.Stopped is Stop.Raised or Stop.Crashed
                || values.Exceptions.HasRaisedMemoryLimit
            )
                return (machine, step);
        }
        return (machine, null);
    }
}
