using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// The module <c>iridium</c>: programs that start, find and call one another. Its functions only make requests, which
/// the program's host performs; see <see cref="Exchange.HostCallRequest"/>.
/// </summary>
internal static class ProgramsModule
{
    /// <summary>The prefix of the host requests that this module makes.</summary>
    public const string Prefix = "iridium.";

    /// <summary>
    /// The price of a request that addresses a program, which the host must find, perhaps in its store.
    /// </summary>
    private const int MessageFuel = 1500;

    /// <summary>
    /// Bounds what a reference can hold. The runtime applies the exact rules when the reference is used.
    /// </summary>
    private const int MaxNameLength = 512;

    /// <summary>A link's URL holds the texts of its page. This keeps longer ones from leaving the worker.</summary>
    private const int MaxLinkPageLength = 2000;

    /// <summary>
    /// For editors, and the source of docs/reference/iridium-module.md. <c>start(counter)</c> has the type of the
    /// module, so that wrong calls of its functions are found.
    /// </summary>
    public const string Stub = """"
        from collections.abc import Awaitable, Callable
        from datetime import datetime, time, timedelta, tzinfo
        from decimal import Decimal
        from typing import Any, Generic, Literal, ParamSpec, TypeVar, overload

        from . import http as http, testing as testing

        _Data = TypeVar("_Data")
        _Handler = TypeVar("_Handler", bound=Callable[[Any], Any])
        _Module = TypeVar("_Module")
        _Parameters = ParamSpec("_Parameters")
        _Result = TypeVar("_Result")

        def instance(deployment: str, key: str = "") -> Any:
            """Returns a reference to an instance of a deployment. The first call through it creates the instance.

            `instance("cart", "ada").add("tea")` blocks until the function returns. It raises `TimeoutError` after
            `iridium.limits.call-timeout`, while the call continues, and `RuntimeError` if the call would deadlock.
            """
        def find(name: str, /) -> Any:
            """Returns a reference to a program such as `"cart/ada"`, or `None` if it does not exist or has ended."""
        def start(module: _Module, name: str = "", on: str = "") -> _Module:
            """Starts an imported module as a separate program, waits for its top-level code, and returns a reference.

            Without a `name`, one is generated. `on` is the alias of its preferred node. The program is upgraded with
            its parent's deployment.
            """
        def me() -> Any:
            """Returns a reference to this program, which other programs can be given. An unnamed script has none."""
        def info() -> Info:
            """Returns this program's tenant, deployment, key and version."""
        @overload
        async def call(function: Callable[_Parameters, Awaitable[_Result]], /,
                       *arguments: _Parameters.args, **named: _Parameters.kwargs) -> _Result: ...
        @overload
        async def call(function: Callable[_Parameters, _Result], /,
                       *arguments: _Parameters.args, **named: _Parameters.kwargs) -> _Result:
            """Calls a host function, or a function of another program, while this program's other tasks and calls run.

            Cancelling the task cancels the other program's call, and waits for it to end. If that call had already
            finished, the task gets its result, and `CancelledError` at its next `await`.
            """
        async def until(predicate: Callable[[], _Result], /) -> _Result:
            """Waits until `predicate()` is true, and returns its value: `await until(lambda: approved)`.

            The predicate is checked whenever another call or task has run. It should only read the program's variables.
            For a deadline, use `asyncio.timeout` or `asyncio.wait_for`.
            """
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, after: float | timedelta, **named: Any) -> Timer: ...
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, at: datetime, **named: Any) -> Timer: ...
        @overload
        def send(function: Callable[..., Any], /, *arguments: Any, **named: Any) -> Any:
            """Calls a top-level function of this module, or a function of another program, without waiting for it.

            With `after` (seconds) or `at` (a naive time is in UTC), the call is a durable timer. The arguments are
            copied at once. If the function raises an exception, that becomes its program's last failure.
            """
        def schedule(function: Callable[..., Any], /, *arguments: Any, cron: str | None = None,
                     every: float | timedelta | None = None, tz: str | tzinfo = "UTC", name: str | None = None,
                     overlap: Literal["skip", "queue", "allow"] = "skip", **named: Any) -> Timer:
            """Calls a function as `send` does, at each occurrence of `cron` in the time zone `tz`, or `every` so often.

            A cron expression has five fields, or six with seconds first. An interval is in seconds, and starts now.
            Occurrences that are missed during an outage run once. `overlap` decides about an occurrence whose
            predecessor has not ended: it is skipped, waits for it, or runs beside it.

            A schedule replaces the one that has the same `name`, or without a name, the same function and arguments.
            These five options are not passed to the function.
            """
        def on(type: str | None = None, /, *, per: Literal["subject"] | None = None, serial: bool = False,
               cron: str | None = None, tz: str | tzinfo = "UTC", every: float | timedelta | None = None,
               overlap: Literal["skip", "queue", "allow"] = "skip") -> Callable[[_Handler], _Handler]:
            """Subscribes a top-level function of the main module to a type of events, or with `"ticket.*"` to a prefix.

            Each event gets an instance of its own. With `per="subject"`, the events of a subject share one, and start
            in order. With `serial=True` too, each waits until the previous one has succeeded or was dismissed.

            With `cron` or `every` in place of a type, the deployment has a schedule, which starts at the deploy. Each
            occurrence is one event for this function. The options are those of `schedule`, and must be constants or
            settings.
            """

        def hook(name: str, /) -> Callable[[_Handler], _Handler]:
            """Makes a top-level function of the main module answer a question that the application asks in a request.

            The function gets the request, and returns its answer, or `None` for no opinion. It can compute, print, and
            call host functions that only read. It cannot wait or have effects, and its changes end with the ask.
            """

        def setting(default: _Data = ..., description: str = "", *, required: bool = False,
                    min: float | Decimal | time | None = None, max: float | Decimal | time | None = None) -> _Data:
            """Declares a value that is chosen for each deployment: `DAYS: int = setting(7, "Days until the reminder")`.

            Assign it to a top-level variable of the main module. Its type is `str`, `int`, `float`, `bool`, `Decimal`,
            `Url`, `ZoneInfo`, `time`, a `Literal`, or a list of one of those; without a hint, that of the default. The
            arguments are literals. A `required` setting cannot be empty, and needs no default. `min` and `max` are
            inclusive bounds for a number or a time.
            """

        Url = str
        """The type of a setting whose value is a web address that the grants allow."""

        def publish(type: str, data: Any = None, subject: str | None = None) -> str:
            """Publishes an event to the handlers of all of the tenant's deployments, and returns its id."""

        def link(function: Callable[..., Any], /, *arguments: Any, expires: float | timedelta = timedelta(days=7),
                 once: bool = False, title: str = "", text: str = "", button: str = "", **named: Any) -> str:
            """Returns a signed URL that needs no token. A POST to it calls `function` as `send` does.

            The arguments are fixed, and the request's JSON or form adds to them. A GET only shows a page with `title`,
            `text` and a button whose label is `button`. The link is valid until it expires or its instance ends, and
            with `once` for one use. These five options are not passed to the function.
            """

        def timers() -> list[PendingTimer]:
            """Returns the timers and schedules that this program has set, the earliest first."""
        def watch(program: Any, function: Callable[..., Any], /, *arguments: Any, **named: Any) -> None:
            """Calls `function(*arguments, **named)` once, when `program` has ended or is deleted."""
        def end(program: Any, /, *, delete: bool = False) -> None:
            """Ends a program. It accepts no new call, and the tasks that still wait are cancelled, so `finally` runs.

            `end(me())` returns at once, and the calls that the service has accepted finish first. For another program,
            `end` waits until it has ended. With `delete`, the next call to an instance starts it again without its
            state.
            """
        def label(**labels: str | None) -> None:
            """Sets labels by which this program can be listed, such as `label(customer="ada")`. `None` removes one.

            They are stored in the same commit as the call. A program can have 16, each of up to 200 characters.
            """
        def migration(function: Callable[[dict[str, Any]], Any], /) -> Callable[[dict[str, Any]], Any]:
            """Marks a top-level function that each existing instance runs once, during an upgrade.

            Its argument holds the module's variables before the upgrade, by name.
            """
        def upgrading() -> bool:
            """Returns whether the top-level code is running for an upgrade instead of for a new instance."""

        class Timer:
            """A pending call of `send`, or a schedule."""
            def cancel(self) -> bool:
                """Removes the timer, and returns whether that prevented a call."""

        class PendingTimer:
            """An item of `timers()`. `due` is its next time. `name`, `cron` and `every` are a schedule's options."""
            program: str
            function: str
            due: datetime
            name: str | None
            cron: str | None
            every: timedelta | None
            def cancel(self) -> bool:
                """Removes the timer, and returns whether that prevented a call."""

        class Event(Generic[_Data]):
            """The type hint for a handler's argument, which is plain data. `time` is in UTC."""
            type: str
            id: str
            source: str
            subject: str | None
            time: datetime
            data: _Data

        class WebhookRequest:
            """The `data` of a webhook's event. The keys of `headers` are in lower case, and match in any case.

            In `query` and `form()`, a name that occurs several times has a list of its values.
            """
            method: str
            headers: dict[str, str]
            query: dict[str, Any]
            body: bytes
            def json(self, **options: Any) -> Any:
                """Parses the body as JSON, or the field `payload` if the body is a form that starts with it."""
            def form(self) -> dict[str, Any]:
                """Parses a URL-encoded or multipart form by its charset. Raises `ValueError` if it is malformed.

                A file is a dict with `filename`, `content_type`, and its bytes as `content`.
                """

        class Info:
            """The result of `info()`. The key of a singleton is empty."""
            tenant: str
            deployment: str
            key: str
            version: int

        class HostError(Exception):
            """A host function rejected the call, or, in a subclass, failed."""
        class HostTimeout(HostError, TimeoutError):
            """A host function did not return in time. It may or may not have taken effect."""
        class HostFailure(HostError):
            """A host function failed unexpectedly, and has no attempts left. Only the host's log has the details."""
        class HostRejected(HostError):
            """The call needed an approval, and was rejected. It has not run. The message is the approver's."""
        class HostOutcomeUnknown(HostError):
            """A host function that runs at most once was interrupted. It may or may not have taken effect."""
        class LimitExceeded(RuntimeError):
            """The program has too many tasks, timers, host calls in flight or unclaimed results.

            The message names the setting.
            """
        class Ended(Exception):
            """The program that was called does not exist, or has ended."""

        """";

    public static ClassObject HostError { get; } = new("HostError", "iridium", Classes.Of(ErrorKind.Exception));

    /// <summary>A host function did not return in time, so it may or may not have taken effect.</summary>
    public static ClassObject HostTimeout { get; } = CreateHostTimeout();

    /// <summary>A host function failed unexpectedly, and has no attempts left.</summary>
    public static ClassObject HostFailure { get; } = new("HostFailure", "iridium", HostError);

    /// <summary>A call that needed an approval was rejected.</summary>
    public static ClassObject HostRejected { get; } = new("HostRejected", "iridium", HostError);

    /// <summary>A host function that runs at most once was interrupted.</summary>
    public static ClassObject HostOutcomeUnknown { get; } = new("HostOutcomeUnknown", "iridium", HostError);

    /// <summary>The program has too many tasks, timers, host calls in flight or unclaimed results.</summary>
    public static ClassObject LimitExceeded { get; } =
        new("LimitExceeded", "iridium", Classes.Of(ErrorKind.RuntimeError));

    public static ClassObject Ended { get; } = new("Ended", "iridium", Classes.Of(ErrorKind.Exception));

    /// <summary>Only hints use it. An event is a record, so that a program can keep it and send it.</summary>
    public static ClassObject Event { get; } = new("Event", "iridium", Classes.Dict);

    public static NativeModule Module { get; } =
        new(
            "iridium",
            new MemberTable
            {
                { "HostError", HostError },
                { "HostTimeout", HostTimeout },
                { "HostFailure", HostFailure },
                { "HostRejected", HostRejected },
                { "HostOutcomeUnknown", HostOutcomeUnknown },
                { "LimitExceeded", LimitExceeded },
                { "Ended", Ended },
                {
                    "call",
                    "function, /, *arguments, **named",
                    (ref call) => TasksModule.InLoop(ref call, "call", call[0], call[1], call[2])
                },
                { "start", "module, name='', on=''", Start },
                { "find", "name, /", (ref call) => Ask(ref call, "find", call.String(0)) },
                { "instance", "deployment, key=''", Instance },
                { "label", "**labels", ProgramLabels.Set },
                { "migration", "function, /", MarkMigration },
                { "upgrading", "", (ref call) => call.Machine.IsUpgrading },
                { "me", "", (ref call) => Ask(ref call, "me") },
                { "info", "", (ref call) => Ask(ref call, "info") },
                { "send", "function, /, *arguments, after=None, at=None, **named", Send },
                {
                    "schedule",
                    "function, /, *arguments, cron=None, every=None, tz='UTC', name=None, overlap='skip', **named",
                    Schedule
                },
                { "Event", Event },
                { nameof(WebhookRequest), WebhookRequest.Type },
                // Subscriptions are read from the source, so the decorator has nothing to do.
                {
                    "on",
                    "type=None, /, *, per=None, serial=False, cron=None, tz='UTC', every=None, overlap='skip'",
                    (ref call) => Module!.Members.Members["_handler"]
                },
                { "hook", "name, /", (ref call) => Module!.Members.Members["_handler"] },
                // The compiler replaces each call that it can read.
                {
                    "setting",
                    "default=None, description='', *, required=False, min=None, max=None",
                    (ref call) =>
                        call.Raise(
                            ErrorKind.RuntimeError,
                            "setting() works only as the value of a top-level variable in a program's main module"
                        )
                },
                { "Url", Classes.Str },
                { "_handler", "function, /", (ref call) => call[0] },
                {
                    "publish",
                    "type, data=None, subject=None",
                    (ref call) =>
                        Ask(ref call, "publish", call.String(0), call[1], call[2].IsNone ? Value.None : call.String(2))
                },
                {
                    "link",
                    "function, /, *arguments, expires=None, once=False, title='', text='', button='', **named",
                    Link
                },
                { "timers", "", (ref call) => Ask(ref call, "timers") },
                { "until", "predicate, /", (ref call) => TasksModule.InLoop(ref call, "until", call[0]) },
                { "PendingTimer", PendingTimer.Type },
                { "Timer", TimerObject.Type },
                { "testing", (ref call) => call.Machine.Modules.Find(TestingModule.Name)! },
                {
                    "watch",
                    "program, function, /, *arguments, **named",
                    (ref call) =>
                        Later(ref call, "watch", call.Object<ProgramObject>(0).Name, call[1], call[2], call[3])
                },
                {
                    "end",
                    "program, /, *, delete=False",
                    (ref call) =>
                        Ask(ref call, "end", call.Object<ProgramObject>(0).Name, PlainData.Unwrap(call[1]).Bits != 0)
                },
            }
        )
        {
            Types =
            {
                [ProgramObject.Type] = ProgramObject.Table,
                [ProgramFunction.Type] = ProgramFunction.Table,
                [TimerObject.Type] = TimerObject.Table,
                [PendingTimer.Type] = PendingTimer.Table,
                [WebhookRequest.Type] = WebhookRequest.Table,
                [HostObject.Type] = HostObject.Table,
                [HostMethod.Type] = HostMethod.Table,
            },
        };

    public static Value Ask(
        ref NativeCall call,
        [Bounded("It is a literal.")] string what,
        [Bounded("Each caller lists them.")] params ReadOnlySpan<Value> arguments
    )
    {
        if (what is "call" or "send" or "find" or "watch" or "end" or "publish" or "link")
            call.Work(MessageFuel);
        return call.RequestFromHost(new TupleObject(Prefix + what, new TupleObject(arguments)));
    }

    private static ClassObject CreateHostTimeout()
    {
        ClassObject timeout = Classes.ByName["TimeoutError"];
        var type = new ClassObject("HostTimeout", "iridium", HostError) { Bases = [HostError, timeout] };
        type.Mro = [type, HostError, .. timeout.Mro];
        return type;
    }

    private static Value Send(ref NativeCall call) =>
        call[2].IsNone || call[3].IsNone
            ? Later(
                ref call,
                "send",
                default,
                call[0],
                call[1],
                call[4],
                TimerObject.DelayOf(ref call, 2, "send(): after="),
                TimerObject.TimeOf(call[3])
            )
            : call.TypeError("send() takes after= or at=, not both");

    private static Value Link(ref NativeCall call)
    {
        if ((long)call.String(4).Length + call.String(5).Length + call.String(6).Length > MaxLinkPageLength)
            return call.ValueError("link(): title=, text= and button= can have 2,000 characters together");
        // Whoever has the link would choose an argument that its maker believes to have fixed.
        int unfixed = call.Object<TupleObject>(1).Count;
        for (int option = 0; option < 3 && call[0].Ref is FunctionObject function; option++)
        {
            string name = option switch
            {
                0 => "title",
                1 => "text",
                _ => "button",
            };
            if (call.String(4 + option).Length > 0 && function.Code.Parameters.IndexOf(name) >= unfixed)
                return call.TypeError(
                    $"link(): {name}= is for the page, so pass the function's {name} by position, or rename it"
                );
        }
        return Later(
            ref call,
            "link",
            default,
            call[0],
            call[1],
            call[7],
            TimerObject.DelayOf(ref call, 2, "link(): expires="),
            PlainData.Unwrap(call[3]).Bits != 0,
            call.String(4),
            call.String(5),
            call.String(6)
        );
    }

    private static Value Schedule(ref NativeCall call)
    {
        if (call[2].IsNone == call[3].IsNone)
            return call.TypeError("schedule() takes either cron= or every=");
        Overlap? overlap = call.String(6) switch
        {
            "skip" => Overlap.Skip,
            "queue" => Overlap.Queue,
            "allow" => Overlap.Allow,
            _ => null,
        };
        if (overlap is null)
            return call.ValueError("schedule(): overlap= must be 'skip', 'queue' or 'allow'");
        return Later(
            ref call,
            "schedule",
            default,
            call[0],
            call[1],
            call[7],
            call[2].IsNone ? Value.None : call.String(2),
            TimerObject.DelayOf(ref call, 3, "schedule(): every="),
            TimerObject.ZoneOf(call[4]),
            call[5].IsNone ? Value.None : call.String(5),
            (long)overlap
        );
    }

    /// <summary>An upgrade finds migrations in the source, so the decorator only checks its argument.</summary>
    private static Value MarkMigration(ref NativeCall call) =>
        call[0].Ref is FunctionObject
            ? call[0]
            : call.TypeError($"@migration decorates a function, not {Describe(call[0])}");

    [Bounded("It rejects more than MaxNameLength characters first.")]
    private static Value Instance(ref NativeCall call)
    {
        (string deployment, string key) = (call.String(0), call.String(1));
        if (deployment.Length + key.Length > MaxNameLength)
            return call.ValueError("the deployment's name or the key is longer than 256 bytes");
        if (deployment.Contains('/'))
            return call.ValueError("a deployment's name has no slash; pass the key as the second argument");
        return new ProgramObject(key.Length == 0 ? deployment : call.NewString($"{deployment}/{key}").String!);
    }

    private static Value Start(ref NativeCall call)
    {
        if (call[0].Ref is not ModuleObject module || module.IsLibrary)
            return call.TypeError($"start() takes a module of the program, not {Describe(call[0])}");
        call.Work(MessageFuel);
        return Ask(ref call, "start", module.Name, call.String(1), call.String(2));
    }

    /// <summary>What is called without waiting: another program's function, or one of its own.</summary>
    private static Value Later(
        ref NativeCall call,
        string what,
        Value program,
        Value function,
        Value arguments,
        Value named,
        [Bounded("Callers list them.")] params ReadOnlySpan<Value> when
    )
    {
        // A program can give its function a name of any length, which is hashed.
        if (function.Ref is FunctionObject { Name.Length: var length })
            call.Work(length / 32);
        Value to = Value.None;
        Value name;
        if (function.Ref is ProgramFunction other)
            (to, name) = (other.Program, other.Name);
        // Only what has a name in the module is found again when the time has come.
        else if (function.Ref is FunctionObject own && call.Machine.FindVariable(own.Name).Ref == own)
            name = own.Name;
        else if (NameInMainModule(ref call, function) is { } decorated)
            name = call.NewString(decorated);
        else if (function.Ref is FunctionObject tested && TestingModule.NameInTest(call.Machine, tested) is { } path)
            name = path;
        else
            return call.TypeError(
                $"{what}() takes a function of a program, or one that this module defines, not {Describe(function)}"
            );
        return Ask(
            ref call,
            what,
            [program.IsBound ? program : Value.None, to, name, new TupleObject(arguments, named), .. when]
        );
    }

    /// <summary>Finds a function whose decorator has given it another name.</summary>
    private static string? NameInMainModule(ref NativeCall call, Value function)
    {
        ValueMachine machine = call.Machine;
        call.Work(machine.Program.Globals.Length);
        if (function.Ref is not (FunctionObject or InstanceObject))
            return null;
        (string? Name, int Slot) first = (null, int.MaxValue);
        foreach ((string name, int slot) in machine.Program.Modules[machine.Modules.MainNumber].Globals)
        {
            if (slot > first.Slot || machine.Globals[slot].Ref != function.Ref)
                continue;
            // Deciding can take another pass over all variables, and a search of the object's classes.
            call.Meter.Loop(machine.Program.Globals.Length + Classes.Of(function).Mro.Length);
            if (OwnDefinitions.Find(machine, name).IsBound)
                first = (name, slot);
        }
        return first.Name;
    }

    private static ErrorText Describe(Value value)
    {
        if (value.Ref is FunctionObject function)
            return $"'{function.Name}'";
        return $"a {Classes.Of(value).Name}";
    }
}
