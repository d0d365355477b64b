using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Files;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Queries;

/// <summary>What a query sees of the world outside its program.</summary>
/// <param name="ResultOf">Returns the result of a host call that has no effect, or null for any other.</param>
/// <param name="Reply">Replies to a request for the clock or a random number.</param>
/// <param name="MaxFuel">The fuel that the query may use.</param>
/// <param name="MaxBytes">The size that its result may have.</param>
internal sealed record QueryHost(
    Func<HostCallRequest, HostResultData?> ResultOf,
    Func<HostRequest, HostReply> Reply,
    long MaxFuel,
    int MaxBytes
);

/// <summary>
/// Evaluates a query, in slices, on a copy of a program. What the query changes or prints is discarded with the copy.
/// </summary>
internal sealed class QueryEvaluation
{
    /// <summary>Counts the host's work on each request against the fuel of the query.</summary>
    private const int RequestFuel = 200;

    /// <summary>Built-ins whose results depend on their arguments alone.</summary>
    private static readonly HashSet<string> StatelessBuiltIns =
    [
        "abs",
        "all",
        "any",
        "bool",
        "dict",
        "enumerate",
        "float",
        "int",
        "isinstance",
        "len",
        "list",
        "max",
        "min",
        "range",
        "repr",
        "reversed",
        "round",
        "set",
        "sorted",
        "str",
        "sum",
        "tuple",
        "zip",
    ];

    private readonly CompiledQuery _query;
    private readonly QueryHost _host;
    private readonly PythonMachine _copy;
    private readonly PythonCalls _calls;
    private readonly List<VmEffect> _printed = [];
    private readonly long _copyFuel;
    private long _requestFuel;
    private int _step;

    /// <summary>
    /// Copies the program. A call that it is in is dropped from the copy, and its changes so far are kept.
    /// </summary>
    public QueryEvaluation(CompiledQuery query, PythonMachine program, QueryHost host)
    {
        _query = query;
        _host = host;
        ValueMachine original = program.Values;
        _copy = new PythonMachine(query.Image, program.Limits);
        _copyFuel = TryCopyVariables(original) ?? CopyEverything(original);
        _copy.Abandon();
        _calls = new PythonCalls(_copy, Limits.Default, Naming.Default, host: null);
        _calls.ResumeAt(
            original.Modules.MainNumber == 0 ? "" : original.Program.Modules[original.Modules.MainNumber].Name
        );
        BindVariables(original.Program.Globals.Length);
        BeginNextStep();
    }

    /// <summary>The fuel used so far, including one for each byte of the copied state.</summary>
    public long Fuel => _copyFuel + OwnFuel;

    private long OwnFuel => _requestFuel + _copy.FuelUsed;

    private ValueMachine Values => _copy.Values;

    /// <summary>Continues for about this much fuel.</summary>
    /// <returns>The serialized result, or null if there is more to do.</returns>
    /// <exception cref="UncaughtException">
    /// The query raised an exception, tried to reach the host, or has a result that cannot be sent.
    /// </exception>
    /// <exception cref="LimitException">The query exceeded a limit.</exception>
    public byte[]? Run(IEngine engine, long fuel)
    {
        for (long end = OwnFuel + fuel; OwnFuel < end; )
        {
            if (_copy.PendingRequest is { } request)
                Complete(request);
            else if (_copy.State.Ended && !BeginNextStep())
                return Result();
            else if (OwnFuel >= _host.MaxFuel)
                throw _calls.Abort(Fault.None);
            else
                engine.Run(_copy, Math.Min(end, _host.MaxFuel) - OwnFuel is > 0 and var slice ? slice : 1, _printed);
            if (_printed.Count == 0)
                continue;
            _printed.Clear();
            break;
        }
        return null;
    }

    /// <summary>
    /// Copies only the variables that the expression reads, if they are plain data. Most queries then do not depend on
    /// the program's size.
    /// </summary>
    /// <returns>The bytes that were copied; null if the expression may need more.</returns>
    private long? TryCopyVariables(ValueMachine original)
    {
        if (_query.Reads.IsDefault)
            return null;
        DictObject? dynamic = original.Modules.Main.Attributes;
        var variables = new Value[_query.Reads.Length];
        foreach ((int index, int slot) in _query.Reads.Index())
        {
            string name = Values.Program.Globals[slot].Name;
            variables[index] = slot < original.Globals.Length ? original.Globals[slot] : default;
            if (!variables[index].IsBound && (!StatelessBuiltIns.Contains(name) || dynamic?.Find(name) >= 0))
                return null;
        }
        var state = new ByteWriter();
        if (!SnapshotWriter.TryWriteValues(original, variables, state))
            return null;
        Values.Heap.Seed = original.Heap.Seed;
        foreach (
            (int index, Value copied) in SnapshotReader.ReadValues(Values, new ByteReader(state.ToBytes())).Index()
        )
            Values.Globals[_query.Reads[index]] = copied;
        return state.Length;
    }

    private long CopyEverything(ValueMachine original)
    {
        var state = new ByteWriter();
        SnapshotWriter.Write(original, state);
        Values.Continues = original.Program;
        SnapshotReader.Fill(Values, new ByteReader(state.ToBytes()));
        Values.Continues = null;
        return state.Length;
    }

    /// <summary>Gives values to the names that only the expression mentions.</summary>
    private void BindVariables(int firstNewSlot)
    {
        ModuleObject main = Values.Modules.All[_query.Module] = Values.Modules.Main;
        for (int slot = firstNewSlot; slot < Values.Globals.Length; slot++)
        {
            (string name, int module) = Values.Program.Globals[slot];
            if (Values.Modules.All[module] is not { } owner)
                continue;
            Values.Globals[slot] = owner.Attributes?.Get(name) is { IsBound: true } value
                ? value
                : Values.Modules.GetVariable(owner, name);
        }
        if (Values.Program.SlotOf(main.Number, "info") is >= 0 and var info && !Values.Globals[info].IsBound)
            Values.Globals[info] = Values.Library.Modules[ProgramsModule.Module.Name]["info"];
        if (Values.Program.SlotOf(main.Number, HostFilesModule.Name) is >= 0 and var files)
            Values.Globals[files] = Values.Modules.Find(HostFilesModule.Module.Name)!;
    }

    /// <summary>
    /// The steps are the supplements to the library, the expression, and running a lazy result to its end.
    /// </summary>
    /// <returns>False if the result is ready.</returns>
    private bool BeginNextStep()
    {
        if (_copy.State.Stop == Stop.Crashed)
            throw _calls.Abort(_copy.State.Fault);
        if (_copy.State.Stop != Stop.Halted)
            throw _calls.Failure();
        if (_step < _query.Supplements.Length)
        {
            FunctionBody supplement = Values.Program.Functions[_query.Supplements[_step]];
            bool isImported = Values.Modules.All[supplement.Code.Module] is not null;
            _copy.Begin(
                isImported ? new FunctionObject(supplement, []) : Values.Modules.BeginImport(supplement.Code.Module),
                []
            );
            if (isImported)
                _step++;
            return true;
        }
        bool beginsQuery = _step == _query.Supplements.Length;
        _step++;
        if (beginsQuery)
        {
            _copy.Begin(
                new FunctionObject(Values.Program.Functions[Values.Program.Modules[_query.Module].Main], []),
                []
            );
            return true;
        }
        if (_calls.Exit() is { } exit)
            throw exit;
        string? collector = Values.Result.Ref switch
        {
            GeneratorObject { IsCoroutine: true } => "run_in_query",
            GeneratorObject or NativeIterator or IteratorObject or DictViewObject or RangeObject => "collect",
            _ => null,
        };
        if (collector is not null)
            _copy.Begin(Values.Prelude.Get(collector), [Values.Result]);
        return collector is not null;
    }

    private void Complete(HostRequest request)
    {
        _requestFuel += RequestFuel;
        if (request.Kind == HostRequestKind.Line)
            throw Forbidden("read input");
        if (request.Kind != HostRequestKind.Function)
        {
            _copy.Reply(_host.Reply(request));
            return;
        }
        HostCallRequest call = _calls.ReadHostCall(_host.MaxBytes);
        _calls.CompleteHostCall(
            _host.ResultOf(call)
                ?? throw Forbidden(
                    call switch
                    {
                        HostCallRequest.Call other => $"call {other.Function}() of the program '{other.Program}'",
                        HostCallRequest.Sleep => "sleep",
                        _ => $"call {request.Call![0].String}()",
                    }
                )
        );
    }

    /// <summary>
    /// This is not raised in the copy, where a handler for failures of the host would turn it into a misleading result.
    /// </summary>
    private UncaughtException Forbidden(string action)
    {
        string message =
            $"RuntimeError: a query cannot {action}, because it only reads the program's state. Use a call instead.";
        return new UncaughtException("RuntimeError", message, $"{PythonTraceback.LocationOf(_copy)}{message}\n");
    }

    private byte[] Result()
    {
        try
        {
            return _calls.Result(_host.MaxBytes);
        }
        catch (InvalidCastException invalid)
        {
            throw new UncaughtException(
                "TypeError",
                $"TypeError: the result of the query cannot be sent: {invalid.Message}. "
                    + $"repr() converts any value to a string.",
                ""
            );
        }
    }
}
