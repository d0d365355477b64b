using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Ends an upgrade. The message says what failed, where, and what to do next.</summary>
internal sealed class UpgradeRejection(string message, string traceback = "") : Exception(message)
{
    public string Traceback => traceback;
}

/// <summary>Runs Python code under the restrictions and limits of an upgrade.</summary>
internal sealed class UpgradeRunner(UpgradeRequest request)
{
    private const string Guards = "Put it under `if not upgrading():` or `if __name__ == \"__main__\":`.";

    /// <summary>It covers .NET's warm-up on a slow machine.</summary>
    private static readonly TimeSpan BaseTime = TimeSpan.FromSeconds(8);

    private readonly TimeSpan _began = ThreadBackstop.ThreadTime;
    private readonly List<VmEffect> _discarded = [];

    /// <summary>
    /// The random numbers that the new top-level code got. The old one gets the same, so that only an edit makes the
    /// two differ.
    /// </summary>
    private readonly Queue<HostReply> _random = [];
    private long _fuelEnd;
    private long _checkedAt;

    public long FuelUsed { get; set; }

    /// <summary>Is called while a machine reads the clock or randomness.</summary>
    public Action<ValueMachine>? EntropyObserver { get; set; }

    /// <summary>Changes the replies about the clock, to find the values that depend on it.</summary>
    public double ClockOffset { get; set; }

    /// <summary>Receives each request to the host that an upgrade allows.</summary>
    public Action<HostCallRequest, UpgradeStep, ValueMachine>? Observer { get; set; }

    /// <summary>The value of <c>__name__</c> in the main module while it is initialized.</summary>
    public string MainName =>
        request.Machine.Values.PeekVariable("__name__").String is { } name and not "__main__" ? name
        : Path.GetFileNameWithoutExtension(request.Version.Values!.Modules[0].File) is var stem and not "__main__"
            ? stem
        : "main";

    /// <summary>Gives the next step its own fuel.</summary>
    public void BeginStep() => _fuelEnd = FuelUsed + Math.Min(request.Fuel, long.MaxValue / 4);

    /// <summary>
    /// For the objects that the merge creates. They may take twice the memory limit, because its meter cannot recount.
    /// </summary>
    public Heap Heap => field ??= new Heap(new Meter(2L * request.Machine.Limits.HeapBytes));

    /// <summary>
    /// Charges for work that the upgrade does natively, and for what has been charged to <see cref="Heap"/>.
    /// </summary>
    public void Charge(long fuel)
    {
        FuelUsed += fuel + Heap.Meter.TakeDebt();
        if (FuelUsed > _fuelEnd)
            throw new UpgradeRejection(
                $"Merging the state needs more than {request.Fuel:N0} fuel. "
                    + $"Raise the limit for a call, or reduce the state."
            );
        // Reading the thread's clock takes as long as dozens of charges.
        long now = Environment.TickCount64;
        if (now == _checkedAt)
            return;
        _checkedAt = now;
        request.CancellationToken.ThrowIfCancellationRequested();
        // The backstop for work that is charged too little. Copying the heap is not charged, and takes time in
        // proportion to it.
        bool isOverdue =
            ThreadBackstop.ThreadTime - _began
            > BaseTime + TimeSpan.FromMicroseconds(2 * FuelUsed + request.Machine.Values.Meter.Used / 8);
        if (isOverdue)
            throw new UpgradeRejection(
                "Merging the state takes much longer than its fuel allows. "
                    + "Reduce the state, and please report this as a bug in Iridium."
            );
    }

    /// <summary>
    /// Like <see cref="DictObject.NamedIn"/>, and charges for each entry and for hashing its name. Many objects can
    /// share one dict.
    /// </summary>
    public IEnumerable<(string Name, Value Value)> Named(DictObject? dict)
    {
        Charge(dict?.End ?? 0);
        foreach ((string Name, Value Value) entry in DictObject.NamedIn(dict))
        {
            Charge(entry.Name.Length / 16);
            yield return entry;
        }
    }

    /// <summary>Creates a machine at the start of the main module's top-level code.</summary>
    public PythonMachine Create(VerifiedImage image)
    {
        var machine = new PythonMachine(image, request.Machine.Limits) { Id = request.Machine.Id };
        machine.Values.Heap.Seed = request.Machine.Values.Heap.Seed;
        if (request.Module.Length > 0)
            HostControl.StartAt(machine.Values, request.Module);
        else
            machine.Values.SetVariable("__name__", MainName);
        return machine;
    }

    /// <summary>
    /// Runs the top-level code, and then imports the modules that the program has imported from its functions.
    /// </summary>
    /// <exception cref="UpgradeRejection">
    /// The code failed, exceeded a limit, or did what an upgrade does not allow.
    /// </exception>
    public void Initialize(PythonMachine machine, UpgradeStep step)
    {
        const string What = "The top-level code";
        BeginStep();
        Finish(machine, step, What);
        ValueMachine values = machine.Values;
        bool hasFiles = false;
        foreach (ModuleObject module in request.Machine.Values.Modules.All.OfType<ModuleObject>())
        {
            int number = values.Program.ModulesByName.GetValueOrDefault(module.Name);
            if (number > 1 && number < values.Program.Own.Modules && values.Modules.All[number] is null)
            {
                // The program may have written files before it imported the module.
                if (!hasFiles && !values.Program.Modules[number].IsLibrary)
                {
                    new WrittenFiles(request.Machine.Values, this).LendTo(values);
                    hasFiles = true;
                }
                Call(machine, step, What, values.Modules.BeginImport(number));
            }
        }
    }

    /// <inheritdoc cref="Initialize" path="/exception"/>
    public Value Call(
        PythonMachine machine,
        UpgradeStep step,
        string what,
        Value callee,
        params ReadOnlySpan<Value> arguments
    )
    {
        machine.Begin(callee, arguments);
        Finish(machine, step, what);
        return machine.Values.Result;
    }

    private void Finish(PythonMachine machine, UpgradeStep step, string what)
    {
        machine.Values.IsUpgrading = true;
        machine.Values.DrawingRandom = EntropyObserver;
        machine.Backstop = request.Machine.Backstop;
        while (true)
        {
            request.CancellationToken.ThrowIfCancellationRequested();
            if (FuelUsed >= _fuelEnd)
                throw Exceeded(machine, what, $"{request.Fuel:N0} fuel");
            RunResult result = Interpreter.Instance.Run(
                machine,
                Math.Min(machine.Limits.SliceFuel, _fuelEnd - FuelUsed),
                _discarded
            );
            FuelUsed += Math.Max(1, result.FuelUsed);
            _discarded.Clear();
            if (result.Stop == Stop.Halted && machine.Values.Result.IsBound)
                return;
            if (result.Ended)
                throw Failure(machine, what);
            if (machine.PendingRequest is { } pending)
                Complete(machine, pending, step, what);
        }
    }

    private UpgradeRejection Failure(PythonMachine machine, string what) =>
        machine.State switch
        {
            { Stop: Stop.Halted } => new UpgradeRejection($"{what} calls sys.exit(). {Guards}"),
            _ when machine.State.Fault == Fault.HeapLimit || machine.Values.IsOutOfMemory => Exceeded(
                machine,
                what,
                $"{request.Machine.Limits.HeapBytes:N0} bytes of memory"
            ),
            { Fault: Fault.OutputLimit } => Exceeded(machine, what, $"{machine.Limits.OutputBytes:N0} bytes of output"),
            { Stop: Stop.Crashed } => Exceeded(
                machine,
                what,
                $"{machine.Limits.InstructionFuel:N0} fuel for one operation"
            ),
            _ => new UpgradeRejection(
                $"{what} raised {PythonTraceback.MessageOf(machine)}{Place(machine)}.",
                PythonTraceback.Of(machine) ?? ""
            ),
        };

    private static UpgradeRejection Exceeded(PythonMachine machine, string what, string limit) =>
        new($"{what} was aborted{Place(machine)}: it needs more than {limit}. Make it do less, or raise the limit.");

    private static string Place(PythonMachine machine) =>
        (
            machine.Values.Exceptions.Uncaught is { } raised
                ? machine.Values.Introspection.TraceOf(raised)
                : machine.Values.Introspection.TraceCalls()
        ).LastOrDefault()
            is { } line
            ? $" at {line.File}:{line.Position.Line}"
            : "";

    private void Complete(PythonMachine machine, HostRequest pending, UpgradeStep step, string what)
    {
        if (pending.Kind == HostRequestKind.Line)
            throw Forbidden("reads input()");
        if (pending.Kind != HostRequestKind.Function)
        {
            if (pending.Kind != HostRequestKind.Argument)
                EntropyObserver?.Invoke(machine.Values);
            bool isRandom = pending.Kind == HostRequestKind.Random;
            HostReply reply =
                isRandom && step == UpgradeStep.OldTopLevel && _random.TryDequeue(out HostReply? same)
                    ? same
                    : request.Host.Read(pending);
            if (isRandom && step == UpgradeStep.TopLevel)
                _random.Enqueue(reply);
            machine.Reply(
                reply is HostReply.Milliseconds time
                    ? new HostReply.Milliseconds(Math.Max(0, time.Value + ClockOffset))
                    : reply
            );
            return;
        }
        FuelUsed += 200;
        var calls = new PythonCalls(machine, Limits.Default, Naming.Default, host: null) { Program = machine.Id };
        calls.ResumeAt(request.Module);
        HostCallRequest call = calls.ReadHostCall(request.MaxPayloadBytes);
        string? action = call switch
        {
            HostCallRequest.HostFunction function => $"calls the host function {function.Name}()",
            LoopRequest.StartFunction function => $"calls the host function {function.Name}()",
            HostCallRequest.Call other => $"calls {other.Function}() of the program '{other.Program}'",
            LoopRequest.StartCall other => $"calls {other.Function}() of the program '{other.Program}'",
            HostCallRequest.Sleep or LoopRequest.Wait or LoopRequest.Take => "sleeps or waits",
            LoopRequest.Returned or LoopRequest.Failed { CallNumber: not 0 } => "runs a waiting call to its end",
            HostCallRequest.Publish when step == UpgradeStep.Migration => "publishes an event",
            HostCallRequest.Link when step == UpgradeStep.Migration => "makes a link",
            HostCallRequest.Start { Name: "" } => "calls start() without a name",
            _ => null,
        };
        if (action is not null)
            throw Forbidden(action);
        Observer?.Invoke(call, step, machine.Values);
        calls.CompleteHostCall(
            call switch
            {
                HostCallRequest.Invalid invalid => invalid.Error,
                // The loop asks again after the upgrade, and memory bounds what a migration can create.
                LoopRequest.ReadLimit => HostResultData.Of((Value)long.MaxValue),
                LoopRequest or HostCallRequest.End => HostResultData.None,
                _ => request.Host.ResultOf(call, step),
            }
        );

        UpgradeRejection Forbidden(string action) =>
            new(
                $"{what} {action}{Place(machine)}, which is not allowed during an upgrade. "
                    + (
                        step == UpgradeStep.Migration
                            ? "Do it in a timer or task that the migration creates; `if not upgrading():` skips it."
                            : Guards
                    )
            );
    }
}
