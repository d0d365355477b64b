using Google.Protobuf;
using Iridium.Palladium;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Events;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Execution;

/// <summary>
/// One run of a program on the VM: its top-level code, then for a service one call after another, each within its
/// limits.
/// </summary>
internal sealed class RuntimeMachine
{
    /// <summary>A growing heap is measured after this many bytes, so that its reservation keeps up.</summary>
    private const long MinMeasureInterval = 64 << 10;

    /// <summary>The interval doubles up to this while the program allocates only garbage.</summary>
    private const long MaxMeasureInterval = 1 << 20;

    private readonly string _tenant;
    private readonly long _fuelOffset;
    private long _callBegan;
    private bool _hasTaskEnded;
    private long _liveBytes;

    /// <summary>
    /// What has become unreachable since the machine last dropped its stale references, which may still keep it alive.
    /// </summary>
    private long _garbageBytes;

    private long _chargedWhenMeasured;
    private long _usedWhenMeasured;
    private long _measureInterval = MinMeasureInterval;

    /// <summary>Wraps a machine that is new, restored or prepared by a prompt.</summary>
    /// <param name="state">Its <see cref="MachineState.Machine"/> is not read.</param>
    public RuntimeMachine(Machine machine, RecordedLimits limits, string tenant, string module, MachineState state)
    {
        Machine = machine;
        Module = module;
        Limits = limits;
        _tenant = tenant;
        _fuelOffset = state.Fuel - machine.FuelUsed;
        IsRunning = state.IsRunning;
        Function = state.HasFunction ? state.Function : null;
        // An imported state is untrusted, and a call that began in the future would never run out of fuel.
        _callBegan = Math.Max(Math.Min(state.CallBegan, machine.FuelUsed), long.MinValue / 2);
        if (machine is not PythonMachine python)
            return;
        Calls = new PythonCalls(python, Palladium.Limits.Default, Naming.Default, host: null);
        Calls.ResumeAt(module);
        Calls.Host.Count = state.HostCalls;
        Calls.Step = (LoopStep)state.Step;
        Calls.StepArgument = state.StepArgument;
        HostCallsBefore = state.HostCallsBefore;
        foreach (OutsideEffect effect in state.Effects)
            Calls.Effects.Add(effect.Function, effect.Program, effect.Count);
        Calls.Effects.WouldBeForgotten = state.UndoForgetsEffect;
        if (!state.BeforeCall.IsEmpty)
            Calls.ResumeInCall(state.BeforeCall.ToArrayWithoutCopy());
    }

    public Machine Machine { get; }

    public RecordedLimits Limits { get; }

    /// <summary>The machine of a program that is known to be written in Python.</summary>
    public PythonMachine Python => (PythonMachine)Machine;

    public ProgramLoop Loop => Calls!.Loop;

    public CallPreview Preview => new(Machine);

    /// <summary>The module whose functions are called; empty for the first.</summary>
    public string Module { get; }

    /// <summary>Null for assembly.</summary>
    public PythonCalls? Calls { get; }

    /// <summary>Whether top-level code, a function or a step of the event loop is running.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>
    /// The function that is running or ran last; null for top-level code, and empty for the event loop's own steps.
    /// </summary>
    public string? Function { get; private set; }

    /// <summary>The step of the event loop that is running or ran last.</summary>
    public LoopStep Step => Calls?.Step ?? LoopStep.None;

    /// <summary>The host calls that an undo of the running call or step would keep.</summary>
    public long HostCallsBefore { get; private set; }

    /// <summary>Whether the first call of the queue is running, and has not become a task.</summary>
    public bool IsInPlainCall => IsRunning && Function is not null && Step == LoopStep.None;

    /// <summary>Whether an abort would fail the running code, and not the event loop or an ended call.</summary>
    public bool IsInOwnCode => Step is LoopStep.None or LoopStep.Adopt or LoopStep.Run && !_hasTaskEnded;

    /// <summary>The fuel used by this and all earlier runs.</summary>
    public long Fuel => _fuelOffset + Machine.FuelUsed;

    /// <summary>The fuel of the <see cref="VersionBase"/> that it has started from; otherwise 0.</summary>
    public long BaseFuel { get; private set; }

    public long HostCalls => Calls?.Host.Count ?? 0;

    /// <summary>How long a blocking call to another program waits, in milliseconds.</summary>
    public long CallTimeout => Limits.CallTimeout;

    public long CallFuelLeft => Limits.CallFuel - (Machine.FuelUsed - _callBegan);

    /// <summary>Creates a machine at the start of its top-level code, or restores one.</summary>
    /// <exception cref="InvalidDataException">
    /// The snapshot does not fit the image, the limits or this engine.
    /// </exception>
    public static RuntimeMachine Load(ProgramContext context, Guid id, RecordedLimits limits, MachineState state)
    {
        Template template = context.Template;
        VerifiedImage image = context.Image!;
        bool isEndless = context.IsDurable && template.ProgramKind == ProgramKind.OneShot;
        var machineLimits = new Vm.Isa.Limits
        {
            HeapBytes = limits.HeapBytes,
            StackSlots = limits.StackSlots,
            OutputBytes = isEndless ? long.MaxValue : limits.OutputBytes,
        };
        if (!state.Machine.IsEmpty)
        {
            RestoreResult restored = Snapshot.Restore(state.Machine.Memory, image, machineLimits);
            return Wrap(restored.Machine ?? throw new InvalidDataException(restored.ToText()));
        }
        if (VersionBase.TryRestore(context, id, machineLimits, limits.CallFuel) is { } copy)
        {
            state = new MachineState(state) { IsRunning = true, Fuel = state.Fuel + copy.FuelUsed };
            RuntimeMachine started = Wrap(copy);
            started.BaseFuel = copy.FuelUsed;
            started.Calls!.StartFromBase();
            started._liveBytes = ((PythonImage)image).Base!.LiveBytesOf(copy);
            started._usedWhenMeasured = copy.Values.Meter.Used;
            return started;
        }
        RuntimeMachine created = Wrap(Machine.Create(image, machineLimits, id));
        created.IsRunning = true;
        if (template.ProgramKind == ProgramKind.Service)
            created.Calls!.StartAt(template.Module, Path.GetFileNameWithoutExtension(template.File));
        return created;

        RuntimeMachine Wrap(Machine machine) => new(machine, limits, context.Id.Tenant, template.Module, state);
    }

    /// <summary>Starts a call.</summary>
    /// <returns>Its result if it could not be started.</returns>
    public CallResult? Begin(Call call, ProgramContext context)
    {
        Invariant.Require(!IsRunning, "A call begins only when no other call or step is running.");
        Function = call.Function;
        _hasTaskEnded = false;
        _callBegan = Machine.FuelUsed;
        HostCallsBefore = HostCalls;
        try
        {
            (ReadOnlyMemory<byte> arguments, string? mismatch) =
                call.Event is { } mark && (context.Template.Events.Count > 0 || context.IsAsk)
                    ? EventGate.Fit(context.Image!, call.Arguments.Memory, mark.Signature)
                    : (call.Arguments.Memory, null);
            if (mismatch is not null)
                return CallResult.Raised(EventGate.Mismatch, mismatch);
            Calls!.Begin(call.Function, arguments, call.IsInternal);
            IsRunning = true;
            return null;
        }
        catch (MissingFunctionException missing)
        {
            return CallResult.Failed(FailureKind.MissingFunction, missing.Message, call.Function);
        }
        catch (InvalidDataException invalid)
        {
            return CallResult.Raised("TypeError", invalid.Message);
        }
        catch (LimitException limit)
        {
            return Failed(limit);
        }
    }

    /// <summary>Starts a step of the event loop, with its own fuel and output.</summary>
    public void Begin(LoopStep step, long argument)
    {
        if (step != LoopStep.Adopt)
        {
            Function = step == LoopStep.Run ? Calls!.Loop.FirstReady.Function : "";
            _callBegan = Machine.FuelUsed;
            HostCallsBefore = HostCalls;
        }
        IsRunning = true;
        _hasTaskEnded = false;
        Calls!.BeginStep(step, argument);
    }

    /// <summary>
    /// Lets the few instructions that are left of a step run, because it must not be undone after its call has a
    /// result.
    /// </summary>
    public void NoteTaskEnded() => (_callBegan, _hasTaskEnded) = (Machine.FuelUsed, true);

    /// <summary>Renews the fuel of a one-shot program, which has the fuel of a call between two waits.</summary>
    public void EndWait(ProgramKind kind)
    {
        if (kind == ProgramKind.OneShot)
            _callBegan = Machine.FuelUsed;
    }

    /// <inheritdoc cref="PythonCalls.Checkpoint"/>
    public void Checkpoint()
    {
        Calls!.Checkpoint();
        HostCallsBefore = HostCalls;
    }

    /// <summary>Ends the top-level code, the call or the step, which has halted.</summary>
    public CallResult Complete()
    {
        bool mayHaveFailedToInitialize = Function is null && Machine.State.Code != 0;
        if (mayHaveFailedToInitialize && Calls!.Exit() is { } exit)
            return Failed(exit);
        IsRunning = false;
        Calls!.EndCall();
        return Function is null || Step != LoopStep.None ? new CallResult() : ResultOf(Function, task: null);
    }

    /// <summary>Serializes what a function has returned.</summary>
    /// <param name="task">Null for a plain call.</param>
    public CallResult ResultOf(string function, LoopRequest.Returned? task)
    {
        try
        {
            byte[] value = task?.Serialize(Limits.PayloadBytes) ?? Calls!.Result(Limits.PayloadBytes);
            return new CallResult { Value = value.ToByteString() };
        }
        catch (InvalidCastException invalid)
        {
            return CallResult.Raised("TypeError", $"the result of {function}() cannot be sent: {invalid.Message}");
        }
    }

    /// <summary>Returns a result as Python would print it, or the first line of its failure.</summary>
    public string Describe(CallResult result) =>
        result.Failure == 0 ? Preview.Value(result.Value.Memory) : result.Message.Split('\n')[0];

    /// <summary>Drops the call that is running or next. No handler runs, and the variables stay as they are.</summary>
    public void Skip()
    {
        if (IsRunning)
            Calls!.Abandon();
        IsRunning = false;
        // An earlier activation got further into the call than the journal shows, and its idempotency keys must not be
        // used again.
        Calls!.Host.Count += 1L << 32;
    }

    /// <summary>
    /// Estimates the heap's live bytes. The heap is traversed only after enough allocation to pay for it.
    /// </summary>
    public long EstimateLiveBytes()
    {
        if (Machine is AssemblyMachine assembly)
            return assembly.HeapBytes + (long)sizeof(int) * assembly.Stack.Length;

        long used = Python.Values.Meter.Used;
        long charged = Calls!.ChargedBytes;
        // One instruction can replace garbage by as many live bytes, which only the total shows.
        long change = Math.Max(Math.Abs(used - _usedWhenMeasured), Math.Abs(charged - _chargedWhenMeasured));
        if (change >= Math.Max(_measureInterval, _liveBytes / 2))
        {
            long before = _liveBytes;
            _liveBytes = Calls.MeasureLiveBytes();
            _usedWhenMeasured = used;
            _chargedWhenMeasured = charged;
            _measureInterval =
                _liveBytes - before > _measureInterval / 4
                    ? MinMeasureInterval
                    : Math.Min(2 * _measureInterval, MaxMeasureInterval);
            _garbageBytes += Math.Max(0, change - (_liveBytes - before));
        }
        if (_garbageBytes >= MaxMeasureInterval)
        {
            Calls.ReleaseGarbage();
            _garbageBytes = 0;
        }
        // The node reserves twice the estimate, and the second half is for a snapshot.
        return Math.Max(_liveBytes, Calls.UndoBytes / 2)
            + (Calls.StackBytes > MinMeasureInterval ? Calls.StackBytes : 0);
    }

    public MachineState Save(bool omitsHeap = false)
    {
        var state = new MachineState
        {
            Machine = omitsHeap ? ByteString.Empty : Snapshot.Take(Machine).ToByteString(),
            IsRunning = IsRunning,
            CallBegan = _callBegan,
            HostCalls = HostCalls,
            Fuel = Fuel,
        };
        if (Function is not null)
            state.Function = Function;
        if (!IsRunning || Function is null || omitsHeap)
            return state;
        state.Step = (int)Step;
        state.StepArgument = Calls!.StepArgument;
        state.HostCallsBefore = HostCallsBefore;
        state.BeforeCall = (Calls.BeforeCall() ?? []).ToByteString();
        foreach ((string function, string program, long count) in Calls.Effects.All)
            state.Effects.Add(
                new OutsideEffect
                {
                    Function = function,
                    Program = program,
                    Count = count,
                }
            );
        state.UndoForgetsEffect = Calls.Effects.WouldBeForgotten;
        return state;
    }

    /// <summary>Ends the top-level code, the call or the step, which has failed or was aborted.</summary>
    public CallResult Failed(PythonException failure)
    {
        IsRunning = false;
        Calls!.EndCall();
        if (failure is UncaughtException uncaught)
        {
            // Failed top-level code keeps its frames, so that it can be inspected.
            if (Function is not null)
                Calls!.Abandon();
            return CallResult.Raised(uncaught);
        }
        string subject = Function switch
        {
            null => "The top-level code",
            "" => "The event loop",
            _ => $"{Function}()",
        };
        return new LimitFailure(Limits, _tenant).Of(
            subject,
            (LimitException)failure,
            keepsChanges: Function is { Length: > 0 } && !Calls.WasUndone,
            effects: Function is null ? "" : Calls.Effects.ToText()
        );
    }
}
