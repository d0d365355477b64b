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
        from typing import Any

        def advance(seconds: float | timedelta, /) -> None:
            """Moves a test's virtual clock forward, and runs the timers that become due.

            Call it from a plain `def` test.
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

        """";

    private const string Driver = "_testing";

    public static NativeModule Module { get; } =
        new(
            Name,
            new MemberTable
            {
                { "advance", "seconds, /", Advance },
                { "failures", "*, dismiss=False", Failures },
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

    private static Value Click(ref NativeCall call) =>
        DriverOf(call.Machine) is { } driver
        && call.Machine.Modules.GetVariable(driver, "click") is { IsBound: true } click
            ? call.Call(click, call.String(0), call[1])
            : call.Raise(ErrorKind.RuntimeError, "click() can be called only by a test that `iridium test` runs");

    private static Value Failures(ref NativeCall call) =>
        DriverOf(call.Machine) is { } driver
        && call.Machine.Modules.GetVariable(driver, "failures") is { IsBound: true } failures
            ? call.Call(failures, call[0])
            : call.Raise(ErrorKind.RuntimeError, "failures() can be called only by a test that `iridium test` runs");

    private static Value Advance(ref NativeCall call) =>
        DriverOf(call.Machine) is { } driver
        && call.Machine.Modules.GetVariable(driver, "advance") is { IsBound: true } advance
            ? call.Call(advance, TimerObject.DelayOf(ref call, 0, "advance(): the time"))
            : call.Raise(ErrorKind.RuntimeError, "advance() can be called only by a test that `iridium test` runs");
}
