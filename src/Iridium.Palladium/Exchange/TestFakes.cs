using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Lets the programs of a test call its fakes. A fake is a closure over the test's variables, so it must run in the
/// test's machine. Each program gets a proxy in its place, and <c>_fakes.py</c> copies the arguments and the outcome.
/// </summary>
/// <param name="runUntilServed">Runs it until it asks for <see cref="Served"/>.</param>
internal sealed class TestFakes(PythonMachine test, PythonCalls calls, Action runUntilServed)
{
    /// <summary>The host function that a proxy calls.</summary>
    public const string Call = "_fakes.call";

    /// <summary>The request that has a fake's outcome. It gets the reply that the test was waiting for.</summary>
    public const string Served = "_fakes.served";

    /// <summary>A fake that publishes an event can be called again before it returns, on the same stack.</summary>
    private const int MaxDepth = 10;

    private readonly (string Module, string Name, int Slot)[] _variables =
    [
        .. from module in test.Values.Program.Modules
        from variable in module.Globals
        where !module.IsLibrary || IsStub(module.File) || (module.Name, variable.Name) is ("iridium.http", "_handler")
        select (module.Name, variable.Name, variable.Slot),
    ];

    /// <summary>The variables in which a fake has replaced a function of a stub.</summary>
    private readonly HashSet<(string? Module, string? Name)> _hostFunctions = [];

    private int _depth;

    /// <summary>The price of <see cref="Install"/>, which reads each variable.</summary>
    public int InstallFuel => _variables.Length;

    /// <summary>What the latest proxy has sent, for the test to fetch.</summary>
    public HostResultData Arguments { get; private set; } = HostResultData.None;

    /// <summary>Gives a paused program a proxy for each of the test's current fakes, and removes the others.</summary>
    /// <param name="program">It has the test's image, and so the same slots.</param>
    /// <returns>Whether anything has changed.</returns>
    public bool Install(ValueMachine program)
    {
        if (OfDriver("forward").Ref is not FunctionObject { Body: var forward })
            return false;
        bool hasChanged = false;
        foreach ((string module, string name, int slot) in _variables)
        {
            Value own = program.Globals[slot];
            TupleObject? proxy = TargetOf(own, forward);
            Value original = proxy is null ? own : proxy[2];
            bool isFaked = IsFake(test.Values.Globals[slot], original, module, name, program);
            if (isFaked == proxy is not null)
                continue;
            if (original.Ref is FunctionObject function && IsStub(program.Program.Modules[function.Code.Module].File))
                _hostFunctions.Add((module, name));
            program.Globals[slot] = isFaked
                ? new BoundMethod(new FunctionObject(forward, []), new TupleObject(module, name, original))
                : original;
            hasChanged = true;
        }
        return hasChanged;
    }

    /// <summary>Runs a fake while the test waits for the host. The test still waits afterward.</summary>
    /// <param name="arguments">Those of a <see cref="Call"/>.</param>
    public HostResultData Run(byte[] arguments)
    {
        if (test.PendingCall is not { } pending)
            return HostResultData.Error("RuntimeError", "a fake was called after its test had ended");
        if (_depth == MaxDepth)
            return HostResultData.Error("RecursionError", $"{MaxDepth} fakes are waiting at once, which is the limit");
        Arguments = new HostResultData(arguments, "", "");
        calls.NoteChangeByHost();
        // The frame of an earlier call is reused, or a year of daily calls within one advance() would fill the stack.
        if (pending[0].String == Served)
            test.Reply(new FunctionReply.Result(OfDriver("serve")));
        else
            test.ReplyWithCall(OfDriver("serve"));
        _depth++;
        runUntilServed();
        _depth--;
        return calls.ReadHostCall(int.MaxValue) is HostCallRequest.HostFunction served
            ? ResultOf(arguments, served.Arguments)
            : HostResultData.Error("TypeError", "a fake that another program calls must return plain data");
    }

    /// <summary>Whether a request of the test ends the fake that <see cref="Run"/> has started.</summary>
    public bool IsEndedBy(string request) => _depth > 0 && request == Served;

    private static TupleObject? TargetOf(Value value, FunctionBody forward) =>
        value.Ref is BoundMethod { Function.Ref: FunctionObject function, Self.Ref: TupleObject { Count: 3 } target }
        && function.Body == forward
            ? target
            : null;

    private static bool IsStub(string file) => file.EndsWith(".pyi", StringComparison.Ordinal);

    /// <summary>On a node, the keys of each dict that a host function returns are also attributes.</summary>
    private HostResultData ResultOf(byte[] arguments, byte[] outcome)
    {
        Heap heap = HostHeap.Create();
        try
        {
            if (
                DataReader.ToValue(heap, arguments).Ref is TupleObject { Items: [var module, var name, ..] }
                && _hostFunctions.Contains((module.String, name.String))
            )
                outcome = DataWriter.ToBytes(DataReader.ToRecords(heap, outcome));
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or ProgramError)
        {
            // Only the program has the classes that some data needs, such as a set of frozen dataclasses.
        }
        return new HostResultData(outcome, "", "");
    }

    private Value OfDriver(string name) => test.Values.FindVariable(name);

    private bool IsFake(Value ofTest, Value original, string module, string name, ValueMachine program)
    {
        if (module == "iridium.http")
            return original.IsNone && ofTest is { IsBound: true, IsNone: false };
        if (original.Ref is not (FunctionObject or NativeFunction) || ofTest.Ref == original.Ref)
            return false;
        if (!ofTest.IsBound || !test.Values.Introspection.IsCallable(ofTest))
            return false;
        var own = original.Ref as FunctionObject;
        var other = ofTest.Ref as FunctionObject;
        if (own is not null && own.Body == other?.Body)
            return false;
        // After `global step; step = ship` in the program, the two differ too. That is its state, and no fake.
        bool isKnownToProgram = other is null
            ? ofTest.Ref is NativeFunction or ClassObject
            : program.Modules.All[other.Code.Module] is not null;
        return own?.Name == name || !isKnownToProgram;
    }
}
