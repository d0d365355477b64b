using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>What the event loop asks of its host. <see cref="Exchange.LoopRequest"/> describes each request.</summary>
internal static class TasksModule
{
    /// <summary>
    /// The prefix of the request names. No host function can have it, because it names a standard module.
    /// </summary>
    public const string Prefix = "asyncio.";

    public const string LoopModule = "_loop";

    public const string StepsModule = "_iridium_steps";

    /// <summary>The prelude function that imports <see cref="StepsModule"/> and calls one of its functions.</summary>
    public const string Entry = "in_loop";

    /// <summary>
    /// The detail of another program's exception that has its text, if this program cannot compute it.
    /// </summary>
    public const string RemoteText = "<text>";

    /// <summary>The detail of another program's exception that has its traceback there.</summary>
    public const string RemoteTraceback = "<traceback>";

    /// <summary>
    /// It is native because a blocked plain call can be cancelled in a program that has no event loop.
    /// </summary>
    public static ClassObject CancelledError { get; } =
        new("CancelledError", "asyncio.exceptions", Classes.Of(ErrorKind.BaseException));

    public static NativeModule Module { get; } =
        new(
            "_iridium_tasks",
            new MemberTable
            {
                { "CancelledError", CancelledError },
                { "LimitExceeded", ProgramsModule.LimitExceeded },
                // A program whose functions are called runs its top-level code as an import.
                { "is_hosted", "", (ref call) => call.Machine.FindVariable("__name__").String != "__main__" },
                { "describe", "error, /", (ref call) => call.Defer("report_uncaught", call[0]) },
                { "start", "function, arguments, named, is_name, /", Start },
                {
                    "wait",
                    "seconds, /",
                    (ref call) => Ask(ref call, "wait", call[0].IsNone ? Value.None : call.Float(0))
                },
                { "take", "number, /", (ref call) => Ask(ref call, "take", call.Integer(0)) },
                { "abandon", "number, /", (ref call) => Ask(ref call, "abandon", call.Integer(0)) },
                { "cancel_call", "number, /", (ref call) => Ask(ref call, "cancel", call.Integer(0)) },
                { "was_absorbed", "number, /", (ref call) => Ask(ref call, "absorbed", call.Integer(0)) },
                {
                    "remote_traceback",
                    "error, /",
                    (ref call) => (call[0].Ref as ExceptionObject)?.Details?.Get(RemoteTraceback).String ?? ""
                },
                { "checkpoint", "", (ref call) => Ask(ref call, "checkpoint") },
                { "limit", "name, /", (ref call) => Ask(ref call, "limit", call.String(0)) },
                {
                    "returned",
                    "call, result, has_absorbed, /",
                    (ref call) => Ask(ref call, "returned", call.Integer(0), call[1], call[2])
                },
                { "failed", "call, function, error, messages, has_absorbed, /", Failed },
            }
        );

    /// <summary>Completes a native call with a function of <see cref="StepsModule"/>.</summary>
    public static Value InLoop(
        ref NativeCall call,
        string function,
        [Bounded("Callers list them.")] params ReadOnlySpan<Value> arguments
    )
    {
        if (!call.Machine.Modules.Has(StepsModule))
            return call.Raise(
                ErrorKind.RuntimeError,
                "an async host function or call() must be awaited in an `async def` function"
            );
        return
            call.Machine.Modules.Find(StepsModule) is { } steps
            && call.Machine.Modules.GetVariable(steps, function) is { IsBound: true } imported
            ? call.Call(imported, arguments)
            : call.Defer(Entry, [function, .. arguments]);
    }

    private static Value Ask(
        ref NativeCall call,
        [Bounded("It is a literal.")] string what,
        [Bounded("Each caller lists them.")] params ReadOnlySpan<Value> arguments
    ) => call.RequestFromHost(new TupleObject(Prefix + what, new TupleObject(arguments)));

    /// <returns>The number of the host call; None if the function is the program's own.</returns>
    private static Value Start(ref NativeCall call)
    {
        var arguments = new TupleObject(call.Object<TupleObject>(1), call.Object<DictObject>(2));
        ProgramCode program = call.Machine.Program;
        return call[0].Ref switch
        {
            string name when call[3].Bits != 0 => Ask(ref call, "start", name, arguments),
            FunctionObject { Code: var code } stub when HostImports.IsHostFunction(program, code) => Ask(
                ref call,
                "start",
                [
                    call.Meter.Interpolate($"{program.Modules[code.Module].Name}.{code.Name}"),
                    arguments,
                    // The call bypasses the stub, so the host cannot see that an upgrade has retained it.
                    .. HostSignatures.OfRetained(stub.Body) is { } older ? (Value[])[older] : [],
                ]
            ),
            ProgramFunction other => Ask(ref call, "call", other.Program, other.Name, arguments),
            _ => Value.None,
        };
    }

    private static Value Failed(ref NativeCall call)
    {
        PythonTraceback.ChargeToDescribe(call.Machine, call.Object<ExceptionObject>(2), call[3]);
        return Ask(ref call, "failed", call.Integer(0), call.String(1), call[2], call[3], call[4]);
    }
}
