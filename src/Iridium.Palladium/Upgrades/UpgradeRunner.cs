using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Runs Python code under the restrictions and limits of an upgrade.</summary>
internal sealed class UpgradeRunner(UpgradeRequest request)
{
    private const string Advice = "Put it under `if not upgrading():` or `if __name__ == \"__main__\":`.";

    private const string AdviceForMigrations =
        "Do it in a timer or task that the migration creates; `if not upgrading():` skips it.";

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
            throw new UpgradeRejectedException(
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
            throw new UpgradeRejectedException(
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
    /// <exception cref="UpgradeRejectedException">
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
            long fuel = Math.Min(machine.Limits.SliceFuel, _fuelEnd - FuelUsed);
            RunResult result = Interpreter.Instance.Run(machine, fuel, _discarded);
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

    private UpgradeRejectedException Failure(PythonMachine machine, string what)
    {
        if (machine.State.Stop == Stop.Halted)
            return new($"{what} calls sys.exit(). {Advice}");
        if (machine.State.Fault == Fault.HeapLimit || machine.Values.IsOutOfMemory)
            return Exceeded(machine, what, $"{request.Machine.Limits.HeapBytes:N0} bytes of memory");
        if (machine.State.Fault == Fault.OutputLimit)
            return Exceeded(machine, what, $"{machine.Limits.OutputBytes:N0} bytes of output");
        if (machine.State.Stop == Stop.Crashed)
            return Exceeded(machine, what, $"{machine.Limits.InstructionFuel:N0} fuel for one operation");
        string traceback = PythonTraceback.Of(machine) ?? "";
        return new($"{what} raised {PythonTraceback.MessageOf(machine)}{Place(machine)}.", traceback);
    }

    private static UpgradeRejectedException Exceeded(PythonMachine machine, string what, string limit) =>
        new($"{what} was aborted{Place(machine)}: it needs more than {limit}. Make it do less, or raise the limit.");

    private static string Place(PythonMachine machine) =>
        machine.Values.Exceptions.Uncaught is { } raised
            ? Place(machine.Values.Introspection.TraceOf(raised).LastOrDefault())
            : Place(machine.Values.Introspection.TraceCalls().LastOrDefault());

    private static string Place(TraceLine? line) => line is null ? "" : $" at {line.File}:{line.Position.Line}";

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
                    : request.Host.Read(pending, step);
            if (isRandom && step == UpgradeStep.TopLevel)
                _random.Enqueue(reply);
            if (reply is HostReply.Milliseconds time)
                reply = new HostReply.Milliseconds(Math.Max(0, time.Value + ClockOffset));
            machine.Reply(reply);
            return;
        }
        FuelUsed += 200;
        var calls = new PythonCalls(machine, Limits.Default, Naming.Default, host: null);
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

        UpgradeRejectedException Forbidden(string action)
        {
            string advice = step == UpgradeStep.Migration ? AdviceForMigrations : Advice;
            return new($"{what} {action}{Place(machine)}, which is not allowed during an upgrade. {advice}");
        }
    }
}
