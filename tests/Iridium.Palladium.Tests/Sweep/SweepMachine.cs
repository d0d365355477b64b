using System.Diagnostics;
using System.Reflection;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>What one call took, and what it was charged.</summary>
/// <param name="Result">What it returned; unbound if it raised an exception or exceeded a limit.</param>
/// <param name="Charged">All bytes, including scratch memory.</param>
/// <param name="Kept">Bytes that count against the limit.</param>
/// <param name="Fault">The .NET exception behind a SystemError, or null.</param>
internal readonly record struct Cost(
    Value Result,
    bool IsTypeError,
    long Fuel,
    long Charged,
    long Kept,
    long Allocated,
    double Nanoseconds,
    Exception? Fault
);

/// <summary>Runs <c>samples.py</c>, makes its samples, and measures calls.</summary>
internal sealed class SweepMachine
{
    private static readonly Lazy<VerifiedImage> Samples = new(() => Load(PythonScript.Compile(Read("samples.py"))));

    private readonly PythonMachine _machine;
    private readonly List<VmEffect> _effects = [];
    private Value[]? _noGlobals;

    /// <param name="fuel">See <see cref="Fuel"/>.</param>
    /// <param name="script">
    /// A script that begins with <c>samples.py</c>. The machine gets its own image, so compiling affects no other test.
    /// </param>
    public SweepMachine(long fuel, PythonScript? script = null)
    {
        Fuel = fuel;
        var limits = new Vm.Isa.Limits { HeapBytes = 64 << 20, OutputBytes = long.MaxValue / 2 };
        _machine = new PythonMachine(script is null ? Samples.Value : Load(script), limits);
        Values.SetVariable("hidden", new NativeFunction("hidden", "name", static (ref call) => Hidden(call.String(0))));
        Values.SetVariable("pending", new NativeFunction("pending", "function, *arguments", Pending));
        Values.SetVariable("construct", new NativeFunction("construct", "name, *arguments", Construct));
        Values.SetVariable("received", new NativeFunction("received", "value", Received));
        Assert.Equal(Stop.Halted, Finish(long.MaxValue / 64));
    }

    /// <summary>The fuel after which a measured call is aborted.</summary>
    public long Fuel { get; }

    public ValueMachine Values => _machine.Values;

    /// <summary>Returns the text of one of the sweep's files.</summary>
    public static string Read(string file) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Sweep", file)).ReplaceLineEndings("\n");

    /// <summary>
    /// Runs an action while the program does not refer to the test's own native functions, which no snapshot can name.
    /// </summary>
    public void WithoutHelpers(Action action)
    {
        string[] names = ["hidden", "pending", "construct", "received"];
        Value[] helpers = Array.ConvertAll(names, Values.FindVariable);
        foreach (string name in names)
            Values.SetVariable(name, Value.None);
        action();
        foreach ((string name, Value helper) in names.Zip(helpers))
            Values.SetVariable(name, helper);
    }

    /// <summary>The entries of a dict of <c>samples.py</c>.</summary>
    public IEnumerable<(string Name, Value Value)> Table(string variable)
    {
        var table = (HashTable)Values.FindVariable(variable).Ref!;
        return
        [
            .. Enumerable
                .Range(0, table.End)
                .Select(index => (table.KeyAt(index).String!, (table as DictObject)?.ItemAt(index) ?? default)),
        ];
    }

    public Value Make(string name, Value factory, params ReadOnlySpan<Value> arguments)
    {
        Reset(Vm.Isa.Limits.DefaultInstructionFuel);
        _machine.Begin(factory, arguments);
        return Finish(100_000_000) == Stop.Halted
            ? Values.Result
            : throw new SampleException($"The sample {name} cannot be made: {PythonTraceback.Of(_machine)}");
    }

    /// <summary>Calls a function, one instruction at a time if there is a <paramref name="trace"/>.</summary>
    /// <returns>False if it raised an exception or exceeded a limit.</returns>
    public bool TryRun(Value function, ReadOnlySpan<Value> arguments, long fuel, InstructionTrace? trace)
    {
        Reset(Fuel);
        _machine.Begin(function, arguments);
        return Finish(fuel, trace) == Stop.Halted;
    }

    /// <param name="repetitions">
    /// How often to call it in a loop, whatever it raises; 0 for one call whose result is used.
    /// </param>
    public Cost Measure(Value function, ReadOnlySpan<Value> arguments, DictObject keywords, int repetitions = 0)
    {
        Reset(Fuel);
        Value[] given = [function, new TupleObject(arguments), keywords, (long)repetitions];
        Value driver = Values.FindVariable("call");
        (long fuel, long charged, long kept) = (_machine.FuelUsed, Values.Meter.TotalBytes, Values.Meter.Used);
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        TimeSpan paused = GC.GetTotalPauseDuration();
        TimeSpan threadTime = ThreadBackstop.ThreadTime;
        long started = Stopwatch.GetTimestamp();
        _machine.Begin(driver, given);
        Stop stop = Finish(Fuel);
        double time = (Stopwatch.GetElapsedTime(started) - (GC.GetTotalPauseDuration() - paused)).TotalNanoseconds;
        // The thread's clock is slow to read, but stands still while other processes run.
        if (threadTime != default)
            time = Math.Min(time, (ThreadBackstop.ThreadTime - threadTime).TotalNanoseconds);
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        (bool returned, Value result) =
            stop == Stop.Halted && Values.Result.Ref is TupleObject pair ? (pair[0].Bits != 0, pair[1]) : default;
        return new Cost(
            returned ? result : default,
            !returned && Classes.Of(result) == Classes.Of(ErrorKind.TypeError),
            _machine.FuelUsed - fuel,
            Values.Meter.TotalBytes - charged,
            Values.Meter.Used - kept,
            allocated,
            time,
            Values.NativeFault
        );
    }

    /// <summary>The bytes that the memory limit would count if the program kept these values.</summary>
    public long Count(params Value[] values)
    {
        Make("nothing", Values.BuiltIn("int"));
        Values.SetVariable("kept", new TupleObject(values));
        long bytes = MemoryCounter.Measure(Values) - TupleObject.BytesFor(values.Length);
        Values.SetVariable("kept", Value.None);
        return bytes;
    }

    /// <summary>
    /// Recounts as the memory limit does, while the program keeps these values. A dict pays for its keys when it is
    /// made, and again only if a recount has found them shared.
    /// </summary>
    public void Recount(Value[] values)
    {
        Make("nothing", Values.BuiltIn("int"));
        Values.SetVariable("kept", new TupleObject(values));
        MemoryCounter.Count(Values);
        Values.Meter.TakeDebt();
        Values.SetVariable("kept", Value.None);
    }

    /// <summary>
    /// Like <see cref="Count"/>, without what only module variables refer to. That is most of the heap, and so of the
    /// time.
    /// </summary>
    public long CountWithoutGlobals(Value[] values) => WithoutGlobals(() => Count(values));

    /// <summary>Like <see cref="CountWithoutGlobals"/>, for the frames of a call in progress.</summary>
    public long CountFrames() => WithoutGlobals(() => MemoryCounter.Measure(Values));

    private long WithoutGlobals(Func<long> count)
    {
        // A swept function can load a module, which adds variables.
        Array.Resize(ref _noGlobals, Values.Globals.Length);
        (Value[] globals, Values.Globals) = (Values.Globals, _noGlobals);
        long bytes = count();
        Values.Globals = globals;
        return bytes;
    }

    private static VerifiedImage Load(PythonScript script) =>
        Verifier
            .Verify(
                script.Image ?? throw new InvalidScriptException(script.Errors),
                Vm.Isa.Limits.Default,
                StandardLibrary.Instance
            )
            .Image!;

    /// <summary>Undoes what a swept function may have done to the machine.</summary>
    private void Reset(long instructionFuel)
    {
        Values.Meter.MaxWork = instructionFuel;
        _machine.Abandon();
        Recursion.SetLimit(Values, 1000);
        Values.Heap.ArithmeticContext = null;
        Values.NativeFault = null;
    }

    private Stop Finish(long fuel, InstructionTrace? trace = null)
    {
        for (long end = _machine.FuelUsed + fuel; !_machine.State.Ended && _machine.FuelUsed < end; )
        {
            if (trace is null)
                Interpreter.Instance.Run(_machine, end - _machine.FuelUsed, _effects);
            else
                trace.Step(_machine, _effects);
            _effects.Clear();
            if (_machine.PendingRequest is { } request)
                _machine.Reply(
                    request.Kind == HostRequestKind.Line
                        ? new HostReply.Text("a")
                        : Library.ScriptRunner.ReplyTo(request, (int)_machine.FuelUsed)
                );
        }
        return _machine.State.Stop;
    }

    private static Value Hidden(string name) =>
        name.Split('.') is [var module, var member]
            ? StandardLibrary.Instance.Modules[module][member]
            : StandardLibrary.Instance.BuiltIns[name];

    private static Value Pending(ref NativeCall call)
    {
        var native = (NativeFunction)call[0].Ref!;
        Value[] arguments = [.. native.Parameters.Defaults];
        call.Object<TupleObject>(1).Items.CopyTo(arguments);
        if (native.Parameters.TakesKeywords)
            arguments[^1] = new DictObject(call.Heap);
        var inner = new NativeCall(call.Machine, arguments, native);
        Assert.False(native.Code(ref inner).IsBound);
        const BindingFlags hidden = BindingFlags.NonPublic | BindingFlags.Instance;
        return call.Call(
            call.Machine.BuiltIn("max"),
            new TupleObject([
                ((Value[])typeof(Continuation).GetField("_arguments", hidden)!.GetValue(call.Machine.Continuation)!)[0],
            ])
        );
    }

    private static Value Received(ref NativeCall call)
    {
        ValueMachine values = call.Machine;
        return DataReader.ToValue(
            values.Heap,
            DataWriter.ToBytes(call[0]),
            name => values.FindVariable(name).Ref as ClassObject,
            values.Program
        );
    }

    private static Value Construct(ref NativeCall call)
    {
        string name = call.String(0);
        Type type = typeof(StandardLibrary)
            .Assembly.GetTypes()
            .Append(typeof(GrowingString))
            .Single(type => type.Name == name);
        ConstructorInfo constructor = type.GetConstructors().Single();
        return (HeapObject)
            constructor.Invoke([
                .. call.Object<TupleObject>(1)
                    .Items.ToArray()
                    .Zip(constructor.GetParameters(), (argument, parameter) => parameter.ParameterType == typeof(Value)
                            ? (object)argument
                        : parameter.ParameterType == typeof(long) ? (object)argument.Bits
                        : argument.Ref),
            ]);
    }
}

/// <summary>A sample raised an exception or exceeded a limit while it was made.</summary>
internal sealed class SampleException(string message) : Exception(message);
