using System.Numerics;
using System.Text.Json;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Calls a program's functions. Begin a call, run the machine until it ends, and then read the result. Variables
/// persist between calls.
/// </summary>
/// <param name="limits">The limits of each call.</param>
/// <param name="options">The naming and conversion of .NET objects.</param>
/// <param name="host">Functions that the program may call; null for none.</param>
internal sealed class PythonCalls(
    PythonMachine machine,
    Limits limits,
    JsonSerializerOptions options,
    HostFunctions? host
)
{
    /// <summary>Bounds the work of a checksum. A call with larger arguments is hashed by name only.</summary>
    private const int MaxHashedBytes = 1 << 20;

    /// <summary>A host call that fails throws several .NET exceptions.</summary>
    private const int FailureFuel = 1000;

    private readonly ValueReader _reader = host?.ReaderOr(options) ?? ValueReader.For(options);
    private readonly ValueWriter _writer = new(options);
    private UndoLog? _undo;
    private Func<string, ClassObject?>? _findClass;
    private string _module = "";

    private ValueMachine Values => machine.Values;

    /// <summary>Whether this instance replays an undo log, and so keeps none itself.</summary>
    private bool IsCopy { get; init; }

    /// <summary>Selects the module whose top-level code runs, and whose functions are called.</summary>
    /// <param name="module">Empty for the main module.</param>
    /// <param name="name">The <c>__name__</c> of the main module.</param>
    public void StartAt(string module, string name)
    {
        _module = module;
        if (module.Length > 0)
            HostControl.StartAt(Values, module);
        else
            Set("__name__", name);
        Undo()?.BeginProgram(copy => copy.StartAt(module, name));
    }

    /// <summary>Like <see cref="StartAt"/>, for a machine that has been restored from its image's base.</summary>
    /// <remarks>The empty step lets an undo run what is left of the top-level code.</remarks>
    public void StartFromBase() => Undo()!.BeginProgram(static _ => { }, ((PythonImage)machine.Image).Base!.Bytes);

    /// <summary>Selects the module again in a restored machine; see <see cref="StartAt"/>.</summary>
    public void ResumeAt(string module) => HostControl.ResumeAt(Values, _module = module);

    /// <summary>The program's event loop.</summary>
    public ProgramLoop Loop => field ??= new ProgramLoop(machine);

    /// <summary>What the running or latest call or step has done outside the program. Its host adds to it.</summary>
    public OutsideEffects Effects { get; } = new();

    private CallScope Scope => field ??= new CallScope(machine);

    public HostCalls Host => field ??= new HostCalls(machine, host, FindClass);

    /// <exception cref="MissingFunctionException">The program has no such function.</exception>
    /// <exception cref="ArgumentException">An argument cannot be copied.</exception>
    /// <exception cref="LimitException">The arguments exceed a limit.</exception>
    public void Begin(string function, ReadOnlySpan<object?> arguments)
    {
        if (arguments is [CallData bound])
        {
            Begin(function, new ReadOnlyMemory<byte>(bound.Bytes));
            return;
        }
        Step = LoopStep.None;
        Value callee = OwnFunctions.IsHidden(Values, Values.Program.SlotOf(Values.Modules.MainNumber, function))
            ? default
            : Identify(Values.Modules.Main, function);
        if (!Values.Introspection.IsCallable(callee))
            throw Missing(function, callee);
        BeginCall();
        var values = new Value[arguments.Length];
        Values.Meter.BeginInstruction();
        try
        {
            for (int index = 0; index < values.Length; index++)
                values[index] = _reader.Read(Values.Heap, arguments[index]);
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is { } fault)
        {
            throw Abort(fault);
        }
        Note(function, values);
        machine.Begin(callee, values);
    }

    private void BeginCall()
    {
        Undo()?.BeginCall();
        Effects.Clear();
        Scope.Reset(isInCall: true);
        Loop.NoteChange();
    }

    /// <summary>
    /// Drops what a call that has ended has set in its context, which a query or migration must not see.
    /// </summary>
    public void EndCall() => Scope.Reset(isInCall: false);

    /// <summary>
    /// The caller can change its objects after the call, so the undo log records the program's copies.
    /// </summary>
    private void Note(string function, Value[] values)
    {
        if (_undo is null)
            return;
        if (DataWriter.TryToBytes(new TupleObject(values)) is { } data)
            _undo.AddCallWithObjects(copy => copy.BeginAgain(function, data), data.Length);
        else
            _undo.Close();
    }

    /// <summary>Repeats a call that an undo log has recorded.</summary>
    private void BeginAgain(string function, byte[] data)
    {
        BeginCall();
        machine.Begin(Values.FindVariable(function), ((TupleObject)Read(data).Ref!).Items);
    }

    /// <summary>Creates the log when it is first needed.</summary>
    private UndoLog? Undo()
    {
        if (_undo is not null || IsCopy)
            return _undo;
        machine.Replying = reply =>
        {
            if (reply is not (FunctionReply.Result or FunctionReply.Failure))
                _undo!.Add(copy => copy.Reply(reply), reply is HostReply.Text text ? 2 * text.Value.Length : 0);
        };
        return _undo = new UndoLog(machine, limits.Fuel, CallsOfCopy);
    }

    private void Reply(HostReply reply)
    {
        if (reply is FunctionReply.Failure)
            Values.Meter.Debt += FailureFuel;
        machine.Reply(HostObject.Settle(machine.PendingRequest ?? default, reply));
    }

    /// <summary>
    /// Returns a snapshot from before the current call, to store with one taken during it; null during top-level code.
    /// </summary>
    public byte[]? BeforeCall() => _undo?.BeforeCall();

    private PythonCalls CallsOfCopy(PythonMachine copy)
    {
        var calls = new PythonCalls(copy, limits, options, host) { IsCopy = true };
        calls.ResumeAt(_module);
        return calls;
    }

    /// <summary>Resumes a machine that was restored in the middle of a call.</summary>
    /// <param name="before">The result of <see cref="BeforeCall"/>.</param>
    public void ResumeInCall(byte[] before) => Undo()!.Reset(before);

    /// <summary>Begins a call from a client or another program.</summary>
    /// <param name="function">A function that the main module itself defines; see <see cref="OwnFunctions"/>.</param>
    /// <param name="arguments">The result of <see cref="Arguments"/>.</param>
    /// <param name="isInternal">
    /// Whether the program sent the call to itself. Only then may the name start with an underscore.
    /// </param>
    /// <exception cref="MissingFunctionException">The program has no such function.</exception>
    /// <exception cref="InvalidDataException">The data is not a serialized argument list.</exception>
    public void Begin(string function, ReadOnlyMemory<byte> arguments, bool isInternal = false)
    {
        Step = LoopStep.None;
        Value callee =
            function.StartsWith('_') && !isInternal ? default : OwnFunctions.Find(Values, function, isInternal);
        if (!callee.IsBound)
            callee = Library.Modules.Files.HostFilesModule.Find(function);
        if (!callee.IsBound)
            throw Missing(function, default);
        BeginCall();
        object? data = Read(arguments).Ref;
        if (data is TupleObject { Count: 1 } plan)
        {
            // Some arguments are objects of the program's classes, whose constructors run first.
            _undo?.AddCall(function, arguments.Span);
            machine.Begin(Values.Prelude.Get("call_with_plan"), [callee, plan[0]]);
            return;
        }
        if (data is not TupleObject { Items: [{ Ref: TupleObject positional }, { Ref: DictObject named }] })
            throw new InvalidDataException("The call data is corrupt: it is not an argument list.");
        _undo?.AddCall(function, arguments.Span);
        machine.Begin(callee, positional.Items, named.Count > 0 ? named : null);
    }

    private Value Read(ReadOnlyMemory<byte> data)
    {
        Values.Meter.BeginInstruction();
        try
        {
            return DataReader.ToValue(Values.Heap, data, _findClass ??= FindClass, Values.Program);
        }
        catch (InvalidDataException)
        {
            _undo?.Close();
            throw;
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is { } fault)
        {
            throw Abort(fault);
        }
    }

    /// <summary>The duration of the sleep that the program is blocked in, if any.</summary>
    public TimeSpan? Sleep => machine.PendingRequest is { } request ? HostCalls.SleepOf(request) : null;

    /// <summary>
    /// The <see cref="FailurePart.Identity"/> of the exception that the innermost frames are handling, or null.
    /// Reading it costs no fuel.
    /// </summary>
    public int? HandledException
    {
        get
        {
            // Only the innermost frames are searched, so that the cost does not grow with the stack.
            const int MaxFrames = 100;
            ValueMachine values = machine.Values!;
            for (int up = 0; up < MaxFrames && up <= values.Stack.Depth; up++)
            {
                if (values.Stack.Frames[values.Stack.Depth - up].Handled is { } handled)
                    return FailureParts.IdentityOf(handled);
            }
            return null;
        }
    }

    /// <summary>Describes the host call that the program is blocked on.</summary>
    /// <param name="maxBytes">The limit for the arguments of a call to another program.</param>
    public HostCallRequest ReadHostCall(int maxBytes) => Host.Read(machine.PendingRequest!.Value, maxBytes);

    /// <summary>
    /// Returns a checksum of the name and arguments of that host call, by which a replay recognizes it.
    /// </summary>
    public uint HashHostCall()
    {
        TupleObject call = machine.PendingRequest!.Value.Call!;
        uint hash = 0;
        foreach (char character in call[0].String ?? "")
            hash = BitOperations.Crc32C(hash, character);
        foreach (byte part in DataWriter.TryToBytes(call[1], MaxHashedBytes) ?? [])
            hash = BitOperations.Crc32C(hash, part);
        return hash;
    }

    /// <summary>Completes the pending host call with a stored outcome.</summary>
    public void CompleteHostCall(HostResultData data)
    {
        Host.Count++;
        Note(data);
        Reply(Host.ReplyFrom(data));
    }

    private void Note(HostResultData data) =>
        _undo?.Add(
            copy => copy.CompleteHostCall(data),
            data.Value?.Length ?? 2 * data.Message.Length + (data.Exception?.Length ?? 0)
        );

    /// <summary>Completes the pending host call with the outcome of a call that <see cref="Host"/> has begun.</summary>
    /// <param name="call">A completed host call.</param>
    /// <exception cref="OperationCanceledException">
    /// The host call was canceled, and the program's call is aborted.
    /// </exception>
    public void CompleteHostCall(Task<object?> call)
    {
        try
        {
            HostReply reply = Host.ReplyFrom(call);
            if (_undo is { IsOpen: true })
                Note(HostCalls.DataOf(reply));
            Reply(reply);
            Host.Count++;
        }
        catch (OperationCanceledException)
        {
            Abandon();
            throw;
        }
    }

    /// <summary>
    /// Serializes the arguments of a call for <see cref="Begin(string, ReadOnlyMemory{byte}, bool)"/> on any node.
    /// </summary>
    public static byte[] Arguments(
        ValueReader reader,
        object?[] positional,
        IEnumerable<KeyValuePair<string, object?>>? named = null
    )
    {
        Heap heap = HostHeap.Create();
        var keywords = new DictObject(heap);
        foreach ((string name, object? value) in named ?? [])
            keywords.Set(heap, name, reader.Read(heap, value));
        var values = new Value[positional.Length];
        for (int index = 0; index < values.Length; index++)
            values[index] = reader.Read(heap, positional[index]);
        return DataWriter.ToBytes(new TupleObject(new TupleObject(values), keywords));
    }

    /// <summary>Serializes the call's result.</summary>
    /// <exception cref="InvalidCastException">The result is not plain data, or is too large.</exception>
    public byte[] Result(int maxBytes) => Serialize(Values.Result, maxBytes);

    /// <exception cref="InvalidCastException">The value is not plain data, or takes more bytes than that.</exception>
    public static byte[] Serialize(Value result, int maxBytes)
    {
        try
        {
            return DataWriter.ToBytes(result, maxBytes);
        }
        catch (ProgramError wrong)
        {
            throw new InvalidCastException(DataWriter.ReasonOf(wrong), wrong);
        }
    }

    /// <summary>
    /// Returns the failure of a call that has halted because of <c>sys.exit</c>; null if it returned.
    /// </summary>
    public UncaughtException? Exit() => Values.Result.IsBound ? null : ExitOf(machine.State.Code);

    public static UncaughtException ExitOf(int code) =>
        new("SystemExit", $"SystemExit: {code}", $"SystemExit: {code}\n");

    /// <summary>The functions that others can call.</summary>
    public IEnumerable<string> Functions => OwnFunctions.List(Values);

    /// <summary>
    /// The bytes of all reachable objects. Measuring costs no fuel, and the program cannot observe it.
    /// </summary>
    internal long MeasureLiveBytes() => MemoryCounter.Measure(Values);

    /// <summary>
    /// The size of the snapshot by which a call is undone. It can be of a much larger state than the current one.
    /// </summary>
    internal int UndoBytes => _undo?.SnapshotBytes ?? 0;

    /// <inheritdoc cref="Meter.TotalBytes"/>
    internal long ChargedBytes => Values.Meter.TotalBytes;

    /// <inheritdoc cref="CallStack.Bytes"/>
    internal long StackBytes => Values.Stack.Bytes;

    /// <inheritdoc cref="HostControl.ReleaseGarbage"/>
    internal void ReleaseGarbage() => HostControl.ReleaseGarbage(Values);

    private ClassObject? FindClass(string name) =>
        Identify(Values.Modules.Main, name).Ref as ClassObject
        ?? Values
            .Modules.All.Where(module => module is not null)
            .Select(module => Identify(module!, name).Ref as ClassObject)
            .FirstOrDefault(type => type is not null);

    /// <summary>Reads a variable to find out what kind of value it has.</summary>
    private Value Identify(ModuleObject module, string name) =>
        GrowingStringIn(module, name)?.Head ?? Values.Modules.GetVariable(module, name);

    /// <summary>
    /// Reading such a variable as the program does would charge it, and could exceed a limit outside the engine.
    /// </summary>
    private GrowingString? GrowingStringIn(ModuleObject module, string name) =>
        Values.Program.SlotOf(module.Number, name) is >= 0 and var slot
            ? Values.Globals[slot].Ref as GrowingString
            : null;

    /// <summary>
    /// Runs a generator or iterator that the call has returned to its end, so that its items become the result.
    /// </summary>
    /// <returns>Whether the machine has to run once more.</returns>
    public bool BeginCollecting()
    {
        if (Values.Result.Ref is not (GeneratorObject { IsCoroutine: false } or NativeIterator or IteratorObject))
            return false;
        _undo?.Add(static copy => copy.BeginCollecting());
        long printed = Values.Output;
        machine.Begin(Values.Prelude.Get("collect"), [Values.Result]);
        Values.Output = printed;
        return true;
    }

    /// <summary>
    /// Whether the call has returned a coroutine, which must now run as a task; see <see cref="LoopStep.Adopt"/>.
    /// </summary>
    public bool HasReturnedCoroutine =>
        Values.Result.Ref is GeneratorObject { IsCoroutine: true } && Values.Modules.Has(TasksModule.StepsModule);

    /// <summary>The step of the event loop that is running or ran last. A call resets it.</summary>
    public LoopStep Step { get; set; }

    /// <summary>The argument of the latest step.</summary>
    public long StepArgument { get; set; }

    /// <summary>Why the machine has stopped.</summary>
    public RunResult State => machine.State;

    /// <summary>Whether the latest <see cref="Abort"/> restored the program.</summary>
    public bool WasUndone { get; private set; }

    /// <summary>Begins a step of the event loop. Run the machine afterwards.</summary>
    public void BeginStep(LoopStep step, long argument = 0)
    {
        // The first step of a task is undone together with its call.
        if (step != LoopStep.Adopt)
        {
            Undo()?.BeginCall();
            Effects.Clear();
            EndCall();
        }
        _undo?.Add(copy => copy.BeginStep(step, argument));
        Step = step;
        StepArgument = argument;
        Loop.Begin(step, argument);
    }

    /// <summary>
    /// Makes an undo return to the <see cref="LoopRequest.Checkpoint"/> that the machine waits at, and drop the call
    /// there.
    /// </summary>
    public void Checkpoint()
    {
        if (_undo is { CanUndo: true })
            _undo.BeginCall();
        Effects.WouldBeForgotten = false;
    }

    /// <inheritdoc cref="ProgramLoop.ClaimNewTasks" path="/summary"/>
    public void ClaimNewTasks(long call)
    {
        if (Loop.ClaimNewTasks(call))
            _undo?.Add(copy => copy.ClaimNewTasks(call));
    }

    /// <summary>Notes that the host has changed the machine in a way that an undo cannot replay.</summary>
    public void NoteChangeByHost() => _undo?.Close();

    /// <inheritdoc cref="ProgramLoop.DropAll"/>
    public void DropTasks()
    {
        _undo?.Close();
        Loop.DropAll();
    }

    /// <exception cref="InvalidResultException">The value cannot be copied as that type.</exception>
    public T Convert<T>(Value value)
    {
        try
        {
            return _writer.Write<T>(value);
        }
        catch (InvalidCastException invalid)
        {
            throw new InvalidResultException(invalid.Message, invalid);
        }
    }

    public T Get<T>(string variable)
    {
        Value value = GrowingStringIn(Values.Modules.Main, variable) is { } growing
            ? GrowingString.Peek(growing, Meter.Unlimited())
            : Values.FindVariable(variable);
        return value.IsBound
            ? Convert<T>(value)
            : throw new KeyNotFoundException($"The program has no variable '{variable}'.");
    }

    public void Set(string variable, object? value)
    {
        _undo?.Close();
        Values.Meter.BeginInstruction();
        try
        {
            Values.SetVariable(variable, _reader.Read(Values.Heap, value));
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is { } fault)
        {
            throw LimitFor(fault);
        }
        finally
        {
            Values.Meter.TakeDebt();
        }
    }

    /// <summary>Returns the failure of a call that ended with an uncaught exception.</summary>
    public PythonException Failure()
    {
        ExceptionObject uncaught = Values.Exceptions.Uncaught!;

        // A request for far too much memory raises a MemoryError, which counts as the limit if it is not caught.
        if (uncaught.IsMemoryLimit)
            return AbortFor(uncaught);
        return PythonTraceback.OfUncaught(machine)!.Describe(Host.CauseOf(uncaught));
    }

    /// <summary>
    /// Treats an async call's uncaught MemoryError as <see cref="Failure"/> treats a plain call's: the step is aborted
    /// and undone.
    /// </summary>
    /// <returns>Null if the request reports anything else.</returns>
    public LimitException? AbortIfOutOfMemory(HostCallRequest request) =>
        Step is LoopStep.Adopt or LoopStep.Run
        && request is LoopRequest.Failed { CallNumber: not 0, Error: { IsMemoryLimit: true } error }
            ? AbortFor(error)
            : null;

    private LimitException AbortFor(ExceptionObject memoryError) =>
        AbortAt(Fault.HeapLimit, PythonTraceback.LocationOf(Values, memoryError));

    /// <summary>Drops the current call without running its handlers.</summary>
    public void Abandon()
    {
        // The host may have been called: its next call must not have the same key.
        if (machine.PendingRequest is { Kind: HostRequestKind.Function })
            Host.Count++;
        if (machine.State.Ended)
            _undo?.Add(static copy => copy.Abandon());
        else
            _undo?.Close();
        machine.Abandon();
        Loop.Unwind();
    }

    /// <summary>
    /// Aborts a call or step that exceeded a limit, and undoes it unless the program would then forget one of its
    /// <see cref="Effects"/>.
    /// </summary>
    /// <param name="fault">The machine's limit that was exceeded; None for fuel.</param>
    /// <remarks>
    /// A call that filled the memory is undone in any case, so that later calls have room. So is a step of the event
    /// loop, and a plain call that was running the loop, which would otherwise be left inconsistent.
    /// </remarks>
    public LimitException Abort(Fault fault) => AbortAt(fault, PythonTraceback.LocationOf(machine));

    /// <summary>Like <see cref="Abort"/>, for a call or step that has taken too long.</summary>
    public void AbortForTime() => Drop(mustUndo: Step != LoopStep.None);

    private LimitException AbortAt(Fault fault, string location)
    {
        Drop(mustUndo: fault == Fault.HeapLimit || Step != LoopStep.None || Loop.IsExecuting);
        return LimitFor(fault, location, Effects.ToText());
    }

    private void Drop(bool mustUndo)
    {
        WasUndone = (mustUndo || !Effects.WouldBeForgotten) && _undo is { CanUndo: true };
        Abandon();
        if (WasUndone)
            RollBack();
    }

    /// <summary>Restores the program as it was before its latest call. Top-level code cannot be undone.</summary>
    public void RollBack()
    {
        if (_undo is not { CanUndo: true })
            return;
        HostControl.Discard(Values);
        machine.RollBackTo(_undo.Rebuild());
        ResumeAt(_module);
        _undo.Close();
        EndCall();
        if (!machine.State.Ended)
            Abandon();
    }

    public LimitException LimitFor(Fault fault, string location = "", string effects = "")
    {
        (string limit, string problem) = fault switch
        {
            Fault.HeapLimit => (nameof(Limits.Memory), $"needs more than {limits.Memory} bytes of memory"),
            Fault.OutputLimit => (nameof(Limits.Output), $"prints more than {limits.Output} bytes"),
            _ => (nameof(Limits.Fuel), $"was ended after {limits.Fuel} instructions"),
        };
        string message = $"The program {problem}: see Limits.{limit}.{effects}";
        return new LimitException(limit, message) { FaultCode = (int)fault, Location = location };
    }

    private MissingFunctionException Missing(string function, Value found)
    {
        if (found.IsBound)
            return new(function, $"'{function}' is a {found.TypeName} and cannot be called.");
        string[] known = [.. Functions];
        string? near = Suggestion.For(function, known);
        string advice =
            near is not null ? $" Did you mean '{near}'?"
            : known.Length > 10 ? $" It has {string.Join(", ", known.Take(10))}, and {known.Length - 10} more."
            : known.Length > 0 ? $" It has {string.Join(", ", known)}."
            : "";
        return new(function, $"The program has no function '{function}'.{advice}");
    }
}
