using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// The module <c>iridium</c>: programs that start, find and call one another. It says what is wanted; whoever runs the program does it,
/// see <see cref="Exchange.HostCallRequest"/>.
/// </summary>
internal static class ProgramsModule
{
    /// <summary>Of the functions of the host that stand behind this module.</summary>
    public const string Prefix = "iridium.";

    /// <summary>Bounds what a reference can hold. The runtime applies the exact rules when the reference is used.</summary>
    private const int MaxNameLength = 512;

    /// <summary>For editors. <c>start(counter)</c> has the type of the module, so that wrong calls of its functions are found.</summary>
    public const string Stub = """
        from collections.abc import Awaitable, Callable
        from datetime import datetime, timedelta, tzinfo
        from typing import Any, ParamSpec, TypeVar, overload

        from . import testing as testing

        _Module = TypeVar("_Module")
        _Parameters = ParamSpec("_Parameters")
        _Result = TypeVar("_Result")

        class HostError(Exception): ...
        class HostTimeout(HostError, TimeoutError): ...
        class HostFailure(HostError): ...
        class LimitExceeded(RuntimeError): ...
        class Ended(Exception): ...

        class Timer:
            def cancel(self) -> bool: ...

        class Info:
            tenant: str
            deployment: str
            key: str
            version: int

        def start(module: _Module, name: str = "", on: str = "", durable: bool = True) -> _Module: ...
        def find(name: str, /) -> Any: ...
        def instance(deployment: str, key: str = "") -> Any: ...
        @overload
        async def call(function: Callable[_Parameters, Awaitable[_Result]], /, *arguments: _Parameters.args, **named: _Parameters.kwargs) -> _Result: ...
        @overload
        async def call(function: Callable[_Parameters, _Result], /, *arguments: _Parameters.args, **named: _Parameters.kwargs) -> _Result: ...
        def migration(function: Callable[[dict[str, Any]], Any], /) -> Callable[[dict[str, Any]], Any]: ...
        def upgrading() -> bool: ...
        def me() -> Any: ...
        def info() -> Info: ...
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, after: float | timedelta, **named: Any) -> Timer: ...
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, at: datetime, **named: Any) -> Timer: ...
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, **named: Any) -> Any: ...
        def schedule(function: Callable[..., Any], /, *arguments: Any, cron: str, tz: str | tzinfo = "UTC", **named: Any) -> Timer: ...
        def watch(program: Any, function: Callable[..., Any], /, *arguments: Any, **named: Any) -> None: ...
        def end(program: Any, /) -> None: ...

        """;

    public static ClassObject HostError { get; } = new("HostError", "iridium", Classes.Of(ErrorKind.Exception));

    /// <summary>A host function did not return in time, so it may or may not have taken effect.</summary>
    public static ClassObject HostTimeout { get; } = CreateHostTimeout();

    /// <summary>A host function failed unexpectedly, and has no attempts left.</summary>
    public static ClassObject HostFailure { get; } = new("HostFailure", "iridium", HostError);

    /// <summary>The program has too many tasks, timers, host calls in flight or unclaimed results.</summary>
    public static ClassObject LimitExceeded { get; } = new("LimitExceeded", "iridium", Classes.Of(ErrorKind.RuntimeError));

    public static ClassObject Ended { get; } = new("Ended", "iridium", Classes.Of(ErrorKind.Exception));

    public static NativeModule Module { get; } = new("iridium", new MemberTable
    {
        { "HostError", HostError },
        { "HostTimeout", HostTimeout },
        { "HostFailure", HostFailure },
        { "LimitExceeded", LimitExceeded },
        { "Ended", Ended },
        { "call", "function, /, *arguments, **named", static (ref call) => TasksModule.InLoop(ref call, "call", call[0], call[1], call[2]) },
        { "start", "module, name='', on='', durable=True", Start },
        { "find", "name, /", static (ref call) => Ask(ref call, "find", call.String(0)) },
        { "instance", "deployment, key=''", Instance },
        { "migration", "function, /", MarkMigration },
        { "upgrading", "", static (ref call) => call.Machine.IsUpgrading },
        { "me", "", static (ref call) => Ask(ref call, "me") },
        { "info", "", static (ref call) => Ask(ref call, "info") },
        { "send", "function, /, *arguments, after=None, at=None, **named", Send },
        { "schedule", "function, /, *arguments, cron, tz='UTC', **named", static (ref call) =>
            Later(ref call, "schedule", default, call[0], call[1], call[4], call.String(2), TimerObject.ZoneOf(call[3])) },
        { "Timer", TimerObject.Type },
        { "testing", static (ref call) => call.Machine.ModuleOf(TestingModule.Name)! },
        { "watch", "program, function, /, *arguments, **named", static (ref call) =>
            Later(ref call, "watch", call.Object<ProgramObject>(0).Name, call[1], call[2], call[3]) },
        { "end", "program, /", static (ref call) => Ask(ref call, "end", call.Object<ProgramObject>(0).Name) },
    })
    {
        Types = new Dictionary<ClassObject, MemberTable>
        {
            [ProgramObject.Type] = ProgramObject.Table,
            [ProgramFunction.Type] = ProgramFunction.Table,
            [TimerObject.Type] = TimerObject.Table,
            [HostObject.Type] = HostObject.Table,
            [HostMethod.Type] = HostMethod.Table,
        },
    };

    public static Value Ask(ref NativeCall call, string what, params ReadOnlySpan<Value> arguments) =>
        call.RequestFromHost(new TupleObject(Prefix + what, new TupleObject(arguments)));

    private static ClassObject CreateHostTimeout()
    {
        ClassObject timeout = Classes.ByName["TimeoutError"];
        var type = new ClassObject("HostTimeout", "iridium", HostError) { Bases = [HostError, timeout] };
        type.Mro = [type, HostError, .. timeout.Mro];
        return type;
    }

    private static Value Send(ref NativeCall call) => call[2].IsNone || call[3].IsNone
        ? Later(ref call, "send", default, call[0], call[1], call[4], TimerObject.DelayOf(ref call, 2, "send(): after="), TimerObject.TimeOf(call[3]))
        : call.Raise(ErrorKind.TypeError, "send() takes after= or at=, not both");

    /// <summary>An upgrade finds migrations in the source, so the decorator only checks its argument.</summary>
    private static Value MarkMigration(ref NativeCall call) => call[0].Ref is FunctionObject
        ? call[0] : call.Raise(ErrorKind.TypeError, $"@migration decorates a function, not {Describe(call[0])}");

    private static Value Instance(ref NativeCall call)
    {
        (string deployment, string key) = (call.String(0), call.String(1));
        if (deployment.Length + key.Length > MaxNameLength) return call.Raise(ErrorKind.ValueError, "the deployment's name or the key is longer than 256 bytes");
        if (deployment.Contains('/')) return call.Raise(ErrorKind.ValueError, "a deployment's name has no slash; pass the key as the second argument");
        return new ProgramObject(key.Length == 0 ? deployment : $"{deployment}/{key}");
    }

    private static Value Start(ref NativeCall call)
    {
        if (call[0].Ref is not ModuleObject module || module.IsLibrary)
            return call.Raise(ErrorKind.TypeError, $"start() takes a module of the program, not {Describe(call[0])}");
        return Ask(ref call, "start", module.Name, call.String(1), call.String(2), PlainData.Unwrap(call[3]).Bits != 0);
    }

    /// <summary>What is called without waiting: another program's function, or one of its own.</summary>
    private static Value Later(ref NativeCall call, string what, Value program, Value function, Value arguments, Value named, params ReadOnlySpan<Value> when)
    {
        Value to, name;
        if (function.Ref is ProgramFunction other) (to, name) = (other.Program, other.Name);
        // Only what has a name in the module is found again when the time has come.
        else if (function.Ref is FunctionObject own && call.Machine.FindVariable(own.Name).Ref == own) (to, name) = (Value.None, own.Name);
        else if (function.Ref is FunctionObject tested && TestingModule.NameInTest(call.Machine, tested) is { } path) (to, name) = (Value.None, call.NewString(path));
        else return call.Raise(ErrorKind.TypeError, $"{what}() takes a function of a program, or one that this module defines, not {Describe(function)}");
        return Ask(ref call, what, [program.IsBound ? program : Value.None, to, name, new TupleObject(arguments, named), .. when]);
    }

    private static string Describe(Value value) => value.Ref is FunctionObject { Name: var name } ? $"'{name}'" : $"a {Classes.Of(value).Name}";
}
