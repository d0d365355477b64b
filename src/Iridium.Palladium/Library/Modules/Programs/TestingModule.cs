using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// The module <c>iridium.testing</c>. See <see cref="Exchange.VirtualEnvironment"/> and <c>_testing.py</c>.
/// </summary>
internal static class TestingModule
{
    public const string Name = "iridium.testing";

    public const string Stub = """"
        from datetime import timedelta
        from typing import Any, Literal

        def advance(seconds: float | timedelta, /) -> None:
            """Moves a test's virtual clock forward, and runs the timers that become due.

            Call it from a plain `def` test.
            """

        def ask(hook: str, request: Any = None, /) -> Any:
            """Asks the function that an imported module has for a hook, as a node would, and returns its answer.

            An exception of the function is raised here.
            """

        def deliver(webhook: str, /, body: bytes | str | None = None, *, json: Any = None, form: Any = None,
                    headers: dict[str, str] | None = None, query: Any = None, method: str = "POST") -> str:
            """Gives a test's handlers the event of a delivery that has been verified, and returns its id."""

        def click(url: str, /, **arguments: Any) -> None:
            """Uses a URL that `link` has returned in a test, as a POST with these arguments would.

            It raises `ValueError` if the link has expired, has been used, or fixes one of the arguments.
            """

        def failures(*, dismiss: bool = False) -> list[Any]:
            """Returns the failures that no caller has received, such as those of handlers, and marks them as expected.

            Each has `program`, `function`, `type`, `message` and `traceback`, and is returned once. A failure that the
            test has not fetched makes it fail. `dismiss=True` also dismisses all open failures, so that serial
            handlers continue and deployments recover.
            """

        def set_state(deployment: str, state: Literal["active", "paused", "disabled"], /) -> None:
            """Pauses, disables or activates the deployment of a module that the test has imported.

            Events and timers wait during a pause, and are then taken in the order of their times. Disabling ends the
            instances without running their code. It raises `ValueError` for an unknown deployment or state.
            """

        def set_settings(deployment: str, /, **values: Any) -> None:
            """Chooses settings for the deployment of a module that the test imports: `set_settings("app", DAYS=3)`.

            Call it before the deployment has an instance. Its schedules start again. It raises `ValueError` for a name
            or a value that a node would reject.
            """

        def report_nearly_full() -> None:
            """Publishes `iridium.tenant.nearly_full`, as for a tenant that stores 800 MB of 1,000 MB."""

        """";

    private const string Driver = "_testing";

    public static NativeModule Module { get; } =
        new(
            Name,
            new MemberTable
            {
                { "advance", "seconds, /", Advance },
                { "ask", "hook, request=None, /", Ask },
                { "failures", "*, dismiss=False", Failures },
                { "set_state", "deployment, state, /", SetState },
                { "set_settings", "deployment, /, **values", SetSettings },
                { "report_nearly_full", "", ReportNearlyFull },
                { "click", "url, /, **arguments", Click },
                {
                    "deliver",
                    "webhook, /, body=None, *, json=None, form=None, headers=None, query=None, method='POST'",
                    Deliver
                },
            }
        );

    /// <summary>
    /// Returns the name under which a test's timer finds a function of any of its modules; null outside tests.
    /// </summary>
    public static string? NameInTest(ValueMachine machine, FunctionObject function) =>
        DriverOf(machine) is not null
        && machine.Modules.All[function.Code.Module] is { } module
        && machine.Modules.GetVariable(module, function.Name).Ref == function
            ? machine.Meter.Interpolate($"{module.Name}:{function.Name}")
            : null;

    /// <summary>A program that a test starts has the same image, but has not run the test driver.</summary>
    private static ModuleObject? DriverOf(ValueMachine machine) =>
        machine.Modules.IsInternal(Driver) ? machine.Modules.Find(Driver) : null;

    private static Value Deliver(ref NativeCall call) =>
        DriverOf(call.Machine) is not null
            ? call.Defer("in_webhooks", "deliver", call.String(0), call[1], call[2], call[3], call[4], call[5], call[6])
            : call.Raise(ErrorKind.RuntimeError, "deliver() can be called only by a test that `iridium test` runs");

    private static Value Ask(ref NativeCall call) => CallDriver(ref call, "ask", call.String(0), call[1]);

    private static Value Click(ref NativeCall call) => CallDriver(ref call, "click", call.String(0), call[1]);

    private static Value Failures(ref NativeCall call) => CallDriver(ref call, "failures", call[0]);

    private static Value SetState(ref NativeCall call) =>
        CallDriver(ref call, "set_state", call.String(0), call.String(1));

    private static Value SetSettings(ref NativeCall call) =>
        CallDriver(ref call, "set_settings", call.String(0), call[1]);

    private static Value ReportNearlyFull(ref NativeCall call) => CallDriver(ref call, "report_nearly_full");

    private static Value Advance(ref NativeCall call) =>
        CallDriver(ref call, "advance", TimerObject.DelayOf(ref call, 0, "advance(): the time"));

    private static Value CallDriver(ref NativeCall call, string name, params ReadOnlySpan<Value> arguments) =>
        DriverOf(call.Machine) is { } driver
        && call.Machine.Modules.GetVariable(driver, name) is { IsBound: true } function
            ? call.Call(function, arguments)
            : call.Raise(ErrorKind.RuntimeError, $"{name}() can be called only by a test that `iridium test` runs");
}
